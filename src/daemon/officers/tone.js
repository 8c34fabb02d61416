// Brightness and contrast. They change only a copy beside the capture, and nothing is stored.
import { t } from './language.js';
import { drawPictures, frame } from './pictures.js';
import { $, copyOf, element, input } from './view.js';

const SLIDERS = /** @type {const} */ (['brightness', 'contrast']);

/** @type {(name: string) => number} A slider holds the exponent, so that all its steps look equally large. */
const factor = (name) => 2 ** input(name).valueAsNumber;

/** A last capture without a face is the one that may be too dark. */
const original = () => (document.getElementById('last') ?? document.getElementById('live'))?.querySelector('img');

/** @type {(img: HTMLImageElement) => HTMLElement} */
function addCopy(img) {
  const canvas = Object.assign(copyOf(img, img.naturalWidth), { role: 'img', ariaLabel: t('Adjusted copy') });
  img.closest('figure')?.after(frame('adjusted', element('div', 'view', canvas), t('Adjusted copy')));
  return canvas;
}

function drawTone() {
  const img = original(), isAdjusted = SLIDERS.some((name) => factor(name) !== 1);
  for (const name of SLIDERS) {
    $(`${name}-value`).textContent = input(name).ariaValueText = `${Math.round(100 * factor(name))}%`;
    input(name).disabled = !img;
  }
  $('original').toggleAttribute('disabled', !isAdjusted);
  if (img && isAdjusted)
    ($('pictures').querySelector('canvas') ?? addCopy(img)).style.filter = SLIDERS.map((name) => `${name}(${factor(name)})`).join(' ');
  else
    document.getElementById('adjusted')?.remove();
  drawPictures();
}

/** @type {(name: typeof SLIDERS[number], steps: number) => void} */
export function adjust(name, steps) {
  if (original())
    input(name).stepUp(steps);
  drawTone();
}

export function resetTone() {
  for (const name of SLIDERS)
    input(name).value = '0';
  drawTone();
}

$('tone').addEventListener('input', drawTone);
$('original').addEventListener('click', resetTone);
$('pictures').addEventListener('shown', drawTone);
