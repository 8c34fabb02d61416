// The person's page: what happened under one id and, for a registrar, all that the permitted galleries hold.
import { approveExport, erase, eraseEncounter, exportSubject, photo, placeHold, releaseHold, transfer, turnEncounter } from './corrections.js';
import { ask, call, casesOf, desk, except, reasonOf, referralsOf, registrarMay } from './desk.js';
import { addPerson, addPhotograph, replacePhotograph } from './enrol.js';
import { showEvents } from './events.js';
import { t } from './language.js';
import { linked, marked } from './links.js';
import { INACTIVE } from './messages.js';
import { listPeople } from './people.js';
import { caseButton, historyTable, liftButton } from './rows.js';
import { $, button, element, fact, input, notify, onSubmit, show, thisVisit } from './view.js';
import { explain, moment, ms, referralLine } from './words.js';

/** @typedef {import('./corrections.js').Outcome} Outcome */

let shownId = '';

/** @type {(file: File) => void} */
function save(file) {
  const link = Object.assign(element('a', ''), { href: URL.createObjectURL(file), download: file.name });
  link.click();
  URL.revokeObjectURL(link.href);
}

/** @type {(act: () => Outcome) => Promise<void>} */
async function correct(act) {
  const isHere = thisVisit(), outcome = await act();
  if (!outcome)
    return;
  notify(outcome.warning ?? '', outcome.done);
  if (outcome.caseId)
    $('notice').append(caseButton(outcome.caseId));
  if (outcome.files)
    $('done').append(...outcome.files.map((file) => button('plain', () => save(file), file.name)));
  else if (isHere())
    await showPerson(outcome.subjectId ?? shownId);
  // The button that has opened the dialog is gone by now.
  if (document.activeElement === document.body)
    Object.assign($('records'), { tabIndex: -1 }).focus({ preventScroll: true });
}

/** @type {(operation: string, text: English, act: () => Outcome) => Child} These requests cannot carry a typed name to the audit log. */
const action = (operation, text, act) => (registrarMay(operation) && desk.officer?.authenticatedBy
  ? button(operation === 'delete' ? 'plain final' : 'plain', () => correct(act), t(text)) : '');

/** @type {(text: Child, control?: Child) => HTMLElement} */
const warning = (text, control = '') => element('p', 'warning', element('span', '', text), control);

/** @type {(subject: Subject, encounter: Encounter, isLast: boolean) => HTMLElement} */
function encounterCard(subject, encounter, isLast) {
  const { encounterId = '', encounterType, site, capturedAt, expiresAt, status } = encounter;
  return element('li', '', photo(subject, encounter), element('div', '',
    status === INACTIVE ? element('span', 'tag', t('not in use')) : '', expiresAt && ms(expiresAt) <= Date.now() ? element('span', 'tag', t('expired')) : '',
    element('dl', '', fact(t('Taken'), moment(capturedAt)), fact(t('Kind'), encounterType), fact(t('Where'), site), fact(t('Expires'), moment(expiresAt)),
      fact(t('Encounter'), element('small', '', encounterId))),
    element('div', 'actions', action('update', 'Replace', () => replacePhotograph(subject, encounter)), action('update', 'Move', () => transfer(subject, encounter)),
      action('update', status === INACTIVE ? 'Use again' : 'Set aside', () => turnEncounter(subject, encounter)),
      action('delete', 'Erase', () => eraseEncounter(subject, encounter, isLast)))));
}

/** @type {(subject: Subject) => Promise<HTMLElement[]>} */
async function holdLines(subject) {
  if (!registrarMay('hold'))
    return [warning(t('This record is under a legal hold.'))];
  const { holds = [] } = await ask(desk.registrar, 'ListLegalHolds', subject);
  return holds.map((hold) => warning(
    t('Legal hold since {0}: {1}', moment(hold.placedAt), hold.matter), action('hold', 'Release the hold', () => releaseHold(subject, hold))));
}

/** @type {(subject: Subject, isEnrolled: boolean) => HTMLElement} */
function recordHead(subject, isEnrolled) {
  // The operation `admin` includes `export`.
  const exporting = registrarMay('admin') ? 'admin' : 'export';
  return element('div', 'bar', element('h2', '', linked(t('{0} in {1}', marked(subject.subjectId), subject.gallery))), element('div', 'actions',
    isEnrolled ? action('enrol', 'New photograph', () => addPhotograph(subject)) : '',
    ...isEnrolled ? [action('update', 'Merge', () => transfer(subject)), action('hold', 'Place a hold', () => placeHold(subject))] : [],
    action(exporting, 'Approve an export', () => approveExport(subject)), action(exporting, 'Export', () => exportSubject(subject)),
    action('delete', 'Erase the record', () => erase(subject.subjectId, [subject.gallery]))));
}

/** @type {(asked: Subject) => Promise<HTMLElement | undefined>} A person may have cases without being enrolled. */
async function record(asked) {
  const found = await ask(desk.registrar, 'GetSubject', asked).catch(except('NO_REFERENCE'));
  const subject = { ...asked, subjectId: found?.subjectId ?? asked.subjectId }, encounters = found?.encounters?.reverse() ?? [];
  const [cases, referrals] = registrarMay('cases') ? await Promise.all([casesOf(desk.registrar, subject), referralsOf(desk.registrar, subject)]) : [[], []];
  if (!found && !cases.length && !referrals.length)
    return undefined;
  return element('article', 'card', recordHead(subject, Boolean(found)), ...found?.legalHold ? await holdLines(subject) : [],
    ...referrals.map((one) => warning(referralLine(one), liftButton(one))),
    ...(found?.linkedIds ?? []).map((id) => element('p', 'stage', linked(t('{0}: {1}', t('Other document'), marked(id))))),
    found?.facesDiffer ? warning(t('The pictures of this record show different people.')) : '',
    element('h3', '', t('Encounters ({0})', encounters.length)),
    element('ul', 'encounters', ...encounters.map((one) => encounterCard(subject, one, encounters.length === 1))),
    registrarMay('cases') ? element('h3', '', t('Cases ({0})', cases.length)) : '',
    cases.length ? historyTable(cases.sort((a, b) => ms(b.openedAt) - ms(a.openedAt))) : '');
}

/** A gallery may have been created since the sign-in. */
async function galleriesNow() {
  const [rights] = (await call('ListRights', { purposes: [desk.registrar?.purpose ?? ''] })).rights ?? [];
  return (rights ?? desk.registrar).galleries ?? [];
}

/** @type {(subjectId: string, isHere: () => boolean) => Promise<Child[]>} A gallery that cannot be read is never reported as empty. */
async function records(subjectId, isHere) {
  const parts = [], empty = [], possible = new Set(await galleriesNow());
  for (const gallery of possible) {
    const part = isHere() && await record({ gallery, subjectId }).catch((error) => {
      if (reasonOf(error) !== 'ID_PATTERN')
        return element('p', 'problem', t('{0}: {1}', gallery, explain(error)));
      possible.delete(gallery);
      return undefined;
    });
    if (part)
      parts.push(part);
    else if (possible.has(gallery))
      empty.push(gallery);
  }
  if (!possible.size)
    parts.push(element('p', 'problem', t('No gallery accepts an id of this form. Check the id.')));
  return [...parts, element('div', 'bar', element('p', 'aside', empty.length ? linked(t('No record of {0} in: {1}.', marked(subjectId), empty.join(', '))) : ''),
    possible.size ? action('delete', 'Erase in all galleries', () => erase(subjectId, [...possible])) : '')];
}

/** @type {(part: string) => Promise<void>} Without a part, it lists everybody. */
async function findPeople(part) {
  const isHere = thisVisit(), galleries = await galleriesNow().catch(() => desk.registrar?.galleries ?? []);
  if (isHere())
    await listPeople(galleries, part, lookUp);
}

/** @type {(part: string) => void} */
function showList(part) {
  lookUp('');
  input('person-id').value = part;
  input('person-id').blur();
  findPeople(part);
}

function offerRegister() {
  const mayList = registrarMay('list');
  input('person-id').placeholder = t(mayList ? 'Id, or a part of it' : 'Id of the person');
  $('people-actions').append(mayList ? button('plain', () => showList(''), t('List all')) : '',
    desk.registrar?.galleries ? action('enrol', 'Add a person', () => addPerson(desk.registrar?.galleries ?? [])) : '');
}

/** Shows the person with this id; without one, the person who was shown last. */
export async function showPerson(subjectId = shownId, mayBePart = false) {
  show('person', 'people');
  const isHere = thisVisit();
  input('person-id').value = shownId = subjectId;
  sessionStorage.setItem('sought', subjectId);
  $('read-only').hidden = !desk.registrar || Boolean(desk.officer?.authenticatedBy);
  offerRegister();
  if (!subjectId) {
    $('person-id').focus();
    return;
  }
  // The events come first, or they would push a registrar's button from under the pointer.
  if (desk.history.length)
    await showEvents(subjectId);
  if (!desk.registrar || !isHere())
    return;
  $('records').append(element('p', 'none', t('Searching…')));
  const parts = await records(subjectId, isHere).catch((error) => [element('p', 'problem', explain(error))]);
  if (!isHere())
    return;
  $('records').replaceChildren(...parts);
  // Finding a part reads every id, so the page does that by itself only if nobody has exactly this id.
  if (registrarMay('list') && $('records').querySelector('article'))
    $('records').append(element('p', '', button('plain', () => showList(subjectId), t('Find other ids that contain “{0}”', subjectId))));
  else if (registrarMay('list') && mayBePart)
    await findPeople(subjectId);
  // Beside the ids that contain the text, "no record" would mislead.
  if (isHere() && mayBePart && $('people').querySelector('li'))
    $('records').querySelector(':scope > .bar')?.remove();
}

/** @type {(id: string, mayBePart?: boolean) => void} */
function lookUp(id, mayBePart = false) {
  notify('');
  showPerson(id, mayBePart);
}

onSubmit('find-person', () => lookUp(input('person-id').value.trim(), true));
addEventListener('changed', () => $('person').hidden || showPerson());
