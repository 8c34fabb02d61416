// Whether a page fits a phone: fits.mjs FILE PICTURE. Prints the pixels beyond its 390, and the cells whose text is too wide.
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../../..');
const { chromium } = createRequire(path.join(root, 'build/node/node_modules/any.js'))('playwright-core');
const [file, picture] = process.argv.slice(2);

const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--disable-dev-shm-usage'] });
try {
  const page = await browser.newPage({ viewport: { width: 390, height: 844 } });
  page.setDefaultTimeout(0);
  await page.goto(pathToFileURL(file).href);
  await page.screenshot({ path: picture, fullPage: true });
  console.log(JSON.stringify(await page.evaluate(() => [document.documentElement.scrollWidth - innerWidth,
    [...document.querySelectorAll('th, td, dd')].filter((cell) => cell.scrollWidth > cell.clientWidth).map((cell) => cell.innerText)])));
} finally {
  await browser.close();
}
