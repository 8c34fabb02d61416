// try_screenshot.mjs BUILD PICTURE: the README's screenshot. It draws one face twice, and lets a real trial compare the drawings.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import readline from 'node:readline';

const { chromium } = createRequire(new URL('../../build/node/node_modules/any.js', import.meta.url))('playwright-core');
const [build, output] = process.argv.slice(2);

const mirrored = (shapes) => `${shapes}<g transform="scale(-1 1)">${shapes}</g>`;
const EYE = `<ellipse cx="46" cy="-6" rx="31" ry="18" fill="#a8694a" opacity=".95" filter="url(#soft)"/>
  <path d="M25 2Q44-20 68 0Q47 14 25 2" fill="#d2c0b4"/><circle cx="46" cy="-2" r="9.5" fill="#54331f"/>
  <circle cx="46" cy="-2" r="4.5"/><circle cx="48" cy="-5" r="1.8" fill="#fff"/>
  <path d="M24 3Q44-22 71 0" fill="none" stroke="#21140f" stroke-width="3.5" stroke-linecap="round"/>
  <path d="M27-8Q46-26 68-9" fill="none" stroke="#96593d" stroke-width="1.5"/>
  <path d="M19-25l1-8Q58-46 80-22Q56-34 19-25" fill="#6a452f"/>`;
const CHEEK = `<path d="M24 48Q48 66 50 96M26 14Q48 28 72 12M0 120h18M0 62h16" fill="none" stroke="#a05a3a" stroke-width="3" filter="url(#soft)"/>
  <path d="M0-20V42M45 36l22-6M0-52h30M0 134h8" fill="none" stroke="#f8d2b2" stroke-width="11" filter="url(#soft)"/>
  <path d="M15-5Q12 25 23 50" fill="none" stroke="#a8694a" stroke-width="7" opacity=".6" filter="url(#soft)"/>
  <path d="M19 42q9 12-1 16M0 62q6 0 9-4" fill="none" stroke="#a26446" stroke-width="2" stroke-linecap="round"/>
  <ellipse cx="11" cy="56" rx="5.5" ry="2.8" fill="#66382a"/>`;

const portrait = ({ wall, shirt, hair, tilt, smile }) => `<body style="margin:0;background:${wall}"><svg viewBox="-260 -240 520 520" display="block">
  <filter id="soft" filterUnits="userSpaceOnUse" x="-200" y="-200" width="400" height="500"><feGaussianBlur stdDeviation="6"/></filter>
  <radialGradient id="skin" r=".6"><stop offset=".4" stop-color="#e6b48f"/><stop offset="1" stop-color="#c4875f"/></radialGradient>
  <path transform="rotate(${tilt})" d="${hair}" fill="#2c1b16"/>
  <path d="M-205 280Q-200 205-58 188H58Q200 205 205 280" fill="${shirt}"/><path d="M-50 100l-5 88Q0 250 55 188L50 100" fill="#b97d57"/>
  <g transform="rotate(${tilt})">
    ${mirrored('<ellipse cx="101" cy="20" rx="13" ry="27" fill="#c4875f"/>')}
    <path d="M-101-20C-106-165 106-165 101-20C104 85 52 152 0 152S-104 85-101-20" fill="url(#skin)"/>
    <path d="M-104 5C-140-190 140-190 104 5Q92-70 35-100Q-15-62-82-55Q-97-30-104 5" fill="#2c1b16"/>
    ${mirrored(EYE + CHEEK)}
    <path d="M-38 ${92 - smile}Q-12 77 0 83Q12 77 38 ${92 - smile}Q22 108 0 108T-38 ${92 - smile}" fill="#b9574f"/>
    <path d="M-38 ${92 - smile}Q0 ${95 + smile} 38 ${92 - smile}" fill="none" stroke="#672823" stroke-width="2.5" stroke-linecap="round"/>
  </g></svg>`;
const DRAWINGS = [
  ['#first', 'drawn-passport.png', { wall: '#dfe7ee', shirt: '#27496d', tilt: 0, smile: 1, hair: 'M-108 10C-160-215 160-215 108 10M-40-140a46 42 0 1 1 80 0' }],
  ['#second', 'drawn-holiday.png', { wall: '#b5dbd3', shirt: '#d9903d', tilt: 6, smile: 8, hair: 'M-125 240C-160 0-150-165 0-165S160 0 135 225' }],
];

const folder = mkdtempSync(`${tmpdir()}/biomatch-try-`);
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox', '--disable-lcd-text'] });
const trial = spawn(`${build}/biomatch`, ['try', folder, '--json', '--no-browser', '--pack=faceplugin'], { stdio: ['ignore', 'pipe', 'inherit'] });
const ended = once(trial, 'exit');
try {
  const [line] = await once(readline.createInterface({ input: trial.stdout }), 'line');
  const easel = await browser.newPage({ viewport: { width: 640, height: 640 } }), page = await browser.newPage({ viewport: { width: 1160, height: 900 } });
  await page.goto(JSON.parse(line).url);
  await page.waitForSelector('main');
  for (const [slot, name, looks] of DRAWINGS) {
    await easel.setContent(portrait(looks));
    await page.setInputFiles(`${slot} input`, { name, mimeType: 'image/png', buffer: await easel.screenshot() });
  }
  await page.waitForSelector('#compared:is(.good, .bad, .warn)');
  const { y } = await page.locator('footer').boundingBox();
  await page.screenshot({ path: output, clip: { x: 0, y: 0, width: 1160, height: y + 16 } });
  console.log(`${output}: ${await page.innerText('#compared h2')}`);
} finally {
  trial.kill();
  await Promise.all([ended, browser.close()]);
  rmSync(folder, { recursive: true });
}
