// The tab Gate: hints while the traveller stands at the camera, and one Verify for each attempt.
import { capture, mark } from './camera.js';
import { COMPANY, HOLIDAY, PASSPORT, STRANGER } from './drawings.js';
import { listPeople } from './people.js';
import { onRate, rate } from './rate.js';
import { awaitOfficer } from './referral.js';
import { CAPTURE_AGAIN, GO_ON, NO_MATCH, PEOPLE, WAIT_FOR_CASE, analyse, enrol, openGallery, verify } from './service.js';
import { Verdict, button, byId, field, make } from './view.js';
import { count, hint, reason } from './words.js';

const SAMPLE_NAME = 'Mei (drawn)';
const verdict = new Verdict('checked');
/** @type {{name: string, picture: Promise<Blob>, isStaffed: boolean} | undefined} */
let attempt;

/** @param {AsyncIterable<Blob>} frames */
export async function guide(frames) {
  try {
    for await (const frame of frames) {
      const analysis = await analyse(frame);
      mark(analysis.report.faces.map(({ box }, i) => ({ box, tone: analysis.usable && !i ? 'chosen' : '' })));
      byId('advice').textContent = hint(analysis);
    }
  } finally {
    byId('advice').textContent = '';
  }
}

/** @param {ProbeReport['liveness']} liveness */
function describeLiveness(liveness) {
  if (!liveness)
    return '';
  const finding = liveness.live ? 'looks live' : 'may be a print or a screen';
  return `The face ${liveness.tooClose ? 'is too close to judge liveness' : finding}. In this trial, liveness decides nothing.`;
}

/** @type {(purpose: string, answer: Verification) => Promise<void>} */
function refer(purpose, answer) {
  attempt = undefined; // another rate must not open a second case
  return awaitOfficer(verdict, purpose, answer);
}

async function decide() {
  if (!attempt)
    return;
  const { name, picture, isStaffed } = attempt, purpose = isStaffed ? rate().staffed : rate().camera;
  const answer = await verdict.awaits(picture.then((taken) => verify(purpose, name, taken)));
  if (!answer)
    return;
  const { step, text, attemptsLeft } = answer.next;
  if (step === WAIT_FOR_CASE) {
    await refer(purpose, answer);
    return;
  }
  const advice = step === CAPTURE_AGAIN ? `${text} The gate allows ${count(attemptsLeft, 'more capture')}.` : text;
  if (step === GO_ON)
    verdict.show('The gate opens', `The face matches ${name}.`, answer);
  else
    verdict.show('The gate stays shut', `${answer.decision === NO_MATCH ? `The face does not match ${name}.` : reason(answer)} ${advice}`, answer);
  if (answer.caseId)
    verdict.card.append(button('', () => refer(purpose, answer), 'Ask for an officer'));
  verdict.card.append(make('p', answer.report?.liveness?.live ? 'note' : 'note warn', describeLiveness(answer.report?.liveness)));
}

/**
 * Enrols the drawn traveller if she is missing, and returns the picture that the gate sees.
 * @param {Entry} sample
 */
async function stepUp(sample) {
  if (!(await openGallery(PEOPLE)).includes(SAMPLE_NAME))
    await enrol(PEOPLE, SAMPLE_NAME, await PASSPORT.open(), rate().staffed);
  await listPeople(SAMPLE_NAME);
  return sample.open();
}

/** @type {(label: string, sample: Entry) => Promise<HTMLElement>} */
async function offer(label, sample) {
  return button('', () => {
    attempt = { name: SAMPLE_NAME, picture: stepUp(sample), isStaffed: true };
    decide();
  }, Object.assign(make('img'), { alt: '', src: URL.createObjectURL(await sample.open()) }), label);
}

Promise.all([offer('Mei', HOLIDAY), offer('A stranger', STRANGER), offer('With company', COMPANY)])
  .then((buttons) => byId('travellers').append(...buttons));
verdict.show('Will the gate open?', 'Enrol yourself, best with an older picture. Then check your face, and let somebody else try your name.');
onRate(decide);
byId('claim-form').onsubmit = (event) => {
  event.preventDefault();
  attempt = { name: field('claim').value, picture: capture(), isStaffed: field('staffed').checked };
  decide();
};
