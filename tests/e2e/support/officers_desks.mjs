// Browsers for the scripts of officers_test.py, which runs them as SCRIPT URL DIRECTORY WAIT. The directory has a home for each
// browser, with its certificates. A script asks the test to act by a line with "wants", and gets a line with the result.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import readline from 'node:readline';

import { FEW_PIXELS, launch } from './browser.mjs';

export const [url, directory, wait] = process.argv.slice(2);
const lines = readline.createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const browsers = new Map(), pages = [];
// These browsers run too little code for compiling to pay.
const FRUGAL = ['--js-flags=--max-lazy --jitless', ...FEW_PIXELS];
const film = path.join(directory, 'camera.y4m');
const CAMERA = existsSync(film) ? ['--deny-permission-prompts', '--use-fake-device-for-media-stream', `--use-file-for-fake-video-capture=${film}`] : [];

export const tell = (scene, found) => console.log(JSON.stringify({ scene, ...found }));

export async function want(wants, ...values) {
  console.log(JSON.stringify({ wants, values }));
  return JSON.parse((await lines.next()).value);
}

// A window without any history, in the browser that has the certificates of this home.
export async function open(home, options = {}) {
  const env = { ...process.env, HOME: path.join(directory, home), XDG_DATA_HOME: '', XDG_CONFIG_HOME: '' };
  const browser = browsers.get(home) ?? await launch({ executablePath: path.join(directory, 'chromium'), env, args: [...FRUGAL, ...CAMERA] });
  browsers.set(home, browser);
  const context = await browser.newContext({ viewport: { width: 1400, height: 900 }, ...options }), page = await context.newPage();
  pages.push(page);
  page.setDefaultTimeout(1000 * wait);
  page.complaints = [];
  page.on('pageerror', (error) => page.complaints.push(String(error)));
  page.on('console', (message) => /Content Security Policy/.test(message.text()) && page.complaints.push(message.text()));
  page.on('request', (request) => /^(blob:)?https:\/\/localhost/.test(request.url()) || page.complaints.push(request.url()));
  await page.addInitScript(() => addEventListener('keydown', () => { window.lastKey = new Event('').timeStamp; }));
  return page;
}

export const until = (page, holds, value) => page.waitForFunction(holds, value, { polling: 200 });
export const text = (page, selector) => page.evaluate((one) => document.querySelector(one).innerText, selector);
export const says = (page, id, words) => until(page, ([where, what]) => document.getElementById(where)?.innerText.includes(what), [id, words]);
export const rows = (page) => page.$$eval('#cases tbody tr', (all) => all.map((row) => [...row.cells].map((cell) => cell.innerText)));
export const hasRows = (page, count) => until(page, (n) => document.querySelectorAll('#cases tbody tr').length === n, count);
const screenshot = (page, name) => page.screenshot({ path: path.join(directory, `${name}.png`), fullPage: true });
export const picture = (page, name) => process.env.LOOKS && screenshot(page, name);
export const texts = (page, selector) => page.evaluate((all) => [...document.querySelectorAll(all)].map((one) => one.innerText), selector);
export const beyond = (page) => page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
export const hasPictures = (page, count) => until(page, (n) => document.querySelectorAll('.view img').length === n
  && document.querySelector('.view') && !document.querySelector('.pending'), count);

// The page must fit a phone and a desk.
export async function fits(page, name) {
  for (const width of [390, 1400]) {
    await page.setViewportSize({ width, height: 900 });
    await picture(page, `${name}-${width}`);
    assert.equal(await beyond(page), 0, `${name} is wider than ${width} pixels`);
  }
}

// Presses keys as a person does: the page ignores some keys that follow another at once.
export async function press(page, ...keys) {
  for (const key of keys) {
    await until(page, () => new Event('').timeStamp - (window.lastKey ?? 0) > 350);
    await page.keyboard.press(key);
  }
}

// Sends keys at once, as a document reader does.
export const typeAtOnce = (page, ...keys) => page.evaluate((all) => {
  const value = new Event('').timeStamp;
  for (const key of all)
    document.activeElement.dispatchEvent(Object.defineProperty(new KeyboardEvent('keydown', { key, bubbles: true, cancelable: true }), 'timeStamp', { value }));
}, keys);

export async function play(...scenes) {
  try {
    for (const scene of scenes)
      await scene();
    assert.deepEqual(pages.flatMap((page) => page.complaints), []);
  } catch (error) {
    const shown = pages.filter((page) => !page.isClosed());
    await Promise.all(shown.map((page, i) => screenshot(page, `failed-${i}`)));
    for (const page of shown)
      console.error(JSON.stringify([page.complaints, await text(page, 'body')]));
    throw error;
  } finally {
    await Promise.all([...browsers.values()].map((browser) => browser.close()));
  }
  process.exit();
}
