// Who decides: by certificate, by the office's provider, or by a typed name. Then the page gets the event `identified`.
import { clearDesk, unsentText } from './claim.js';
import { watch } from './connection.js';
import { ask, call, desk } from './desk.js';
import { t } from './language.js';
import { setRegister } from './links.js';
import { keepFacesOf } from './rows.js';
import { $, input, notify, onSubmit, show } from './view.js';
import { explain } from './words.js';
import { takeUnsettled } from './write.js';

const RETRY_MS = 3000;

let isSigningOut = false;

/** @type {(officer: Officer) => void} */
function begin(officer) {
  const { name, staffId, rank, authenticatedBy } = officer;
  desk.officer = officer;
  $('officer-name').textContent = t('{0}, rank {1}', name, rank);
  $('staff-id').textContent = staffId;
  $('change').hidden = authenticatedBy === 'certificate';
  $('change').textContent = t(authenticatedBy ? 'Sign out' : 'Change officer');
  $('who').hidden = false;
  dispatchEvent(new Event('identified'));
}

async function learnRights() {
  const [register, ...purposes] = await watch(Promise.all(['register-url', 'purpose', 'registrar-purpose'].map(async (name) => (await fetch(name)).text()))
    .catch(() => Promise.reject(new CallError())));
  const { rights = [], site = '' } = await call('ListRights', { purposes });
  [desk.casework, desk.registrar] = ['cases', 'read'].map((needed, i) => rights.find(
    ({ purpose, operations }) => purpose === purposes[i] && operations?.includes(needed)));
  desk.history = rights.filter(({ operations }) => operations?.includes('history'));
  desk.site = site;
  setRegister(register);
}

/** @type {(known: Answer<'GetOfficer'>) => Promise<void>} */
async function offerSignIn({ acceptsStated, hasProvider, refusal }) {
  if (refusal)
    notify(t('The service refused: {0}.', refusal));
  show('sign-in');
  $('officer-form').hidden = !acceptsStated;
  $('by-provider').hidden = !hasProvider;
  $('by-card').hidden = Boolean(acceptsStated || hasProvider);
  $(hasProvider ? 'by-provider' : 'officer').focus();
  if (acceptsStated && desk.casework) {
    const { ranks = [] } = await ask(desk.casework, 'ListCases', { queue: true, pageSize: 1 });
    $('ranks-needed').textContent = ranks.length ? t('Some cases need at least {0}.', ranks.join(t(' or '))) : t('No case needs one here: leave 0.');
  }
}

// The service says whether certificate or session name an officer. If not, the page offers what the purpose accepts.
async function askWho() {
  await learnRights();
  const rights = desk.casework ?? desk.registrar ?? desk.history[0], stated = sessionStorage.getItem('officer');
  const known = rights && await ask(rights, 'GetOfficer', {});
  if (!known)
    notify(t('This workplace has no right to work on cases. Ask your administrator.'));
  else if (known.officer)
    begin({ name: '', rank: 0, staffId: '', authenticatedBy: '', ...known.officer });
  else if (sessionStorage.getItem('session'))
    await signOut(t('Your session has ended. Sign in again.'));
  else if (stated && known.acceptsStated)
    begin(JSON.parse(stated));
  else
    await offerSignIn(known);
}

/** @type {() => Promise<void>} */
export const identify = () => askWho().catch((error) => {
  if (error instanceof CallError && !error.reason)
    setTimeout(identify, RETRY_MS);
  else
    notify(explain(error));
});

/** @type {(session: string) => Promise<Answer<'SignOut'>>} */
const endSession = (session) => call('SignOut', { session }).catch((error) => ({ url: '', warning: explain(error) }));

/** @type {(why: string) => Promise<void>} The provider must forget the officer, too, or the next person would be signed in as them. */
export async function signOut(why) {
  if (isSigningOut)
    return;
  const session = sessionStorage.getItem('session'), notice = `${why} ${takeUnsettled() || unsentText()}`.trim();
  isSigningOut = $('who').hidden = true;
  notify('');
  await clearDesk();
  desk.officer = undefined;
  keepFacesOf([]);
  document.querySelectorAll('form').forEach((form) => form.reset());
  sessionStorage.clear();
  const { url, warning } = session ? await endSession(session) : { url: '', warning: '' };
  isSigningOut = false;
  if (url) {
    sessionStorage.setItem('notice', notice);
    location.assign(url);
    return;
  }
  notify(warning ? `${notice} ${t('Your office account is still signed in. Close the browser. ({0})', warning)}` : notice);
  await identify();
}

async function leaveForProvider() {
  const { url = '', ticket = '' } = await call('BeginSignIn', { redirectUri: `${location.origin}/` });
  sessionStorage.setItem('ticket', ticket);
  location.assign(url);
}

// The provider has sent the browser back with a code, with an error, or after a sign-out.
export async function returnFromProvider() {
  const query = Object.fromEntries(new URLSearchParams(location.search)), ticket = sessionStorage.getItem('ticket');
  history.replaceState(null, '', location.pathname);
  notify(sessionStorage.getItem('notice') ?? takeUnsettled());
  sessionStorage.removeItem('notice');
  sessionStorage.removeItem('ticket');
  if (ticket && query.error) {
    notify(t('You are not signed in: {0}.', query.error_description ? `${query.error_description} (${query.error})` : query.error));
  } else if (ticket && query.code) {
    await call('FinishSignIn', { ticket, code: query.code, state: query.state })
      .then(({ session = '' }) => sessionStorage.setItem('session', session), (error) => notify(explain(error)));
  }
}

addEventListener('unknown', () => signOut(t('Your session has ended. Sign in again.')));
$('change').addEventListener('click', () => signOut(''));
$('by-provider').addEventListener('click', () => leaveForProvider().catch((error) => notify(explain(error))));
onSubmit('officer-form', () => {
  const officer = { name: input('officer').value.trim(), rank: Number(input('rank').value), staffId: '', authenticatedBy: '' };
  if (!officer.name)
    return;
  sessionStorage.setItem('officer', JSON.stringify(officer));
  notify('');
  begin(officer);
});
