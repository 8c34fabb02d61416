// The keyboard. Each handler returns whether it has used the key.
import { chooseAgain, decide, giveBack, latestFace, previousCapture } from './claim.js';
import { interrupt, isInterrupted } from './interruption.js';
import { nextCase, refresh, setWaiting } from './lists.js';
import { move, toggleWhole, zoom } from './pictures.js';
import { adjust, resetTone } from './tone.js';
import { $ } from './view.js';

// Nobody chooses and confirms faster. A document reader does, which types what it reads and then Enter.
const BETWEEN_KEYS_MS = 300;
const STEP = 60, ZOOM = 1.25;

let lastKey = -Infinity;

/** @type {(by: number) => void} */
function moveFocus(by) {
  const stops = [$('next'), ...$('cases').querySelectorAll('button')].filter(({ hidden }) => !hidden);
  stops[Math.max(0, stops.findIndex((one) => one === document.activeElement) + by)]?.focus();
}

/** @typedef {Record<string, (() => unknown) | undefined>} Keys */

/** @type {Keys} */
const IN_LIST = { arrowdown: () => moveFocus(1), arrowup: () => moveFocus(-1), r: refresh, n: nextCase, escape: () => setWaiting(false) };
/** @type {Keys} */
const IN_CASE = {
  escape: giveBack, 0: toggleWhole, '+': () => zoom(ZOOM), '=': () => zoom(ZOOM), '-': () => zoom(1 / ZOOM),
  arrowleft: () => move(STEP, 0), arrowright: () => move(-STEP, 0), arrowup: () => move(0, STEP), arrowdown: () => move(0, -STEP),
  p: previousCapture, l: latestFace, f: () => /** @type {HTMLElement | null} */ (document.querySelector('.next-face'))?.click(),
  b: () => adjust('brightness', 1), B: () => adjust('brightness', -1), c: () => adjust('contrast', 1), C: () => adjust('contrast', -1), o: resetTone,
};

/** @type {(keys: Keys, key: string) => boolean} */
function press(keys, key) {
  keys[key]?.();
  return key in keys;
}

/** @type {(key: string, isHasty: boolean) => boolean} A burst of keys must not run through the candidates. */
function keyInCase(key, isHasty) {
  const choice = [...$('choices').querySelectorAll('button')].find(({ dataset }) => dataset.key === key);
  const candidates = $('candidates').querySelectorAll('button'), target = choice ?? candidates[Number(key) - 1];
  if (!(choice && isHasty && candidates.length))
    target?.click();
  return Boolean(target) || press(IN_CASE, key);
}

/**
 * Before the decision, Enter sends it, N begins a note, and Y ticks the box of a grave finding.
 * Any other character takes the finding back.
 * @type {(key: string, isHasty: boolean) => boolean}
 */
function keyInChoice(key, isHasty) {
  const focus = document.activeElement, endNote = () => $('decide').focus(), send = () => isHasty || decide();
  if (focus === $('note'))
    return press({ enter: endNote, escape: endNote }, key);
  if (focus?.matches('a, button:not(#decide)') && (key === 'enter' || key === ' '))
    return false;
  if (!$('pledge').hidden && (key === 'y' || (key === ' ' && focus === $('pledged'))))
    return press({ [key]: () => isHasty || $('pledged').click() }, key);
  return press({ ...key.length === 1 && { [key]: chooseAgain }, escape: chooseAgain, enter: send, ' ': send, n: () => $('note').focus() }, key);
}

/** @type {(event: KeyboardEvent) => boolean} */
function useKey({ key, target, repeat, timeStamp, shiftKey, ctrlKey, altKey, metaKey, isComposing }) {
  const isTyped = target !== $('note') && target instanceof Element && target.matches('input:not([type=checkbox], [type=range]), select');
  const isSlid = target instanceof HTMLInputElement && target.type === 'range' && key.startsWith('Arrow');
  if (ctrlKey || altKey || metaKey || isComposing || isTyped || isSlid)
    return false;
  if (isInterrupted() && /^(.|Enter|Escape|Backspace)$/.test(key)) {
    interrupt();
    return true;
  }
  // A key that is held down acts once, unless it moves something.
  if (repeat && target !== $('note') && !/^(Arrow|Page|Tab$|[-+=bBcC]$)/.test(key))
    return true;
  if (document.querySelector('dialog'))
    return false;
  if (!$('list').hidden)
    return press(IN_LIST, key.toLowerCase());
  // Shift reverses B and C, and Caps Lock does not.
  const name = shiftKey && /^[bc]$/i.test(key) ? key.toUpperCase() : key.toLowerCase();
  return !$('case').hidden && ($('confirm').hidden ? keyInCase : keyInChoice)(name, timeStamp - lastKey < BETWEEN_KEYS_MS);
}

/** @type {(event: KeyboardEvent) => void} */
export function onKey(event) {
  if (useKey(event))
    event.preventDefault();
  if (event.key !== 'Shift')
    lastKey = event.timeStamp;
}
