// The officer's claim on a case: taken, renewed, and ended by a decision or a release. Then the page gets the event `left`.
import { ask, desk, reasonOf } from './desk.js';
import { choose, drawCase, drawTimes, peopleOf, restoreFindings, showCapture, showPrevious } from './findings.js';
import { interrupt } from './interruption.js';
import { t } from './language.js';
import { CLOSED, DECIDED, asCase } from './messages.js';
import { forgetCaptures } from './pictures.js';
import { fetchCase, isOwn, opinionsSince, opinionsText, recordedText } from './recorded.js';
import { $, input, notify, onSubmit, show, thisVisit } from './view.js';
import { explain, isDuplicate, opinionsOf, passedText, writeResult } from './words.js';
import { write } from './write.js';

// A desk that fails keeps a traveller waiting for one claim at most.
const CLAIM_SECONDS = 60;
// A renewal also reports a new capture, and that the traveller has passed. So it is frequent while somebody stands in a gate.
const RENEW_MS = 15000, WATCH_MS = 1500;
// A case is released if the officer does nothing for this long, or does not notice that it has come.
const ABSENT_MS = 300000, UNNOTICED_MS = 60000;
// "Next case" leaves out a case that the officer has released, for a while. The service accepts 64 of them.
const SKIP_MS = 120000, SKIP_MAX = 64;
const NOTE_CHARACTERS = 500;

/** @type {Work | undefined} */
let current;
/** @type {{ caseId: string, at: number }[]} */
let released = [];
let isClaiming = false;

/** @type {(error: unknown) => boolean} */
const isLost = (error) => reasonOf(error).startsWith('CASE_');

/** @type {(...texts: (string | undefined)[]) => string} */
const sentences = (...texts) => texts.filter(Boolean).join(' ');

/**
 * Resolves at the first answer or loss, since a claim also runs out by itself. A senior's late release would end a colleague's
 * claim, so a repetition asks first whose the case is.
 * @type {(caseId: string) => Promise<unknown>}
 */
const release = (caseId) => new Promise((resolve) => {
  write(desk.casework, 'ReleaseCase', { caseId }, async () => {
    resolve(undefined);
    const { found = {} } = await ask(desk.casework, 'GetCase', { caseId });
    return isOwn(found) && !found.decidedAt ? undefined : { released: found };
  }).then(resolve, resolve);
});

/** @type {(work: Work) => string} */
const seenOf = ({ found, people }) => JSON.stringify([found.revision, people]);

/** Counts as the service does, for which a rare Chinese character is one, too. Returns whether the note is within its limit. */
function countNote() {
  const count = [...input('note').value.trim()].length, fits = count <= NOTE_CHARACTERS;
  $('note-count').textContent = t(fits ? '{0} of {1} characters' : 'Too long: {0} of {1} characters', count, NOTE_CHARACTERS);
  $('note').ariaInvalid = String(!fits);
  return fits;
}

/** @type {(work: Work, isSending: boolean) => void} What is on its way cannot be changed. */
function setSending(work, isSending) {
  work.isSending = isSending;
  input('note').readOnly = Boolean(current?.isSending);
  $('case').ariaBusy = String(Boolean(current?.isSending));
}

/** @type {(found: Case) => number} */
const nextRenewal = (found) => performance.now() + (found.write || found.isApplication || found.isPair ? RENEW_MS : WATCH_MS);

/** @type {(found: Case, outlooks: Outlook[], patience: number) => void} */
function open(found, outlooks, patience) {
  const now = performance.now(), isReview = found.state === DECIDED, people = peopleOf(found), isAgain = Boolean(current);
  const findings = isDuplicate(found) && people.length ? people.map(() => undefined) : [undefined];
  current = { found, outlooks, isReview, people, at: 0, findings, isSending: false, renewAt: nextRenewal(found), releaseAt: now + patience };
  setSending(current, false);
  countNote();
  document.title = `● ${t('Cases')}`;
  drawCase(current, isAgain);
}

function forget() {
  current = undefined;
  forgetCaptures();
  sessionStorage.removeItem('draft');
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

/** @type {(work: Work) => string} Returns a warning if the officer had chosen a finding. */
function unsent({ findings, mayBeRecorded }) {
  if (mayBeRecorded)
    return t('It is not known whether your last change was recorded. Look it up before you repeat it.');
  return findings.some(Boolean) ? t('Your decision was not stored.') : '';
}

/** @type {(work: Work, found: Case) => string} Says what was recorded since the officer saw the case. That may be their own finding. */
function newsText(work, found) {
  const news = opinionsSince(found, work.found);
  return sentences(recordedText(found, news), news.length && !news.some(isOwn) ? unsent(work) : '');
}

/** @type {(work: Work, error: unknown) => Promise<void>} Clears the desk of a case that is lost, and says who has recorded what. */
async function lose(work, error) {
  const found = reasonOf(error) === 'CASE_UNKNOWN' ? undefined : await fetchCase(work.found.caseId);
  const news = found && newsText(work, found);
  if (work !== current)
    return;
  interrupt();
  if (news)
    leave(sentences(t('This case has changed.'), news));
  else if (found?.state === CLOSED && found.passedAt)
    leave('', sentences(passedText(found), t('The case is closed, and needs no finding.'), unsent(work)));
  else
    leave(sentences(explain(error), error instanceof CallError && error.mayBeRecorded ? '' : unsent(work)));
}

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

/** @type {(request: Asked<'ClaimCase'>, patience: number) => Promise<boolean>} A review is not renewed, so it gets the longest claim. */
const claim = (request, patience) => take(() => write(desk.casework, 'ClaimCase', { claimSeconds: request.review ? 0 : CLAIM_SECONDS, ...request }), patience);

/** @type {(request: Asked<'ClaimCase'>) => Promise<boolean>} After a refusal, the page gets the event `changed`. */
export const openCase = (request) => claim(request, ABSENT_MS).catch(async (error) => {
  const found = /^CASE_(DECIDED|SAME_OFFICER)$/.test(reasonOf(error)) ? await fetchCase(request.caseId ?? '') : undefined;
  if (desk.officer) {
    notify(sentences(explain(error), found && recordedText(found, opinionsOf(found))));
    dispatchEvent(new Event('changed'));
  }
  return false;
});

/** After a reload, as for another language, the officer continues with the same case, findings and note. */
export async function resumeCase() {
  /** @type {Draft | null} */
  const draft = JSON.parse(sessionStorage.getItem('draft') ?? 'null');
  const work = draft && await openCase({ caseId: draft.caseId, review: draft.review }) && current;
  sessionStorage.removeItem('draft');
  if (!work)
    return;
  input('note').value = draft.note;
  countNote();
  if (draft.seen === seenOf(work))
    restoreFindings(work, draft.findings.map((one) => one ?? undefined), draft.barred);
  else
    notify(t('This case has changed. Look again.'));
}

function keepDraft() {
  if (!current)
    return;
  const { found: { caseId }, isReview: review, findings, barred } = current;
  sessionStorage.setItem('draft', JSON.stringify({ caseId, review, seen: seenOf(current), findings, barred, note: input('note').value }));
}

/** @type {(filters: Asked<'NextCase'>, hasWaited: boolean) => Promise<boolean>} */
export function claimNext(filters, hasWaited) {
  released = released.filter(({ at }) => performance.now() - at < SKIP_MS).slice(-SKIP_MAX);
  const request = { ...filters, skip: released.map(({ caseId }) => caseId), claimSeconds: CLAIM_SECONDS };
  return take(() => write(desk.casework, 'NextCase', request), hasWaited ? UNNOTICED_MS : ABSENT_MS);
}

/** @type {(work: Work) => Promise<void>} A senior's release would also end a colleague's claim, so a renewal asks first whose it is. */
async function releaseOwn({ found: { caseId }, isReview }) {
  if (!isReview)
    await ask(desk.casework, 'RenewClaim', { caseId, claimSeconds: CLAIM_SECONDS }).then(() => release(caseId));
}

/** Returns a warning if the case on the desk has a finding that was not sent. */
export const unsentText = () => (current ? unsent(current) : '');

/** Ends the work of an officer who signs out. */
export async function clearDesk() {
  const work = current;
  released = [];
  forget();
  if (work)
    await releaseOwn(work).catch(() => undefined);
}

/** Returns the case to the queue. */
export async function giveBack(problem = '') {
  const work = current;
  if (!work || work.isSending)
    return;
  setSending(work, true);
  released.push({ caseId: work.found.caseId, at: performance.now() });
  const error = await releaseOwn(work).catch((refusal) => refusal);
  if (isLost(error))
    await lose(work, error);
  else if (work === current)
    leave(sentences(error ? t('The case could not be released. It returns to the queue within a minute.') : problem, unsent(work)));
}

/** @type {(work: Work, why?: English) => Promise<void>} Shows the case afresh, without the findings that were chosen. */
async function claimAgain(work, why) {
  try {
    if (!await claim({ caseId: work.found.caseId, review: work.isReview }, work.releaseAt - performance.now()) || !current)
      return;
    const { found } = current;
    const change = found.joined === work.found.joined ? 'This case has changed. Look again.' : 'A further capture has changed this case. Look again.';
    notify(sentences(t(why ?? change), newsText(work, found)));
  } catch (error) {
    await lose(work, error);
  }
}

/**
 * After a lost answer, the request is repeated first, because only the answer to a review lists the encounters stored since.
 * If that answer is lost, too, the case itself shows whether the finding is recorded.
 * @type {(work: Work, note: string) => Promise<[string, string]>} Returns a warning, and what was recorded.
 */
async function send({ found, outlooks, people, findings, barred, isReview }, note) {
  const verdict = isDuplicate(found) && people.length ? { candidates: people.map((subjectId, i) => ({ subjectId, finding: findings[i] })) }
    : { finding: findings[0] };
  // `found` is never updated in place, so this is the revision whose pictures are on the screen.
  const request = { caseId: found.caseId, revision: found.revision, note, barredId: barred, ...verdict };
  let isLate = false;
  /** @type {Answer<'DecideCase'> & Answer<'ReviewCase'>} */
  const answer = await write(desk.casework, isReview ? 'ReviewCase' : 'DecideCase', request, async (losses) => {
    isLate = true;
    const now = losses > 1 ? await fetchCase(found.caseId) : undefined;
    return now && opinionsSince(now, found).some((one) => isOwn(one) && (!one.finding || (one.note ?? '') === note)) ? { decided: now } : undefined;
  });
  if (isLate)
    interrupt();
  const since = answer.encountersSince ?? [], stored = asCase(answer.decided ?? answer.reviewed ?? found);
  const recorded = opinionsText(stored, opinionsSince(stored, found), findings);
  if (since.length)
    return [t('These pictures of {0} are set aside: {1}. Ask a registrar to move or erase them.', found.subjectId, since.join(', ')), recorded];
  // An answer that the page has made up from the case has no receipt, and does not say who passes.
  if (answer.receipt && stored.decidedAt && !answer.passes && outlooks.some(({ finding, passes }) => passes && finding === stored.finding))
    return [t('The traveller was no longer waiting, so no gate has opened.'), recorded];
  return stored.write?.cause || stored.write?.nextCaseId ? [writeResult(stored), recorded] : ['', sentences(recorded, writeResult(stored))];
}

/** @type {(work: Work, error: unknown) => Promise<void>} */
async function notDecided(work, error) {
  work.mayBeRecorded ||= error instanceof CallError && error.mayBeRecorded;
  if (reasonOf(error) === 'CASE_CHANGED')
    await claimAgain(work);
  else if (reasonOf(error) === 'CASE_NOT_CLAIMED')
    await claimAgain(work, 'Your time with this case was over. It is yours again: decide once more.');
  else if (isLost(error))
    await lose(work, error);
  else
    notify(sentences(explain(error), error instanceof CallError && error.mayBeRecorded ? '' : unsent(work)));
}

/** Sends the findings. Until the page knows what became of them, the officer can neither change them nor release the case. */
export async function decide() {
  const work = current, note = input('note').value.trim();
  if (!work || work.isSending)
    return;
  if (!$('pledge').hidden && !input('pledged').checked) {
    notify(t('Nothing is decided yet. Read what this finding does, and tick the box if it is right.'));
    $('pledge').scrollIntoView({ block: 'nearest' });
    return;
  }
  if (!countNote() || (work.isReview && !note)) {
    notify(t(note ? 'The note is too long.' : 'A review needs a note that says why.'));
    $('note').focus();
    $('note-count').scrollIntoView({ block: 'nearest' });
    return;
  }
  setSending(work, true);
  notify('');
  try {
    const result = await send(work, note);
    if (work === current)
      leave(...result);
  } catch (error) {
    if (work === current)
      await notDecided(work, error);
  }
  setSending(work, false);
}

export const chooseAgain = () => current && choose(current);
export const previousCapture = () => current && showPrevious(current);
export const latestFace = () => current?.capture && showCapture(current);

export function noteActivity() {
  if (current)
    current.releaseAt = performance.now() + ABSENT_MS;
}

/** @type {(work: Work) => void} The pictures are the same, so the officer keeps what they have chosen. */
function noteDeparture(work) {
  if (!work.outlooks.some(({ passes }) => passes))
    return;
  work.outlooks = work.outlooks.map((one) => ({ ...one, passes: false }));
  drawTimes(work);
  notify(t('The traveller has gone. Your finding opens no gate, but it still counts.'));
}

/** @type {(work: Work) => Promise<void>} After a failure that does not end the claim, the next renewal tries again. */
async function renew(work) {
  const matters = () => work === current && !work.isSending;
  work.renewAt = Infinity;
  try {
    const { changed, overtaken } = await ask(desk.casework, 'RenewClaim', { caseId: work.found.caseId, claimSeconds: CLAIM_SECONDS });
    if (changed && matters())
      await claimAgain(work);
    else if (overtaken && matters())
      noteDeparture(work);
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

addEventListener('pagehide', keepDraft);
onSubmit('confirm', decide);
$('note').addEventListener('input', countNote);
$('cancel').addEventListener('click', chooseAgain);
$('latest').addEventListener('click', latestFace);
$('pictures').addEventListener('retry', () => current && showCapture(current, current.capture));
$('back').addEventListener('click', () => giveBack());
