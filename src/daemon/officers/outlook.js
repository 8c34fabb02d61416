// The line that says what a finding will do. The service has worked that out for this case, under its policy.
import { t } from './language.js';
import { APPLIED, DIFFERENT, FILE_WRONG, NEW_DOCUMENT, SAME, UNDECIDED } from './messages.js';
import { duration, isBar, isDuplicate, ms, writePlan } from './words.js';

/** @typedef {(string | number | false | undefined)[]} Sentences */

/** @type {(work: Work, findings: Work['findings']) => Outlook} Among the findings about several candidates, the gravest counts. */
function outlookOf({ outlooks, barred }, findings) {
  const verdict = /** @type {Finding[]} */ ([SAME, UNDECIDED, NEW_DOCUMENT, DIFFERENT]).find((one) => findings.includes(one)) ?? findings[0];
  const outlook = outlooks.find(({ finding }) => finding === verdict) ?? {};
  return barred ? { ...outlook, bars: outlook.canBar?.includes(barred) } : outlook;
}

/** @type {(found: Case, outlook: Outlook) => Sentences} */
function aboutWrite(found, { finding, appliesWrite, erases }) {
  if (!appliesWrite)
    return [t('Stores nothing.')];
  return [found.isApplication ? t('Enrols the picture, if the other checks pass.') : writePlan(found), erases && t('Replaces the picture on file.'),
    finding === FILE_WRONG && t('Sets the one on file aside.'), finding === NEW_DOCUMENT && t('Links the ids.')];
}

/** @type {(found: Case, outlook: Outlook) => Sentences} */
function aboutTraveller({ isApplication, decideBy }, { finding, passes, retries }) {
  if (retries)
    return [t('Lets the applicant begin again.')];
  if (isApplication)
    return [t(finding === SAME ? 'Accepts the photograph.' : 'Does not accept the photograph.')];
  if (passes && Date.now() < ms(decideBy))
    return [t('Lets the waiting traveller pass.')];
  return [t(finding === SAME ? 'Too late to let the traveller pass.' : 'Lets nobody pass.')];
}

/** @type {(found: Case, outlook: Outlook, barred?: string) => Sentences} The case has two ids, so the line says which one is barred. */
function aboutPair({ subjectId, candidates }, { finding, bars }, barred) {
  if (bars)
    return [t('Bars {0} for ten years, and it passes no gate. {1} stays.', barred, barred === subjectId ? candidates[0] : subjectId)];
  return [t(finding === DIFFERENT ? 'Remembers them as look-alikes.' : finding === NEW_DOCUMENT ? 'Links the ids.' : 'Changes neither record.')];
}

/** @type {(found: Case, outlook: Outlook) => Sentences} */
function aboutReview({ finding: former, write }, { finding, setsAside, putsBack }) {
  const isStored = write?.state === APPLIED;
  if (finding === former)
    return [t('Confirms the decision.')];
  return [t(finding === UNDECIDED ? 'Withdraws the decision.' : 'Replaces the decision.'),
    setsAside && t('Sets aside what was stored since.'), putsBack && t('Uses the former picture again.'),
    isStored && !setsAside && !putsBack && t('What was stored stays.'),
    isStored && former === NEW_DOCUMENT && t('Unlinks the ids.'), isStored && finding === NEW_DOCUMENT && t('Links the ids.')];
}

/** @type {(found: Case, outlook: Outlook) => Sentences} */
function aboutStanding({ referral, isPair, finding: former }, { passes, appliesWrite, bars, refusesPicture, referSeconds, endsReferral }) {
  const isBarred = referral && isBar(referral), isReferred = /MATCHES|AT_GATES/.test(referral?.stops ?? '');
  return [bars && !isPair && t('Bars this id for ten years.'), refusesPicture && t('Refuses this picture for the id.'),
    referSeconds && t('Gates refer this id for {0}.', duration(1000 * referSeconds)),
    endsReferral ? t(isBarred ? 'Ends the bar.' : 'Ends their referral.')
      : (passes || appliesWrite || former) && !referSeconds && (isBarred ? t('The bar stays.') : isReferred && t('The referral stays.'))];
}

/** @type {(work: Work, findings: Work['findings']) => string} Some candidates may have no finding yet. */
export function outlookText(work, findings) {
  const { found, isReview } = work, outlook = outlookOf(work, findings);
  const isNewBar = found.isPair && outlook.bars;
  /** @type {typeof aboutPair} */
  const about = isReview && !outlook.appliesWrite && !isNewBar ? aboutReview : found.write ? aboutWrite : found.isPair ? aboutPair : aboutTraveller;
  if (findings.includes(undefined) && outlook.finding !== SAME)
    return t(outlook.finding === UNDECIDED ? 'Goes to the next candidate. Nothing will be stored.' : 'Clears this candidate, and goes to the next.');
  const text = [...about(found, outlook, work.barred), outlook.erases && !outlook.appliesWrite && t('The next enrolment replaces the picture on file.'),
    ...aboutStanding(found, outlook)].filter(Boolean).join(' ').replaceAll('。 ', '。');
  return outlook.needsAgreement ? t('If two officers agree: {0}', text) : text;
}

/**
 * Returns what the officer has to affirm before a finding that does lasting harm if it is wrong; '' for any other.
 * After a verdict about a document or a duplicate, the service still compares the face with the one that it replaces.
 * @type {(work: Work, findings: Work['findings']) => string}
 */
export function pledgeText(work, findings) {
  const { bars, erases } = outlookOf(work, findings);
  if (bars)
    return t('Yes, this person uses two identities.');
  return erases && !work.found.isApplication && !isDuplicate(work.found) ? t('Yes, the picture on file shows this person, and may be replaced.') : '';
}
