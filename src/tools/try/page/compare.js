// The tab Compare.
import { HOLIDAY, PASSPORT, STRANGER } from './drawings.js';
import { onRate, rate } from './rate.js';
import { MATCH, NO_MATCH, compare } from './service.js';
import { Slot } from './slot.js';
import { Verdict, byId } from './view.js';
import { reason } from './words.js';

const verdict = new Verdict('compared');
/** @type {Slot[]} */
const slots = ['first', 'second'].map((id, i) => new Slot(id, decide, (entry) => slots[1 - i].open(entry)));

async function decide() {
  const [first, second] = slots;
  if (!first.face || !second.face) {
    verdict.show('The same person?', 'Drop two pictures to find out. Photographs from a phone and pictures of groups work, too.');
    return;
  }
  const answer = await verdict.awaits(compare(rate(), first.face, second.face));
  if (answer?.decision === MATCH)
    verdict.show('Match', 'The faces are alike enough to count as one person.', answer);
  else if (answer?.decision === NO_MATCH)
    verdict.show('No match', 'The faces are not alike enough to count as one person.', answer);
  else if (answer)
    verdict.show('Not decided', `${reason(answer)} Replace the ${answer.isReference ? 'second' : 'first'} picture.`, answer);
}

for (const [id, second] of Object.entries({ 'sample-same': HOLIDAY, 'sample-different': STRANGER }))
  byId(id).onclick = () => Promise.all([slots[0].open(PASSPORT), slots[1].open(second)]);
onRate(decide);
decide();
