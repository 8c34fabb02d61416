// Three officers at once, of whom Ho is the senior; then a registrar.
import assert from 'node:assert/strict';
import path from 'node:path';

import { directory, fits, hasPictures, hasRows, open, play, press, rows, says, text, typeAtOnce, url, want } from './officers_desks.mjs';

const MARKUP = '<img src=x>{0}', ABSENT_MS = 301000, IDLE_MS = 901000;
const [chan, wong, ho] = await Promise.all([open('Chan'), open('Wong', { colorScheme: 'dark' }), open('Ho')]);
const everybody = (act) => Promise.all([chan, wong, ho].map(act));
const shownPerson = (page) => text(page, '#facts dd');
const click = (page, name, within = 'main') => page.locator(within).getByRole('button', { name, exact: true }).first().click();
const dialogSays = (page, words) => page.locator('dialog', { hasText: words }).waitFor();

async function next(page, pictures) {
  await page.waitForSelector('#next');
  await page.keyboard.press('n');
  await hasPictures(page, pictures);
}

async function giveBack(page) {
  await page.keyboard.press('Escape');
  await page.waitForSelector('#cases *');
}

async function decide(page, key, outcome) {
  await press(page, key, 'Enter');
  await says(page, 'done', outcome);
}

async function toggleFilter(page, filter, value) {
  await page.click(`#${filter}-chosen`);
  await page.click(`#${filter} [value=${value}]`);
  await page.click('#list-title');
}

async function queue() {
  const ids = {};
  for (let i = 0; i < 22; i++)
    ids[`K${i}`] = await want('verify', `K${i}`, 'nobody', 'pier');
  await wong.clock.install();
  await everybody((page) => page.goto(url));
  await everybody((page) => hasRows(page, 20));
  assert.deepEqual([await text(chan, '#count'), await chan.isVisible('#tab-people')], ['22', false]);
  await chan.click('#later-page');
  await hasRows(chan, 2);
  await chan.click('#earlier-page');
  await hasRows(chan, 20);

  await everybody((page) => next(page, 1));
  const [chans, wongs, hos] = await everybody(shownPerson);
  assert.deepEqual([chans, wongs, hos].sort(), ['K0', 'K1', 'K2']);
  await giveBack(ho);
  assert.equal((await want('stored', ids[hos])).state, 'CASE_STATE_OPEN');
  await next(ho, 1);
  assert.equal(await shownPerson(ho), 'K3');
  await ho.reload();
  await says(ho, 'facts', 'K3');
  await giveBack(ho);
  await fits(ho, 'queue');
  await claims(ids[chans], ids[wongs]);
  await everybody((page) => toggleFilter(page, 'sites', 'hall'));
  await everybody((page) => says(page, 'cases', 'No case'));
}

// The open page renews a claim, notices a take-over, and releases the case of an officer who has left.
async function claims(chans, wongs) {
  const until = async () => Date.parse((await want('stored', chans)).claimedUntil), first = await until();
  assert(first <= Date.now() + 60000);
  while (await until() === first) {
    assert(Date.now() < first + 60000, 'the claim is not renewed');
    await chan.waitForResponse(/RenewClaim/);
  }
  await ho.click('tr:has-text("with Chan") button');
  await click(ho, 'Take over', 'dialog');
  await hasPictures(ho, 1);
  await says(chan, 'notice', 'Another officer has this case.');
  assert.equal(await chan.locator('.view img').count(), 0);
  await decide(ho, 'e', 'enrol at the counter');
  await wong.clock.fastForward(ABSENT_MS);
  await says(wong, 'notice', 'others can claim it');
  assert.equal((await want('stored', wongs)).state, 'CASE_STATE_OPEN');
}

// A case comes to a waiting desk. An impostor's further captures change it, and the finding refers the subject.
async function gate() {
  await want('enrol', 'gwen', 'gwen', 'JPEG2000');
  await chan.waitForSelector('body:not(.pending)');
  await chan.keyboard.press('n');
  await chan.waitForSelector('#waiting');
  const id = await want('verify', 'gwen', 'nobody');
  await hasPictures(chan, 2);
  await press(chan, 's');
  for (let i = 0; i < 3; i++)
    await want('verify', 'gwen', 'fay');
  await says(chan, 'notice', 'Look again');
  await says(chan, 'attempt', 'Captures (4)');
  await hasPictures(chan, 2);
  await fits(chan, 'changed');
  await ho.keyboard.press('r');
  await ho.waitForSelector('.face img');
  await decide(chan, 'd', 'different people');
  assert.equal((await want('stored', id)).finding, 'CASE_FINDING_DIFFERENT');

  await want('verify', 'gwen', 'gwen', 'pier');
  await everybody((page) => page.click('#tab-referrals'));
  await everybody((page) => says(page, 'cases', 'Finding of Chan: Different people.'));
  assert.deepEqual(await everybody((page) => page.locator('#cases .do button').count()), [0, 0, 1]);
  await fits(ho, 'referrals');
  await click(ho, 'Lift');
  await click(ho, 'Lift the referral', 'dialog');
  await says(ho, 'cases', 'No referral');
  assert.equal(await want('verify', 'gwen', 'gwen', 'pier'), '');
  await everybody((page) => page.click('#tab-queue'));
}

// No key gives a finding about a candidate whose picture has not been shown.
async function unseenCandidate() {
  await chan.route(/GetCasePicture/, (route) => route.abort());
  await press(chan, 'd');
  await says(chan, 'kept', 'does not answer');
  await press(chan, 'd', 'Enter');
  assert.match(await text(chan, '#candidates'), /Different people[^]*no finding yet/);
  await chan.unroute(/GetCasePicture/);
  await click(chan, 'Try again');
  await hasPictures(chan, 2);
  await typeAtOnce(chan, 'x', 'd');
  await chan.dispatchEvent('#choices [data-key=d]', 'click', { detail: 2 });
  assert.equal(await chan.isVisible('#confirm'), false);
}

async function findBoth(page, first, second) {
  await hasPictures(page, 2);
  await says(page, 'choices', 'Clears this candidate, and goes to the next.');
  await press(page, first);
  await says(page, 'question', 'Candidate 2 of 2');
  await hasPictures(page, 2);
  assert.equal((await text(page, '#choices [data-key=d]')).includes('Enrols the picture.'), first === 'd');
  await press(page, second, 'y', 'Enter');
}

async function duplicates() {
  await want('enrol', 'fay', 'fay');
  await want('enrol', MARKUP, 'fay', 'TIFF');
  const id = await want('enrol', 'twin', 'fay', 'JPEG', 'people', true);
  await next(chan, 2);
  await unseenCandidate();
  await decide(chan, 'd', 'A second officer decides next');
  await next(wong, 2);
  assert.match(await text(wong, '#earlier'), /second officer[^]*hidden[^]*Chan/);
  await fits(wong, 'second');
  await findBoth(wong, 'd', 'i');
  await says(wong, 'done', 'a senior decides');
  await next(ho, 2);
  assert.match(await text(ho, '#earlier'), /differ[^]*Chan[^]*Same person[^]*Wong/);
  assert((await text(ho, '#earlier')).includes(MARKUP));
  await fits(ho, 'differ');
  await findBoth(ho, 'i', 'u');
  await says(ho, 'done', 'same person');
  assert.deepEqual((await want('stored', id)).opinions.map((one) => one.candidateFindings.join().replaceAll('CASE_FINDING_', '')),
    ['DIFFERENT,DIFFERENT', 'DIFFERENT,SAME', 'SAME,UNDECIDED']);
}

// Both officers clear a duplicate, who is then enrolled. The senior reverses that.
async function review() {
  const id = await want('enrol', 'gwyn', 'gwen', 'JPEG', 'people', true);
  for (const page of [chan, wong]) {
    await next(page, 2);
    await decide(page, 'd', 'Recorded');
  }
  await says(wong, 'done', 'The picture is enrolled.');
  await ho.click('#tab-history');
  await hasRows(ho, 3);
  await fits(ho, 'history');
  for (const [sought, count] of [['nobody', 0], ['twin', 1], ['', 3], [id, 1]]) {
    await ho.fill('#sought', sought);
    await ho.keyboard.press('Enter');
    await hasRows(ho, count);
  }
  await ho.click('#cases button');
  await hasPictures(ho, 2);
  await press(ho, 'i', 'y', 'Enter');
  await says(ho, 'notice', 'needs a note');
  await ho.keyboard.type(MARKUP);
  await fits(ho, 'review');
  await press(ho, 'Enter', 'Enter');
  await says(ho, 'notice', 'These pictures of gwyn are set aside');
  await hasRows(ho, 1);
  assert((await rows(ho))[0][3].includes(`On review: Compared with gwen: Same person, second identity ${MARKUP}`));
  assert.match((await rows(ho))[0][0], /gwyn is barred\./);
  await wong.clock.fastForward(IDLE_MS);
  await wong.waitForSelector('#paused');
}

async function find(page, id) {
  await page.fill('#person-id', id);
  await page.keyboard.press('Enter');
  await page.waitForSelector('#records > .bar');
}

// Opens a dialog, fills in its field, and submits it.
async function act(page, name, value) {
  await click(page, name);
  if (/\.(pem|key)$/.test(value))
    await page.setInputFiles('dialog input', path.join(directory, value));
  else if (value)
    await page.fill('dialog input', value);
  await page.click('dialog .main');
}

async function isRefused(page, name, value, words) {
  await act(page, name, value);
  await dialogSays(page, words);
  await click(page, 'Cancel', 'dialog');
}

async function mergeAndMove(yip) {
  await find(yip, MARKUP);
  assert.match(await text(yip, '#records'), /1969-06-1[^]*Cases \(1\)[^]* in: others\./);
  await isRefused(yip, 'Merge', 'fya', 'not on file');
  await act(yip, 'Merge', 'fay');
  await yip.locator('dialog img').nth(1).waitFor();
  await fits(yip, 'merge');
  await click(yip, 'Merge', 'dialog');
  await says(yip, 'records', 'Encounters (2)');
  await want('enrol', 'fay', 'lena');
  await find(yip, 'fay');
  await says(yip, 'records', 'show different people');
  await act(yip, 'Move', 'gwen');
  await click(yip, 'Move', 'dialog');
  await says(yip, 'notice', 'The faces differ');
  await next(chan, 2);
  assert.match(await text(chan, '#pictures'), /On file: fay[^]*On file: gwen/);
  await decide(chan, 's', 'The encounter is moved.');
  await find(yip, 'gwen');
  await says(yip, 'records', 'gwen in people');
  await says(yip, 'records', 'Encounters (2)');
  await act(yip, 'Erase');
  await says(yip, 'records', 'Encounters (1)');
}

async function exportByTwo(yip) {
  await ho.click('#tab-people');
  await Promise.all([yip, ho].map((page) => find(page, 'fay')));
  await isRefused(yip, 'Approve an export', 'fay.key', 'not a public key');
  await act(yip, 'Approve an export', 'fay.pem');
  await says(yip, 'done', 'Approved');
  await isRefused(yip, 'Export', 'fay.pem', 'two officers');
  await act(ho, 'Export', 'fay.pem');
  const [download] = await Promise.all([ho.waitForEvent('download'), click(ho, 'people-fay.export')]);
  await download.saveAs(path.join(directory, 'fay.export'));
  assert.equal((await want('read_export', 'fay.export')).encounters.length, 2);
}

async function holdAndErase(yip) {
  await act(yip, 'Place a hold', 'HCAL 12/2026');
  await says(yip, 'records', 'HCAL 12/2026');
  await want('enrol', 'fay', 'fay', 'JPEG2000', 'others');
  await find(yip, 'fay');
  for (const photo of [0, 1, 2].map((i) => yip.locator('#records .photo').nth(i))) {
    await photo.scrollIntoViewIfNeeded();
    await photo.locator('img').waitFor();
  }
  await fits(yip, 'person');
  await isRefused(yip, 'Erase in all galleries', 'gwen', 'not the id');
  await act(yip, 'Erase in all galleries', 'fay');
  await says(yip, 'done', 'fay is erased in: others.');
  await says(yip, 'notice', 'people: A legal hold prevents this.');
  await act(yip, 'Release the hold');
  await says(yip, 'done', 'released');
  await act(yip, 'Erase the record', 'fay');
  await says(yip, 'records', 'No record of fay in: others, people.');
}

async function registrar() {
  const yip = await open('Yip');
  await yip.goto(url);
  await yip.waitForSelector('#person');
  assert.equal(await text(yip, '#tabs'), 'People');
  await mergeAndMove(yip);
  await exportByTwo(yip);
  await holdAndErase(yip);
}

await play(queue, gate, duplicates, review, registrar);
