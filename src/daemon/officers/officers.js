// The officers' page: its start, its tabs, and a desk that was left.
import { noteActivity } from './claim.js';
import { desk } from './desk.js';
import { onKey } from './keys.js';
import { t, translatePage } from './language.js';
import { openList } from './lists.js';
import { showPerson } from './person.js';
import { keepFacesOf, openCase } from './rows.js';
import { identify, returnFromProvider, signOut } from './sign_in.js';
import { $, notify, show } from './view.js';

const IDLE_MS = 900000;
const TABS = /** @type {const} */ (['queue', 'history', 'referrals', 'people']);

/** @type {typeof TABS[number]} */
let tab = 'queue';
let lastActed = Date.now();

/** @type {(name: typeof tab, isReturn?: boolean, id?: string) => void} */
function openTab(name, isReturn = false, id = '') {
  tab = name;
  if (name === 'people')
    showPerson(isReturn ? undefined : '');
  else
    openList(name, isReturn, id);
}

// After a reload the officer continues with the same case.
function beginWork() {
  const caseId = sessionStorage.getItem('case');
  sessionStorage.removeItem('case');
  for (const name of TABS)
    $(`tab-${name}`).hidden = !(name === 'people' ? desk.registrar ?? desk.history[0] : desk.casework);
  openTab(desk.casework ? 'queue' : 'people');
  if (caseId)
    openCase({ caseId });
}

// A desk that was left shows nobody's data, takes no case, and does not stay signed in.
function checkIdle() {
  if (!desk.officer || !$('paused').hidden || !$('case').hidden || Date.now() - lastActed < IDLE_MS)
    return;
  if (sessionStorage.getItem('session')) {
    signOut(t('Your session has ended. Sign in again.'));
    return;
  }
  keepFacesOf([]);
  notify('');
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

translatePage();
await returnFromProvider();
await identify();
