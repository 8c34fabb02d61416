// evaluation.mjs FILE: what a reader of an evaluation's page sees. With LOOKS=FOLDER, it saves a screenshot at each width.
import { pathToFileURL } from 'node:url';

import { launch } from './browser.mjs';

const browser = await launch(), seen = [];
try {
  const page = await browser.newPage();
  page.setDefaultTimeout(0);
  await page.goto(pathToFileURL(process.argv[2]).href);
  for (const width of [390, 768]) {
    await page.setViewportSize({ width, height: 844 });
    seen.push(await page.evaluate(() => ({
      first: document.querySelector('header + * > *').innerText,
      red: [...document.querySelectorAll('h2, dt')].filter((each) => getComputedStyle(each).color === 'rgb(161, 28, 20)').map((each) => each.innerText),
      overflow: document.documentElement.scrollWidth - innerWidth,
    })));
    if (process.env.LOOKS)
      await page.screenshot({ path: `${process.env.LOOKS}/evaluation-${width}.png`, fullPage: true });
  }
  console.log(JSON.stringify(seen));
} finally {
  await browser.close();
}
