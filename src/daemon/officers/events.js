// What happened to a person, the newest event first. Every call for it is audited, so the list never refreshes by itself.
import { ask, call, desk, reasonOf } from './desk.js';
import { t } from './language.js';
import { caseButton } from './rows.js';
import { eventText, gapText } from './sentences.js';
import { $, button, element, thisVisit } from './view.js';
import { clockTime, day, explain, scoreText } from './words.js';

const AT_FIRST = 12, MORE = 50;

/** @typedef {{ rights: Rights, subject: Subject, events: PersonEvent[], page?: Answer<'ListHistory'>, problem?: string }} Source */

/** @type {(subjectId: string) => Promise<Source[]>} One source for each gallery, also for one that is newer than the sign-in. */
async function sourcesOf(subjectId) {
  const { rights = [] } = await call('ListRights', { purposes: desk.history.map(({ purpose = '' }) => purpose) });
  return rights.flatMap((one) => (one.galleries ?? []).map((gallery) => ({ rights: one, subject: { gallery, subjectId }, events: [] })))
    .filter(({ subject }, i, all) => all.findIndex((one) => one.subject.gallery === subject.gallery) === i);
}

/** @type {(source: Source, count: number, isHere: () => boolean) => Promise<void>} Reads beyond `count` events, or to the end. */
async function read(source, count, isHere) {
  source.problem = '';
  try {
    while (isHere() && source.events.length <= count && (!source.page || source.page.nextPageToken)) {
      source.page = await ask(source.rights, 'ListHistory', { ...source.subject, awaitNodes: true, pageToken: source.page?.nextPageToken });
      source.events.push(...source.page.events ?? []);
    }
  } catch (error) {
    if (reasonOf(error) !== 'ID_PATTERN')
      source.problem = t('{0}: {1}', source.subject.gallery, explain(error));
  }
}

/** @type {(sources: Source[]) => PersonEvent[]} Galleries that share their ids return the same events. Each node numbers its own. */
const merged = (sources) => [...new Map(sources.flatMap(({ events }) => events).map((one) => [`${one.sequence} ${one.node}`, one])).values()]
  .sort((a, b) => (a.node && Date.parse(b.time ?? '') - Date.parse(a.time ?? '')) || Number(b.sequence) - Number(a.sequence));

/** @type {(event: PersonEvent, i: number, all: PersonEvent[]) => HTMLElement} Only a case's newest event leads to the case. */
function line(event, i, all) {
  const details = [event.purpose, event.gallery, scoreText(event), event.underFormerId && t('under a former or linked id')].filter(Boolean).join(' · ');
  return element('li', '', element('time', '', `${day(event.time)} `, element('strong', '', clockTime(event.time))),
    element('p', '', element('span', '', eventText(event)), ' ', element('small', '', details)),
    all.findIndex(({ caseId }) => caseId === event.caseId) === i ? caseButton(event.caseId) : '');
}

/** @type {(sources: Source[], count: number) => Promise<void>} A history that cannot be read is never reported as empty. */
async function list(sources, count) {
  const isHere = thisVisit(), hadFocus = $('events').contains(document.activeElement);
  document.getElementById('more-events')?.remove();
  for (const source of sources)
    await read(source, count, isHere);
  if (!isHere())
    return;
  const events = merged(sources), problems = sources.flatMap(({ problem }) => (problem ? [element('p', 'problem', problem)] : []));
  const gaps = new Set(sources.flatMap(({ page }) => page?.gaps?.map((gap) => gapText(gap, page.logBeginsAt)) ?? []));
  const more = Object.assign(button('plain', () => list(sources, count + MORE), t('Show earlier events')), { id: 'more-events' });
  $('events').replaceChildren(element('h2', '', t('What happened'), ' ', element('small', '', t('local time, {0}', Intl.DateTimeFormat().resolvedOptions().timeZone))),
    ...problems, events.length || problems.length ? element('ol', '', ...events.slice(0, count).map(line)) : element('p', 'none', t('No event was found.')),
    events.length > count ? more : '', ...[...gaps].map((text) => element('p', 'aside', text)));
  if (hadFocus)
    more.focus({ preventScroll: true });
}

/** @type {(subjectId: string) => Promise<void>} */
export async function showEvents(subjectId) {
  const isHere = thisVisit();
  $('events').append(element('p', 'none', t('Searching…')));
  await sourcesOf(subjectId).then((sources) => (isHere() ? list(sources, AT_FIRST) : undefined),
    (error) => isHere() && $('events').replaceChildren(element('p', 'problem', explain(error))));
}
