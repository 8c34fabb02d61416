// The live page in a real browser: page.mjs URL DIRECTORY WAIT TEXT [LOOK...]. Waits until the verdict has the text, WAIT
// seconds at most, prints what it found as JSON, and leaves a picture of each look in the directory. With LOOKS set, it leaves more.
import path from 'node:path';

import { launch } from './browser.mjs';

const [url, directory, wait, verdict, ...only] = process.argv.slice(2);

const LOOKS = [
  { name: 'wide-light', viewport: { width: 1400, height: 900 }, colorScheme: 'light' },
  { name: 'wide-dark', viewport: { width: 1400, height: 900 }, colorScheme: 'dark' },
  { name: 'phone-light', viewport: { width: 390, height: 844 }, colorScheme: 'light', isMobile: true },
  { name: 'phone-dark', viewport: { width: 390, height: 844 }, colorScheme: 'dark', isMobile: true },
];
// These looks are taken only if they are named. They leave out the runbook, which is in English.
const CHINESE = ['zh-HK', 'zh-CN'].map((locale) => ({ name: locale, viewport: { width: 390, height: 844 }, isMobile: true, locale }));
// These are named as in wall-zh-HK. They end after the first sight.
const SCREENS = Object.entries({ wall: { width: 1920, height: 1080 }, tablet: { width: 820, height: 1180 } })
  .flatMap(([screen, viewport]) => ['en-GB', 'zh-HK', 'zh-CN'].map((locale) => ({ name: `${screen}-${locale}`, viewport, locale, glance: true })));

// By default, a wait makes the browser draw 60 frames a second.
const SLOWLY = { polling: 250 };

const rows = (page, id) => page.$$eval(`#${id} tbody tr`, (all) => all.map((row) => [...row.cells].map((cell) => cell.textContent)));

// The page as it opens, before anything is unfolded.
const firstSight = (page) => page.evaluate(() => ({
  text: document.body.innerText.replace(/\s+/g, ' '),
  height: document.documentElement.scrollHeight,
  firstSite: document.querySelector('.site')?.getBoundingClientRect().top,
  readings: readings.length,
  inView: [...document.querySelectorAll('.site')].filter((site) => site.getBoundingClientRect().bottom <= innerHeight).length,
  smallestType: Math.min(...[...document.querySelectorAll('.site :is(h3, .travellers, .share, .waits)')]
    .map((part) => parseFloat(getComputedStyle(part).fontSize))),
  overflow: document.documentElement.scrollWidth - document.documentElement.clientWidth,
  links: [...document.querySelectorAll('#verdict a, #next a')].map((link) => link.getAttribute('href')),
}));

// The words in tables that are spread over two lines.
const brokenWords = (page) => page.$$eval('.sheet :is(td, th), .sheet :is(td, th) *', (all) => all.flatMap((one) => [...one.childNodes])
  .filter((node) => node.nodeType === Node.TEXT_NODE).flatMap((node) => [...node.data.matchAll(/[A-Za-z\d]+/g)].filter((word) => {
    const range = new Range();
    range.setStart(node, word.index);
    range.setEnd(node, word.index + word[0].length);
    return new Set([...range.getClientRects()].map(({ top }) => top)).size > 1;
  }).map(String)));

// Opens a site's bookmark, and returns whether its figures are in view.
async function opensAtSite(page, site) {
  await page.goto('about:blank');
  await page.goto(`${url}#site=${site}`);
  await page.waitForSelector('#travellers td:text-is("All classes")');
  return page.$$eval('#site, #travellers td:first-child', (all) => all.map((one) => one.getBoundingClientRect())
    .every(({ top, bottom }) => top >= 0 && bottom <= innerHeight));
}

async function look(browser, { name, glance, ...options }) {
  const context = await browser.newContext({ locale: 'en-GB', timezoneId: 'Asia/Kolkata', ...options });
  const page = await context.newPage();
  page.setDefaultTimeout(1000 * wait);
  const complaints = [], elsewhere = [];
  page.on('console', (message) => complaints.push(message.text()));
  page.on('pageerror', (error) => complaints.push(String(error)));
  page.on('request', (request) => request.url().startsWith(url) || elsewhere.push(request.url()));
  await page.addInitScript(() => {
    window.violations = [];
    document.addEventListener('securitypolicyviolation', (event) => window.violations.push(event.violatedDirective));
  });
  await page.goto(url);
  await page.waitForFunction((wanted) => document.getElementById('verdict').textContent.includes(wanted), verdict, SLOWLY);
  const first = await firstSight(page);
  if (process.env.LOOKS)
    await page.screenshot({ path: path.join(directory, `${name}-first.png`), fullPage: !glance });
  if (glance) {
    await context.close();
    return { name, first };
  }
  // The folds have to stay open while the page is drawn again.
  await page.$$eval('summary', (all) => all.forEach((summary) => summary.click()));
  await page.waitForFunction(() => spans.length && readings.length > 1, null, SLOWLY);
  // An endpoint's state comes from its calls since the first reading, and on a busy machine the next call may take long.
  if (await page.$('#verdict a[href$="#biomatchdenied"]'))
    await page.waitForSelector('#estate .badge:text-is("refusing")');
  const found = {
    name, elsewhere, first,
    violations: await page.evaluate(() => window.violations),
    overflow: await page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth),
    cut: await page.$$eval('.card', (all) => all.filter((card) => card.scrollWidth > card.clientWidth).map((card) => card.innerText)),
    ground: await page.evaluate(() => getComputedStyle(document.body).backgroundColor),
    broken: await brokenWords(page),
    reasonsText: await page.$$eval('[data-translated]', (all) => all.map((part) => part.innerText).join(' ')),
    canvases: await page.$$eval('canvas', (all) => all.length),
    verdict: await page.$eval('#verdict', (section) => section.innerText),
    entries: await page.$$eval('#verdict a', (all) => all.map((link) => link.href)),
    about: await page.$eval('#about', (line) => line.innerText),
    store: await page.$eval('#store', (list) => list.innerText),
    figures: Object.fromEntries(await page.$$eval('.figure', (all) => all.map((one) => [...one.children].slice(0, 2).map((part) => part.textContent)))),
    roll: await page.$$eval('.site', (all) => all.map((site) => site.innerText)),
    scope: await page.$eval('.scope', (note) => note.textContent),
    stored: await page.$eval('#store', (list) => list.innerText),
  };
  for (const id of ['nodes', 'travellers', 'stops', 'cases', 'estate', 'decisions', 'reasons', 'fmr', 'stages', 'galleries', 'workers'])
    found[id] = await rows(page, id);
  found.injected = await page.evaluate(() => {
    const script = document.createElement('script');
    script.textContent = 'window.injected = true';
    document.body.append(script);
    return window.injected === true;
  });
  await page.screenshot({ path: path.join(directory, `${name}.png`), fullPage: !options.locale });
  found.sites = await page.$$eval('#site option', (all) => all.map((option) => option.textContent));
  if (found.sites.length > 1) {
    await page.selectOption('#site', { index: 1 });
    await page.waitForSelector('#travellers td:text-is("All classes")');
    found.firstSite = await rows(page, 'travellers');
  }
  found.complaints = [...complaints]; // leaving the page interrupts its requests
  if (found.firstSite && options.isMobile)
    found.opensAtSite = await opensAtSite(page, found.sites[1]);
  if (found.entries.length && !options.locale) {
    await page.goto(found.entries.find((entry) => entry.endsWith('#biomatchdenied')) ?? found.entries[0]);
    await page.waitForSelector(':target');
    found.entry = await page.$eval(':target', (heading) => heading.textContent);
    found.broken.push(...await brokenWords(page));
    if (process.env.LOOKS)
      await page.screenshot({ path: path.join(directory, `${name}-runbook.png`) });
  }
  await context.close();
  return found;
}

const browser = await launch();
try {
  const looks = only.length ? [...LOOKS, ...CHINESE, ...SCREENS].filter(({ name }) => only.includes(name)) : LOOKS;
  console.log(JSON.stringify(await Promise.all(looks.map((one) => look(browser, one)))));
} finally {
  await browser.close();
}
