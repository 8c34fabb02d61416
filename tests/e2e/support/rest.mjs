// The page of docs/examples/rest in a real browser: rest.mjs URL WAIT STEPS. Each step is a button, a person and a picture; prints
// as JSON what the page says after each.
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../../..');
const { chromium } = createRequire(path.join(root, 'build/node/node_modules/any.js'))('playwright-core');
const [url, wait, steps] = process.argv.slice(2);

const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox', '--disable-dev-shm-usage'] });
try {
  const page = await browser.newPage({ ignoreHTTPSErrors: true });
  page.setDefaultTimeout(1000 * wait);
  await page.goto(url);
  const said = [];
  for (const [button, person, picture] of JSON.parse(steps)) {
    await page.fill('#person', person);
    await page.setInputFiles('#picture', picture);
    await page.click(`#${button}`);
    await page.waitForFunction(() => document.getElementById('result').value);
    said.push(await page.$eval('#result', (output) => output.value));
  }
  console.log(JSON.stringify(said));
} finally {
  await browser.close();
}
