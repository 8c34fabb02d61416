// The tab Gate: hints while the traveller stands at the camera, and one Verify for each attempt.
import { capture, mark } from './camera.js';
import { onRate, rate } from './rate.js';
import { MATCH, NO_MATCH, analyse, verify } from './service.js';
import { Verdict, byId, field, make } from './view.js';
import { hint, reason } from './words.js';

const verdict = new Verdict('checked');
/** @type {{name: string, picture: Promise<Blob>} | undefined} */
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

async function decide() {
  if (!attempt)
    return;
  const { name, picture } = attempt, answer = await verdict.awaits(picture.then((taken) => verify(rate(), name, taken)));
  if (!answer)
    return;
  if (answer.decision === MATCH)
    verdict.show('The gate opens', `The face matches ${name}.`, answer);
  else if (answer.decision === NO_MATCH)
    verdict.show('The gate stays shut', `The face does not match ${name}.`, answer);
  else
    verdict.show('Not decided', `${reason(answer)} ${hint(answer)}`, answer);
  verdict.card.append(make('p', answer.report?.liveness?.live ? 'note' : 'note warn', describeLiveness(answer.report?.liveness)));
}

verdict.show('Will the gate open?', 'Enrol yourself, best with an older picture. Then check your face, and let somebody else try your name.');
onRate(decide);
byId('claim-form').onsubmit = (event) => {
  event.preventDefault();
  attempt = { name: field('claim').value, picture: capture() };
  decide();
};
