// A case on the screen, and the officer's findings until they are sent. Question, findings and pictures come from
// reasons.gen.js.
import { attemptWarnings, captureFigure, drawCaptures, facelessLast, inOrder, showsLatestFace } from './captures.js';
import { interrupt, isInterrupted } from './interruption.js';
import { inLanguage, t } from './language.js';
import { idLink, marked, withLink } from './links.js';
import { CAPTURE, EARLIER, ON_FILE, PHOTOGRAPH, SAME, UNDECIDED } from './messages.js';
import { outlookText, pledgeText } from './outlook.js';
import { areShown, figure, resetLook } from './pictures.js';
import { resetTone } from './tone.js';
import { $, button, element, fact, input, keyHint, show } from './view.js';
import {
  adviceText, candidateTexts, findingText, isBar, isDuplicate, moment, ms, opinionLines, outlastsWait, partners, person, place, reasonText,
  referralLine, timeLeft, timeWaited, writeResult,
} from './words.js';

const BAR_RIGHT_KEY = 'j';

// True from a change of the case until its new pictures are on the screen.
let isNews = false;

/** @type {(found: Case) => boolean} In a move or a merge there is no capture, and the new face is the candidate's. */
const isMove = (found) => found.question === 'CASE_QUESTION_FURTHER_FACE' && !found.hasImage && found.candidates.length > 0;

/** @type {(found: Case) => string[]} Whom the picture is compared with. The subject of a duplicate is not on file. */
export function peopleOf(found) {
  if (isDuplicate(found))
    return found.candidates;
  return [found.subjectId, ...isMove(found) ? [] : found.candidates].filter(Boolean);
}

/** @type {(work: Work, picture: PictureKind) => HTMLElement} */
function figureOf({ found, people, at, capture = inOrder(found)[0] }, picture) {
  const { caseId, candidates, write } = found, subjectId = people[at], none = t('No picture of this call is kept.');
  if (picture === CAPTURE && capture)
    return captureFigure('live', found, capture);
  if (picture === CAPTURE && found.isPair)
    return figure('live', t('On file: {0}', marked(found.subjectId)), { caseId, picture });
  if (picture === CAPTURE && write?.isStoredFace)
    return figure('live', isMove(found) ? t('On file: {0}', marked(candidates[0])) : t('Stored picture from {0}', write.gallery), { caseId, picture });
  if (picture === CAPTURE && isMove(found))
    return figure('live', t('On file: {0}', marked(candidates[0])), { caseId, picture: ON_FILE, subjectId: candidates[0] });
  if (picture === CAPTURE)
    return figure('live', t('Taken at the endpoint'), found.hasImage ? { caseId, picture } : none);
  if (picture === PHOTOGRAPH)
    return figure('brought', t(found.isApplication ? 'Photograph that was brought' : 'In the document'), found.hasPhotograph ? { caseId, picture } : none);
  if (!subjectId)
    return figure('kept', t('On file'), t('The applicant was not found on file.'));
  if (found.galleryOnFile && subjectId === found.subjectId)
    return figure('kept', t('On file: {0}', t('{0} in {1}', marked(subjectId), found.galleryOnFile)), { caseId, picture, subjectId });
  return figure('kept', candidates.length ? t('On file: {0}', marked(subjectId)) : t('On file'), { caseId, picture, subjectId });
}

/** @type {(found: Case) => PictureKind[]} A document that the question is not about comes last. */
function picturesOf({ question, hasPhotograph }) {
  const { pictures } = QUESTIONS[question];
  return hasPhotograph && !pictures.includes(PHOTOGRAPH) ? [...pictures, PHOTOGRAPH] : pictures;
}

/** @type {(found: Case) => HTMLElement[]} */
const refusedFigures = ({ caseId, earlierCaseIds }) => earlierCaseIds
  .map((earlierCaseId, i) => figure(`refused${i || ''}`, t('Refused earlier'), { caseId, picture: EARLIER, earlierCaseId }));

/** @type {(work: Work) => number} Returns which of the findings is about the person who is shown. */
const findingAt = ({ found, at }) => (isDuplicate(found) ? at : 0);

/** @type {(line: Element | null, text: string) => void} A line that stays the same is not drawn or read out again. */
function setLine(line, text) {
  if (line && line.textContent !== text)
    line.textContent = text;
}

/** @type {(work: Work) => void} The lines change with the other candidates' findings, and when the gate stops waiting. */
function drawOutlooks(work) {
  for (const choice of $('choices').querySelectorAll('button')) {
    const findings = work.findings.map((one, i) => (i === findingAt(work) ? /** @type {Finding} */ (choice.dataset.finding) : one));
    const trial = { ...work, barred: choice.dataset.barred };
    setLine(choice.querySelector('small'), outlookText(trial, findings));
    choice.classList.toggle('grave', Boolean(pledgeText(trial, findings)));
  }
  setLine($('outlook'), outlookText(work, work.findings));
}

/** @type {(work: Work) => void} */
function drawPledge(work) {
  const pledge = pledgeText(work, work.findings);
  $('pledge-text').textContent = pledge;
  $('pledge').hidden = !pledge;
  $('outlook').classList.toggle('grave', Boolean(pledge));
  input('pledged').checked = false;
}

/** @type {(work: Work) => void} */
export function drawTimes(work) {
  const { found, isReview } = work;
  const left = outlastsWait(found) && ms(found.decideBy) <= Date.now() ? t('expired, but your finding still counts') : timeLeft(found);
  $('times').replaceChildren(...isReview ? [fact(t('Opened'), moment(found.openedAt))]
    : [fact(t('Waiting for'), timeWaited(found)), fact(t('Time left'), left)]);
  drawOutlooks(work);
}

/** @type {(work: Work) => string} */
function stageText({ found, isReview }) {
  if (isReview)
    return t('Review: your finding replaces this decision.');
  if (!found.needsSecondOfficer || !found.opinions.length)
    return '';
  return t(found.opinions.length > 1 ? 'Two officers differ. Your finding decides.' : 'You are the second officer.');
}

/** @type {(work: Work) => void} */
function drawFacts(work) {
  const { found } = work, stage = [stageText(work), writeResult(found)].filter(Boolean).join(' ');
  const warnings = attemptWarnings(found).join(' ');
  $('advice').textContent = adviceText(found);
  $('case-title').textContent = reasonText(found);
  $('facts').replaceChildren(fact(t('Person'), idLink(found.subjectId) || person(found)), ...partners(found).map((id) => fact(t('Second person'), idLink(id))),
    ...found.linkedIds.map((id) => fact(t('Other document'), idLink(id))), fact(t('Where'), place(found.endpoint)), fact(t('Purpose'), found.openedFor),
    fact(t('Gallery'), found.write && found.gallery),
    found.captures.length ? '' : fact(t('Further captures'), String(found.joined || '')));
  $('earlier').replaceChildren(found.referral ? element('p', isBar(found.referral) ? 'warning problem' : 'warning', referralLine(found.referral)) : '',
    warnings && element('p', 'warning', warnings), stage && element('p', 'stage', stage), ...opinionLines(found));
  drawTimes(work);
}

/** Until the pictures are on the screen, the only finding on offer is that nothing can be found. */
function offerChoices() {
  if (isNews && areShown()) {
    isNews = false;
    interrupt();
  }
  for (const choice of $('choices').querySelectorAll('button'))
    choice.disabled = isInterrupted() || !$('not-latest').hidden || (!areShown() && choice.dataset.finding !== UNDECIDED);
}

/** @type {(work: Work, subjectId: string, i: number) => HTMLElement} */
function candidateButton(work, subjectId, i) {
  const finding = isDuplicate(work.found) ? element('small', '', findingText(work.findings[i], work.found) || t('no finding yet')) : '';
  const made = button('plain', () => turnTo(work, i), i < 9 ? keyHint(String(i + 1)) : '', ` ${subjectId}`, finding);
  return withLink(Object.assign(made, { ariaPressed: String(i === work.at) }), subjectId);
}

/** @type {(work: Work, text: string) => string} A rival's picture may be shown, but the finding is about the subject. */
const aboutSubject = ({ found, people }, text) => (people.length > 1 && !found.isApplication ? t('{0}: {1}', found.subjectId, text) : text);

/** @type {(work: Work, isComplete: boolean) => void} Shows either the choices, or the question whether to send them. */
function drawStep(work, isComplete) {
  const { found, people, findings, at } = work, question = inLanguage(QUESTIONS[found.question].text);
  $('candidates').replaceChildren(...people.length > 1 ? people.map((id, i) => candidateButton(work, id, i)) : []);
  $('question').textContent = findings.length > 1 ? t('Candidate {0} of {1}: {2}', at + 1, people.length, question) : aboutSubject(work, question);
  $('chosen').textContent = t('{0}?', findings.length > 1 ? candidateTexts(findings, found).join(t('; '))
    : work.barred ? t('One person: bar {0}', work.barred) : aboutSubject(work, findingText(findings[0], found)));
  $('not-latest').hidden = showsLatestFace(work);
  $('question').hidden = $('choices').hidden = isComplete || !showsLatestFace(work);
  $('confirm').hidden = !isComplete;
  drawOutlooks(work);
  drawPledge(work);
  offerChoices();
  $(isComplete ? 'decide' : 'case-title').focus({ preventScroll: !isComplete });
}

/** @type {(work: Work, at: number) => void} Shows another person on file. */
function turnTo(work, at) {
  if (work.isSending)
    return;
  if (at !== work.at) {
    work.at = at;
    document.getElementById('kept')?.replaceWith(figureOf(work, ON_FILE));
    $('pictures').scrollIntoView({ block: 'nearest' });
  }
  drawStep(work, false);
}

/** @type {(work: Work, finding?: Finding, barred?: string) => void} Notes a finding about the person who is shown, or takes it back. */
export function choose(work, finding, barred) {
  if (work.isSending)
    return;
  work.barred = barred;
  work.findings[findingAt(work)] = finding;
  const open = work.findings.indexOf(undefined);
  if (finding && open >= 0)
    turnTo(work, open);
  else
    drawStep(work, open < 0);
}

/** @type {(work: Work, findings: Work['findings'], barred?: string) => void} Takes up what the officer had chosen before a reload. */
export function restoreFindings(work, findings, barred) {
  work.findings = findings;
  if (findings.some(Boolean))
    choose(work, findings[findingAt(work)], barred);
}

/** @type {(work: Work, capture?: Capture) => void} Shows one capture, or else the latest face and a later capture without a face. */
export function showCapture(work, capture) {
  const { found } = work, last = !capture && facelessLast(found), kept = document.querySelector('#kept img')?.closest('figure');
  if (work.isSending)
    return;
  work.capture = capture;
  // The edges of a print or a screen lie outside the face.
  resetLook(found.question === 'CASE_QUESTION_LIVE');
  $('pictures').replaceChildren(...picturesOf(found).map((picture) => (picture === ON_FILE && kept) || figureOf(work, picture)),
    ...last ? [captureFigure('last', found, last)] : [], ...refusedFigures(found));
  resetTone();
  drawCaptures(work, (chosen) => showCapture(work, chosen));
  drawStep(work, false);
  $('pictures').scrollIntoView({ block: 'nearest' });
}

/** @type {(work: Work) => void} After the first capture comes the latest face again. */
export function showPrevious(work) {
  const captures = inOrder(work.found);
  if (captures.length > 1)
    showCapture(work, captures[(captures.indexOf(work.capture ?? captures[0]) + 1) % captures.length]);
}

/** @type {(work: Work, finding: Finding, key: string, text: string, barred?: string) => HTMLElement} */
function choiceButton(work, finding, key, text, barred) {
  const made = button('', () => choose(work, finding, barred), keyHint(key.toUpperCase()), element('strong', '', text), element('small', ''));
  Object.assign(made.dataset, { finding, key }, barred && { barred });
  return made;
}

/** @type {(work: Work, choice: Choice) => HTMLElement[]} If two ids are one person, each can be the one to bar. */
function choiceButtons(work, { finding, key, text }) {
  const [other] = partners(work.found);
  if (!work.found.isPair || !other || finding !== SAME)
    return [choiceButton(work, finding, key, inLanguage(text))];
  return [[key, work.found.subjectId], [BAR_RIGHT_KEY, other]].map(([own, id]) => choiceButton(work, finding, own, t('One person: bar {0}', id), id));
}

/** @type {(work: Work, isAgain: boolean) => void} */
export function drawCase(work, isAgain) {
  const { findings } = QUESTIONS[work.found.question];
  isNews = isAgain;
  if (isAgain)
    interrupt();
  show('case');
  drawFacts(work);
  $('choices').replaceChildren(...findings.filter(({ finding }) => work.found.findings.includes(finding)).flatMap((one) => choiceButtons(work, one)));
  $('back').replaceChildren(t(work.isReview ? 'Back to the list' : 'Release the case'), ' ', keyHint('Esc'));
  input('note').placeholder = t(work.isReview ? 'required' : 'optional');
  showCapture(work);
  scrollTo(0, 0);
}

$('case').addEventListener('shown', offerChoices);
addEventListener('rested', offerChoices);
// The second half of a double click would judge the next candidate, or confirm the finding.
$('decision').addEventListener('click', (event) => {
  if (event.detail > 1) {
    event.preventDefault();
    event.stopPropagation();
  }
}, { capture: true });
