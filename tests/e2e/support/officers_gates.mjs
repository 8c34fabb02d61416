// Travellers at gates, as the officer sees them. All faces are drawn, so `make screenshot` copies some pictures into docs/officers.md.
import assert from 'node:assert/strict';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

import { directory, fits, hasPictures, hasRows, open, play, press, says, text, texts, url, want } from './officers_desks.mjs';

const ZONE = 'Asia/Hong_Kong', MARKUP = '<img src=x>{1}';
const ho = await open('Ho', { timezoneId: ZONE });
const offered = () => ho.$$eval('#choices button:enabled', (all) => all.map(({ dataset }) => dataset.key).join(''));
const source = (file) => fileURLToPath(new URL(`../../../src/${file}`, import.meta.url));
const isWhole = () => ho.$eval('#live img', (img) => {
  const [inner, outer] = [img, img.parentElement].map((one) => one.getBoundingClientRect());
  return inner.left > outer.left - 1 && inner.right < outer.right + 1 && inner.top > outer.top - 1 && inner.bottom < outer.bottom + 1;
});
// The picture that the service has stored, by its size: each capture of the test has another width.
const width = (id) => ho.$eval(`#${id} img`, (img) => img.naturalWidth);

async function forGuide(name, last) {
  if (!process.env.LOOKS)
    return;
  const { y, height } = await ho.locator(last).boundingBox();
  await ho.screenshot({ path: path.join(directory, `officers-${name}.png`), fullPage: true, clip: { x: 60, y: 0, width: 1280, height: y + height + 16 } });
}

// The faces are the samples of `biomatch try`.
async function drawFaces() {
  await ho.route(/drawn\/$/, (route) => route.fulfill({ contentType: 'text/html', body: '<script src="/calls.js"></script>' }));
  await ho.route(/drawn\/.*js$/, (route) => route.fulfill({ path: source(`tools/try/page/${path.basename(route.request().url())}`) }));
  await ho.goto(`${url}drawn/`);
  await want('keep_faces', await ho.evaluate(async () => Promise.all(Object.entries(await import('./drawings.js'))
    .map(async ([name, entry]) => [name, new Uint8Array(await (await entry.open()).arrayBuffer()).join()]))));
  await ho.unrouteAll();
  await ho.goto(url);
}

async function next(pictures) {
  await ho.waitForSelector('body:not(.pending) #next');
  await press(ho, 'n');
  await hasPictures(ho, pictures);
}

async function decide(key, outcome) {
  await press(ho, key, 'Enter');
  await says(ho, 'done', outcome);
}

// Holds back the calls of a method, and returns once one waits. The result lets them continue.
function holdBack(method) {
  let release;
  const released = new Promise((resolve) => { release = resolve; });
  return new Promise((resolve) => {
    ho.route(method, (route) => {
      resolve(release);
      return released.then(() => route.continue());
    });
  });
}

// The holder and a companion enter, the holder leaves, and the companion fails twice.
async function companion() {
  await want('capture', 'K1234567', 'COMPANY');
  await want('capture', 'K1234567', 'STRANGER');
  const last = await want('capture', 'K1234567', 'STRANGER');
  await ho.reload();
  await hasRows(ho, 1);
  await ho.waitForSelector('.face img');
  await forGuide('queue', '#list');
  await next(2);
  assert.equal(await width('live'), last.width);
  assert.deepEqual(await texts(ho, '.answer'), ['Did not match the face on file', 'Did not match the face on file', 'Several faces']);
  assert.equal(await ho.locator('.thumbnail canvas').count(), 3);
  assert.match(await text(ho, '#earlier'), /more than one person\. Failed comparisons: 2\./);
  await fits(ho, 'companion');
  await forGuide('case', '#case');

  await press(ho, 'p', 'p');
  await hasPictures(ho, 2);
  assert(await isWhole());
  await fits(ho, 'several');
  await press(ho, 'f', 's');
  assert.deepEqual([await isWhole(), await offered(), await ho.isVisible('#confirm')], [false, '', false]);
  await press(ho, 'l');
  await hasPictures(ho, 2);
  await decide('d', 'different people');
  assert.equal(await want('wait_at_gate', last.id), 'CASE_FINDING_DIFFERENT');
}

// The next traveller comes to the gate while the officer looks.
async function travellerLeaves() {
  const { id } = await want('capture', 'K5550001', 'STRANGER');
  await want('wait_at_gate', id);
  await next(2);
  await says(ho, 'choices', 'Lets the waiting traveller pass.');
  await want('capture', 'K5550002', 'HOLIDAY');
  await says(ho, 'notice', 'The traveller has gone.');
  await says(ho, 'choices', 'Too late to let the traveller pass.');
  await decide('s', 'same person');
  assert.equal(await want('wait_at_gate', id), 'CASE_STATE_EXPIRED');
}

// The light is measured on the screen.
async function darkCapture() {
  const light = async (id) => want('measure', (await ho.locator(`#${id} .view`).screenshot()).toString('base64'));
  await want('wait_at_gate', (await want('capture', 'K7654321', 'HOLIDAY', 0.09)).id);
  await next(2);
  await press(ho, 'b');
  const before = await light('live');
  await ho.keyboard.type('bbbbbb');
  await press(ho, 'Shift+B');
  const bright = await light('adjusted');
  assert(bright.mean > 3 * before.mean, JSON.stringify([before, bright]));
  await press(ho, 'c');
  assert((await light('adjusted')).spread > bright.spread);
  // The browser may round a few pixels differently when it paints again.
  const after = await light('live');
  assert(Math.hypot(after.mean - before.mean, after.spread - before.spread) < 0.01, JSON.stringify([before, after]));
  await fits(ho, 'dark');
  await forGuide('dark', '#case');
  await ho.focus('#brightness');
  await press(ho, 'ArrowLeft');
  assert.equal(await text(ho, '#brightness-value'), '566%');
  await press(ho, 'o');
  assert.equal(await ho.locator('#adjusted').count(), 0);
}

// That traveller passes at another gate, while the officer is about to refer her.
async function passing() {
  await press(ho, 'd');
  await want('capture', 'K7654321', 'PASSPORT', 1, 'other');
  await says(ho, 'done', 'K7654321 passed at hall, lane 2');
  await says(ho, 'cases', 'No case waits');
  assert.match(await text(ho, '#done'), /needs no finding\. Your decision was not stored\./);
  assert.equal(await ho.locator('main img, main canvas').count(), 0);
  await fits(ho, 'passed');
}

// A new face comes between the finding and Enter. Then another claim of this desk hides that from a verdict without a revision.
async function newFace() {
  const { id } = await want('capture', MARKUP, 'COMPANY');
  await want('wait_at_gate', id);
  await next(2);
  assert(await isWhole());
  assert.match(await text(ho, '#earlier'), /Several people were in the gate/);
  await press(ho, 's');
  const renew = await holdBack(/RenewClaim/), pictures = holdBack(/GetCasePicture/), stranger = await want('capture', MARKUP, 'STRANGER');
  await want('claim_again', id);
  await press(ho, 'Enter');
  await says(ho, 'notice', 'Look again');
  renew();
  await ho.waitForSelector('body:not(.pending)');
  assert.equal(await offered(), 'u');
  (await pictures)();
  await hasPictures(ho, 2);
  assert.equal(await width('live'), stranger.width);
  assert.equal(await want('wait_at_gate', id), 'CASE_STATE_CLAIMED');
}

// The page notices a capture by itself. A key that comes just as its picture appears was meant for the screen before.
async function coveredCamera() {
  await press(ho, 's', 'n');
  await ho.keyboard.type('glasse');
  await ho.evaluate(() => document.addEventListener('shown', function typeOn() {
    if (!document.querySelector('#case .pending')) {
      document.removeEventListener('shown', typeOn);
      document.dispatchEvent(new KeyboardEvent('keydown', { key: 's' }));
    }
  }));
  const covered = await want('capture', MARKUP, 'STRANGER', 0);
  await hasPictures(ho, 3);
  assert.deepEqual([await width('last'), await ho.isVisible('#confirm'), await ho.inputValue('#note')], [covered.width, false, 'glasse']);
  assert.deepEqual(await texts(ho, '#captures strong'), ['Latest face', 'Capture 3', 'Capture 1']);
  await press(ho, 'b');
  await ho.waitForSelector('#last + #adjusted');
  await fits(ho, 'covered');
  await want('capture', MARKUP, 'PASSPORT', 1, 'other');
  await says(ho, 'done', `${MARKUP} passed`);
}

async function find(id) {
  await ho.waitForSelector('body:not(.pending)');
  await ho.click('#tab-people');
  await ho.fill('#person-id', id);
  await ho.keyboard.press('Enter');
  await ho.waitForSelector('#events h2');
}

async function history() {
  const before = Date.now();
  await want('send_half', 'K1234567', 1);
  await find('K1234567');
  assert.deepEqual(await texts(ho, '#events li span'), [
    'A request from hall, lane 1 failed: the picture arrived incomplete.', 'Ho Mei Ling examined the case and found: different people.',
    'The face did not match at hall, lane 1.', 'The face did not match at hall, lane 1.',
    'The person was not cleared at hall, lane 1: several faces.', 'A face was enrolled at hall, lane 1.']);
  const shown = Date.parse(`${await text(ho, '#events time')}+08:00`);
  assert(before - 1000 < shown && shown <= Date.now());
  await fits(ho, 'events');
  await forGuide('person', '#events');
  await find('nobody');
  await says(ho, 'events', 'No event was found.');
  await want('send_half', 'K1234567', 7);
  for (const [language, words] of [['zh-Hans', '收到的照片不完整'], ['zh-Hant', '收到的相片不完整']]) {
    await Promise.all([ho.waitForEvent('load'), ho.selectOption('#language', language)]);
    await find('K1234567');
    await ho.click('#more-events');
    await ho.waitForSelector('#events li:nth-child(13):last-child');
    const sentences = (await texts(ho, '#events li span')).join();
    assert(sentences.includes(words));
    assert.doesNotMatch(sentences.replace(/hall, lane|Ho Mei Ling/g, ''), /[a-z]/i);
  }
}

// A suspected attack stays on the desk, and the officer learns before the verdict that the holder has passed. The page is in Chinese by now.
async function attack() {
  await want('capture', 'K2222222', 'HOLIDAY', 1, 'lane', 'CAMERA_VERDICT_ATTACK');
  await ho.click('#tab-queue');
  await next(2);
  await want('capture', 'K2222222', 'PASSPORT', 1, 'other');
  await press(ho, 'a', 'Enter');
  await says(ho, 'earlier', '在 hall, lane 2 通過核實');
  await hasPictures(ho, 2);
  await fits(ho, 'attack');
  await decide('a', '已記錄');
}

await play(drawFaces, companion, travellerLeaves, darkCapture, passing, newFace, coveredCamera, history, attack);
