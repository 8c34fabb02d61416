// The scenes of try_page_test.py, in the folder of its pictures: try.mjs OPEN.HTML PID WAIT. The last one ends the trial.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { renameSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';

import { launch } from './browser.mjs';

const [opener, pid, wait] = process.argv.slice(2), complaints = [];
const browser = await launch({
  env: { ...process.env, LC_ALL: 'C.UTF-8', BIOMATCH_LIVENESS_MIRROR: 'none' },
  args: ['--deny-permission-prompts', '--use-fake-device-for-media-stream', `--use-file-for-fake-video-capture=${path.resolve('camera.y4m')}`],
});
const context = await browser.newContext({ viewport: { width: 1400, height: 900 }, reducedMotion: 'reduce' });
context.setDefaultTimeout(1000 * wait);
const page = await context.newPage(), devtools = await context.newCDPSession(page);
page.on('pageerror', (error) => complaints.push(String(error)));
page.on('console', (message) => /Content Security Policy/.test(message.text()) && complaints.push(message.text()));
/** The purposes of the calls that carry a face, by the order of sending. A request begins with its purpose. */
const sent = [];
page.on('request', (request) => {
  const body = /\/(Compare|Verify|Identify|Enrol|UpdateEncounter|lane\/\d+)$/.test(request.url()) && request.postDataBuffer();
  if (body)
    sent.push(body.toString('latin1', 2, 2 + body[1]));
});
page.on('request', (request) => /^(file:|blob:|http:\/\/127.0.0.1:)/.test(request.url()) || complaints.push(request.url()));

const says = (selector, text) => page.locator(`${selector}:not([aria-busy=true])`, { hasText: text }).first().waitFor();
const texts = (selector) => page.locator(selector).allTextContents();
const tab = (name) => page.click(`nav [value=${name}]`);

async function confirming(selector, answer = 'accept') {
  await Promise.all([page.waitForEvent('dialog').then((dialog) => dialog[answer]()), page.click(selector)]);
}

// Drops files or folders as a file manager does.
async function drop(selector, ...names) {
  const { x, y } = await page.locator(selector).boundingBox();
  const data = { items: [], files: names.map((name) => path.resolve(name)), dragOperationsMask: 1 };
  for (const type of ['dragEnter', 'dragOver', 'drop'])
    await devtools.send('Input.dispatchDragEvent', { type, x: x + 30, y: y + 30, data });
}

async function choose(slot, name) {
  await page.setInputFiles(`${slot} input`, name);
  await says(slot, path.basename(name));
}

async function look(name) {
  for (const width of [390, 768, 1400]) {
    await page.setViewportSize({ width, height: 900 });
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth) <= width, `${name} is wider than ${width}`);
    for (const colorScheme of process.env.LOOKS ? ['dark', 'light'] : []) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: `${process.env.LOOKS}/${name}-${width}-${colorScheme}.png`, fullPage: true });
    }
  }
}

async function comparing() {
  await says('#compared', 'The same person?');
  assert.equal(new URL(page.url()).hash, '');
  await look('empty');
  await drop('#first', 'ada.jpg', 'turned.jpg');
  await says('#compared', /^Match/);
  await look('compare');
  for (const name of ['phone.heic', 'large.jpg', 'turned.jpg']) {
    await choose('#second', name);
    await says('#compared', /^Match/);
    assert.equal(await page.getAttribute('#second canvas', 'width'), '416', `${name} is upright`);
  }
  await choose('#second', 'My photos/notes.txt');
  await says('#second', 'This file is not a picture.');
  await choose('#second', 'sky.png');
  await says('#compared', 'No face was found. Replace the second picture.');
  await choose('#second', 'two.jpg');
  await says('#compared', /^Match/);
  await page.click('#second button.box');
  await says('#compared', /^No match/);
  await look('group');
}

// a.jpg and b.jpg are the two pictures that the page has just compared.
async function withThePrograms(matches) {
  const purpose = sent.at(-1), [score, threshold] = (await texts('#compared dd')).map(Number), programs = [];
  await tab('code');
  for (const language of await page.locator('#languages button').all()) {
    await language.click();
    programs.push(await page.textContent('#program'));
    assert.equal(/purpose\W+([\w-]+)/i.exec(programs.at(-1))[1], purpose);
  }
  const answer = JSON.parse(execFileSync('sh', ['-ec', programs[1]]));
  assert.equal(answer.decision, matches ? 'DECISION_MATCH' : 'DECISION_NO_MATCH');
  assert.deepEqual([answer.raw.score, answer.raw.threshold].map((value) => Number(value.toFixed(3))), [score, threshold]);
  await tab('compare');
}

// These two strangers are alike enough for the most lenient rate alone.
async function movingTheRate() {
  let before = 0;
  await choose('#first', 'My photos/iris/01.jpg');
  await choose('#second', 'My photos/fay/01.jpg');
  for (const position of '01234') {
    await page.fill('#rate', position);
    await says('#compared', 'Needed');
    const [, threshold] = (await texts('#compared dd')).map(Number);
    assert.ok(threshold > before, `${threshold} is stricter than ${before}`);
    assert.deepEqual(await texts('#compared h2'), [position === '0' ? 'Match' : 'No match']);
    before = threshold;
    await withThePrograms(position === '0');
  }
  await page.fill('#rate', '2');
}

async function searching() {
  let release;
  const held = new Promise((resolve) => { release = resolve; });
  await tab('search');
  await page.route('**/Enrol', (route) => held.then(() => route.continue()));
  await drop('#folder', 'My photos');
  await says('#folder-state', /^[01] of 128 files read/);
  await look('reading');
  await page.click('#stop-reading');
  release();
  await says('#folder-state', /Stopped after [34] of 128 files/);
  await page.unroute('**/Enrol');
  await drop('#folder', 'My photos');
  await says('#folder-state', '15 faces enrolled. Click one');
  await says('#left-out-count', '114 files not used');
  assert.match((await texts('#left-out li')).sort().join(), /copy.jpg: It is a copy of My photos\/bea\/01.jpg.*half.jpg: The file is incomplete.*notes.txt: This file is not a picture.*sky.png: No face/);
  await page.click('#sample-folder');
  await says('#searched', /^2 faces found.*4 faces of the samples/);
  await drop('#folder', 'My photos/ada');
  await says('#searched', 'Drop a picture of the person');
  await says('#folder-state', '15 faces enrolled');
  await page.click('#folder-faces [aria-label="My photos/lena/01.jpg"]');
  await says('#searched', /^2 faces found.*Searched 15 faces/);
  await choose('#wanted', 'turned.jpg');
  await says('#searched', '6 faces found');
  await says('#found', '<img src=x onerror=alert(1)>');
  await page.waitForFunction(() => [...document.querySelectorAll('.face')].every((face) => face.getContext('2d').getImageData(9, 9, 1, 1).data[3]));
  await look('search');
}

async function erasingOnePerson() {
  const tickAll = () => page.$$eval('#found input', (all) => all.forEach((box) => box.click()));
  assert.ok(await page.isDisabled('#searched button'));
  await page.check('#found input >> nth=0');
  await confirming('#searched button', 'dismiss');
  await confirming('#searched button');
  await says('#searched', /^5 faces found.*Searched 14 faces/);
  await says('#found', /Score [\d.]+, needed/);
  await tickAll();
  await confirming('#searched button');
  await says('#searched', /^Not found.*Searched 9 faces/);
  // That includes her face in the picture of a group.
  await drop('#folder', 'My photos');
  await says('#searched', /^6 faces found.*Searched 15 faces/);
  await tickAll();
  await confirming('#searched button');
  await says('#searched', /^Not found.*Searched 9 faces/);
  assert.equal(await page.locator('#folder-faces button').count(), 9);
  await page.click('#folder-faces [aria-label="My photos/lena/01.jpg"]');
  await says('#searched', '2 faces found');
}

async function comingBack() {
  await page.reload();
  await tab('search');
  await says('#folder-state', '9 faces enrolled. Pictures are not stored');
  await drop('#folder', 'My photos/bea');
  await says('#folder-state', '9 faces enrolled. Click one');
  await confirming('#forget-folder');
  await says('#folder-state', 'Every face in it');
  await page.setInputFiles('#folder-input', 'My photos/bea');
  await says('#folder-state', '1 face enrolled');
  await choose('#wanted', 'ada.jpg');
  await says('#searched', 'Not found');
}

async function atTheGate() {
  await tab('gate');
  await page.click('#start-camera');
  await says('#camera-state', 'The browser may not use the camera.');
  await look('refused');
  const second = await context.newPage();
  await second.addInitScript((secret) => sessionStorage.setItem('secret', secret), await page.evaluate(() => sessionStorage.getItem('secret')));
  await second.goto(page.url());
  await second.waitForSelector('#main');
  await page.setInputFiles('#enrol-input', ['ada.jpg', 'bea.jpg']);
  await says('#enrolled', /ada is enrolled.*bea is enrolled/);
  await second.waitForFunction(() => document.querySelectorAll('#people li').length === 2);
  await second.close();
  await page.setInputFiles('#enrol-input', 'turned.jpg');
  await says('#enrolled', 'enrolled already, as ada.');
  await page.fill('#name', 'ada');
  await page.setInputFiles('#enrol-input', 'My photos/elsa/01.jpg');
  await says('#enrolled', 'The name ada is taken');
  await look('taken');
  await context.grantPermissions(['camera']);
  await page.fill('#name', 'ada');
  await page.click('#enrol-camera');
  await says('#enrolled', 'ada is enrolled.');
  await page.selectOption('#claim', 'bea');
  await page.click('#check');
  await says('#checked', 'The gate stays shut');
  await page.selectOption('#claim', 'ada');
  await page.click('#check');
  await says('#checked', 'The gate opens');
  await says('#advice', /\w/);
  await look('gate');
  await page.click('#stop-camera');
}

async function tickingTheBox() {
  const stored = () => sent.filter((purpose) => purpose.startsWith('staffed')).length;
  const moveRate = (position) => Promise.all([page.waitForResponse('**/Verify'), page.fill('#rate', position)]);
  assert.equal(stored(), 0);
  await page.check('#staffed');
  await page.selectOption('#claim', 'bea');
  await page.click('#check');
  await says('#checked', 'The gate stays shut');
  assert.equal(stored(), 3, 'two portraits and one frame');
  await moveRate('3');
  await page.uncheck('#staffed');
  await tab('compare');
  await moveRate('2');
  await tab('gate');
  await says('#checked', 'Asking ticks');
  assert.deepEqual(await texts('#people .note'), ['portrait stored', 'portrait stored']);
  assert.equal(stored(), 3, 'another rate stores nothing');
  await look('unticked');
  await page.click('#checked >> text=Ask for an officer');
  await says('#checked', 'Waiting for an officer');
  assert.ok(await page.isChecked('#staffed'));
  await page.reload();
  await asTheOfficer('Same'); // bea was enrolled before the tick
  await says('#checked', 'The gate opens');
  await confirming('#people li:has-text("bea") button', 'dismiss');
  await confirming('#people li:has-text("bea") button');
  await says('#enrolled', 'bea is erased.');
  await says('#checked', 'Will the gate open?');
  await page.setInputFiles('#enrol-input', 'bea.jpg');
  await says('#enrolled', 'bea is enrolled.');
  await page.reload();
  await tab('gate');
  await page.check('#staffed');
  await says('#portraits', 'The officer has no picture of bea.');
  await look('unpictured');
  await page.setInputFiles('#enrol-input', 'bea.jpg');
  await says('#enrolled', 'bea is enrolled.');
  assert.deepEqual(await texts('#portraits'), ['']);
}

async function inTheLane() {
  renameSync('two.y4m', 'camera.y4m');
  await page.reload();
  await tab('lane');
  assert.ok(await page.isHidden('#staffed'));
  await page.click('#start-camera');
  await says('#passages li', /^ada.*1 in 10,000Open/);
  // The film repeats, and after a long stall a repeated frame gets no name. A new stream has not seen it.
  for (let streams = 1; ; streams++) {
    await page.locator('#sightings span').nth(1).waitFor();
    if (/^Not \w+,ada$/.test((await texts('#sightings span')).sort().join()))
      break;
    assert.ok(streams < 10, 'the faces have their labels');
    await tab('lane');
    await page.waitForResponse((response) => response.url().includes('/lane/'));
  }
  await look('lane');
  await page.fill('#rate', '1');
  await says('#passages li', /^ada.*1 in 1,000Open/);
  await confirming('#people li:first-child button');
  await says('#enrolled', 'ada is erased.');
  assert.doesNotMatch((await texts('#passages li')).join('\n'), /^ada/m);
  await page.waitForFunction(() => document.querySelectorAll('#sightings :is(.bad, .warn)').length === 2);
  await tab('code');
  assert.equal(await page.$eval('video', (video) => video.srcObject.active), false, 'the camera is off');
  await page.click('#languages >> text=Python');
  await says('#program', 'biomatch.Client("127.0.0.1:');
  await look('code');
}

async function withSamples() {
  await tab('compare');
  await page.fill('#rate', '2');
  await page.click('#sample-same');
  await says('#compared', /^Match/);
  await page.click('#sample-different');
  await says('#compared', /^No match/);
  await look('samples');
  await tab('search');
  await page.click('#sample-folder');
  await says('#searched', '2 faces found');
  await tab('gate');
  sent.length = 0;
  await page.click('#travellers >> text=A stranger');
  await says('#checked', 'The gate stays shut');
  await page.click('#travellers >> text=Mei');
  await says('#checked', 'The gate opens');
  assert.deepEqual(new Set(sent), new Set(['trial']), 'the box is unticked');
}

async function asTheOfficer(choice) {
  await says('#checked', 'Waiting for an officer');
  await look('referred');
  const [desk] = await Promise.all([context.waitForEvent('page'), page.click('#checked a')]);
  await desk.click('#next');
  await says('#checked', 'An officer is looking');
  await desk.locator('#kept img').waitFor();
  await desk.locator('#choices button', { hasText: choice }).click();
  if (process.env.LOOKS)
    await desk.screenshot({ path: `${process.env.LOOKS}/desk.png` });
  await desk.click('#decide');
  await says('#checked', 'The officer found');
  await desk.close();
}

async function beingReferred() {
  await page.click('#travellers >> text=With company');
  await says('#checked', 'The gate allows 2 more captures.');
  await page.click('#checked >> text=Ask for an officer');
  await asTheOfficer('Different');
  await says('#checked', 'The gate stays shut');
  await page.click('#travellers >> text=Mei');
  await says('#checked', 'every gate refers it');
  await asTheOfficer('Same');
  await says('#checked', 'The gate opens');
}

async function withoutTheTrial() {
  const other = await context.newPage();
  await other.goto(page.url());
  await other.getByText('Open the whole address').waitFor();
  await other.close();
  await tab('lane');
  await page.click('#start-camera');
  await says('#pace', 'frames a second');
  process.kill(Number(pid), 'SIGTERM');
  await says('#camera-state', 'biomatch try');
}

try {
  await page.goto(pathToFileURL(opener).href, { waitUntil: 'commit' });
  for (const scene of [comparing, movingTheRate, searching, erasingOnePerson, comingBack, atTheGate, tickingTheBox, inTheLane, withSamples, beingReferred,
    withoutTheTrial])
    await scene();
  assert.deepEqual(complaints, []);
} catch (error) {
  console.error(complaints, await page.innerText('body'));
  throw error;
} finally {
  await browser.close();
}
