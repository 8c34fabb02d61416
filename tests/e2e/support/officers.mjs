// One officer's work on the page, by keyboard, and the ways to sign in. Prints what it found, a line of JSON for each scene.
import { beyond, hasPictures, hasRows, open, picture, play, press, rows, says, tell, text, typeAtOnce, until, url, want } from './officers_desks.mjs';

const [chan, wong] = await Promise.all([open('desk'), open('second', { colorScheme: 'dark' })]);

async function signIn(page, officer, rank) {
  await page.goto(url);
  await until(page, () => document.activeElement.id === 'by-provider');
  await page.keyboard.press('Tab');
  await page.keyboard.type(officer);
  await page.keyboard.press('Tab');
  await page.keyboard.type(String(rank));
  await page.keyboard.press('Enter');
}

const labels = (page) => page.$$eval('#choices :is(kbd, strong)', (all) => all.filter((one) => one.checkVisibility()).map((one) => one.innerText).join(' '));
const faces = (page) => page.$$eval('.face img', (all) => all.length);

// Presses the button that has the focus, and waits for the case's pictures.
async function claim(page, pictures) {
  await page.keyboard.press('Enter');
  await hasPictures(page, pictures);
}

async function choose(page, key, note) {
  await page.keyboard.press(key);
  await until(page, () => document.activeElement.id === 'decide');
  if (!note)
    return;
  await page.keyboard.press('n');
  await page.keyboard.type(note);
  await page.keyboard.press('Enter');
}

const confirm = (page) => press(page, 'Enter');

// How each picture lies in its view, and where its eyes have come to be.
const placed = (page) => page.$$eval('.view img', (all) => all.map((img) => {
  const matrix = new DOMMatrix(getComputedStyle(img).transform);
  return {
    scale: Math.hypot(matrix.a, matrix.b), turn: Math.atan2(matrix.b, matrix.a) * 180 / Math.PI, caption: img.closest('figure').innerText,
    eyes: img.report.faces[0].landmarks.slice(0, 2).map((eye) => matrix.transformPoint(eye)).flatMap(({ x, y }) => [x, y]),
  };
}));

async function work() {
  await Promise.all([signIn(chan, 'Chan', 3), signIn(wong, 'Wong', 3)]);
  await Promise.all([chan, wong].map((page) => page.waitForSelector('#cases tbody tr:nth-child(3)')));
  tell('list', { rows: await rows(chan), faces: await faces(chan) });
  await picture(chan, 'list');
  await wong.route(/ListCases/, (route) => route.abort());
  await claim(chan, 2);
  await picture(chan, 'case');
  await press(wong, 'ArrowDown', 'Enter');
  await says(wong, 'notice', 'officer');
  await wong.unrouteAll();
  await says(wong, 'cases', 'with Chan');
  tell('taken', { notice: await text(wong, '#notice'), offers: await wong.locator('#cases button').count() });

  // One key decides nothing, nor does a line that a document reader types.
  await chan.keyboard.press('d');
  await chan.keyboard.press('Escape');
  await chan.keyboard.type('P<GBRSMITH');
  await chan.keyboard.press('Enter');
  await typeAtOnce(chan, 'i', 'Enter');
  tell('typed', { asked: await text(chan, '#chosen') });
  await want('check_claimed');
  await chan.keyboard.press('Escape');
  const before = await placed(chan);
  await chan.keyboard.press('+');
  tell('zoomed', { scales: (await placed(chan)).map(({ scale }, i) => scale / before[i].scale) });
  await choose(chan, 'd', 'scar');
  await picture(chan, 'confirm');
  await confirm(chan);
  await says(chan, 'done', 'Recorded');
  tell('decided', { done: await text(chan, '#done'), pictures: await chan.$$eval('.view img', (all) => all.length) });

  // The service goes while a decision is on its way, and comes back.
  await claim(chan, 1);
  await picture(chan, 'without-picture');
  await choose(chan, 's', 'mole');
  await want('kill');
  await confirm(chan);
  await says(chan, 'connection', 'send it again');
  await says(wong, 'connection', 'does not answer');
  await want('restart');
  await says(chan, 'done', 'Recorded');
  await until(wong, () => !document.getElementById('connection').innerText);
  await chan.waitForSelector('body:not(.pending)');
  tell('came back', { done: await text(chan, '#done') });

  // The person is deleted, and the case with them, while it is on the officer's table.
  await claim(chan, 1);
  await choose(chan, 'u', '');
  await want('erase');
  await says(chan, 'notice', 'erased');
  tell('erased', { notice: await text(chan, '#notice') });
  tell('complaints', { complaints: [...chan.complaints, ...wong.complaints] });
}

// A long name and nobody on file, at a small screen.
async function phone() {
  await want('meet');
  const page = await open('desk', { viewport: { width: 390, height: 844 } });
  await page.goto(url);
  await says(page, 'ranks', 'at least');
  tell('ranks', { told: await text(page, '#ranks') });
  await signIn(page, 'Lam', 1);
  await says(page, 'cases', 'needs rank 2');
  await page.click('#change');
  await page.waitForSelector('#sign-in');
  await signIn(page, 'Lam', 3);
  await hasRows(page, 1);
  tell('phone', { beyond: await beyond(page), rows: await rows(page), faces: await faces(page) });
  await picture(page, 'phone-list');
  await claim(page, 1);
  tell('nobody', { beyond: await beyond(page), choices: await labels(page) });
  await picture(page, 'phone-case');
  await choose(page, 't', '');
  await confirm(page);
  await says(page, 'done', 'Recorded');
  tell('turned away', { done: await text(page, '#done'), complaints: page.complaints });
  await page.close();
}

// A suspected morph: both names, and the photograph that was brought between the other two pictures.
async function morph() {
  await want('bring_morph');
  const page = chan;
  await page.waitForSelector('body:not(.pending)');
  await page.keyboard.press('r');
  await says(page, 'cases', 'morph');
  await page.waitForSelector('.face img');
  const row = (await rows(page))[0][1], listed = await faces(page);
  await page.focus('#cases button');
  await claim(page, 3);
  await page.keyboard.press('2');
  await says(page, 'kept', 'On file: fay');
  await page.waitForSelector('#kept img');
  await picture(page, 'morph');
  tell('morph', { row, faces: listed, facts: await text(page, '#facts'), choices: await labels(page), complaints: page.complaints });
  await page.close();
}

async function signInWithProvider(page, login) {
  await page.click('#by-provider');
  await page.fill('[name=login]', login);
  await page.fill('[name=password]', 'any');
  await page.click('[type=submit]');
  await page.click('text=Continue');
}

// Texts of the HTML file that are still English. The type check finds those of the scripts.
const untranslated = (page) => page.$$eval('nav, nav *, main :not(kbd, td, td *, #filters label)', (all) => all
  .flatMap((one) => [...[...one.childNodes].map((node) => node.data), one.ariaLabel, one.placeholder]).filter((words) => words?.match(/[a-z]{3}/)));

// The purpose refuses typed names: officers sign in with the provider, or have a personal certificate.
async function authenticated() {
  await want('insist');
  await says(wong, 'notice', 'Sign in again');
  const page = await open('desk', { locale: 'zh-HK' });
  await page.goto(url);
  await page.selectOption('#language', 'en');
  await page.waitForSelector('text=Sign in with');
  const offered = await page.$$eval('#sign-in button', (all) => all.filter((one) => one.checkVisibility()).map((one) => one.innerText));
  await picture(page, 'sign-in');
  await page.click('#by-provider');
  await page.click('text=Cancel');
  await says(page, 'notice', 'End-User aborted interaction (access_denied)');
  await signInWithProvider(page, 'cook');
  await page.waitForSelector('#notice:not(:empty)');
  tell('provider', { offered, cook: await text(page, '#notice') });
  await page.context().clearCookies();
  await page.evaluate(() => localStorage.clear());
  await signInWithProvider(page, 'chan');
  await page.waitForSelector('#cases tbody tr');
  tell('signed in', { who: await text(page, '#officer-name'), address: page.url(), untranslated: await untranslated(page) });
  await picture(page, 'chinese-list');
  await page.focus('#cases tr:has-text("askew") button');
  await claim(page, 2);
  const pictures = await placed(page);
  await picture(page, 'chinese-case');
  await page.setViewportSize({ width: 390, height: 844 });
  await press(page, 'i', 'y');
  await picture(page, 'chinese-phone');
  const wide = await beyond(page);
  await confirm(page);
  await page.waitForSelector('#done:not(:empty)');
  tell('aligned', { pictures, beyond: wide, done: await text(page, '#done'), complaints: page.complaints });

  // After a sign-out the provider asks the next person who they are.
  await page.click('#change');
  await page.click('[name=logout]');
  await signInWithProvider(page, 'wong');
  await says(page, 'officer-name', 'Wong Siu Ming');
  await page.waitForSelector('#cases *');
  await want('end_sign_in', 'Wong Siu Ming');
  await page.click('[name=logout]');
  await says(page, 'notice', '登入已失效');

  const card = await open('card', { locale: 'zh-CN' });
  await card.goto(url);
  await card.waitForSelector('#list');
  tell('card', { who: await text(card, '#officer-name') });
}

async function refusals() {
  const lane = await open('lane'), stranger = await open('nobody');
  await lane.goto(url);
  await says(lane, 'notice', 'right');
  tell('without rights', { notice: await text(lane, '#notice') });
  tell('without certificate', { error: await stranger.goto(url).then(() => '', String) });
}

await play(work, phone, morph, authenticated, refusals);
