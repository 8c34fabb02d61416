// The officers' page: its start, its tabs, and a desk that was left.
import { noteActivity, resumeCase } from './claim.js';
import { quietMs } from './connection.js';
import { call, desk } from './desk.js';
import { onKey } from './keys.js';
import { t, translatePage } from './language.js';
import { openList } from './lists.js';
import { showPerson } from './person.js';
import { keepFacesOf } from './rows.js';
import { identify, returnFromProvider, signOut } from './sign_in.js';
import { $, notify, show } from './view.js';

const IDLE_MS = 900000, HEARTBEAT_MS = 2000;
const TABS = /** @type {const} */ (['queue', 'history', 'referrals', 'people']);

/** @type {typeof TABS[number]} */
let tab = 'queue';
let lastActed = Date.now();

/** @type {(name: typeof tab, isReturn?: boolean, id?: string) => void} */
function openTab(name, isReturn = false, id = '') {
  tab = name;
  sessionStorage.setItem('tab', name);
  if (name === 'people')
    showPerson(isReturn ? undefined : id);
  else
    openList(name, isReturn, id);
}

// After a reload the officer continues with the same tab, search and case.
function beginWork() {
  for (const name of TABS)
    $(`tab-${name}`).hidden = !(name === 'people' ? desk.registrar ?? desk.history[0] : desk.casework);
  const former = TABS.find((name) => name === sessionStorage.getItem('tab') && !$(`tab-${name}`).hidden);
  openTab(former ?? (desk.casework ? 'queue' : 'people'), false, (former && sessionStorage.getItem('sought')) ?? '');
  resumeCase();
}

// In a view that makes no calls, a lost network would show only with the officer's next change. This call leaves no audit entry.
async function heartbeat() {
  const rights = desk.casework ?? desk.registrar ?? desk.history[0];
  if (desk.officer && !document.hidden && $('paused').hidden && quietMs() >= HEARTBEAT_MS)
    await call('ListRights', { purposes: [rights.purpose ?? ''] }).catch(() => undefined);
  setTimeout(heartbeat, HEARTBEAT_MS / 2);
}

// A desk that was left shows nobody's data, takes no case, and does not stay signed in. A case is still on the desk by then
// only if its finding has no answer. The notices are hidden but kept, so the officer still learns what was recorded.
function checkIdle() {
  if (!desk.officer || !$('paused').hidden || Date.now() - lastActed < IDLE_MS)
    return;
  if (sessionStorage.getItem('session')) {
    signOut(t('Your session has ended. Sign in again.'));
    return;
  }
  keepFacesOf([]);
  sessionStorage.removeItem('sought');
  show('paused');
  $('resume').focus();
}

for (const name of TABS) {
  $(`tab-${name}`).addEventListener('click', () => {
    notify('');
    openTab(name);
  });
}
for (const type of ['keydown', 'pointerdown', 'pointermove', 'wheel']) {
  document.addEventListener(type, () => {
    lastActed = Date.now();
    noteActivity();
  });
}
document.addEventListener('keydown', onKey);
$('resume').addEventListener('click', () => openTab(tab));
addEventListener('identified', beginWork);
addEventListener('left', () => openTab(tab, true));
addEventListener('seek', (event) => {
  notify('');
  openTab('history', false, /** @type {CustomEvent<string>} */ (event).detail);
});
setInterval(checkIdle, 1000);
heartbeat();

translatePage();
await returnFromProvider();
await identify();
