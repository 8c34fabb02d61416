// Says for as long as it lasts that the service does not answer, or that a write waits for its answer. It has a banner of its
// own, so that it never replaces a notice about what was recorded.
import { t } from './language.js';

// A network that is cut often reports nothing, so this much silence after a call counts as a failure.
const SILENCE_MS = 4000;
// No answer at all, or one that says "not now". After some of these, a write may have been stored.
const PASSING = /^(|CANCELLED|DEADLINE|OVERLOADED|SHUTTING_DOWN|ROLE_UNSETTLED|LOG_(UNAVAILABLE|STALE)|STORE_IO|STATUS_(unavailable|deadline_exceeded|unknown))$/;

/** @type {Map<object, English>} What each write that has lost its answer says. */
const doubts = new Map();
let isCut = false, silence = 0, answeredAt = 0;

/** @type {(error: unknown) => boolean} Returns whether the same call may well succeed a moment later. */
export const isPassing = (error) => error instanceof CallError && PASSING.test(error.reason);

export const quietMs = () => performance.now() - answeredAt;

export const NO_ANSWER = 'The service does not answer. What you see may be old. The page keeps trying.';

/** A dialog covers the banner, so it has a line of the same class. */
function draw() {
  const english = [...doubts.values()].find((one) => one !== NO_ANSWER) ?? (isCut || doubts.size ? NO_ANSWER : undefined);
  const text = english ? t(english) : '';
  for (const line of document.querySelectorAll('.connection')) {
    if (line.textContent !== text)
      line.textContent = text;
  }
}

/** @type {(write: object, text?: English) => void} Without a text, the write has its answer. */
export function showDoubt(write, text) {
  if (text)
    doubts.set(write, text);
  else
    doubts.delete(write);
  draw();
}

/** @type {(isAnswered: boolean) => void} */
function noteContact(isAnswered) {
  clearTimeout(silence);
  silence = 0;
  isCut = !isAnswered;
  if (isAnswered)
    answeredAt = performance.now();
  draw();
}

/** @type {<T>(calling: Promise<T>) => Promise<T>} Notes whether a call is answered. A refusal is an answer, too. */
export function watch(calling) {
  silence ||= setTimeout(() => noteContact(false), SILENCE_MS);
  calling.then(() => noteContact(true), (error) => noteContact(Boolean(error.reason)));
  return calling;
}
