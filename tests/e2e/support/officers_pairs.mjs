// Two pairs of an imported register. Two officers find one person in the first, and different people in the second.
import assert from 'node:assert/strict';

import { fits, hasPictures, hasRows, open, picture, play, press, rows, says, text, url } from './officers_desks.mjs';

async function work(name, [first, second]) {
  const page = await open(name);
  await page.goto(url);
  await hasRows(page, 2);
  assert.deepEqual((await rows(page)).map((row) => row[1].split('\n')[0]), ['fay2 and fay', 'ada2 and ada']);
  await picture(page, `pairs-${name}`);
  await page.click('#cases tbody tr:nth-child(1) button');
  await hasPictures(page, 2);
  assert.match(await text(page, '#pictures'), /On file: fay2[^]*On file: fay\s/);
  assert.equal(await text(page, '#question'), 'Do these two ids belong to one person?');
  await says(page, 'choices', 'Bars fay2 for ten years, and it passes no gate. fay stays.');
  await says(page, 'advice', 'merge the two ids');
  await says(page, 'choices', 'Bars fay for ten years, and it passes no gate. fay2 stays.');
  await fits(page, `pair-${name}`);
  await press(page, 'j');
  assert.equal(await text(page, '#chosen'), 'One person: bar fay?');
  await picture(page, `pair-pledge-${name}`);
  await press(page, 'y', 'Enter');
  await says(page, 'done', first);
  await hasRows(page, name === 'Chan' ? 2 : 1);
  await page.locator('#cases tbody tr', { hasText: 'ada2' }).getByRole('button').click();
  await hasPictures(page, 2);
  await says(page, 'choices', 'Remembers them as look-alikes.');
  await press(page, 'd', 'Enter');
  await says(page, 'done', second);
  await picture(page, `pairs-done-${name}`);
  if (name === 'Wong') {
    await page.click('#tab-history');
    await says(page, 'cases', 'fay is barred.');
    await says(page, 'cases', 'One person: bar fay\n');
  }
  await page.close();
}

await play(() => work('Chan', ['second officer', 'second officer']), () => work('Wong', ['fay is barred.', 'different people']));
