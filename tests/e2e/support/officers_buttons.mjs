// Each kind of case: the order of its pictures, the line on each button, and the keys that must not do harm by habit.
import assert from 'node:assert/strict';

import { fits, hasPictures, hasRows, open, play, press, says, text, texts, typeAtOnce, url, want } from './officers_desks.mjs';

const ho = await open('Ho');
const NOBODY = 'Lets nobody pass.', REFERS = `${NOBODY} Gates refer this id for 7 days.`, PASSES = 'Lets the waiting traveller pass.';
const TWO = 'If two officers agree:', NOTHING = 'Stores nothing.', REFUSES = `${NOTHING} Refuses this picture for the id.`;
const KINDS = {
  gate: ['live kept', { s: PASSES, d: REFERS, a: REFERS, u: NOBODY }],
  attack: ['live kept', { s: `${PASSES} Ends their referral.`, d: REFERS, a: REFERS, u: NOBODY }],
  unknown: ['live', { e: NOBODY, t: NOBODY, a: REFERS, u: NOBODY }],
  suspect: ['live', { e: 'Lets the applicant begin again. Ends their referral.', t: NOBODY, a: REFERS, u: NOBODY }],
  child: ['live brought', { s: 'Enrols the picture, if the other checks pass.', d: REFUSES, u: NOTHING }],
  barred: ['live kept brought', { i: 'Confirms the decision. The bar stays.', r: 'Enrols the picture. Links the ids. Ends the bar.',
    d: 'Enrols the picture. Ends the bar.', u: 'Withdraws the decision. Ends the bar.' }],
  crossing: ['live brought', { e: 'Enrols the picture. The bar stays.', t: REFUSES, a: REFUSES, u: NOTHING }],
  mistyped: ['live kept brought', { s: 'Enrols the picture. Replaces the picture on file.', d: REFUSES,
    w: `${TWO} Enrols the picture. Sets the one on file aside.`, u: NOTHING }],
  duplicate: ['live kept brought', { i: `${TWO} ${NOTHING} Bars this id for ten years.`, r: `${TWO} Enrols the picture. Links the ids.`,
    d: `${TWO} Enrols the picture.`, u: `${TWO} ${NOTHING}` }],
};
const ids = {};

async function openCase(kind) {
  await ho.dispatchEvent('#tab-history:visible', 'click');
  await ho.fill('#sought', ids[kind]);
  await ho.keyboard.press('Enter');
  await hasRows(ho, 1);
  await ho.dispatchEvent(`#cases button[value="${ids[kind]}"]`, 'click');
  await hasPictures(ho, KINDS[kind][0].split(' ').length);
}

async function inEnglish() {
  await ho.goto(url);
  for (const [kind, [pictures, lines]] of Object.entries(KINDS)) {
    ids[kind] = await want(kind, `K${Object.keys(ids).length}`);
    await openCase(kind);
    assert.equal(await ho.$$eval('figure:has(img)', (all) => all.map(({ id }) => id).join(' ')), pictures, kind);
    assert.deepEqual(await ho.$$eval('#choices button', (all) => Object.fromEntries(all.map((one) => [one.dataset.key, one.lastChild.innerText]))), lines);
    if (kind === 'crossing')
      assert.match(await text(ho, '#earlier .problem'), /^Wong has confirmed a second identity\. K\d .* in others until .* The first id is first\.$/);
    if (kind === 'child')
      assert.equal(await text(ho, '#case-title'), 'The picture to compare with is too old');
    if (process.env.LOOKS || kind === 'duplicate')
      await fits(ho, `kind-en-${kind}`);
    await ho.keyboard.press('Escape');
  }
}

// The type check finds a text without a translation, so the other kinds are opened only for their screenshots.
async function inChinese() {
  for (const language of ['zh-Hant', 'zh-Hans']) {
    await ho.waitForSelector('#tabs');
    await Promise.all([ho.waitForEvent('load'), ho.selectOption('#language', language)]);
    for (const kind of process.env.LOOKS ? Object.keys(KINDS) : ['mistyped']) {
      await openCase(kind);
      for (const line of await texts(ho, '#choices small'))
        assert.match(line, /^[^a-z]+。$/i);
      await fits(ho, `kind-${language}-${kind}`);
      await ho.keyboard.press('Escape');
    }
  }
}

// Neither Enter, nor a document reader, nor a tick that was taken back sends a grave finding.
async function needsPledge(kind, key) {
  await press(ho, key, 'y', 'Escape');
  await typeAtOnce(ho, key, 'y');
  await press(ho, 'Enter');
  await says(ho, 'notice', '尚未裁定');
  assert.equal(await want('verdict_of', ids[kind]), null);
  await fits(ho, `pledge-${kind}`);
  await press(ho, 'y', 'Enter');
  await says(ho, 'done', '已记录');
}

async function byHabit() {
  await openCase('duplicate');
  await press(ho, 's', 'Enter');
  assert(await ho.isVisible('#choices'));
  await needsPledge('duplicate', 'i');
  await openCase('mistyped');
  await needsPledge('mistyped', 's');
  assert.equal(await want('verdict_of', ids.mistyped), 'CASE_FINDING_SAME');
}

await play(inEnglish, inChinese, byHabit);
