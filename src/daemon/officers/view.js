// Elements, notices and the section that is shown. Text is always set as text.

/** @type {(id: string) => HTMLElement} */
export const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
/** @type {(id: string) => HTMLInputElement} */
export const input = (id) => /** @type {HTMLInputElement} */ ($(id));

/** @type {<T extends keyof HTMLElementTagNameMap>(tag: T, name: string, ...children: Child[]) => HTMLElementTagNameMap[T]} */
export function element(tag, name, ...children) {
  const made = document.createElement(tag);
  made.className = name;
  made.append(...children);
  return made;
}

/** @type {(name: string, onClick: () => unknown, ...children: Child[]) => HTMLButtonElement} */
export function button(name, onClick, ...children) {
  const made = Object.assign(element('button', name, ...children), { type: 'button' });
  made.addEventListener('click', () => onClick());
  return made;
}

/** @type {(id: string, act: () => unknown) => void} */
export function onSubmit(id, act) {
  $(id).addEventListener('submit', (event) => {
    event.preventDefault();
    act();
  });
}

/** @type {(name: string, value?: Child) => Child} An entry of a definition list; nothing if the value is empty. */
export const fact = (name, value = '') => value && element('div', '', element('dt', '', name), element('dd', '', value));

/** @type {(base64: string | undefined, alt: string) => Promise<HTMLImageElement>} The picture lives only as long as its element. */
export function image(base64, alt) {
  const img = Object.assign(element('img', ''), { alt, draggable: false, src: URL.createObjectURL(new Blob([binary(base64)])) });
  return new Promise((resolve, reject) => {
    img.addEventListener('load', () => resolve(img));
    img.addEventListener('error', () => reject(new DOMException('', 'EncodingError')));
  }).finally(() => URL.revokeObjectURL(img.src));
}

/** @type {(img: HTMLImageElement, width: number) => HTMLCanvasElement} */
export function copyOf(img, width) {
  const canvas = Object.assign(element('canvas', ''), { width, height: Math.ceil(width * img.naturalHeight / img.naturalWidth) });
  canvas.getContext('2d')?.drawImage(img, 0, 0, canvas.width, canvas.height);
  return canvas;
}

/** @type {(key: string) => HTMLElement} */
export const keyHint = (key) => Object.assign(element('kbd', '', key), { ariaHidden: 'true' });

/** @type {WeakMap<Element, () => Promise<void>>} */
const loaders = new WeakMap();
let loading = Promise.resolve();
const sight = new IntersectionObserver((entries) => entries.filter(({ isIntersecting }) => isIntersecting).forEach(({ target }) => {
  sight.unobserve(target);
  loading = loading.then(() => (target.isConnected ? loaders.get(target)?.() : undefined)).catch(reportError);
}));

/**
 * Fills a frame once it is on the screen, one frame after the other: every look at a picture is audited.
 * @type {(frame: HTMLElement, load: () => Promise<Child>) => HTMLElement}
 */
export function fillOnSight(frame, load) {
  loaders.set(frame, async () => frame.replaceChildren(await load()));
  sight.observe(frame);
  return frame;
}

/** @type {(problem: string, done?: string) => void} */
export function notify(problem, done = '') {
  $('notice').textContent = problem;
  $('done').textContent = done;
}

let visits = 0;

/** Returns a function that says whether the officer is still at this view. Late answers are dropped by it. */
export function thisVisit() {
  const visit = visits;
  return () => visit === visits;
}

/** @type {(section: string, tab?: string) => void} Whatever the last view showed about people is removed. */
export function show(section, tab = '') {
  visits++;
  document.querySelector('dialog')?.close();
  for (const part of document.querySelectorAll('.personal'))
    part.replaceChildren();
  for (const one of document.querySelectorAll('section'))
    one.hidden = one.id !== section;
  $('tabs').hidden = !tab;
  for (const one of $('tabs').children)
    one.ariaCurrent = one.id === `tab-${tab}` ? 'page' : null;
}
