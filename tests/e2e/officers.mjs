// The officers' page in real browsers, by keyboard alone: officers.mjs URL DIRECTORY WAIT. The directory has a home for each
// browser, with its certificates. Prints what it found, a line of JSON for each scene; asks for what the service has to do by
// a line with "wants", and goes on when a line comes back.
import { createRequire } from 'node:module';
import path from 'node:path';
import readline from 'node:readline';
import { fileURLToPath } from 'node:url';

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../..');
const { chromium } = createRequire(path.join(root, 'build/node/node_modules/any.js'))('playwright-core');
const [url, directory, wait] = process.argv.slice(2);
const lines = readline.createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const browsers = [], pages = [];

const tell = (scene, found) => console.log(JSON.stringify({ scene, ...found }));

async function want(wants) {
  console.log(JSON.stringify({ wants }));
  await lines.next();
}

// A browser of its own, with the certificates in this home.
async function open(home, options = {}) {
  const browser = await chromium.launch({
    executablePath: path.join(directory, 'chromium'), args: ['--no-sandbox', '--disable-dev-shm-usage'],
    env: { ...process.env, HOME: path.join(directory, home), XDG_DATA_HOME: '', XDG_CONFIG_HOME: '' },
  });
  browsers.push(browser);
  const context = await browser.newContext({ viewport: { width: 1280, height: 900 }, ...options }), page = await context.newPage();
  pages.push(page);
  page.setDefaultTimeout(1000 * wait);
  page.complaints = [];
  page.on('pageerror', (error) => page.complaints.push(String(error)));
  page.on('console', (message) => /Content Security Policy/.test(message.text()) && page.complaints.push(message.text()));
  page.on('request', (request) => /^(blob:)?https:\/\/localhost/.test(request.url()) || page.complaints.push(request.url()));
  return page;
}

async function signIn(page, officer, rank) {
  await page.goto(url);
  await page.waitForFunction(() => document.activeElement.id === 'by-provider');
  await page.keyboard.press('Tab');
  await page.keyboard.type(officer);
  await page.keyboard.press('Tab');
  await page.keyboard.type(String(rank));
  await page.keyboard.press('Enter');
}

const text = (page, selector) => page.$eval(selector, (found) => found.innerText);
const says = (page, id, words) => page.waitForFunction(([where, what]) => document.getElementById(where).innerText.includes(what), [id, words]);
const rows = (page) => page.$$eval('#cases tbody tr', (all) => all.map((row) => [...row.cells].map((cell) => cell.innerText)));
const faces = (page) => page.$$eval('.face img', (all) => all.length);
const picture = (page, name) => page.screenshot({ path: path.join(directory, `${name}.png`), fullPage: true });

// Claims the case on whose button the focus is, and waits for what is shown of it.
async function claim(page, pictures) {
  await page.keyboard.press('Enter');
  await page.waitForFunction((n) => [...document.querySelectorAll('.view img')].filter((img) => !img.hidden).length === n
    && !document.getElementById('case').innerText.includes('Loading'), pictures);
}

async function choose(page, key, note) {
  await page.keyboard.press(key);
  await page.waitForFunction(() => document.activeElement.id === 'decide');
  if (!note)
    return;
  await page.keyboard.press('n');
  await page.keyboard.type(note);
  await page.keyboard.press('Enter');
}

// As a person does: a key that comes at once behind another was typed by a machine.
async function confirm(page) {
  await page.waitForFunction(() => performance.now() - lastKey > BETWEEN_KEYS_MS);
  await page.keyboard.press('Enter');
}

// Keys at once behind each other, as a device sends them.
function typeAtOnce(page, ...keys) {
  return page.evaluate((all) => all.forEach((key) => {
    const event = new KeyboardEvent('keydown', { key, bubbles: true, cancelable: true });
    Object.defineProperty(event, 'timeStamp', { value: performance.timeOrigin });
    document.activeElement.dispatchEvent(event);
  }), keys);
}

// How each picture lies in its view, and where its eyes have come to be.
const placed = (page) => page.$$eval('.view img', (all) => all.map((img) => {
  const matrix = new DOMMatrix(getComputedStyle(img).transform);
  return {
    scale: Math.hypot(matrix.a, matrix.b), turn: Math.atan2(matrix.b, matrix.a) * 180 / Math.PI, caption: img.closest('figure').innerText,
    eyes: img.report.faces[0].landmarks.slice(0, 2).map((eye) => matrix.transformPoint(eye)).flatMap(({ x, y }) => [x, y]),
  };
}));

async function work() {
  const [chan, wong] = await Promise.all([open('desk'), open('second', { colorScheme: 'dark' })]);
  await Promise.all([signIn(chan, 'Chan', 3), signIn(wong, 'Wong', 3)]);
  await Promise.all([chan, wong].map((page) => page.waitForSelector('#cases tbody tr:nth-child(3)')));
  await chan.evaluate(() => looks);
  tell('list', { rows: await rows(chan), faces: await faces(chan) });
  await picture(chan, 'list');
  await chan.waitForFunction(() => document.activeElement.closest('#cases'));
  await claim(chan, 2);
  await picture(chan, 'case');
  await wong.keyboard.press('Enter');
  await says(wong, 'notice', 'officer');
  tell('taken', { notice: await text(wong, '#notice'), rows: (await rows(wong)).length });

  // One key decides nothing, nor does a line that a document reader types.
  await chan.keyboard.press('d');
  await chan.keyboard.press('Escape');
  await chan.keyboard.type('P<GBRSMITH');
  await chan.keyboard.press('Enter');
  await typeAtOnce(chan, 's', 'Enter');
  tell('typed', { asked: await text(chan, '#chosen') });
  await want('state');
  await chan.keyboard.press('Escape');
  const before = await placed(chan);
  await chan.keyboard.press('+');
  tell('zoomed', { scales: (await placed(chan)).map(({ scale }, i) => scale / before[i].scale) });
  await choose(chan, 'd', 'scar');
  await picture(chan, 'confirm');
  await confirm(chan);
  await says(chan, 'done', 'Recorded');
  tell('decided', { done: await text(chan, '#done'), pictures: await chan.$$eval('.view img', (all) => all.length) });

  // The service goes while a decision is on its way, and comes back.
  await claim(chan, 1);
  await picture(chan, 'without-picture');
  await choose(chan, 's', 'mole');
  await want('gone');
  await confirm(chan);
  await says(chan, 'notice', 'send it again');
  await wong.keyboard.press('r');
  await says(wong, 'notice', 'does not answer');
  await want('back');
  for (let notice = 'send it again'; notice.includes('send it again'); notice = await text(chan, '#notice')) {
    await confirm(chan);
    await chan.waitForFunction(() => !current?.sending);
  }
  await says(chan, 'done', 'Recorded');
  await wong.waitForFunction(() => !document.getElementById('notice').innerText);
  tell('came back', { done: await text(chan, '#done') });

  // The person is deleted, and the case with them, while it is on the officer's table.
  await chan.waitForFunction(() => document.activeElement.closest('#cases'));
  await claim(chan, 1);
  await choose(chan, 'u', '');
  await want('erased');
  await confirm(chan);
  await says(chan, 'notice', 'erased');
  tell('erased', { notice: await text(chan, '#notice') });
  tell('complaints', { complaints: [...chan.complaints, ...wong.complaints] });
}

const beyond = (page) => page.evaluate(() => document.documentElement.scrollWidth - innerWidth);

// A long name and nobody on file, at a small screen.
async function phone() {
  await want('unknown');
  const page = await open('desk', { viewport: { width: 390, height: 844 } });
  await page.goto(url);
  await says(page, 'ranks', 'at least');
  tell('ranks', { told: await text(page, '#ranks') });
  await signIn(page, 'Lam', 1);
  await says(page, 'cases', 'needs rank 2');
  await page.click('#change');
  await signIn(page, 'Lam', 3);
  await page.waitForFunction(() => document.activeElement.closest('#cases'));
  tell('phone', { beyond: await beyond(page), rows: await rows(page), faces: await faces(page) });
  await picture(page, 'phone-list');
  await claim(page, 1);
  tell('nobody', { beyond: await beyond(page), choices: await text(page, '#choices') });
  await picture(page, 'phone-case');
  await choose(page, 't', '');
  await confirm(page);
  await says(page, 'done', 'Recorded');
  tell('turned away', { done: await text(page, '#done'), complaints: page.complaints });
}

// A suspected morph: both names, and the photograph that was brought between the other two pictures.
async function morph() {
  await want('morph');
  const page = pages[0];
  await page.keyboard.press('r');
  await says(page, 'cases', 'morph');
  await page.waitForSelector('.face img');
  const row = (await rows(page))[0][1];
  await page.focus('#cases button');
  await claim(page, 3);
  await page.keyboard.press('2');
  await says(page, 'kept', 'On file: fay');
  await page.waitForSelector('#kept img');
  await picture(page, 'morph');
  tell('morph', { row, faces: await faces(page), facts: await text(page, '#facts'), choices: await text(page, '#choices'), complaints: page.complaints });
}

async function signInWithProvider(page, login) {
  await page.click('#by-provider');
  await page.fill('[name=login]', login);
  await page.fill('[name=password]', 'any');
  await page.click('[type=submit]');
  await page.click('text=Continue');
}

// Texts that the scripts show or the HTML file has, and that the table of languages lacks.
const untranslated = (page) => page.evaluate(async () => {
  const scripts = await Promise.all(['officers.js', 'pictures.js'].map(async (name) => (await fetch(name)).text()));
  const used = [...scripts.join().matchAll(/\bt\('((?:[^'\\]|\\.)+)'/g)].map((found) => found[1].replace('\\', ''));
  const shown = [...document.querySelectorAll('main :not(kbd, td, td *, #ranks *)')].flatMap((one) => [...one.childNodes])
    .filter((node) => node.data?.match(/[a-z]{3}/)).map((node) => node.data);
  return [...used, ...[FINDINGS, OF_APPLICATION, REASONS, REFUSALS].flatMap(Object.values)].filter((one) => !TEXTS[one]).concat(shown);
});

// The purpose refuses typed names: officers sign in with the provider, or have a personal certificate.
async function authenticated() {
  await want('insist');
  const page = await open('desk', { locale: 'zh-HK' });
  await page.goto(url);
  await page.selectOption('#language', 'en');
  await page.waitForSelector('text=Sign in with');
  const offered = await page.$$eval('#sign-in button', (all) => all.filter((one) => one.checkVisibility()).map((one) => one.innerText));
  await picture(page, 'sign-in');
  await signInWithProvider(page, 'cook');
  await page.waitForSelector('#notice:not(:empty)');
  tell('provider', { offered, cook: await text(page, '#notice') });
  await page.context().clearCookies();
  await page.evaluate(() => localStorage.clear());
  await signInWithProvider(page, 'chan');
  await page.waitForSelector('#cases tbody tr');
  tell('signed in', { who: await text(page, '#officer-name'), address: page.url(), untranslated: await untranslated(page) });
  await picture(page, 'chinese-list');
  await page.focus('#cases tr:has-text("askew") button');
  await claim(page, 2);
  const pictures = await placed(page);
  await picture(page, 'chinese-case');
  await page.setViewportSize({ width: 390, height: 844 });
  await choose(page, 's', '');
  await picture(page, 'chinese-phone');
  const wide = await beyond(page);
  await confirm(page);
  await page.waitForSelector('#done:not(:empty)');
  tell('aligned', { pictures, beyond: wide, done: await text(page, '#done'), complaints: page.complaints });

  const card = await open('card', { locale: 'zh-CN' });
  await card.goto(url);
  await card.waitForSelector('#list');
  tell('card', { who: await text(card, '#officer-name') });
}

async function refusals() {
  const lane = await open('lane'), stranger = await open('nobody');
  await lane.goto(url);
  await says(lane, 'notice', 'right');
  tell('without rights', { notice: await text(lane, '#notice') });
  tell('without certificate', { error: await stranger.goto(url).then(() => '', String) });
}

try {
  await work();
  await phone();
  await morph();
  await authenticated();
  await refusals();
} catch (error) {
  await Promise.all(pages.map((page, i) => picture(page, `failed-${i}`)));
  throw error;
} finally {
  await Promise.all(browsers.map((browser) => browser.close()));
}
process.exit();
