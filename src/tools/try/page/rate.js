// The slider of the target rate. Each position is a purpose of the daemon's policy, and has a twin that stores pictures.
import { byId, field } from './view.js';
import { number } from './words.js';

const slider = field('rate');
/** @type {Rate[]} */
let rates = [];

export const rate = () => rates[slider.valueAsNumber];

/** Only the gate refers anybody, and only its tab shows the box. */
export const isStaffed = () => field('staffed').checked && !field('staffed').parentElement?.hidden;

/** Returns the purpose for a picture that may be stored. Call it at the moment of sending, since the user can untick the box at any time. */
export const gatePurpose = () => isStaffed() ? rate().staffed : rate().purpose;

/** @type {(action: () => unknown) => void} */
export const onRate = (action) => slider.addEventListener('input', action);

function describe() {
  slider.ariaValueText = byId('rate-value').textContent = `1 in ${number(rate().comparisons)}`;
  byId('search-rate').textContent = `Among many faces it gets stricter, with a target of one stranger in ${rate().searches} searches.`;
}

/** @param {Rate[]} offered */
export function offerRates(offered) {
  rates = offered;
  slider.max = String(rates.length - 1);
  slider.valueAsNumber = Math.floor(rates.length / 2);
  describe();
  onRate(describe);
}
