// The queue, the decided cases and the standing referrals, a page at a time; and "next case".
import { claimNext } from './claim.js';
import { isPassing } from './connection.js';
import { ask, casesOf, desk, except, reasonOf, referralsOf } from './desk.js';
import { filters, offerFilter, showHidden } from './filters.js';
import { t } from './language.js';
import { asCase } from './messages.js';
import { drawQueueTimes, historyTable, keepFacesOf, queueTable, referralTable } from './rows.js';
import { $, element, input, notify, onSubmit, show, thisVisit } from './view.js';
import { explain, ms } from './words.js';

const PAGE = 20, CASE_ID_LENGTH = 29;
// A peek at the queue reads no case and leaves no audit entry. A list does both, so the page lists the queue again only if a
// peek shows a change: at once for a new case, and otherwise no more often than RELIST_MS. A refusal is audited, too.
const PEEK_MS = 1000, RELIST_MS = 10000, REFUSED_MS = 20000;
// A desk that waits asks for a case if the queue has changed, and also this often, because claims and skips run out.
const CLAIM_MS = 5000;
// The barred ids follow the other referrals. The tokens of their pages begin with this.
const BARS = 'bars ';

/** @typedef {{ table: HTMLElement | undefined, next?: string, drawTimes?: () => void }} Page */

/** @type {keyof typeof LISTS} */
let list = 'queue';
// The tokens of the pages up to the one that is shown, and that of the next.
let tokens = [''], nextToken = '';
let sought = '', lastProblem = '', loads = 0;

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
  const { cases, nextPageToken } = await listCases({ queue: true, pageToken });
  keepFacesOf(cases);
  const table = cases[0] && queueTable(cases);
  return { table, next: nextPageToken, drawTimes: table && (() => drawQueueTimes(table, cases)) };
}

/** @type {(pageToken: string) => Promise<Page>} */
async function historyPage(pageToken) {
  const { cases, nextPageToken } = sought ? { cases: await seekCases(), nextPageToken: '' } : await listCases({ latestFindings: true, pageToken });
  offerFilter('sites', cases.map(({ endpoint }) => endpoint.split('/')[3]));
  offerFilter('openedFor', cases.map(({ openedFor }) => openedFor));
  return { table: cases[0] && historyTable(cases), next: nextPageToken };
}

/** @type {(pageToken: string) => Promise<{ referrals: Referral[], nextPageToken?: string }>} */
async function listReferrals(pageToken) {
  const barred = pageToken.startsWith(BARS);
  const { referrals = [], nextPageToken } = await ask(desk.casework, 'ListReferrals', { barred, pageToken: pageToken.replace(BARS, '') });
  if (barred || nextPageToken)
    return { referrals, nextPageToken: nextPageToken && (barred ? BARS : '') + nextPageToken };
  const bars = await listReferrals(BARS);
  return { ...bars, referrals: [...referrals, ...bars.referrals] };
}

/** @type {(pageToken: string) => Promise<Page>} */
async function referralPage(pageToken) {
  const { referrals, nextPageToken } = sought ? { referrals: await seekEverywhere(referralsOf), nextPageToken: '' } : await listReferrals(pageToken);
  return { table: referrals[0] && referralTable(referrals), next: nextPageToken };
}

const LISTS = /** @type {const} */ ({
  queue: { fetchPage: queuePage, title: 'Open cases', none: 'No case waits for an officer.' },
  history: { fetchPage: historyPage, title: 'Decided cases', none: 'No case was found.' },
  referrals: { fetchPage: referralPage, title: 'Referrals', none: 'No referral was found.' },
});

/** @type {(page: Page) => void} The focus stays with its case. */
function drawPage({ table, next = '' }) {
  const isFiltered = !$('filters').hidden && filters.sites.length + filters.openedFor.length > 0;
  const buttons = () => [...$('cases').querySelectorAll('button')], focused = buttons().find((one) => one === document.activeElement);
  $('cases').replaceChildren(table ?? element('p', 'none', t(isFiltered ? 'No case fits your choice of sites and purposes.' : LISTS[list].none)));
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

/** @type {(isWanted: () => boolean) => Promise<Page>} The service's pages may be empty; the officer's are not. */
async function loadPage(isWanted) {
  let page = await LISTS[list].fetchPage(tokens[tokens.length - 1]);
  while (isWanted() && !page.table && (page.next || tokens.length > 1)) {
    if (!page.next)
      tokens.pop();
    page = await LISTS[list].fetchPage(page.next || tokens[tokens.length - 1]);
  }
  if (isWanted())
    drawPage(page);
  return page;
}

/** @type {(isWanted: () => boolean) => () => Promise<void>} Returns a step that keeps the queue on the screen up to date. */
function queueWatcher(isWanted) {
  /** @type {{ peek: Answer<'ListCases'>, page: Page, at: number } | undefined} The list is never older than its peek. */
  let shown;
  let claimed = { marks: '', at: 0 };
  return async () => {
    shown?.page.drawTimes?.();
    const peek = await listCases({ queue: true, peek: true, pageToken: tokens.at(-1) }), at = performance.now(), marks = `${peek.pageMark} ${peek.arrivalMark}`;
    if (isWanted() && !$('waiting').hidden && peek.waiting && (marks !== claimed.marks || at - claimed.at >= CLAIM_MS)) {
      claimed = { marks, at };
      await claimNext(filters, true);
    }
    if (!isWanted())
      return;
    $('count').textContent = peek.waiting ? String(peek.waiting) : '';
    offerFilter('sites', peek.sites ?? []);
    offerFilter('openedFor', peek.openedFor ?? []);
    showHidden(peek);
    if (!shown || (peek.pageMark !== shown.peek.pageMark && (peek.arrivalMark !== shown.peek.arrivalMark || at - shown.at >= RELIST_MS)))
      shown = { peek, page: await loadPage(isWanted), at };
  };
}

/** Loads the list, and then watches it if it is the queue. A page that nobody can see asks for nothing, and takes no case. */
export async function refresh() {
  const isHere = thisVisit(), load = ++loads, isWanted = () => isHere() && load === loads && !$('list').hidden;
  const isQueue = list === 'queue', step = isQueue ? queueWatcher(isWanted) : () => loadPage(isWanted);
  while (isWanted()) {
    if (document.hidden) {
      await new Promise((resolve) => { document.addEventListener('visibilitychange', resolve, { once: true }); });
      continue;
    }
    const error = await step().then(() => undefined, (failure) => failure);
    if (!isWanted())
      return;
    // That the service does not answer at all is said by connection.js.
    report(error && (reasonOf(error) || !isPassing(error)) ? explain(error) : '');
    if (!isQueue && !isPassing(error))
      return;
    await new Promise((resolve) => { setTimeout(resolve, error && !isPassing(error) ? REFUSED_MS : PEEK_MS); });
  }
}

/** @type {(isWaiting: boolean) => void} */
export function setWaiting(isWaiting) {
  $('waiting').hidden = !isWaiting;
}

/** Opens the most urgent case, or waits until there is one. */
export async function nextCase() {
  const isHere = thisVisit();
  if ($('list').hidden || list !== 'queue')
    return;
  setWaiting(false);
  await claimNext(filters, false).then(() => isHere() && setWaiting(true), (error) => isHere() && notify(explain(error)));
}

/** @type {(pages: string[]) => void} */
function turnTo(pages) {
  tokens = pages;
  nextToken = '';
  $('list-name').textContent = t(list === 'history' && sought ? 'Cases' : LISTS[list].title);
  sessionStorage.setItem('sought', sought);
  showHidden({});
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
