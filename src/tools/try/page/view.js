// The parts that the tabs are drawn with. Text is always inserted as text.
import { explain } from './words.js';

/** The colour of each biomatch.v1.Decision. */
export const TONES = ['warn', 'good', 'bad', 'warn'];

/** @type {(id: string) => HTMLElement} */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
/** @type {(id: string) => HTMLInputElement} */
export const field = (id) => /** @type {HTMLInputElement} */ (byId(id));

/** @type {<K extends keyof HTMLElementTagNameMap>(tag: K, className?: string, ...children: (Node | string)[]) => HTMLElementTagNameMap[K]} */
export function make(tag, className = '', ...children) {
  const element = document.createElement(tag);
  element.className = className;
  element.append(...children);
  return element;
}

/** @type {(className: string, action: () => unknown, ...children: (Node | string)[]) => HTMLButtonElement} */
export function button(className, action, ...children) {
  return Object.assign(make('button', className, ...children), { onclick: action });
}

/** @type {(share: number) => string} */
const percent = (share) => `${100 * Math.min(1, Math.max(0, share))}%`;

/** @type {(share: number, mark?: number) => HTMLElement} */
export function bar(share, mark) {
  const track = make('div', 'bar');
  track.appendChild(make('i')).style.width = percent(share);
  if (mark !== undefined)
    track.appendChild(make('b')).style.left = percent(mark);
  return track;
}

/**
 * Lays an element over a face in a picture of this size.
 * @type {(element: HTMLElement, box: Box, size: Size) => HTMLElement}
 */
export function place(element, box, { width, height }) {
  element.style.inset = [box.y / height, 1 - (box.x + box.width) / width, 1 - (box.y + box.height) / height, box.x / width].map(percent).join(' ');
  element.style.width = percent((box.width + Math.min(0, box.x)) / width);
  return element;
}

/** @type {(raw: Score, times: Record<string, number>) => HTMLElement[]} */
function scores({ score, threshold }, times) {
  const ms = Math.round(Object.values(times).reduce((sum, us) => sum + us, 0) / 1000);
  const facts = [['Score', score.toFixed(3)], ['Needed at this rate', threshold.toFixed(3)], ['Time', `${ms} ms`]];
  return [bar(score, threshold), make('dl', '', ...facts.map(([name, value]) => make('div', '', make('dt', '', name), make('dd', '', value))))];
}

/** A card with the answer to the latest question. */
export class Verdict {
  #turn = 0;

  /** @param {string} id */
  constructor(id) {
    this.card = byId(id);
  }

  /** @type {(title: string, text: string, answer?: Decision) => void} */
  show(title, text, answer) {
    this.#turn++;
    this.card.ariaBusy = 'false';
    this.card.className = `card ${answer ? TONES[answer.decision] : ''}`;
    this.card.replaceChildren(make('h2', 'verdict', title), make('p', '', text), ...answer?.raw ? scores(answer.raw, answer.times ?? {}) : []);
  }

  /**
   * Returns the answer, unless the call fails or a later question overtakes it.
   * @template T
   * @param {Promise<T>} question
   */
  async awaits(question, isBusy = true) {
    const turn = ++this.#turn;
    this.card.ariaBusy = String(isBusy);
    try {
      const answer = await question;
      return turn === this.#turn ? answer : undefined;
    } catch (error) {
      if (turn === this.#turn)
        this.show('No answer', explain(error), { decision: 0, reason: 0 });
      return undefined;
    }
  }
}
