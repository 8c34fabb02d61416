// Ho, a senior and a registrar, on a tablet: answers that get lost, colleagues who are faster, notes, and the wait for a traveller.
// With PAGE_LOCALE=zh-HK or zh-CN, the same happens in Chinese.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

import { beyond, directory, hasPictures, hasRows, open, play, press, rows, says, text, until, url, want } from './officers_desks.mjs';

// Node would not take a file of that folder for a module without a warning.
const { TEXTS } = await import(`data:text/javascript;base64,${readFileSync(new URL('../../../src/daemon/officers/texts.js', import.meta.url), 'base64')}`);
const TABLET = { width: 1024, height: 768 }, UPRIGHT = { width: 768, height: 1024 }, PHONE = { width: 390, height: 844 };
const SAME = 'CASE_FINDING_SAME', ATTACK = 'CASE_FINDING_ATTACK', IDLE_MS = 901000;
const locale = process.env.PAGE_LOCALE ?? 'en', language = ['en', 'zh-HK', 'zh-CN'].indexOf(locale);
const ho = await open('Ho', { viewport: TABLET, hasTouch: true, locale });

// A text of the page, up to its first value that is not given.
const t = (english, ...values) => [english, ...TEXTS[english]][language].replace(/\{(\d)\}/g, (place, i) => values[i] ?? place).replace(/\{\d\}.*/, '');
const recorded = (id, officer, finding) => t('Recorded for {0} by {1}: {2}.', id, officer, language ? undefined : finding);
const DOUBT = t('No answer has come, so it is not known yet whether this was recorded. The page will send it again until it knows. It counts once.');
const NOT_STORED = t('Your decision was not stored.');
const click = (name, within = 'main') => ho.locator(within).getByRole('button', { name: t(name), exact: true }).first().click();
const findings = async (id) => (await want('stored', id)).opinions?.map(({ officer, finding, note }) => [officer, finding, note].join(' ').trim());
const isInView = (selector) => ho.$eval(selector, (one) => one.getBoundingClientRect().top >= 0 && one.getBoundingClientRect().bottom <= innerHeight);

// The calls of these methods reach the service, but the page does not get their answers.
const loseAnswers = (methods, times = Infinity) => ho.evaluate((all) => Object.assign(window.lost, all), { methods, times });
await ho.addInitScript(() => {
  const { fetch } = window;
  Object.assign(window, { lost: { methods: [] }, peeks: 0 });
  window.fetch = async (path, request) => {
    const response = await fetch(path, request);
    window.peeks += request?.body.includes('"peek"') ?? 0;
    if (window.lost.methods.includes(path.split('/').at(-1)) && window.lost.times-- > 0)
      throw new TypeError('Failed to fetch');
    return response;
  };
});

async function fits(name, selector) {
  for (const size of [PHONE, UPRIGHT, TABLET]) {
    await ho.setViewportSize(size);
    assert.equal(await beyond(ho), 0, `${name} is wider than ${size.width} pixels`);
    if (process.env.LOOKS) {
      await ho.locator(selector ?? 'h1').scrollIntoViewIfNeeded();
      await ho.screenshot({ path: `${directory}/answers-${name}-${locale}-${size.width}.png` });
    }
  }
}

async function openTab(tab) {
  await ho.waitForSelector('body:not(.pending) #tabs');
  await ho.click(`#tab-${tab}`);
}

async function openCase(id, tab = 'queue') {
  await openTab(tab);
  await ho.click(`#cases button[value="${id}"]`);
  await hasPictures(ho, 2);
}

async function loseDecision(subject, ...keys) {
  const id = await want(subject === 'twin' ? 'duplicate' : 'stop', subject);
  await openCase(id);
  await loseAnswers(['DecideCase', 'GetCase']);
  await press(ho, ...keys, 'Enter');
  await says(ho, 'connection', DOUBT);
  await want('await_opinion', id);
  return id;
}

// While the page does not know, the officer tries another finding, a note and a release. Then only GetCase is answered.
async function lostDecision() {
  await ho.clock.install();
  await ho.goto(url);
  const id = await loseDecision('K1', 's');
  await press(ho, 'Escape', 'd', 'Enter', 'n', 'x', 'Enter', 'Enter');
  await ho.dispatchEvent('#back', 'click');
  assert.deepEqual([await ho.isVisible('#confirm'), await ho.inputValue('#note'), await text(ho, '#notice')], [true, '', '']);
  assert(await isInView('#connection'));
  await fits('doubt', '#decide');
  await loseAnswers(['DecideCase']);
  await says(ho, 'done', recorded('K1', 'Ho', 'same person'));
  assert.deepEqual([await text(ho, '#notice'), await findings(id)], ['', [`Ho ${SAME}`]]);
  await until(ho, () => !document.getElementById('connection').innerText);
  await fits('recorded');
}

async function lostFirstOpinion() {
  const id = await loseDecision('twin', 'i', 'y');
  await loseAnswers(['DecideCase']);
  await says(ho, 'done', recorded('twin', 'Ho', 'same person, second identity'));
  await says(ho, 'done', t('A second officer decides next.'));
  await says(ho, 'cases', t('has your finding'));
  assert.equal(await ho.locator('#cases button').count(), 0);
  await fits('own-duplicate');
  await want('settle', id, SAME);
}

async function restartInDoubt() {
  const id = await loseDecision('K2', 'a');
  await want('kill');
  await loseAnswers([]);
  await want('restart');
  await says(ho, 'done', recorded('K2', 'Ho', 'print, screen or mask'));
  assert.deepEqual(await findings(id), [`Ho ${ATTACK}`]);
}

async function reloadInDoubt() {
  await loseDecision('K3', 's');
  await ho.reload();
  await says(ho, 'notice', recorded('K3', 'Ho', 'same person'));
  assert(!(await text(ho, 'main')).includes(NOT_STORED));
}

async function walkingAway() {
  await loseDecision('K4', 's');
  await ho.clock.fastForward(IDLE_MS);
  await ho.waitForSelector('#paused');
  await loseAnswers([]);
  await until(ho, () => document.getElementById('done').textContent && !document.getElementById('paused').hidden);
  assert(!(await text(ho, 'main')).includes('K4'));
  await ho.click('#resume');
  await says(ho, 'done', recorded('K4', 'Ho', 'same person'));
  assert.equal(await text(ho, '#notice'), '');
  // The page's clock is ahead now, and would show every case as expired.
  await ho.clock.setSystemTime(Date.now());
}

// Then a colleague decides the case while it is on the desk, and before a renewal has told the page.
async function claims() {
  const id = await want('stop', 'K5');
  await loseAnswers(['ClaimCase', 'ReleaseCase'], 2);
  await openCase(id);
  await loseAnswers(['ReleaseCase']);
  await ho.click('#back');
  await ho.waitForSelector('#list');
  await until(ho, () => !document.getElementById('connection').innerText);
  assert.equal((await want('stored', id)).state, 'CASE_STATE_OPEN');
  await openCase(id);
  await press(ho, 'd');
  await loseAnswers(['RenewClaim']);
  await want('settle', id, SAME);
  await press(ho, 'Enter');
  await says(ho, 'notice', recorded('K5', 'Lee', 'same person'));
  await says(ho, 'notice', NOT_STORED);
  await loseAnswers([]);
}

async function twoSeniors() {
  const id = await want('stop', 'K6');
  await want('settle', id, 'CASE_FINDING_DIFFERENT', 'Chan', 2);
  await openCase(id, 'history');
  await press(ho, 's');
  await ho.fill('#note', 'the holder');
  await want('review', id, ATTACK);
  await ho.click('#decide');
  await says(ho, 'notice', t('This case has changed. Look again.'));
  await says(ho, 'notice', recorded('K6', 'Lee', 'print, screen or mask'));
  await says(ho, 'notice', NOT_STORED);
  await hasPictures(ho, 2);
  assert.deepEqual([await ho.isVisible('#confirm'), (await want('stored', id)).finding], [false, ATTACK]);
  await fits('changed');
  await press(ho, 'u');
  await changeLanguage();
  await loseAnswers(['ReviewCase'], 1);
  await ho.click('#decide');
  await says(ho, 'done', recorded('K6', 'Ho', 'undecided'));
  assert.deepEqual((await findings(id)).slice(1), [`Lee ${ATTACK} mask`, 'Ho CASE_FINDING_UNDECIDED the holder']);
}

// Goes to another language and back.
async function changeLanguage() {
  const note = await ho.inputValue('#note'), chosen = await text(ho, '#chosen'), own = await ho.inputValue('#language');
  for (const next of [own === 'en' ? 'zh-Hant' : 'en', own]) {
    await Promise.all([ho.waitForEvent('load'), ho.selectOption('#language', next)]);
    await ho.waitForSelector('#confirm');
    assert.equal(await ho.inputValue('#note'), note);
  }
  await hasPictures(ho, 2);
  assert.equal(await text(ho, '#chosen'), chosen);
}

async function enlargeByTouch() {
  const scale = () => ho.$eval('#live img', (img) => Math.hypot(...new DOMMatrix(img.style.transform).toFloat32Array().slice(0, 2)));
  const before = await scale(), { x, y, width, height } = await ho.locator('#live .view').boundingBox(), session = await ho.context().newCDPSession(ho);
  for (const [type, apart] of [['touchStart', 30], ['touchMove', 60], ['touchMove', 90], ['touchEnd']]) {
    const touchPoints = apart ? [-1, 1].map((side, id) => ({ id, x: x + width / 2 + side * apart, y: y + height / 2 })) : [];
    await session.send('Input.dispatchTouchEvent', { type, touchPoints });
  }
  await until(ho, ([img, least]) => Math.hypot(new DOMMatrix(img.style.transform).a, new DOMMatrix(img.style.transform).b) > least, [await ho.$('#live img'), 2.9 * before]);
  await ho.click('#smaller');
  assert(Math.abs(await scale() / before - 2) < 0.05);
}

// The first character of this note takes two units in JavaScript, and four bytes.
async function longNote() {
  const id = await want('stop', 'K7'), note = `𠮷${'陳'.repeat(499)}`;
  await openCase(id);
  await enlargeByTouch();
  await press(ho, 's');
  await ho.fill('#note', `${note}文`);
  await press(ho, 'Enter', 'Enter');
  await says(ho, 'notice', t('The note is too long.'));
  assert.equal(await text(ho, '#note-count'), t('Too long: {0} of {1} characters', 501, 500));
  assert(await isInView('#notice') && await isInView('#note-count'));
  await fits('note', '#note-count');
  await ho.fill('#note', note);
  await changeLanguage();
  assert.equal(await text(ho, '#note-count'), t('{0} of {1} characters', 500, 500));
  await ho.click('#decide');
  await says(ho, 'done', recorded('K7', 'Ho'));
  assert.deepEqual(await findings(id), [`Ho ${SAME} ${note}`]);
}

async function peeks(count) {
  await until(ho, (least) => window.peeks >= least, await ho.evaluate(() => window.peeks) + count);
}

// The second peek that ends after a traveller's case has begun after it, and a third begins only once its list is drawn.
async function waiting() {
  await openTab('queue');
  await says(ho, 'cases', t('No case waits for an officer.'));
  await want('stop', 'K8');
  await peeks(3);
  assert.equal((await rows(ho)).length, 1);
  await ho.waitForSelector('.face img');
  const entries = await want('count_entries'), [, , , waited] = (await rows(ho))[0];
  await peeks(3);
  assert.deepEqual([await want('count_entries'), (await rows(ho))[0][3] === waited], [entries, false]);

  await ho.evaluate(() => localStorage.setItem('sites', 'pier'));
  await ho.reload();
  await says(ho, 'cases', t('No case fits your choice of sites and purposes.'));
  await says(ho, 'elsewhere', t('Your choice hides waiting cases of: {0}.', 'hall'));
  await ho.click('#next');
  await ho.waitForSelector('#waiting');
  const before = await want('count_entries');
  await peeks(2);
  assert.equal(await want('count_entries'), before);
  await fits('elsewhere');
  await ho.click('#show-all');
  await says(ho, 'facts', 'K8');
  await hasPictures(ho, 2);
  await ho.click('#back');
}

// The duplicate was opened second and is kept longest, so the store has it last.
async function history() {
  await openTab('history');
  await hasRows(ho, 8);
  assert.deepEqual((await rows(ho)).map(([who]) => who.split('\n')[0]), ['K7', 'K6', 'K5', 'K4', 'K3', 'K2', 'twin', 'K1']);
  assert.deepEqual(await ho.$$eval('#cases tr:has(button) .who strong', (all) => all.map((one) => one.innerText)), ['K5']);
  await ho.setViewportSize(UPRIGHT);
  assert((await ho.locator('#cases .who').first().boundingBox()).width > 120);
  await fits('history');
  await ho.context().setOffline(true);
  await says(ho, 'connection', t('The service does not answer. What you see may be old. The page keeps trying.'));
  await fits('offline');
  await ho.context().setOffline(false);
  await until(ho, () => !document.getElementById('connection').innerText);
}

async function confirmLost(method, done, name) {
  await loseAnswers([method]);
  await ho.click('dialog .main');
  await ho.locator('dialog', { hasText: DOUBT }).waitFor();
  if (name)
    await fits(name);
  await loseAnswers([]);
  await says(ho, 'done', done);
  assert.equal(await text(ho, '#notice'), '');
}

async function lifting() {
  await openTab('referrals');
  await says(ho, 'cases', t('{0} cannot be enrolled in {1} until {2}.', 'twin', 'people'));
  await fits('referrals');
  await click('Lift', '#cases tr:has-text("twin")');
  await confirmLost('LiftReferral', t('The referral of {0} is lifted.', 'twin'));
}

async function find(id) {
  await openTab('people');
  await ho.fill('#person-id', id);
  await ho.keyboard.press('Enter');
  await ho.waitForSelector('#records > .bar', { state: 'attached' });
}

async function registering() {
  await find('K3');
  await ho.reload();
  await says(ho, 'records', t('{0} in {1}', 'K3', 'people'));
  assert.doesNotMatch(await text(ho, '#records'), /residents/);
  await fits('person');
  await click('Place a hold');
  await ho.fill('dialog input', 'HCAL 1');
  await confirmLost('PlaceLegalHold', t('The hold is placed.'));
  await click('Release the hold');
  await confirmLost('ReleaseLegalHold', t('The hold is released.'));
  await click('Merge');
  await ho.fill('dialog input', 'K4');
  await ho.click('dialog .main');
  await ho.waitForSelector('dialog .pair');
  await confirmLost('MergeSubjects', t('{0} was merged into {1}.', 'K3', 'K4'));
  await says(ho, 'records', t('Encounters ({0})', 2));
  await click('Erase');
  await confirmLost('DeleteEncounter', t('The encounter is erased.'));
  await says(ho, 'records', t('Encounters ({0})', 1));
  await click('Erase in all galleries');
  await ho.fill('dialog input', 'K4');
  await confirmLost('DeleteSubject', t('{0} is erased in: {1}.', 'K4', 'people'), 'erasure');
  await find('no such id');
  await says(ho, 'records', t('No gallery accepts an id of this form. Check the id.'));
}

// The hold is placed, but the workplace loses its right before the page can learn that.
async function neverKnown() {
  await find('K1');
  await click('Place a hold');
  await ho.fill('dialog input', 'HCAL 2');
  await loseAnswers(['PlaceLegalHold']);
  await ho.click('dialog .main');
  await ho.locator('dialog', { hasText: DOUBT }).waitFor();
  await want('allow_holds', false);
  await loseAnswers([]);
  await ho.locator('dialog', { hasText: t('It is not known whether your last change was recorded. Look it up before you repeat it.') }).waitFor();
  await want('allow_holds', true);
  await ho.click('dialog .main');
  await says(ho, 'done', t('The hold is placed.'));
  assert.equal(await want('count_entries', 'PlaceLegalHold'), 2);
}

await play(lostDecision, lostFirstOpinion, restartInDoubt, reloadInDoubt, walkingAway, claims, twoSeniors, longNote, waiting, history, lifting,
  registering, neverKnown);
