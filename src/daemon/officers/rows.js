// Cases and standing referrals as rows, each with what this officer can do about it. After an action that opens no case,
// the page gets the event `changed`.
import { openCase } from './claim.js';
import { ask, desk, isSeniorTo, reasonOf, registrarMay } from './desk.js';
import { confirmAction } from './dialog.js';
import { t } from './language.js';
import { idLink, linked, marked } from './links.js';
import { ATTACK, CLAIMED, CLOSED, DECIDED, EXPIRED, ON_FILE, OPEN, asCase } from './messages.js';
import { isOwn } from './recorded.js';
import { button, element, fillOnSight, image, notify } from './view.js';
import {
  explain, isBar, isDuplicate, isReservation, moment, ms, opinionLines, opinionsOf, outlastsWait, partners, person, place, reasonText, referralLine,
  referralText, stopsWrites, timeLeft, timeWaited, writeResult,
} from './words.js';
import { write } from './write.js';

/** @type {Map<string, Child>} The small pictures of the queue's page, by case. */
const faces = new Map();
let mayLook = true;

/** @type {(cases: Case[]) => void} Forgets the pictures of all other cases. */
export function keepFacesOf(cases) {
  for (const id of faces.keys()) {
    if (!cases.some(({ caseId }) => caseId === id))
      faces.delete(id);
  }
}

/** @type {(found: Case) => Promise<Child>} Only a format that the browser cannot show costs a face worker's time. */
async function fetchFace({ caseId, subjectId }) {
  /** @type {(forDisplay: boolean) => Promise<Child>} */
  const fetchAs = async (forDisplay) => image((await ask(desk.casework, 'GetCasePicture', { caseId, subjectId, picture: ON_FILE, forDisplay })).data, '');
  try {
    if (mayLook && !faces.has(caseId))
      faces.set(caseId, await fetchAs(false).catch((error) => (error instanceof CallError ? Promise.reject(error) : fetchAs(true))));
  } catch (error) {
    mayLook = reasonOf(error) !== 'PURPOSE_DENIED';
    if (reasonOf(error))
      faces.set(caseId, '');
  }
  return faces.get(caseId) ?? '';
}

/** @type {(found: Case) => HTMLElement} A row shows the person whom it names, or nobody: a duplicate is not on file. */
function face(found) {
  const frame = element('span', 'face', faces.get(found.caseId) ?? '');
  return found.nobodyOnFile || !found.subjectId || isDuplicate(found) ? frame : fillOnSight(frame, () => fetchFace(found));
}

/** @type {(found: Case) => Promise<void>} */
async function takeOver(found) {
  const body = [element('p', '', t('{0} is working on this case, and will lose it.', found.officer))];
  if (await confirmAction({ title: person(found), body, verb: t('Take over') }, async () => true))
    await openCase({ caseId: found.caseId, takeOver: true });
}

/** @type {(found: Case) => Case['state']} An expired case that can still be decided counts as open or claimed. */
function stateForOfficer(found) {
  if (found.state !== EXPIRED || !outlastsWait(found))
    return found.state;
  return ms(found.claimedUntil) > Date.now() ? CLAIMED : OPEN;
}

/** @type {(found: Case) => boolean} Whether this officer may correct the verdict without a senior. */
const isOwnVerdict = (found) => Boolean(desk.casework?.ownReviews) && found.finding !== ATTACK && !found.needsSecondOfficer
  && opinionsOf(found).every(isOwn);

/** @type {(found: Case) => Child} */
function caseAction(found) {
  const { caseId, minRank } = found, state = stateForOfficer(found);
  /** @type {(text: English, act: () => unknown) => Child} */
  const offer = (text, act) => Object.assign(button('', act, t(text)),
    { value: caseId, ariaLabel: `${t(text)}: ${person(found)}, ${reasonText(found)}, ${place(found.endpoint)}` });
  if (!desk.officer || !desk.casework || state === EXPIRED || state === CLOSED)
    return '';
  const hadPart = !desk.casework.officeOfOne && opinionsOf(found).some(isOwn);
  if (state === DECIDED) {
    const mayReview = isOwnVerdict(found) || (!hadPart && opinionsOf(found).every(({ rank }) => isSeniorTo(rank)));
    return mayReview && minRank <= desk.officer.rank ? offer('Review', () => openCase({ caseId, review: true })) : '';
  }
  if (hadPart)
    return element('span', 'needs', t('has your finding'));
  if (minRank > desk.officer.rank)
    return element('span', 'needs', t('needs rank {0}', minRank));
  if (state === OPEN)
    return offer('Claim', () => openCase({ caseId }));
  // Officers may fetch their own case from another desk.
  return isSeniorTo(found.rank) || isOwn(found) ? offer('Take over', () => takeOver(found)) : '';
}

/** @type {(found: Case) => string} */
function stateText(found) {
  const { officer, opinions } = found, state = stateForOfficer(found);
  if (state === CLAIMED)
    return t('with {0}', officer);
  if (found.state === OPEN && found.retrying)
    return t('the traveller may try again');
  if (state === OPEN && opinions.length)
    return t(opinions.length > 1 ? 'officers differ' : 'needs a second officer');
  if (state === OPEN)
    return t(found.state === EXPIRED ? 'expired, can still be decided' : 'waiting');
  return t(state === EXPIRED ? 'expired' : 'closed without a verdict');
}

/** @type {(found: Case) => Child} */
const stateTag = (found) => element('span', 'tag', stateText(found));

/** @type {(found: Case, more: Child) => Child[]} */
const whoAndWhere = (found, more) => [
  element('td', 'who', element('strong', '', linked([found.subjectId ? marked(found.subjectId) : person(found), ...partners(found).map(marked)].join(t(' and ')))),
    element('small', '', reasonText(found)), more),
  element('td', 'where', place(found.endpoint), element('small', '', found.openedFor))];

/** @type {(name: string, heads: string[], rows: Child[][]) => HTMLElement} */
const table = (name, heads, rows) => element('table', name, element('thead', '', element('tr', '', ...heads.map((text) => element('th', '', text)))),
  element('tbody', '', ...rows.map((cells) => element('tr', '', ...cells))));

/** @type {(cases: Case[]) => HTMLElement} */
export const queueTable = (cases) => table('queue', ['', t('Person'), t('Where'), t('Waiting for'), t('Time left'), ''], cases.map((found) => [
  element('td', 'picture', face(found)), ...whoAndWhere(found, found.state === OPEN && !found.opinions.length ? '' : stateTag(found)),
  element('td', 'roomy', timeWaited(found)), element('td', 'until', timeLeft(found)), element('td', 'do', caseAction(found))]));

/** @type {(queue: HTMLElement, cases: Case[]) => void} Only these cells change, or a button would go from under the pointer. */
export function drawQueueTimes(queue, cases) {
  queue.querySelectorAll('.roomy').forEach((cell, i) => cell.replaceChildren(timeWaited(cases[i])));
  queue.querySelectorAll('.until').forEach((cell, i) => cell.replaceChildren(timeLeft(cases[i])));
}

/** @type {(cases: Case[]) => HTMLElement} */
export const historyTable = (cases) => table('history', [t('Person'), t('Where'), t('Opened'), t('Finding'), ''], cases.map((found) => [
  ...whoAndWhere(found, writeResult(found) && element('small', '', writeResult(found))), element('td', 'until', moment(found.openedAt)),
  element('td', 'result', ...found.state === DECIDED ? opinionLines(found) : [stateTag(found)]), element('td', 'do', caseAction(found))]));

/** @type {(referral: Referral) => Promise<void>} */
async function lift(referral) {
  const { gallery, subjectId = '' } = referral;
  const effect = isBar(referral) ? 'The id is no longer barred. The finding stays, and the duplicate check still applies.'
    : isReservation(referral) ? 'Anybody can then be enrolled under this id.'
      : stopsWrites(referral) ? 'Counters and kiosks will decide about this id again.'
        : referral.finding ? 'The gates will decide about this person again. The finding stays.' : 'The gates will decide about this person again.';
  const body = [referralText(referral), t(effect), t('Any other referral of this id ends, too.')].map((text) => element('p', '', text));
  if (await confirmAction({ title: subjectId, body, verb: t('Lift the referral') },
    () => write(desk.casework, 'LiftReferral', { gallery, subjectId }))) {
    notify('', t('The referral of {0} is lifted.', subjectId));
    dispatchEvent(new Event('changed'));
  }
}

/** @type {(referral: Referral) => Child} */
export const liftButton = (referral) => (isSeniorTo(referral.rank) ? button('', () => lift(referral), t('Lift')) : '');

/** @type {(found: Case) => Child[]} */
const caseLines = (found) => [element('p', '', t('{0}: {1}', person(found), reasonText(found))),
  ...found.state === DECIDED ? opinionLines(found) : [stateTag(found)], element('p', '', writeResult(found))];

/** @type {(caseId: string) => Promise<void>} A registrar without officers' work has no History, and sees the one case. */
async function showCase(caseId) {
  const { found = {} } = await ask(desk.registrar, 'GetCase', { caseId });
  const dialog = Object.assign(element('dialog', 'card'), { ariaLabel: t('Case {0}', caseId) });
  dialog.append(element('h2', '', t('Case {0}', caseId)), ...caseLines(asCase(found)),
    element('div', 'actions', button('', () => dialog.close(), t('Close'))));
  dialog.addEventListener('close', () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
}

/** @type {(caseId?: string) => Child} An officer's page gets the event `seek`. */
export function caseButton(caseId) {
  if (!caseId || !(desk.casework || registrarMay('cases')))
    return '';
  return button('plain', () => (desk.casework ? dispatchEvent(new CustomEvent('seek', { detail: caseId }))
    : showCase(caseId).catch((error) => notify(explain(error)))), t('Show the case'));
}

/** @type {(referrals: Referral[]) => HTMLElement} */
export const referralTable = (referrals) => table('history', [t('Person'), t('Finding'), ''], referrals.map((one) => [
  element('td', 'who', element('strong', '', idLink(one.subjectId)), element('small', '', [one.gallery, place(one.endpoint)].filter(Boolean).join(' · '))),
  element('td', 'result', referralLine(one), ' ', caseButton(one.caseId)), element('td', 'do', liftButton(one))]));
