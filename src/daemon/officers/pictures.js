// The pictures of a case. Each face is turned and scaled so that its eyes are level and at the same place as in the
// other pictures. A capture of several faces is shown whole. Zooming and moving act on all pictures together.
import { ask, desk, reasonOf } from './desk.js';
import { t } from './language.js';
import { linked, unmarked } from './links.js';
import { ON_FILE, PHOTOGRAPH } from './messages.js';
import { $, button, copyOf, element, image, keyHint } from './view.js';
import { explain, moment } from './words.js';

// Shares of a view's height: where the eyes are, and how far apart.
const EYES_AT = 0.42, EYES_APART = 0.22;
const MAX_ZOOM = 12, BUTTON_ZOOM = 1.5, THUMBNAIL_WIDTH = 200;
const UNMOVED = { scale: 1, x: 0, y: 0 };
// No further attempt would bring a picture after these refusals.
const LASTING = /^(IMAGE_.*|DOCUMENT_FACE|NO_REFERENCE|REFERENCE_EXPIRED|PURPOSE_DENIED)$/;

/** @typedef {HTMLImageElement & { report?: Answer<'GetCasePicture'>['report'], takenAt?: Time, face?: number }} Picture Without `face`, it is shown whole. */

let look = { ...UNMOVED, isWhole: false };
/** @type {Map<string, Promise<Picture>>} A capture never changes, so it is fetched once for as long as the case is on the desk. */
const captures = new Map();
/** @type {Promise<unknown>} Captures are fetched one after the other, so that a long attempt occupies one face worker. */
let fetching = Promise.resolve();

/** @type {(img: Picture, width: number, height: number) => DOMMatrix} From a picture's pixels to its view, whose middle is the origin. */
function fit(img, width, height) {
  const { report, face = -1 } = img, [left, right] = report?.faces?.[face]?.landmarks?.map(({ x = 0, y = 0 }) => ({ x, y })) ?? [];
  if (look.isWhole || !report?.width || !right) {
    return new DOMMatrix().scale(Math.min(width / img.naturalWidth, height / img.naturalHeight))
      .translate(-img.naturalWidth / 2, -img.naturalHeight / 2);
  }
  const dx = right.x - left.x, dy = right.y - left.y, size = Math.min(height, 1.25 * width);
  return new DOMMatrix().translate(0, (EYES_AT - 0.5) * size).scale(EYES_APART * size / Math.hypot(dx, dy))
    .rotateFromVector(dx, -dy).translate(-left.x - dx / 2, -left.y - dy / 2).scale(report.width / img.naturalWidth);
}

/** An adjusted copy follows its original, and is placed like it. */
export function drawPictures() {
  $('whole').ariaPressed = String(look.isWhole);
  for (const img of $('pictures').querySelectorAll('img')) {
    const { clientWidth: width, clientHeight: height } = /** @type {HTMLElement} */ (img.parentElement);
    look.x = Math.min(Math.max(look.x, -look.scale * width / 2), look.scale * width / 2);
    look.y = Math.min(Math.max(look.y, -look.scale * height / 2), look.scale * height / 2);
    img.style.transform = String(new DOMMatrix().translate(width / 2 + look.x, height / 2 + look.y).scale(look.scale)
      .multiply(fit(img, width, height)));
    img.closest('figure')?.nextElementSibling?.querySelector('canvas')?.style.setProperty('transform', img.style.transform);
  }
}

/** @type {(change: Partial<typeof look>) => void} */
function changeLook(change) {
  look = { ...look, ...change };
  drawPictures();
}

/** @type {(by: number) => void} */
export function zoom(by) {
  const scale = Math.min(MAX_ZOOM, Math.max(1, look.scale * by));
  changeLook({ scale, x: look.x * scale / look.scale, y: look.y * scale / look.scale });
}

/** @type {(x: number, y: number) => void} */
export const move = (x, y) => changeLook({ x: look.x + x, y: look.y + y });
/** @type {(isWhole: boolean) => void} */
export const resetLook = (isWhole) => changeLook({ ...UNMOVED, isWhole });
export const toggleWhole = () => resetLook(!look.isWhole);

/** @type {(request: Asked<'GetCasePicture'>) => Promise<Picture>} */
function fetchPicture(request) {
  /** @type {(more: Asked<'GetCasePicture'>) => Promise<Picture>} */
  const fetchWith = async (more) => {
    const { data, report, takenAt } = await ask(desk.casework, 'GetCasePicture', { ...request, ...more });
    return Object.assign(await image(data, ''), { report, takenAt });
  };
  // If no face worker is free, the browser may be able to show the stored file.
  return fetchWith({ findFace: true, forDisplay: true })
    .catch((error) => (LASTING.test(reasonOf(error)) ? Promise.reject(error) : fetchWith({}).catch(() => Promise.reject(error))));
}

/** @type {(request: Asked<'GetCasePicture'>) => Promise<Picture>} */
function fetchCapture(request) {
  const key = `${request.caseId} ${request.capture}`, known = captures.get(key);
  if (known)
    return known;
  const asked = fetching.then(() => (captures.has(key) ? fetchPicture(request) : Promise.reject(new CallError())));
  captures.set(key, asked);
  fetching = asked.catch(() => captures.get(key) === asked && captures.delete(key));
  return asked;
}

export function forgetCaptures() {
  captures.clear();
  fetching = Promise.resolve();
}

/** @type {(img: Picture, count: number) => HTMLElement} Enlarges one face after the other, and then shows the whole picture again. */
const faceButton = (img, count) => button('plain next-face', () => {
  img.face = img.face === count - 1 ? undefined : (img.face ?? -1) + 1;
  resetLook(false);
}, t('Next face'), ' ', keyHint('F'));

/** @type {(view: HTMLElement, request: Asked<'GetCasePicture'>, put: (img: Picture) => void) => Promise<void>} */
async function load(view, request, put) {
  view.replaceChildren(element('p', 'pending', t('Loading the picture…')));
  try {
    const img = await (request.capture ? fetchCapture : fetchPicture)(request);
    if (view.isConnected)
      put(img);
  } catch (error) {
    const text = reasonOf(error) === 'PURPOSE_DENIED' ? t('This workplace has no right to stored pictures.') : explain(error);
    view.replaceChildren(LASTING.test(reasonOf(error)) ? element('p', '', text)
      : element('p', 'pending', text, button('plain', () => view.dispatchEvent(new Event('retry', { bubbles: true })), t('Try again'))));
  }
  view.dispatchEvent(new Event('shown', { bubbles: true }));
}

/** @type {(id: string, view: HTMLElement, ...caption: Child[]) => HTMLElement} */
export const frame = (id, view, ...caption) => Object.assign(element('figure', 'card', element('figcaption', '', ...caption), view), { id });

/** @type {(id: string, name: string, content: Asked<'GetCasePicture'> | string, hasSeveral?: boolean) => HTMLElement} A picture, or why there is none. */
export function figure(id, name, content, hasSeveral = false) {
  const view = element('div', 'view'), time = element('time', '');
  if (typeof content === 'string') {
    view.append(element('p', '', content));
  } else {
    load(view, content, (img) => {
      const count = img.report?.faces?.length ?? 0, isWhole = hasSeveral || (count > 1 && content.picture !== ON_FILE);
      view.replaceChildren(Object.assign(img, { alt: unmarked(name), face: isWhole ? undefined : 0 }), isWhole && count ? faceButton(img, count) : '');
      // The service knows only when a photograph was brought, not when it was taken.
      time.textContent = content.picture === PHOTOGRAPH ? '' : moment(img.takenAt);
      drawPictures();
    });
  }
  return frame(id, view, linked(name), ' ', time);
}

/** @type {(request?: Asked<'GetCasePicture'>) => HTMLElement} A whole capture, small. Without a request, none is kept. */
export function thumbnail(request) {
  const small = element('span', 'thumbnail', request ? element('span', 'pending', '…') : t('no picture'));
  if (request) {
    fetchCapture(request).then((img) => copyOf(img, THUMBNAIL_WIDTH))
      .catch((error) => (LASTING.test(reasonOf(error)) ? t('no picture') : element('span', 'pending', t('Try again'))))
      .then((content) => {
        small.replaceChildren(content);
        small.dispatchEvent(new Event('shown', { bubbles: true }));
      });
  }
  return small;
}

/** Returns whether every figure and every capture shows its picture, or says that none exists. */
export const areShown = () => !$('case').querySelector('.pending');

/** @type {(target: EventTarget | null) => target is HTMLElement} */
const isPicture = (target) => target instanceof HTMLImageElement || target instanceof HTMLCanvasElement;

$('pictures').addEventListener('wheel', (event) => {
  if (isPicture(event.target)) {
    event.preventDefault();
    zoom(event.deltaY < 0 ? 1.2 : 1 / 1.2);
  }
});
/** @type {Map<number, DOMPoint>} Where each finger is, or the mouse while its button is down. */
const pointers = new Map();

/** Returns the middle of the first two pointers, and their distance. */
function grip() {
  const [one, other = one] = pointers.values();
  return { x: (one.x + other.x) / 2, y: (one.y + other.y) / 2, span: Math.hypot(one.x - other.x, one.y - other.y) };
}

$('pictures').addEventListener('pointerdown', ({ target, pointerId, isPrimary, clientX, clientY }) => {
  // A picture that is replaced under a finger reports no end of that touch.
  if (isPrimary)
    pointers.clear();
  if (target instanceof HTMLElement && target.matches('.view:has(img, canvas), .view > :is(img, canvas)')) {
    pointers.set(pointerId, new DOMPoint(clientX, clientY));
    target.setPointerCapture(pointerId);
  }
});
$('pictures').addEventListener('pointermove', ({ pointerId, buttons, clientX, clientY }) => {
  if (!buttons || !pointers.has(pointerId))
    return;
  const before = grip();
  pointers.set(pointerId, new DOMPoint(clientX, clientY));
  const after = grip();
  zoom(before.span && after.span ? after.span / before.span : 1);
  move(after.x - before.x, after.y - before.y);
});
$('pictures').addEventListener('lostpointercapture', ({ pointerId }) => pointers.delete(pointerId));
$('larger').addEventListener('click', () => zoom(BUTTON_ZOOM));
$('smaller').addEventListener('click', () => zoom(1 / BUTTON_ZOOM));
new ResizeObserver(drawPictures).observe($('pictures'));
$('whole').addEventListener('click', toggleWhole);
