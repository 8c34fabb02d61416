// Chan, the administrator of an office with doors, adds colleagues, finds them, and follows their ids to the office's register.
// With PAGE_LOCALE=zh-HK or zh-CN, the same happens in Chinese.
import assert from 'node:assert/strict';

import { TEXTS } from '../../../src/daemon/officers/texts.js';
import { beyond, directory, hasPictures, open, play, press, says, text, texts, until, url, want } from './officers_desks.mjs';

const TABLET = { width: 1024, height: 768 }, PHONE = { width: 390, height: 844 };
const locale = process.env.PAGE_LOCALE ?? 'en', language = ['en', 'zh-HK', 'zh-CN'].indexOf(locale);
const chan = await open('Chan', { viewport: TABLET, locale, permissions: ['camera'] });

// A text of the page, up to its first value that is not given.
const t = (english, ...values) => [english, ...TEXTS[english]][language].replace(/\{(\d)\}/g, (place, i) => values[i] ?? place).replace(/\{\d\}.*/, '');
const control = (name, within = 'main') => chan.locator(within).getByRole('button', { name: t(name), exact: true });
const click = (name, within) => control(name, within).first().click();
const dialogSays = (words) => until(chan, (what) => document.querySelector('dialog')?.innerText.includes(what), words);
const links = (within) => chan.$$eval(`${within} a`, (all) => all.map(({ href }) => new URL(href).searchParams.get('id')));
const listed = () => texts(chan, '#people li button');
const hasRecord = (id, pictures) => until(chan, ([who, n]) => document.querySelector('#records h2')?.innerText.includes(who)
  && document.querySelectorAll('.encounters li').length === n, [id, pictures]);

// While `window.lost` names a method, its calls reach the service, but the page does not get their answers.
await chan.addInitScript(() => {
  const { fetch } = window, { mediaDevices } = navigator, getUserMedia = mediaDevices.getUserMedia.bind(mediaDevices);
  Object.assign(window, { losses: 0, tracks: [] });
  window.fetch = async (path, request) => {
    const isList = window.pageSize && path.endsWith('/ListSubjects');
    const response = await fetch(path, isList ? { ...request, body: JSON.stringify({ ...JSON.parse(request.body), pageSize: window.pageSize }) } : request);
    if (path.endsWith(`/${window.lost}`) && ++window.losses > (window.spared ?? 0))
      throw new TypeError('Failed to fetch');
    return response;
  };
  mediaDevices.getUserMedia = async (wanted) => {
    const stream = await getUserMedia(wanted);
    window.tracks.push(...stream.getTracks());
    return stream;
  };
});
const set = (values) => chan.evaluate((all) => { Object.assign(window, { losses: 0, spared: 0 }, all); }, values);
const isCameraOff = () => until(chan, () => window.tracks.length && window.tracks.every(({ readyState }) => readyState === 'ended'));

async function fits(name) {
  for (const size of [PHONE, TABLET]) {
    await chan.setViewportSize(size);
    assert.equal(await beyond(chan), 0, `${name} is wider than ${size.width} pixels`);
    assert.ok(await chan.$$eval('dialog', (all) => all.every((one) => one.scrollWidth <= one.clientWidth)), `${name} is wider than its dialog`);
    if (process.env.LOOKS)
      await chan.screenshot({ path: `${directory}/registrar-${name}-${locale}-${size.width}.png` });
  }
}

async function search(id) {
  await chan.fill('#person-id', id);
  await chan.keyboard.press('Enter');
}

async function send(file, verb) {
  await chan.setInputFiles('dialog input[type=file]', `${directory}/${file}`);
  await click(verb, 'dialog');
}

async function add(id, file) {
  await click('Add a person');
  await chan.fill('dialog input[type=text]', id);
  await send(file, 'Add');
}

async function overrule() {
  await chan.check('dialog input[type=checkbox]');
  await click('Add', 'dialog');
}

async function newColleague() {
  await chan.goto(url);
  await chan.click('#tab-people');
  await set({ lost: 'Enrol' });
  await add('E1001', 'phone.jpg');
  await until(chan, () => window.losses > 1);
  await dialogSays(t('No answer has come, so it is not known yet whether this was recorded. The page will send it again until it knows. It counts once.'));
  await fits('lost');
  await set({ lost: '' });
  await says(chan, 'done', t('{0} is added.', 'E1001'));
  await hasRecord('E1001', 1);
  assert.deepEqual(await want('stored'), { E1001: 1 });
  assert.deepEqual(await want('at_the_door'), ['DECISION_MATCH', 'E1001']);
  await fits('added');
}

async function camera() {
  await click('New photograph');
  await click('Use the camera', 'dialog');
  await control('Take the picture', 'dialog').waitFor();
  await click('Store', 'dialog');
  await dialogSays(t('Take the picture first.'));
  await fits('camera');
  await click('Cancel', 'dialog');
  await isCameraOff();

  await click('New photograph');
  await click('Use the camera', 'dialog');
  await click('Take the picture', 'dialog');
  await isCameraOff();
  await click('Store', 'dialog');
  await says(chan, 'done', t('The new picture of {0} is stored.', 'E1001'));
  await hasRecord('E1001', 2);
  await control('Erase', '.encounters li:last-child').click();
  await click('Erase', 'dialog');
  await hasRecord('E1001', 1);
  assert.deepEqual(await want('at_the_door'), ['DECISION_MATCH', 'E1001'], 'only the camera\'s picture is on file');
}

async function poorPictures() {
  await add('E1002', 'notes.jpg');
  await dialogSays(t('The file is not a picture, or is damaged.'));
  await send('half.jpg', 'Add');
  await dialogSays(t('Try another picture.'));
  assert.match(await text(chan, 'dialog [role=alert]'), new RegExp(`${t('Hint: {0}')}${language ? '\\p{Script=Han}' : '[A-Z]'}`, 'u'));
  await fits('poor');
  await chan.setInputFiles('dialog input[type=file]', `${directory}/bea.heic`);
  await dialogSays(t('This browser cannot show {0}. The service will try to read it.', 'bea.heic'));
  await click('Add', 'dialog');
  await says(chan, 'done', t('{0} is added.', 'E1002'));
  await hasRecord('E1002', 1);
  await click('New photograph');
  await send('bea.heic', 'Store');
  await dialogSays(t('This picture was stored for {0} before. Nothing was changed.', 'E1002'));
  await click('Cancel', 'dialog');
  await click('Replace');
  await set({ lost: 'UpdateEncounter' });
  await send('bea.jpg', 'Replace');
  await until(chan, () => window.losses > 1);
  await fits('replace');
  await set({ lost: '' });
  await says(chan, 'done', t('The new picture of {0} is stored.', 'E1002'));
  assert.deepEqual(await want('stored'), { E1001: 1, E1002: 1 });
}

async function anotherFace() {
  await add('E1002', 'elsa.jpg');
  await dialogSays(t('{0} is on file already. Nothing was stored. Check the id.', 'E1002'));
  await chan.waitForSelector('dialog .faces img');
  await fits('taken');
  await overrule();
  await says(chan, 'notice', t('The verdict in case {0} stores it or drops it. Do not send it again.'));
  await hasRecord('E1002', 1);
  await fits('referred');
  await chan.click('#tab-queue');
  await chan.waitForSelector('#cases a');
  assert.deepEqual(await links('#cases'), ['E1002']);
  await chan.click('#cases td.do button');
  await hasPictures(chan, 2);
  assert.deepEqual(await links('#facts'), ['E1002']);
  await press(chan, 'd');
  await fits('case');
  await chan.focus('#facts a');
  const [register] = await Promise.all([chan.context().waitForEvent('page'), press(chan, 'Enter')]);
  await register.close();
  assert.ok(await chan.isVisible('#decide'), 'Enter on a link sends no finding');
  await chan.click('#decide');
  await chan.click('#tab-history');
  await chan.waitForSelector('#cases .history a');
  assert.deepEqual(await links('#cases'), ['E1002']);
  assert.deepEqual(await want('stored'), { E1001: 1, E1002: 1 });
  await chan.click('#tab-people');
}

const withoutBindingCheck = () => want('change_policy', ['duplicate_check: new_subjects', ''], ['open: [duplicate, ', 'open: [']);

async function duplicateAndErased() {
  await withoutBindingCheck();
  await add('E1003', 'fay.jpg');
  await hasRecord('E1003', 1);
  await add('E1004', 'fay-again.jpg');
  await dialogSays(t('This face seems to be on file under another id. Nothing was stored.'));
  await chan.waitForSelector('dialog .faces img');
  assert.deepEqual(await links('dialog'), ['E1003']);
  await fits('duplicate');
  await chan.check('dialog input[type=checkbox]');
  await chan.fill('dialog input[type=text]', 'E1005');
  await click('Add', 'dialog');
  await chan.waitForSelector('dialog input[type=checkbox]:not(:checked)');
  await overrule();
  await hasRecord('E1005', 1);

  await click('Erase the record');
  await chan.fill('dialog input', 'E1005');
  await click('Erase', 'dialog');
  await says(chan, 'done', t('{0} is erased in: {1}.', 'E1005'));
  await add('E1005', 'gwen.jpg');
  await dialogSays(t('The record of {0} was erased or merged on {1}. Nothing was stored.', 'E1005'));
  assert.deepEqual(await want('stored'), { E1001: 1, E1002: 1, E1003: 1 });
  await fits('erased');
  await overrule();
  await hasRecord('E1005', 1);
}

const ODD = ['../admin', 'a/b?c=d#e', '$&$`$1', '陳大文', '{subject}', '%2e%2e', '\\\\x@y:1', 'O\'Neil (2)', '<b>&amp;', 'K'.repeat(128)];

async function lists() {
  await want('add_ids', ['E2', '.', '..', ...ODD]);
  await search('e100');
  await says(chan, 'people', t('Ids that contain “{0}”', 'e100'));
  assert.deepEqual(await listed(), ['E1001', 'E1002', 'E1003', 'E1005']);
  assert.ok(!(await text(chan, '#records')).includes(t('No record of {0} in: {1}.', 'e100', 'people')));
  await fits('found');
  await chan.click('#people li button');
  await hasRecord('E1001', 1);
  assert.deepEqual(await links('#records h2'), ['E1001']);

  await set({ lost: 'ListSubjects', spared: 2, pageSize: 2 });
  await click('List all');
  await says(chan, 'people', t('This list is incomplete. Continue, or enter more of the id.'));
  assert.equal((await listed()).length, 4);
  await fits('incomplete');
  await set({ lost: '' });
  await click('Continue', '#people');
  await until(chan, () => document.querySelectorAll('#people li').length === 17);
  assert.deepEqual((await listed()).filter((id) => id[0] === 'E'), ['E2', 'E1001', 'E1002', 'E1003', 'E1005']);
  await fits('list');
}

async function oddIds() {
  const addresses = await chan.$$eval('#people li', (all) => all.map((one) => [one.querySelector('button').textContent, one.querySelector('a')?.href]));
  assert.deepEqual(addresses.filter(([, href]) => !href).map(([id]) => id).sort(), ['.', '..']);
  for (const [id, href] of addresses.filter(([, address]) => address)) {
    const { hostname, pathname, searchParams, hash } = new URL(href);
    assert.deepEqual([hostname, pathname.split('/').map(decodeURIComponent), [...searchParams], hash],
      ['127.0.0.1', ['', 'people', id], [['id', id], ['view', 'short']], '']);
  }
  const [register] = await Promise.all([chan.context().waitForEvent('page'), chan.click('#people a[href*="%23"]')]);
  await register.waitForLoadState();
  assert.equal(await text(register, 'body'), '/people/a%2Fb%3Fc%3Dd%23e?id=a%2Fb%3Fc%3Dd%23e&view=short from None');
  assert.equal(await register.evaluate(() => window.opener), null);
  await register.close();
}

async function duplicateCase() {
  await withoutBindingCheck();
  await add('E1006', 'gwen.jpg');
  await overrule();
  await hasRecord('E1006', 1);
  await want('change_policy');
  await add('E1007', 'gwen.jpg');
  await says(chan, 'notice', t('The verdict in case {0} stores it or drops it. Do not send it again.'));
  await click('Show the case', '#notice');
  await chan.click('#cases td.do button');
  await hasPictures(chan, 2);
  const candidates = await links('#candidates');
  assert.deepEqual([await links('#facts'), candidates.toSorted(), await links('#kept')], [['E1007'], ['E1005', 'E1006'], [candidates[0]]]);
  await fits('candidates');
  await press(chan, 'd', 'd', 'Enter');
  await chan.click('#tab-history');
  await chan.waitForSelector('#cases .result a');
  assert.deepEqual(await links('#cases tr:first-child'), ['E1007', ...candidates]);
  assert.equal((await want('stored')).E1007, 1);
  await fits('history');
  await chan.click('#tab-people');
}

// A picture is replaced and put back, set aside and used again. Then an id is barred, and the refusal is final.
async function secondThoughts() {
  await search('E1001');
  await click('New photograph');
  await send('ada.jpg', 'Store');
  await hasRecord('E1001', 2);
  await click('Replace');
  await send('phone.jpg', 'Replace');
  await until(chan, () => !document.querySelector('dialog'));
  await click('New photograph');
  await send('ada.jpg', 'Store');
  await hasRecord('E1001', 3);
  for (const [verb, done] of [['Set aside', 'The picture is set aside.'], ['Use again', 'The picture is in use again.']]) {
    await click(verb);
    await click(verb, 'dialog');
    await says(chan, 'done', t(done));
    await until(chan, () => document.activeElement.id === 'records');
  }
  await click('Add a person');
  await chan.fill('dialog input[type=text]', '陳'.repeat(43));
  assert.equal(await chan.$eval('dialog input[type=text]', (id) => id.validationMessage), t('The id is too long. It may have 128 Latin letters, or 42 Chinese characters.'));
  await click('Cancel', 'dialog');

  await add('E1008', 'fay.jpg');
  await says(chan, 'notice', t('The verdict in case {0} stores it or drops it. Do not send it again.'));
  await want('confirm_duplicate', 'E1008');
  await add('E1008', 'fay.jpg');
  await says(chan, 'notice', t('Officers have refused this in case {0}. Only a senior can change that.'));

  // As in a card office, this registrar may see cases, but has no officer's work.
  await want('change_policy', ['[enrol, read, list,', '[cases, enrol, read, list,'], ['classes: [admin]\n    operations: [cases]', 'classes: [door]\n    operations: [cases]']);
  await chan.reload();
  await add('E1008', 'fay.jpg');
  await click('Show the case', '#notice');
  await dialogSays(t('{0} is barred.', 'E1008'));
  await fits('one-case');
  await click('Close', 'dialog');
}

async function fewerRights() {
  const offered = async (...names) => Promise.all(names.map(async (name) => Boolean(await control(name, 'body').count())));
  await want('change_policy', ['[enrol, read, list,', '[read,'], ['pictures: files', 'pictures: attended']);
  await chan.reload();
  await search('e100');
  await says(chan, 'records', t('No record of {0} in: {1}.', 'e100', 'people'));
  assert.deepEqual(await listed(), []);
  await search('E1001');
  await hasRecord('E1001', 3);
  assert.deepEqual(await offered('Add a person', 'New photograph', 'List all', 'Replace'), [false, false, false, true]);
  await click('Replace');
  assert.deepEqual(await offered('Choose a file', 'Use the camera'), [false, true]);
  const refusals = await chan.evaluate(() => Promise.all(['ListSubjects', 'FindErasures'].map((method) => window.transmit(`/biomatch.v1.EnrolmentService/${method}`,
    { purpose: 'registrar', gallery: 'people', ...method === 'FindErasures' && { rows: [{ subjectId: 'E1' }] } }).catch(({ reason }) => reason))));
  assert.deepEqual(refusals, ['PURPOSE_DENIED', 'PURPOSE_DENIED']);
  await chan.context().clearPermissions();
  await click('Use the camera', 'dialog');
  await dialogSays(t('The browser may not use the camera. Allow it beside the address bar, and try again.'));
  await fits('no-camera');
}

await play(newColleague, camera, poorPictures, anotherFace, duplicateAndErased, lists, oddIds, duplicateCase, secondThoughts, fewerRights);
