// The queue, the decided cases and the standing referrals, a page at a time; and "next case".
import { claimNext } from './claim.js';
import { ask, casesOf, desk, except, reasonOf, referralsOf } from './desk.js';
import { filters, offerFilter } from './filters.js';
import { t } from './language.js';
import { DECIDED, asCase } from './messages.js';
import { historyTable, keepFacesOf, queueTable, referralTable } from './rows.js';
import { $, element, input, onSubmit, show, thisVisit } from './view.js';
import { explain, ms } from './words.js';

const PAGE = 20, REFRESH_MS = 20000, RETRY_MS = 3000, POLL_MS = 2000;
const CASE_ID_LENGTH = 29;

/** @typedef {{ table: HTMLElement | undefined, next?: string, count?: number }} Page */

/** @type {keyof typeof LISTS} */
let list = 'queue';
// The tokens of the pages up to the one that is shown, and that of the next.
let tokens = [''], nextToken = '';
let sought = '', lastProblem = '', loads = 0, refreshing = 0, polling = 0;

/** @type {<T>(find: (rights: Rights | undefined, subject: Subject) => Promise<T[]>) => Promise<T[]>} */
async function seekEverywhere(find) {
  const found = [];
  for (const gallery of desk.casework?.galleries ?? [])
    found.push(...await find(desk.casework, { gallery, subjectId: sought }).catch(except('ID_PATTERN', 'GALLERY_UNKNOWN')) ?? []);
  return found;
}

/** @param {Asked<'ListCases'>} request */
async function listCases(request) {
  const page = await ask(desk.casework, 'ListCases', { ...filters, pageSize: PAGE, ...request });
  return { ...page, cases: page.cases?.map(asCase) ?? [] };
}

/** Returns the case with the id that is sought, or else that person's cases, the newest first. */
async function seekCases() {
  const one = sought.length === CASE_ID_LENGTH
    ? await ask(desk.casework, 'GetCase', { caseId: sought }).catch(except('CASE_UNKNOWN', 'INVALID_ARGUMENT')) : undefined;
  return one?.found ? [asCase(one.found)] : (await seekEverywhere(casesOf)).sort((a, b) => ms(b.openedAt) - ms(a.openedAt));
}

/** @type {(pageToken: string) => Promise<Page>} */
async function queuePage(pageToken) {
  const { cases, nextPageToken, waiting, sites = [], openedFor = [] } = await listCases({ queue: true, pageToken });
  offerFilter('sites', sites);
  offerFilter('openedFor', openedFor);
  keepFacesOf(cases);
  return { table: cases[0] && queueTable(cases), next: nextPageToken, count: waiting };
}

/** @type {(pageToken: string) => Promise<Page>} */
async function historyPage(pageToken) {
  const { cases, nextPageToken } = sought ? { cases: await seekCases(), nextPageToken: '' } : await listCases({ state: DECIDED, pageToken });
  offerFilter('sites', cases.map(({ endpoint }) => endpoint.split('/')[3]));
  offerFilter('openedFor', cases.map(({ openedFor }) => openedFor));
  return { table: cases[0] && historyTable(cases), next: nextPageToken };
}

/** @type {(pageToken: string) => Promise<Page>} */
async function referralPage(pageToken) {
  const { referrals = [], nextPageToken } = sought ? { referrals: await seekEverywhere(referralsOf), nextPageToken: '' }
    : await ask(desk.casework, 'ListReferrals', { pageToken });
  return { table: referrals[0] && referralTable(referrals), next: nextPageToken };
}

const LISTS = /** @type {const} */ ({
  queue: { fetchPage: queuePage, title: 'Open cases', none: 'No case waits for an officer.' },
  history: { fetchPage: historyPage, title: 'Decided cases', none: 'No case was found.' },
  referrals: { fetchPage: referralPage, title: 'Referrals', none: 'No referral was found.' },
});

/** @type {(page: Page) => void} The focus stays with its case. */
function drawPage({ table, next = '', count }) {
  const buttons = () => [...$('cases').querySelectorAll('button')], focused = buttons().find((one) => one === document.activeElement);
  $('cases').replaceChildren(table ?? element('p', 'none', t(LISTS[list].none)));
  $('count').textContent = count ? String(count) : '';
  nextToken = next;
  $('pager').hidden = !next && tokens.length === 1;
  $('page-number').textContent = t('Page {0}', tokens.length);
  $('earlier-page').toggleAttribute('disabled', tokens.length === 1);
  $('later-page').toggleAttribute('disabled', !next);
  if (focused)
    (buttons().find(({ value }) => value && value === focused.value) ?? $(list === 'queue' ? 'next' : 'list-title')).focus();
}

/** @type {(problem: string) => void} Shows a problem of the list. '' removes it, but no other notice. */
function report(problem) {
  if (problem || $('notice').textContent === lastProblem)
    $('notice').textContent = problem;
  lastProblem = problem;
}

/** @type {(isWanted: () => boolean) => Promise<void>} The service's pages may be empty; the officer's are not. */
async function loadPage(isWanted) {
  let page = await LISTS[list].fetchPage(tokens[tokens.length - 1]);
  while (isWanted() && !page.table && (page.next || tokens.length > 1)) {
    if (!page.next)
      tokens.pop();
    page = await LISTS[list].fetchPage(page.next || tokens[tokens.length - 1]);
  }
  if (isWanted()) {
    report('');
    drawPage(page);
  }
}

export async function refresh() {
  const isHere = thisVisit(), load = ++loads, isWanted = () => isHere() && load === loads;
  let wait = list === 'queue' ? REFRESH_MS : 0;
  clearTimeout(refreshing);
  if ($('list').hidden)
    return;
  await loadPage(isWanted).catch((error) => {
    wait = reasonOf(error) ? wait : RETRY_MS;
    if (isWanted())
      report(wait ? `${explain(error)} ${t('The list may be old; the page keeps trying.')}` : explain(error));
  });
  if (wait && isWanted())
    refreshing = setTimeout(() => (document.hidden ? document.addEventListener('visibilitychange', refresh, { once: true }) : refresh()), wait);
}

/** @type {(isWaiting: boolean) => void} */
export function setWaiting(isWaiting) {
  clearTimeout(polling);
  $('waiting').hidden = !isWaiting;
}

/** Opens the most urgent case, or waits until there is one. A page that nobody can see takes none. */
export async function nextCase(hasWaited = false) {
  const isHere = thisVisit();
  if ($('list').hidden || list !== 'queue')
    return;
  if (!hasWaited)
    setWaiting(false);
  if (!document.hidden)
    await claimNext(filters, hasWaited).then(() => report(''), (error) => isHere() && report(explain(error)));
  if (isHere() && !(hasWaited && $('waiting').hidden)) {
    setWaiting(true);
    polling = setTimeout(() => nextCase(true), POLL_MS);
  }
}

/** @type {(pages: string[]) => void} */
function turnTo(pages) {
  tokens = pages;
  nextToken = '';
  $('list-name').textContent = t(list === 'history' && sought ? 'Cases' : LISTS[list].title);
  $('filters').hidden = list === 'referrals' || Boolean(sought);
  scrollTo(0, 0);
  refresh();
}

/** @type {(name: keyof typeof LISTS, isReturn: boolean, id?: string) => void} On the return from a case, page and search are kept. */
export function openList(name, isReturn, id = '') {
  list = name;
  show('list', name);
  setWaiting(false);
  offerFilter('sites', [desk.site]);
  offerFilter('openedFor', []);
  $('next').hidden = $('list-keys').hidden = name !== 'queue';
  $('barred').hidden = name !== 'referrals';
  $('seek').hidden = name === 'queue';
  $('pager').hidden = true;
  input('sought').value = sought = isReturn ? sought : id;
  input('sought').placeholder = $('sought').ariaLabel = t(name === 'history' ? 'Id of a person or a case' : 'Id of the person');
  $(name === 'queue' ? 'next' : 'list-title').focus();
  turnTo(isReturn ? tokens : ['']);
}

$('next').addEventListener('click', () => nextCase());
$('stop').addEventListener('click', () => setWaiting(false));
$('filters').addEventListener('change', () => turnTo(['']));
$('earlier-page').addEventListener('click', () => tokens.length > 1 && turnTo(tokens.slice(0, -1)));
$('later-page').addEventListener('click', () => nextToken && turnTo([...tokens, nextToken]));
onSubmit('seek', () => {
  sought = input('sought').value.trim();
  turnTo(['']);
});
addEventListener('changed', refresh);
