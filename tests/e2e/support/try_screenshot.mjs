// try_screenshot.mjs BUILD PICTURE: the README's screenshot. A real trial compares two of its drawn samples.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import readline from 'node:readline';

const { chromium } = createRequire(new URL('../../../build/node/node_modules/any.js', import.meta.url))('playwright-core');
const [build, output] = process.argv.slice(2);

const folder = mkdtempSync(`${tmpdir()}/biomatch-try-`);
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox', '--disable-lcd-text'] });
// The trial gets the tests' SFace, and fetches nothing.
const env = { ...process.env, HF_ENDPOINT: 'none', BIOMATCH_LIVENESS_MIRROR: 'none', BIOMATCH_DOWNLOADS: `${build}/../test-packs/sface-1.0.0/model` };
const trial = spawn(`${build}/biomatch`, ['try', folder, '--json', '--no-browser'], { env, stdio: ['ignore', 'pipe', 'inherit'] });
const ended = once(trial, 'exit');
try {
  const [line] = await once(readline.createInterface({ input: trial.stdout }), 'line');
  const page = await browser.newPage({ viewport: { width: 1160, height: 900 } });
  await page.goto(JSON.parse(line).url);
  await page.waitForSelector('main');
  await page.click('#sample-same');
  await page.waitForSelector('#compared:is(.good, .bad, .warn)');
  const { y } = await page.locator('footer').boundingBox();
  await page.screenshot({ path: output, clip: { x: 0, y: 0, width: 1160, height: y + 16 } });
  console.log(`${output}: ${await page.innerText('#compared h2')}`);
} finally {
  trial.kill();
  await Promise.all([ended, browser.close()]);
  rmSync(folder, { recursive: true });
}
