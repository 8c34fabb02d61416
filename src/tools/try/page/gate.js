// The tab Gate: hints while the traveller stands at the camera, and one Verify for each attempt.
import { capture, mark } from './camera.js';
import { COMPANY, HOLIDAY, PASSPORT, STRANGER } from './drawings.js';
import { hasPortrait, listPeople, onErased, pictures } from './people.js';
import { gatePurpose, isStaffed, onRate, rate } from './rate.js';
import { awaitOfficer, dropReferral, waitingReferral } from './referral.js';
import { CAPTURE_AGAIN, GO_ON, NO_MATCH, PEOPLE, WAIT_FOR_CASE, analyse, enrol, openGallery, verify } from './service.js';
import { Verdict, button, byId, field, make } from './view.js';
import { count, hint, reason } from './words.js';

const SAMPLE_NAME = 'Mei (drawn)';
const verdict = new Verdict('checked');
/**
 * What the card is about. It has no picture once an officer is asked, because another rate must not overrule the case.
 * @type {{name: string, picture?: Promise<Blob>} | undefined}
 */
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

/** @param {Referral} referral */
function refer(referral) {
  attempt = { name: referral.name };
  return awaitOfficer(verdict, referral);
}

/** @type {(name: string, picture: Promise<Blob>, mayStore: boolean) => Promise<Referral & {isStored: boolean}>} */
async function send(name, picture, mayStore) {
  const taken = await picture;
  // The officer needs the portrait on file, which may still be on its way.
  if (mayStore && isStaffed())
    await hasPortrait(name);
  const purpose = mayStore ? gatePurpose() : rate().purpose, isStored = purpose === rate().staffed;
  return { name, purpose, isStored, answer: await verify(purpose, name, taken) };
}

/** A case needs the picture, so asking for one ticks the box, and sends the picture again. */
function askWithPicture() {
  if (!isStaffed())
    field('staffed').click();
  return decide('officer');
}

/**
 * Another rate only shows what the gate would do, so it never stores the picture or opens a case.
 * @param {'traveller' | 'rate' | 'officer'} cause
 */
async function decide(cause) {
  if (!attempt?.picture)
    return;
  const sent = await verdict.awaits(send(attempt.name, attempt.picture, cause !== 'rate'));
  if (!sent)
    return;
  const { name, answer } = sent, { step, text, attemptsLeft } = answer.next;
  if (step === WAIT_FOR_CASE || (cause === 'officer' && answer.caseId)) {
    await refer(sent);
    return;
  }
  const advice = step === CAPTURE_AGAIN ? `${text} The gate allows ${count(attemptsLeft, 'more capture')}.` : text;
  if (step === GO_ON)
    verdict.show('The gate opens', `The face matches ${name}.`, answer);
  else
    verdict.show('The gate stays shut', `${answer.decision === NO_MATCH ? `The face does not match ${name}.` : reason(answer)} ${advice}`, answer);
  if (answer.caseId)
    verdict.card.append(button('', () => refer(sent), 'Ask for an officer'));
  else if (step !== GO_ON && !sent.isStored)
    verdict.card.append(button('', askWithPicture, 'Ask for an officer'),
      make('p', 'note', 'Asking ticks “Refer to an officer”, so the service stores this picture and the portraits.'));
  verdict.card.append(make('p', answer.report?.liveness?.live ? 'note' : 'note warn', describeLiveness(answer.report?.liveness)));
}

/** @type {(name: string, picture: Promise<Blob>) => Promise<void>} */
function begin(name, picture) {
  dropReferral();
  attempt = { name, picture };
  return decide('traveller');
}

function invite() {
  attempt = undefined;
  verdict.show('Will the gate open?', 'Enrol yourself, best with an older picture. Then check your face, and let somebody else try your name.');
}

/** Continues to wait for the case that this browser tab had before a reload. Returns false if there is none. */
export function resumeGate() {
  const referral = waitingReferral();
  if (referral)
    refer(referral);
  return Boolean(referral);
}

/**
 * Enrols the drawn traveller if she is missing, and returns the picture that the gate sees.
 * @param {Entry} sample
 */
async function stepUp(sample) {
  const passport = await PASSPORT.open();
  if (!(await openGallery(PEOPLE)).includes(SAMPLE_NAME))
    await enrol(PEOPLE, SAMPLE_NAME, passport, gatePurpose());
  pictures.set(SAMPLE_NAME, passport);
  await listPeople(SAMPLE_NAME);
  return sample.open();
}

/** @type {(label: string, sample: Entry) => Promise<HTMLElement>} */
async function offer(label, sample) {
  return button('', () => begin(SAMPLE_NAME, stepUp(sample)),
    Object.assign(make('img'), { alt: '', src: URL.createObjectURL(await sample.open()) }), label);
}

Promise.all([offer('Mei', HOLIDAY), offer('A stranger', STRANGER), offer('With company', COMPANY)])
  .then((buttons) => byId('travellers').append(...buttons));
invite();
onRate(() => decide('rate'));
onErased((name) => {
  if (name !== attempt?.name)
    return;
  dropReferral();
  invite();
});
byId('claim-form').onsubmit = (event) => {
  event.preventDefault();
  begin(field('claim').value, capture());
};
