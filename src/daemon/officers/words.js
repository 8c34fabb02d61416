// Refusals, times and cases in the officer's words.
import { inLanguage, t } from './language.js';
import { linked, marked } from './links.js';
import { APPLIED, DECIDED, FILE_WRONG, NEW_DOCUMENT, SAME, WAITING } from './messages.js';
import { element } from './view.js';

/** @type {Record<string, English>} Other refusals are shown with the service's own text. */
const REFUSALS = {
  CASE_CLAIMED: 'Another officer has this case.',
  CASE_NOT_CLAIMED: 'This case is no longer yours.',
  CASE_DECIDED: 'This case is closed: it has been decided, or needs no finding any more.',
  CASE_EXPIRED: 'The time to decide this case is over.',
  CASE_UNKNOWN: 'This case has been erased.',
  CASE_CHANGED: 'This case has changed.',
  CASE_RANK: 'This case needs an officer of a higher rank.',
  CASE_SAME_OFFICER: 'You have had a part in this case. It needs another officer.',
  REFERRAL_UNKNOWN: 'This person is no longer referred.',
  IMAGE_NOT_KEPT: 'No picture of this person is kept.',
  NO_REFERENCE: 'This person is not on file.',
  ID_PATTERN: 'This id does not have the form that the gallery requires.',
  FACES_DIFFER: 'The faces differ.',
  DUPLICATE: 'The face may be enrolled under another id.',
  EARLIER_FINDING: 'This person is referred to an officer.',
  NEWER_CAPTURE: 'A newer picture is on file.',
  LEGAL_HOLD: 'A legal hold prevents this.',
  APPROVAL_MISSING: 'Another officer has to approve this export first, with the same key file.',
  APPROVAL_EXPIRED: 'The approval has expired. Ask for a new one.',
  APPROVAL_OWN: 'Approval and export need two officers at two workplaces.',
};

/** @type {Record<string, [English, English] | undefined>} By the kind of a write: what a finding will do, and what it has done. */
const WRITES = {
  WRITE_KIND_ENROL: ['Enrols the picture.', 'The picture is enrolled.'],
  WRITE_KIND_UPDATE: ['Puts the picture into use.', 'The encounter is updated.'],
  WRITE_KIND_MOVE: ['Moves the encounter from {1} to {0}.', 'The encounter is moved.'],
  WRITE_KIND_MERGE: ['Merges {1} into {0}.', 'The records are merged.'],
  WRITE_KIND_COPY: ['Adds the encounter to {2}.', 'The encounter is added to the gallery.'],
};

/** @type {(reason: string) => string} Returns '' if the page has no words for it. */
export const refusalText = (reason) => (reason in REFUSALS ? t(REFUSALS[reason]) : '');

/** @type {(error: unknown) => string} */
export function explain(error) {
  if (error instanceof DOMException && error.name === 'EncodingError')
    return t('This browser cannot show the picture\'s format.');
  if (!(error instanceof CallError))
    return error instanceof Error ? error.message : String(error);
  const text = error.reason ? refusalText(error.reason) || t('The service refused: {0}.', error.message) : t('The service does not answer.');
  return error.mayBeRecorded ? `${text} ${t('It is not known whether your last change was recorded. Look it up before you repeat it.')}` : text;
}

/** @type {(time: Time) => number} */
export const ms = (time) => (time ? Date.parse(time) : 0);

/** @type {(time: Time) => string} In the workplace's time zone; '' if unset. */
const local = (time) => (time ? new Date(ms(time) - 60000 * new Date(time).getTimezoneOffset()).toISOString() : '');
/** @type {(time: Time) => string} */
export const moment = (time) => local(time).replace(/T(.{5}).*/, ' $1');
/** @type {(time: Time) => string} */
export const day = (time) => local(time).replace(/T.*/, '');
/** @type {(time: Time) => string} */
export const clockTime = (time) => local(time).replace(/.*T(.{8}).*/, '$1');

/** @type {(span: number) => string} */
export function duration(span) {
  const seconds = Math.max(0, Math.floor(span / 1000)), minutes = Math.floor(seconds / 60);
  if (minutes >= 2880)
    return t('{0} days', Math.floor(minutes / 1440));
  if (minutes >= 120)
    return t('{0} h', Math.floor(minutes / 60));
  return minutes ? t('{0} min', minutes) : t('{0} s', seconds);
}

/** @type {(found: Case) => string} */
export const timeWaited = (found) => duration(Date.now() - ms(found.offeredAt ?? found.openedAt));

/** @type {(found: Case) => HTMLElement} */
export function timeLeft(found) {
  const left = ms(found.decideBy) - Date.now(), share = left / (ms(found.decideBy) - ms(found.openedAt));
  return left > 0 ? element('span', share < 0.25 ? 'left soon' : 'left', duration(left)) : element('span', 'left late', t('expired'));
}

/** @type {(endpoint?: string) => string} Returns "hall, lane 1" for biomatch://example/hall/lane/1. */
export function place(endpoint = '') {
  const [site, kind, number] = endpoint.split('/').slice(3);
  return kind ? `${site}, ${kind} ${number}` : endpoint;
}

/** @type {(raw: { score?: number, threshold?: number }) => string} Returns '' unless the purpose may see scores. */
export const scoreText = ({ score = 0, threshold }) => (threshold ? t('score {0}, needed {1}', score.toFixed(3), threshold.toFixed(3)) : '');
/** @type {(found: Case) => string} */
export const passedText = ({ subjectId, passedEndpoint, passedAt }) => t('{0} passed at {1} at {2}.', subjectId, place(passedEndpoint), clockTime(passedAt));

/** @type {(found: Case) => boolean} */
export const isDuplicate = (found) => found.question === 'CASE_QUESTION_DUPLICATE' || found.question === 'CASE_QUESTION_PAIR';
/** @type {(found: Case) => string} */
export const person = (found) => found.subjectId || t('Applicant who is not on file');
/** @type {(found: Case) => string[]} Whom the photograph of a suspected morph shows beside the applicant, or a pair's other id. */
export const partners = (found) => (found.isApplication || found.isPair ? found.candidates.filter((id) => id !== found.subjectId) : []);
/** @type {(found: { reason?: string }) => string} A newer node may have stored a reason that this one does not know. */
export const reasonText = (found) => inLanguage(REASONS[found.reason ?? 'REASON_UNSPECIFIED']?.text ?? [t('Referred')]);

/** @type {(finding?: string, found?: Case) => string} In the words of the case's question, if it has that finding. */
export function findingText(finding, found) {
  const questions = [...found ? [QUESTIONS[found.question]] : [], ...Object.values(QUESTIONS)];
  return inLanguage(questions.flatMap(({ findings }) => findings).find((one) => one.finding === finding)?.text ?? ['']);
}

/** @type {(findings: Work['findings'], found: Case) => string[]} */
export const candidateTexts = (findings, found) => findings.map((finding, i) => t('{0}: {1}', found.candidates[i], findingText(finding, found)));

/** @type {(found: Case) => Opinion[]} A case that an earlier version decided has its officer and finding, but no opinions. */
export const opinionsOf = (found) => (found.state === DECIDED && !found.opinions.length ? [{ ...found, givenAt: found.decidedAt }] : found.opinions);

/** @type {(found: Case, opinion: Opinion) => string} */
function opinionWords(found, { finding, candidateFindings = [], barsCandidate }) {
  const { subjectId, candidates, isPair } = found;
  if (!finding)
    return t('The first finding is hidden until a second officer has decided.');
  if (isPair && finding === SAME && partners(found).length)
    return t('One person: bar {0}', marked(barsCandidate ? candidates[0] : subjectId));
  return candidateFindings.flatMap((one, i) => (isPair || candidates[i] === subjectId ? []
    : t('Compared with {0}: {1}', marked(candidates[i]), findingText(one, found)))).join('\n') || findingText(finding, found);
}

/** @type {(found: Case) => HTMLElement[]} Who found what. */
export function opinionLines(found) {
  return opinionsOf(found).map((opinion) => {
    const { officer, rank = 0, givenAt, note = '', isReview } = opinion, text = opinionWords(found, opinion);
    return element('p', 'opinion', element('strong', '', linked(isReview ? t('On review: {0}', text) : text)), ' ', note && element('q', '', note),
      element('small', '', `${t('{0}, rank {1}', officer, rank)} · ${moment(givenAt)}`));
  });
}

/** @type {(found: Case) => boolean} Whether a finding still has an effect after the endpoint has stopped waiting. */
export const outlastsWait = (found) => Boolean(found.write || found.isApplication || found.referSeconds);

/** @type {(found: Case) => string} What a verdict for the person does with the write. */
export const writePlan = ({ write, subjectId, candidates, gallery }) => t(WRITES[write?.kind ?? '']?.[0] ?? 'Puts the picture into use.',
  subjectId, candidates[0], gallery);

/** @type {(found: Case) => string} What the officer has to check beyond the two faces; '' for nothing. */
export const adviceText = ({ findings, earlierCaseIds, isPair }) => [
  isPair && t('If one id was given by mistake, have a registrar merge the two ids instead.'),
  findings.includes(NEW_DOCUMENT) && t('If so, compare both documents: name and date of birth must agree, or a change be proven.'),
  findings.includes(FILE_WRONG) && t('If not, the file is wrong only if the document is genuine, shows this person and has exactly this id.'),
  earlierCaseIds.length && t('Check that this is not the face that was refused earlier.'),
].filter(Boolean).join(' ');

/** @type {(found: Case) => string} What became of the write, and of the id; '' if there is nothing to say yet. */
export const writeResult = (found) => [aboutWrite(found), found.barsSubject && t('{0} is barred.', found.subjectId)].filter(Boolean).join(' ');

/** @type {(found: Case) => string} */
function aboutWrite({ write }) {
  const texts = WRITES[write?.kind ?? ''];
  if (!write || !texts || write.state === WAITING)
    return '';
  if (write.state === APPLIED)
    return t(texts[1]);
  if (write.nextCaseId)
    return t('Nothing is stored yet: the request waits in a further case, {0}.', write.nextCaseId);
  if (write.cause)
    return t('The request was allowed, but could not be carried out: {0}', refusalText(write.cause) || write.cause);
  return t('The request is dropped, and nothing is stored.');
}

/** @type {(caseId: string) => string} */
export const finalRefusal = (caseId) => t('Officers have refused this in case {0}. Only a senior can change that.', caseId);

/** @type {(referral: Referral) => boolean} */
export const isBar = ({ stops }) => stops === 'REFERRAL_STOPS_ENROLMENT';

/** @type {(referral: Referral) => boolean} */
export const isReservation = ({ stops }) => stops === 'REFERRAL_STOPS_OTHER_FACES';

/** @type {(referral: Referral) => boolean} */
export const stopsWrites = ({ stops }) => stops === 'REFERRAL_STOPS_WRITES' || stops === 'REFERRAL_STOPS_FACE';

/** @type {(bar: Referral) => string} A bar without an endpoint is from a version that knew no new documents. */
const barText = ({ subjectId, gallery, until, officer, endpoint, candidates = [] }) => [
  t(endpoint ? '{0} has confirmed a second identity.' : '{0} has confirmed a duplicate, which may have been an honest renewal.', officer),
  t('{0} cannot be enrolled in {1} until {2}.', subjectId, gallery, day(until)), candidates.length && t('The first id is {0}.', candidates[0]),
].filter(Boolean).join(' ');

/** @type {(referral: Referral) => string} */
export function referralText(referral) {
  const { until, officer, finding, stops } = referral;
  if (isBar(referral))
    return barText(referral);
  if (isReservation(referral))
    return t('This id is reserved until {0}, because its holder was merged or moved. Check the document before another person gets it.', moment(until));
  if (stops === 'REFERRAL_STOPS_WRITES')
    return t('Until {0}, a new picture for this id needs a verdict. Gates are not affected.', moment(until));
  if (stops === 'REFERRAL_STOPS_FACE')
    return t('Until {0}, the face that {1} has refused cannot be stored for this id.', moment(until), officer);
  if (stops === 'REFERRAL_STOPS_FACE_AT_GATES')
    return t('Until {0}, gates refer the face that {1} has refused. The holder passes.', moment(until), officer);
  if (!finding)
    return t('Referred at every gate until {0}, unless an officer clears the person. Suspicion: {1}.', moment(until), reasonText(referral));
  return t('Referred at every gate until {0}. Finding of {1}: {2}.', moment(until), officer, findingText(finding));
}

/** @type {(referral: Referral) => HTMLElement} */
export const referralLine = (referral) => linked(referralText({ ...referral, subjectId: marked(referral.subjectId), candidates: referral.candidates?.map(marked) }));
