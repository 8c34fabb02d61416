// The runbook on a phone: runbook.mjs URL DIRECTORY. Opens each page that it or the live page links to, and prints what it found as JSON.
import path from 'node:path';

import { launch } from './browser.mjs';

const [url, directory] = process.argv.slice(2);

async function open(page, address) {
  await page.goto(address);
  await page.waitForSelector('#text h1');
  return page.evaluate(() => ({
    title: document.querySelector('#text h1').textContent,
    anchors: [...document.querySelectorAll('#text [id]')].map(({ id }) => id),
    links: [...document.querySelectorAll('main a')].map(({ href }) => href),
    markup: [...document.querySelectorAll('main p')].flatMap((one) => [...one.childNodes])
      .filter((node) => node.nodeType === Node.TEXT_NODE && /\]\(|\*\*|```/.test(node.data)).map((node) => node.data),
    overflow: document.documentElement.scrollWidth - document.documentElement.clientWidth,
  }));
}

const browser = await launch();
try {
  const page = await browser.newPage({ viewport: { width: 390, height: 844 }, isMobile: true });
  page.setDefaultTimeout(0);
  await page.goto(url);
  await page.waitForSelector('#next a');
  const steps = await page.$$eval('#next a', (all) => all.map(({ href }) => href));
  const runbook = await open(page, `${url}runbook`), pages = { [`${url}runbook`]: runbook };
  for (const address of new Set([...runbook.links, ...steps].map((link) => link.split('#')[0]).filter((link) => link.includes('?page=')))) {
    pages[address] = await open(page, address);
    if (process.env.LOOKS && address.endsWith('recovery.md'))
      await page.screenshot({ path: path.join(directory, 'manual.png'), fullPage: true });
  }
  const foreign = await open(page, `${url}runbook?page=metrics`);
  console.log(JSON.stringify({ links: runbook.links, steps, pages, foreign: foreign.title }));
} finally {
  await browser.close();
}
