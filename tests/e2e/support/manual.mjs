// Searches the manual without a network: manual.mjs PAGE QUERY LINK... Each query must find its link. Prints the page's faults.
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';

const { chromium } = createRequire(new URL('../../../build/node/node_modules/any.js', import.meta.url))('playwright-core');
const [file, ...searches] = process.argv.slice(2);

const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--disable-dev-shm-usage'] });
try {
  const page = await browser.newPage({ offline: true });
  page.setDefaultTimeout(1000 * process.env.WAIT);
  page.on('pageerror', (error) => console.log(error.message));
  page.on('requestfailed', (request) => console.log(request.url()));
  await page.goto(pathToFileURL(file).href);
  while (searches.length) {
    const [query, link] = searches.splice(0, 2);
    await page.fill('.md-search__input', query);
    await page.keyboard.press('End'); // the theme searches when a key is released
    await page.waitForSelector(`.md-search-result__link[href$="${link}"]`, { state: 'attached' });
  }
} finally {
  await browser.close();
}
