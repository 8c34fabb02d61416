// The ids of the registrar's galleries: all, or those that contain a text. The service returns them unsorted and in steps.
import { ask, desk } from './desk.js';
import { t } from './language.js';
import { withLink } from './links.js';
import { $, button, element, thisVisit } from './view.js';
import { explain } from './words.js';

// A round ends once a gallery has this many ids. A small office is then listed whole, and so in order.
const ROUND = 3000, PAGE = 1000;
const { compare } = new Intl.Collator('en', { numeric: true });

/** @typedef {{ gallery: string, ids: string[], read: number, token: string, isDone: boolean, problem?: string }} Source */
/** @typedef {{ part: string, sources: Source[], open: (id: string) => unknown }} Listing */

/** @type {(count: number) => string} */
const number = (count) => count.toLocaleString('en');
/** @type {(sources: Source[], count: (source: Source) => number) => number} */
const sum = (sources, count) => sources.reduce((total, source) => total + count(source), 0);

/** @type {(source: Source, idContains: string) => Promise<void>} */
async function readPage(source, idContains) {
  const { gallery, token: pageToken } = source;
  const { subjects = [], skipped = 0, nextPageToken = '' } = await ask(desk.registrar, 'ListSubjects', { gallery, idContains, pageSize: PAGE, pageToken });
  source.ids.push(...subjects.map(({ subjectId = '' }) => subjectId));
  source.read += subjects.length + skipped;
  source.token = nextPageToken;
  source.isDone = !nextPageToken;
}

/** @type {(listing: Listing) => void} A list that is incomplete says so. */
function draw(listing) {
  const { part, sources, open } = listing, count = sum(sources, ({ ids }) => ids.length), isDone = sources.every((one) => one.isDone);
  /** @type {(source: Source) => Child[]} */
  const section = ({ gallery, ids, problem }) => [sources.length > 1 && ids.length ? element('h3', '', gallery) : '',
    element('ul', 'ids', ...ids.sort(compare).map((id) => element('li', '', withLink(button('plain', () => open(id), id), id)))),
    problem ? element('p', 'problem', t('{0}: {1}', gallery, problem)) : ''];
  const rest = element('p', 'warning', element('span', '', t('This list is incomplete. Continue, or enter more of the id.')),
    button('plain', () => readRound(listing), t('Continue')));
  $('people').replaceChildren(element('h2', '', part ? t('Ids that contain “{0}”', part) : t('People'), ' ', element('small', '', number(count))),
    isDone ? '' : rest, ...sources.flatMap(section), isDone && !count ? element('p', 'none', t('Nobody was found.')) : '');
}

/** @type {(listing: Listing) => Promise<void>} Nothing is drawn meanwhile, or new ids would push others from under the pointer. */
async function readRound(listing) {
  const { part, sources } = listing, isHere = thisVisit(), progress = element('span', '', t('Searching…'));
  let isStopped = false;
  $('people').replaceChildren(element('p', 'stage', progress, button('plain', () => { isStopped = true; }, t('Stop'))));
  for (const source of sources) {
    const enough = source.ids.length + ROUND, isWanted = () => isHere() && !isStopped && !source.problem;
    source.problem = '';
    while (isWanted() && !source.isDone && source.ids.length < enough) {
      await readPage(source, part).catch((error) => { source.problem = explain(error); });
      progress.textContent = t('Searching… {0} ids read, {1} found.', number(sum(sources, ({ read }) => read)), number(sum(sources, ({ ids }) => ids.length)));
    }
  }
  if (isHere())
    draw(listing);
}

/** @type {(galleries: string[], part: string, open: (id: string) => unknown) => Promise<void>} */
export const listPeople = (galleries, part, open) => readRound({
  part, open, sources: galleries.map((gallery) => ({ gallery, ids: [], read: 0, token: '', isDone: false })) });
