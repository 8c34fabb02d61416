// The pictures of a case. Each face is turned and scaled so that its eyes are level and at the same place as in the
// other pictures. Zooming and moving act on all pictures together.
import { ask, desk, reasonOf } from './desk.js';
import { t } from './language.js';
import { $, button, element, image } from './view.js';
import { explain, moment } from './words.js';

// Shares of a view's height: where the eyes are, and how far apart.
const EYES_AT = 0.42, EYES_APART = 0.22;
const MAX_ZOOM = 12;
const UNMOVED = { scale: 1, x: 0, y: 0 };
// No further attempt would bring a picture after these refusals.
const LASTING = /^(IMAGE_.*|DOCUMENT_FACE|NO_REFERENCE|REFERENCE_EXPIRED|PURPOSE_DENIED)$/;

/** @typedef {HTMLImageElement & { report?: Answer<'GetCasePicture'>['report'] }} Picture */

let look = { ...UNMOVED, isWhole: false };

/** @type {(img: Picture, width: number, height: number) => DOMMatrix} From a picture's pixels to its view, whose middle is the origin. */
function fit(img, width, height) {
  const { report } = img, [left, right] = report?.faces?.[0].landmarks?.map(({ x = 0, y = 0 }) => ({ x, y })) ?? [];
  if (look.isWhole || !report?.width || !right) {
    return new DOMMatrix().scale(Math.min(width / img.naturalWidth, height / img.naturalHeight))
      .translate(-img.naturalWidth / 2, -img.naturalHeight / 2);
  }
  const dx = right.x - left.x, dy = right.y - left.y, size = Math.min(height, 1.25 * width);
  return new DOMMatrix().translate(0, (EYES_AT - 0.5) * size).scale(EYES_APART * size / Math.hypot(dx, dy))
    .rotateFromVector(dx, -dy).translate(-left.x - dx / 2, -left.y - dy / 2).scale(report.width / img.naturalWidth);
}

function drawPictures() {
  $('whole').ariaPressed = String(look.isWhole);
  for (const img of $('pictures').querySelectorAll('img')) {
    const { clientWidth: width, clientHeight: height } = /** @type {HTMLElement} */ (img.parentElement);
    look.x = Math.min(Math.max(look.x, -look.scale * width / 2), look.scale * width / 2);
    look.y = Math.min(Math.max(look.y, -look.scale * height / 2), look.scale * height / 2);
    img.style.transform = String(new DOMMatrix().translate(width / 2 + look.x, height / 2 + look.y).scale(look.scale)
      .multiply(fit(img, width, height)));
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

/** @type {(img: Picture) => Picture} */
function movable(img) {
  img.addEventListener('wheel', (event) => {
    event.preventDefault();
    zoom(event.deltaY < 0 ? 1.2 : 1 / 1.2);
  });
  img.addEventListener('pointerdown', (event) => img.setPointerCapture(event.pointerId));
  img.addEventListener('pointermove', (event) => event.buttons && move(event.movementX, event.movementY));
  return img;
}

/** @type {(request: Asked<'GetCasePicture'>, name: string) => Promise<[Picture, Time]>} */
async function fetchPicture(request, name) {
  /** @type {(more: Asked<'GetCasePicture'>) => Promise<[Picture, Time]>} */
  const fetchWith = async (more) => {
    const { data, report, takenAt } = await ask(desk.casework, 'GetCasePicture', { ...request, ...more });
    return [Object.assign(await image(data, name), { report }), takenAt];
  };
  // If no face worker is free, the browser may be able to show the stored file.
  return fetchWith({ findFace: true, forDisplay: true })
    .catch((error) => (LASTING.test(reasonOf(error)) ? Promise.reject(error) : fetchWith({}).catch(() => Promise.reject(error))));
}

/** @type {(view: HTMLElement, time: HTMLElement, request: Asked<'GetCasePicture'>, name: string) => Promise<void>} */
async function load(view, time, request, name) {
  view.replaceChildren(element('p', 'pending', t('Loading the picture…')));
  try {
    const [img, takenAt] = await fetchPicture(request, name);
    view.replaceChildren(movable(img));
    time.textContent = moment(takenAt);
    drawPictures();
  } catch (error) {
    const text = reasonOf(error) === 'PURPOSE_DENIED' ? t('This workplace has no right to stored pictures.') : explain(error);
    view.replaceChildren(LASTING.test(reasonOf(error)) ? element('p', '', text)
      : element('p', 'pending', text, button('plain', () => load(view, time, request, name), t('Try again'))));
  }
  view.dispatchEvent(new Event('shown', { bubbles: true }));
}

/** @type {(id: string, name: string, content: Asked<'GetCasePicture'> | string) => HTMLElement} A picture, or why there is none. */
export function figure(id, name, content) {
  const view = element('div', 'view'), time = element('time', '');
  if (typeof content === 'string')
    view.append(element('p', '', content));
  else
    load(view, time, content, name);
  return Object.assign(element('figure', 'card', element('figcaption', '', element('span', '', name), ' ', time), view), { id });
}

/** Returns whether every figure shows its picture, or says that none exists. */
export const areShown = () => !$('pictures').querySelector('.pending');

new ResizeObserver(drawPictures).observe($('pictures'));
$('whole').addEventListener('click', toggleWhole);
