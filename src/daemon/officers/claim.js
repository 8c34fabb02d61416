// The officer's claim on a case: taken, renewed, and ended by a decision or a release. Then the page gets the event `left`.
import { ask, desk, reasonOf } from './desk.js';
import { choose, drawCase, drawTimes, peopleOf, showCapture, showPrevious } from './findings.js';
import { interrupt } from './interruption.js';
import { t } from './language.js';
import { CLOSED, DECIDED, asCase } from './messages.js';
import { forgetCaptures } from './pictures.js';
import { $, input, notify, onSubmit, show, thisVisit } from './view.js';
import { explain, findingText, isDuplicate, passedText, writeResult } from './words.js';

// A desk that fails keeps a traveller waiting for one claim at most.
const CLAIM_SECONDS = 60;
// A renewal also reports a new capture, and that the traveller has passed. So it is frequent while somebody stands in a gate.
const RENEW_MS = 15000, WATCH_MS = 1500;
// A case is released if the officer does nothing for this long, or does not notice that it has come.
const ABSENT_MS = 300000, UNNOTICED_MS = 60000;
// "Next case" leaves out a case that the officer has released, for a while. The service accepts 64 of them.
const SKIP_MS = 120000, SKIP_MAX = 64;
const NOTE_BYTES = 500;

/** @type {Work | undefined} */
let current;
/** @type {{ caseId: string, at: number }[]} */
let released = [];
let isClaiming = false;

/** @type {(error: unknown) => boolean} */
const isLost = (error) => reasonOf(error).startsWith('CASE_');

/** @type {(caseId: string) => Promise<unknown>} If the call fails, the claim runs out by itself. */
const release = (caseId) => ask(desk.casework, 'ReleaseCase', { caseId }).catch(() => undefined);

/** @type {(found: Case) => number} */
const nextRenewal = (found) => performance.now() + (found.write || found.isApplication || found.isPair ? RENEW_MS : WATCH_MS);

/** @type {(found: Case, outlooks: Outlook[], patience: number) => void} */
function open(found, outlooks, patience) {
  const now = performance.now(), isReview = found.state === DECIDED, people = peopleOf(found), isAgain = Boolean(current);
  const findings = isDuplicate(found) && people.length ? people.map(() => undefined) : [undefined];
  current = { found, outlooks, isReview, people, at: 0, findings, requestId: '', isSending: false, renewAt: nextRenewal(found), releaseAt: now + patience };
  if (!isReview)
    sessionStorage.setItem('case', found.caseId);
  document.title = `● ${t('Cases')}`;
  drawCase(current, isAgain);
}

function forget() {
  current = undefined;
  forgetCaptures();
  sessionStorage.removeItem('case');
  input('note').value = '';
  document.title = t('Cases');
  show('');
}

/** @type {(problem: string, done?: string) => void} */
function leave(problem, done) {
  forget();
  dispatchEvent(new Event('left'));
  notify(problem, done);
}

/** @type {(work: Work, error: unknown) => Promise<void>} Clears the desk of a case that is lost, and says why. */
async function lose(work, error) {
  const answer = reasonOf(error) === 'CASE_DECIDED' ? await ask(desk.casework, 'GetCase', { caseId: work.found.caseId }).catch(() => undefined) : undefined;
  if (work !== current)
    return;
  if (answer?.found?.state === CLOSED && answer.found.passedAt) {
    interrupt();
    leave('', `${passedText(asCase(answer.found))} ${t('The case is closed, and needs no finding.')} ${unsent()}`.trim());
  } else if (!work.isUnanswered) {
    leave(`${explain(error)} ${unsent()}`.trim());
  }
}

/** Returns a warning if the officer had chosen a finding. */
const unsent = () => ($('confirm').hidden ? '' : t('Your decision was not stored.'));

/** @type {(request: () => Promise<Answer<'ClaimCase'>>, patience: number) => Promise<boolean>} Returns whether a case was opened. */
async function take(request, patience) {
  const isHere = thisVisit();
  if (isClaiming)
    return false;
  isClaiming = true;
  const { claimed, outlooks = [] } = await request().finally(() => { isClaiming = false; }), found = claimed && asCase(claimed);
  if (found && isHere()) {
    notify('');
    open(found, outlooks, patience);
    return true;
  }
  if (found && found.state !== DECIDED)
    await release(found.caseId);
  return false;
}

/** @type {(request: Asked<'ClaimCase'>) => Promise<boolean>} A review is not renewed, so it gets the longest claim. */
export const claim = (request) => take(() => ask(desk.casework, 'ClaimCase', { claimSeconds: request.review ? 0 : CLAIM_SECONDS, ...request }), ABSENT_MS);

/** @type {(filters: Asked<'NextCase'>, hasWaited: boolean) => Promise<boolean>} */
export function claimNext(filters, hasWaited) {
  released = released.filter(({ at }) => performance.now() - at < SKIP_MS).slice(-SKIP_MAX);
  const request = { ...filters, skip: released.map(({ caseId }) => caseId), claimSeconds: CLAIM_SECONDS };
  return take(() => ask(desk.casework, 'NextCase', request), hasWaited ? UNNOTICED_MS : ABSENT_MS);
}

/** @type {(work: Work) => Promise<void>} A senior's release would also end a colleague's claim, so a renewal asks first whose it is. */
async function releaseOwn({ found: { caseId }, isReview }) {
  if (!isReview)
    await ask(desk.casework, 'RenewClaim', { caseId, claimSeconds: CLAIM_SECONDS }).then(() => release(caseId), () => undefined);
}

/** Ends the work of an officer who signs out. */
export async function clearDesk() {
  const work = current;
  released = [];
  forget();
  if (work)
    await releaseOwn(work);
}

/** Returns the case to the queue. */
export async function giveBack(problem = '') {
  const work = current;
  if (!work || work.isSending)
    return;
  work.isSending = true;
  released.push({ caseId: work.found.caseId, at: performance.now() });
  await releaseOwn(work);
  if (work === current)
    leave(problem);
}

/** @type {(work: Work, why?: English) => Promise<void>} Shows the case afresh, without the findings that were chosen. */
async function claimAgain(work, why) {
  try {
    const request = { caseId: work.found.caseId, claimSeconds: CLAIM_SECONDS };
    if (await take(() => ask(desk.casework, 'ClaimCase', request), work.releaseAt - performance.now()))
      notify(t(why ?? (current?.found.joined === work.found.joined ? 'This case has changed. Look again.'
        : 'A further capture has changed this case. Look again.')));
  } catch (error) {
    await lose(work, error);
  }
}

/** @type {(work: Work, note: string) => Promise<[string, string]>} Returns a warning, and what was recorded. */
async function send({ found, people, findings, requestId, isReview }, note) {
  const verdict = isDuplicate(found) && people.length ? { candidates: people.map((subjectId, i) => ({ subjectId, finding: findings[i] })) }
    : { finding: findings[0] };
  // `found` is never updated in place, so this is the revision whose pictures are on the screen.
  const seen = isReview ? {} : { revision: found.revision };
  /** @type {Answer<'DecideCase'> & Answer<'ReviewCase'>} */
  const answer = await ask(desk.casework, isReview ? 'ReviewCase' : 'DecideCase', { requestId, caseId: found.caseId, note, ...verdict, ...seen });
  const since = answer.encountersSince ?? [], stored = asCase(answer.decided ?? answer.reviewed ?? found);
  if (stored.state !== DECIDED)
    return ['', t(stored.opinions.length > 1 ? 'Recorded. The findings differ, so a senior decides.' : 'Recorded. A second officer decides next.')];
  const recorded = t('Recorded: {0}.', findingText(stored.finding, found).toLowerCase());
  if (since.length)
    return [t('{0} was enrolled after the first decision. Ask a registrar to merge or erase: {1}.', found.subjectId, since.join(', ')), recorded];
  return stored.write?.cause || stored.write?.nextCaseId ? [writeResult(stored), recorded] : ['', `${recorded} ${writeResult(stored)}`.trim()];
}

/** @type {(work: Work, error: unknown) => Promise<void>} */
async function notDecided(work, error) {
  work.isUnanswered = !isLost(error);
  if (reasonOf(error) === 'CASE_CHANGED')
    await claimAgain(work);
  else if (reasonOf(error) === 'CASE_NOT_CLAIMED')
    await claimAgain(work, 'Your time with this case was over. It is yours again: decide once more.');
  else if (isLost(error))
    await lose(work, error);
  else
    notify(`${explain(error)} ${t('Your decision is still here: press Enter to send it again. It counts once.')}`);
}

/** Sends the findings. The request keeps its id, so that it counts once however often it is sent. */
export async function decide() {
  const work = current, note = input('note').value.trim();
  if (!work || work.isSending)
    return;
  if (!$('pledge').hidden && !input('pledged').checked) {
    notify(t('Nothing is decided yet. Read what this finding does, and tick the box if it is right.'));
    $('pledge').scrollIntoView({ block: 'nearest' });
    return;
  }
  if (new TextEncoder().encode(note).length > NOTE_BYTES || (work.isReview && !note)) {
    notify(t(note ? 'The note is too long.' : 'A review needs a note that says why.'));
    $('note').focus();
    return;
  }
  work.isSending = true;
  notify('');
  try {
    const result = await send(work, note);
    if (work === current)
      leave(...result);
  } catch (error) {
    if (work === current)
      await notDecided(work, error);
  }
  work.isSending = false;
}

export const chooseAgain = () => current && choose(current);
export const previousCapture = () => current && showPrevious(current);
export const latestFace = () => current?.capture && showCapture(current);

export function noteActivity() {
  if (current)
    current.releaseAt = performance.now() + ABSENT_MS;
}

/** @type {(work: Work) => Promise<void>} After a failure that does not end the claim, the next renewal tries again. */
async function renew(work) {
  const matters = () => work === current && !work.isSending;
  work.renewAt = Infinity;
  try {
    const { changed } = await ask(desk.casework, 'RenewClaim', { caseId: work.found.caseId, claimSeconds: CLAIM_SECONDS });
    if (changed && matters())
      await claimAgain(work);
  } catch (error) {
    if (isLost(error) && matters())
      await lose(work, error);
  }
  work.renewAt = nextRenewal(work.found);
}

setInterval(() => {
  if (!current || current.isSending)
    return;
  drawTimes(current);
  if (performance.now() >= current.releaseAt)
    giveBack(current.isReview ? '' : t('Your time with this case is over, and others can claim it.'));
  else if (!current.isReview && performance.now() >= current.renewAt)
    renew(current);
}, 1000);

onSubmit('confirm', decide);
$('cancel').addEventListener('click', chooseAgain);
$('latest').addEventListener('click', latestFace);
$('pictures').addEventListener('retry', () => current && showCapture(current, current.capture));
$('back').addEventListener('click', () => giveBack());
