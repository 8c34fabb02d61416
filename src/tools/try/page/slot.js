// A place for one picture: it shows the faces and their quality, and lets the user choose a face of a group.
import { onFiles } from './files.js';
import { cutOut, load, reduce, withPixels } from './photo.js';
import { analyse } from './service.js';
import { bar, button, byId, make, place } from './view.js';
import { explain, hint, reason } from './words.js';

const SHOWN_SIDE = 1200;
/** The numbers of biomatch.v1.QualityComponent behind each bar, which shows the lowest of them. */
const QUALITIES = { Size: [2], Focus: [3], Light: [4, 5], Pose: [8, 9], Detail: [22] };

/** @type {(analysis: Analysis) => HTMLElement[]} */
function judge(analysis) {
  const rows = Object.entries(QUALITIES).flatMap(([name, components]) => {
    const values = analysis.quality.filter(({ component }) => components.includes(component)).map(({ value }) => value);
    const lowest = Math.min(...values);
    return values.length ? [make('span', '', name), Object.assign(bar(lowest / 100), { role: 'img', title: `${lowest} of 100` })] : [];
  });
  return [make('div', 'qualities', ...rows), make('p', 'note warn', analysis.usable ? '' : reason(analysis)),
    make('p', 'note', hint(analysis) && `A kiosk would say: “${hint(analysis)}”`)];
}

export class Slot {
  /**
   * The picture, or the chosen face of a group.
   * @type {Blob | undefined}
   */
  face;
  /** @type {Entry | undefined} */
  entry;
  #turn = 0;
  #input = Object.assign(make('input'), { type: 'file', hidden: true });

  /**
   * @param {string} id
   * @param {() => unknown} changed
   * @param {(second: Entry) => unknown} [overflow] gets the second of two files that are dropped together
   */
  constructor(id, changed, overflow) {
    this.card = byId(id);
    this.changed = changed;
    this.#invite('');
    onFiles(this.card, this.#input, (entries) => {
      this.open(entries[0]);
      if (entries.length > 1)
        overflow?.(entries[1]);
    });
  }

  /** @type {(actions: HTMLElement[], ...parts: HTMLElement[]) => void} */
  #fill(actions, ...parts) {
    this.card.replaceChildren(make('div', 'head', make('h2', '', this.card.ariaLabel ?? ''), ...actions), ...parts, this.#input);
  }

  /** @param {string} complaint */
  #invite(complaint) {
    this.#fill([], button('drop', () => this.#input.click(), make('strong', '', 'Drop a picture'), 'or click to choose one'),
      Object.assign(make('p', 'note bad', complaint), { role: 'alert' }));
  }

  /** @type {(entry: Entry, index: number) => Promise<{face: Blob, parts: HTMLElement[]}>} */
  async #examine(entry, index) {
    const picture = await load(entry), whole = await analyse(picture), { report } = whole, isGroup = report.faces.length > 1;
    // A program sends the whole file, so the page does that, too, if the service chooses this face by itself.
    const isCut = isGroup && (index > 0 || !whole.usable);
    const { canvas, face } = await withPixels(picture,
      (pixels) => ({ canvas: reduce(pixels, pixels, SHOWN_SIDE), face: isCut ? cutOut(pixels, report, index) : picture }));
    const frame = make('div', 'frame', canvas, ...report.faces.map(({ box }, i) => place(i === index ? make('div', 'box chosen')
      : Object.assign(button('box', () => this.open(entry, i)), { title: `Use face ${i + 1}` }), box, report)));
    frame.style.setProperty('--ratio', String(report.width / report.height));
    return {
      face,
      parts: [make('div', 'stage', frame), make('p', 'name', entry.path),
        make('p', 'note', isGroup ? `${report.faces.length} faces. The one in the blue box is used; click another to choose it.` : ''),
        ...judge(isCut ? await analyse(face) : whole)],
    };
  }

  clear() {
    this.#turn++;
    this.face = this.entry = undefined;
    this.card.ariaBusy = 'false';
    this.#invite('');
    this.changed();
  }

  /** @type {(entry: Entry, index?: number) => Promise<void>} */
  async open(entry, index = 0) {
    const turn = ++this.#turn;
    this.face = undefined;
    this.entry = entry;
    this.card.ariaBusy = 'true';
    this.changed();
    const found = await this.#examine(entry, index).catch(explain);
    if (turn !== this.#turn)
      return;
    this.card.ariaBusy = 'false';
    if (typeof found === 'string') {
      this.#invite(`${entry.path}: ${found}`);
      return;
    }
    this.#fill([button('small', () => this.#input.click(), 'Replace')], ...found.parts);
    this.face = found.face;
    this.changed();
  }
}
