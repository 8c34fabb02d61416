// Writes that wait in their cases, suspicions, barred ids and expired cases. Ho is a senior and a registrar.
import assert from 'node:assert/strict';

import { fits, hasPictures, hasRows, open, play, press, says, text, url, want } from './officers_desks.mjs';

const ho = await open('Ho');
const click = (name, within = 'main') => ho.locator(within).getByRole('button', { name, exact: true }).first().click();
// Each face of the test has a picture of another width.
const widths = () => ho.$$eval('.view img', (all) => all.map((img) => img.naturalWidth));
const [FAY, GWEN, LENA] = [300, 310, 320];

async function seek(tab, id, field = '#sought') {
  await ho.click(`#tab-${tab}`);
  await ho.fill(field, id);
  await ho.keyboard.press('Enter');
}

async function openCase(id, plan, pictures = 2) {
  await seek('history', id);
  await hasRows(ho, 1);
  await ho.click(`#cases button[value="${id}"]`);
  await hasPictures(ho, pictures);
  await says(ho, 'case', plan);
}

async function decide(key, outcome, where = 'done') {
  await press(ho, key, 'Enter');
  await says(ho, where, outcome);
}

async function lift() {
  await click('Lift');
  await click('Lift the referral', 'dialog');
  await says(ho, 'cases', 'No referral');
}

async function suspicion() {
  await ho.goto(url);
  await want('enrol', 'fay', 'fay');
  await want('use_up_attempts', 'fay');
  await seek('referrals', 'fay');
  await says(ho, 'cases', 'Suspicion: Too many failed attempts.');
  await hasRows(ho, 1);
  await fits(ho, 'suspicion');
  await click('Show the case');
  await says(ho, 'cases', 'expired, can still be decided');
  await click(/^Claim/);
  await hasPictures(ho, 2);
  await says(ho, 'times', 'your finding still counts');
  await says(ho, 'choices', 'Too late to let the traveller pass. Ends their referral.');
  await ho.reload();
  await hasPictures(ho, 2);
  await decide('s', 'same person');
  await ho.click('#tab-referrals');
  await says(ho, 'cases', 'No referral');
}

async function copyOfDuplicate() {
  await want('enrol', 'alias', 'fay', 'others');
  await openCase(await want('copy', 'alias'), 'Different people\nAdds the encounter to people.');
  await says(ho, 'live', 'Stored picture from others');
  await fits(ho, 'copy');
  await press(ho, 'i');
  await decide('y', 'The request is dropped');
  await seek('referrals', 'alias');
  await says(ho, 'cases', 'alias cannot be enrolled in people');
  await fits(ho, 'barred');
  await lift();
}

// The officer never sees one picture on both sides, although the new face is the subject's latest.
async function furtherFaces() {
  await want('enrol', 'gwen', 'gwen');
  const id = await want('enrol', 'gwen', 'lena');
  await want('allow', id);
  await openCase(id, 'The picture is enrolled.');
  assert.deepEqual(await widths(), [LENA, GWEN]);
  await ho.keyboard.press('Escape');
  await openCase(await want('use_again', 'gwen', 'lena'), 'Puts the picture into use');
  assert.deepEqual(await widths(), [LENA, GWEN]);
  await want('erase', 'gwen', 'lena');
  await decide('s', 'could not be carried out', 'notice');
}

async function mergeOfSuspect() {
  await want('enrol', 'twin', 'fay', 'people', 'import');
  await want('use_up_attempts', 'fay');
  await seek('people', 'twin', '#person-id');
  await click('Merge');
  await ho.fill('dialog input', 'fay');
  await click('Compare', 'dialog');
  await click('Merge', 'dialog');
  await says(ho, 'notice', 'This person is referred to an officer. The verdict in case');
  await says(ho, 'records', 'Cases (1)');
  await fits(ho, 'referred');
  await click('Show the case');
  await click(/^Claim/);
  await hasPictures(ho, 2);
  await says(ho, 'choices', 'Same as on file\nMerges twin into fay.');
  await decide('s', 'The records are merged.');
  await says(ho, 'cases', 'The records are merged.');
}

async function moveToSecondId() {
  await seek('people', 'fay', '#person-id');
  await click('Move');
  await ho.fill('dialog input', 'second');
  await click('Compare', 'dialog');
  await click('Move', 'dialog');
  await says(ho, 'notice', 'The face may be enrolled under another id. The verdict in case');
  await want('use_up_attempts', 'gwen');
  await seek('referrals', 'gwen');
  await lift();
}

async function newDocument() {
  await openCase(await want('enrol', 'renewed', 'gwen'), 'compare both documents');
  await decide('r', 'same person, new document. The picture is enrolled.');
}

async function swappedPassport() {
  await want('allow', await want('cross', 'gwen', 'lena'), 'CASE_FINDING_DIFFERENT');
  await openCase(await want('cross', 'renewed', 'gwen'), 'Ends their referral.', 3);
  await says(ho, 'facts', 'gwen');
  await says(ho, 'refused', 'Refused earlier');
  await fits(ho, 'swapped');
  await decide('s', 'same person');
  assert.equal(await want('cross', 'renewed', 'gwen'), '');
  await seek('people', 'renewed', '#person-id');
  await says(ho, 'records', 'The holder passes.');
  await says(ho, 'records', 'Other document: gwen');
}

// Ho first presses the wrong key, and withdraws that finding.
async function wrongPicture() {
  await want('enrol', 'typo', 'lena', 'people', 'import');
  const first = await want('arrive', 'typo');
  await openCase(first, 'the document is genuine', 3);
  await says(ho, 'brought', 'In the document');
  await fits(ho, 'wrong-picture');
  await decide('d', 'The request is dropped');
  await seek('referrals', 'typo');
  await says(ho, 'cases', 'the face that Ho has refused cannot be stored');
  await openCase(first, 'Undecided\nWithdraws the decision.', 3);
  await press(ho, 'u');
  await ho.fill('#note', 'wrong key');
  await ho.click('#decide');
  await says(ho, 'done', 'undecided');
  const second = await want('arrive', 'typo');
  await want('allow', second, 'CASE_FINDING_FILE_WRONG');
  await openCase(second, 'You are the second officer.', 3);
  await decide('w', 'the picture on file is wrong. The picture is enrolled.');
}

// The case of the holder's enrolment offers FILE_WRONG, too.
async function holderAtCounter() {
  await want('allow', await want('cross', 'typo', 'lena'), 'CASE_FINDING_DIFFERENT');
  await openCase(await want('arrive', 'typo'), 'Ends their referral.', 4);
  await says(ho, 'advice', 'the document is genuine');
  await fits(ho, 'holder-at-counter');
  await decide('s', 'same as on file');
}

async function otherGallery() {
  await openCase(await want('enrol', 'fay', 'lena', 'others'), 'Same as on file\nEnrols the picture.');
  await says(ho, 'facts', 'others');
  assert.deepEqual(await widths(), [LENA, FAY]);
  assert.match(await text(ho, '#kept'), /On file: fay in people/);
  for (const [language, plan] of [['zh-Hans', '登记此照片'], ['zh-Hant', '登記此相片']]) {
    await Promise.all([ho.waitForEvent('load'), ho.selectOption('#language', language)]);
    await says(ho, 'case', plan);
    await hasPictures(ho, 2);
  }
  await fits(ho, 'write');
  await decide('s', '相片已登記。');
}

await play(suspicion, copyOfDuplicate, furtherFaces, mergeOfSuspect, moveToSecondId, newDocument, swappedPassport, wrongPicture, holderAtCounter,
  otherGallery);
