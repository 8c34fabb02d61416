// The captures of an attempt at a gate, each with its answer. A finding is about the latest face.
import { t } from './language.js';
import { CAPTURE } from './messages.js';
import { figure, thumbnail } from './pictures.js';
import { $, button, element } from './view.js';
import { clockTime, passedText, place, reasonText, scoreText } from './words.js';

/** @type {(capture: Capture) => boolean} */
const isMiss = ({ decision }) => decision === 'DECISION_NO_MATCH';
/** @type {(capture: Capture) => boolean} */
const hasSeveral = ({ faces = [], reason }) => faces.length > 1 || reason === 'REASON_SEVERAL_FACES';
/** @type {(capture: Capture) => string} */
const answerText = (capture) => reasonText(isMiss(capture) ? { reason: 'REASON_NOT_MATCHED' } : capture);
/** @type {(found: Case, capture: Capture) => Asked<'GetCasePicture'>} */
const requestFor = ({ caseId }, { number }) => ({ caseId, picture: CAPTURE, capture: number });

/** @type {(found: Case) => Capture[]} The latest face, and then the others from the latest to the first. */
export const inOrder = ({ captures, latestFace }) => [...captures].sort((a, b) => Number(b.number === latestFace) - Number(a.number === latestFace));

/** @type {(found: Case) => Capture | undefined} A capture without a face after the latest face. It may hide another person. */
export const facelessLast = ({ captures: [last], latestFace }) => (last?.number === latestFace ? undefined : last);

/** @type {(work: Work) => boolean} */
export const showsLatestFace = ({ found, capture }) => !capture || capture.number === found.latestFace;

/** @type {(found: Case, capture: Capture) => string} */
const nameOf = ({ latestFace }, { number, reason }) => t(number === latestFace && reason !== 'REASON_NO_FACE' ? 'Latest face' : 'Capture {0}', number);

/** @type {(id: string, found: Case, capture: Capture) => HTMLElement} */
export const captureFigure = (id, found, capture) => figure(id, nameOf(found, capture),
  capture.hasImage ? requestFor(found, capture) : t('No picture of this call is kept.'), hasSeveral(capture));

/** @type {(found: Case) => string[]} What the officer must not overlook. */
export function attemptWarnings(found) {
  const { captures } = found, [latest] = inOrder(found), misses = captures.filter(isMiss).length;
  return [
    found.passedAt ? `${passedText(found)} ${t('The suspicion still needs your finding.')}` : '',
    // A purpose that keeps only portraits has cut the other faces off.
    latest && hasSeveral(latest) ? t('Several people were in the gate. If the picture does not show them all, go to the gate.')
      : captures.some((one) => one.faceDiffers || hasSeveral(one)) ? t('The captures may show more than one person.') : '',
    misses ? t('Failed comparisons: {0}.', misses) : '',
    facelessLast(found) ? t('The last capture shows no face, so somebody else may be in the gate now.') : '',
    latest && !latest.hasImage ? t('The latest face has no picture. Look at the traveller in person.') : '',
  ].filter(Boolean);
}

/** @type {(found: Case, capture: Capture) => HTMLElement} */
const description = (found, capture) => element('span', '', element('strong', '', nameOf(found, capture)), ' ',
  element('span', isMiss(capture) ? 'answer missed' : 'answer', answerText(capture)), ' ',
  element('small', '', [clockTime(capture.takenAt), capture.endpoint === found.endpoint ? '' : place(capture.endpoint), scoreText(capture.raw ?? {})]
    .filter(Boolean).join(' · ')), capture.faceDiffers ? element('span', 'tag', t('another face')) : '');

/** @type {(work: Work, onChoice: (capture: Capture) => void) => void} */
export function drawCaptures({ found, capture: chosen }, onChoice) {
  const captures = inOrder(found), count = (found.joined ?? 0) + 1;
  $('attempt').hidden = !captures.length;
  $('attempt-title').textContent = count > captures.length ? t('Captures ({0} of {1} are kept)', captures.length, count) : t('Captures ({0})', count);
  $('captures').replaceChildren(...captures.map((capture) => Object.assign(
    button('', () => onChoice(capture), thumbnail(capture.hasImage ? requestFor(found, capture) : undefined), description(found, capture)),
    { ariaPressed: String(capture === (chosen ?? captures[0])) })));
  $('captures').querySelector('[aria-pressed=true]')?.scrollIntoView({ block: 'nearest' });
}
