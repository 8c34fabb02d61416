// The pictures of a case. Each face is turned and scaled so that its eyes are level and at the same place as in the
// other pictures. Zooming and moving act on all pictures together.
/* oxlint-disable no-unused-vars -- officers.js uses these names */
'use strict';

// Shares of a view's height: where the eyes are, and how far apart.
const EYES_AT = 0.42, EYES_APART = 0.22;
const MAX_ZOOM = 12;
const UNMOVED = { scale: 1, x: 0, y: 0 };

let look = { ...UNMOVED, isWhole: false };

// Returns the transform from a picture's pixels to its view, whose middle is the origin.
function fit(img, width, height) {
  const { report } = img, [left, right] = report?.faces[0]?.landmarks ?? [];
  if (look.isWhole || !right) {
    return new DOMMatrix().scale(Math.min(width / img.naturalWidth, height / img.naturalHeight))
      .translate(-img.naturalWidth / 2, -img.naturalHeight / 2);
  }
  const dx = right.x - left.x, dy = right.y - left.y, size = Math.min(height, 1.25 * width);
  return new DOMMatrix().translate(0, (EYES_AT - 0.5) * size).scale(EYES_APART * size / Math.hypot(dx, dy))
    .rotateFromVector(dx, -dy).translate(-left.x - dx / 2, -left.y - dy / 2).scale(report.width / img.naturalWidth);
}

function drawPictures() {
  document.getElementById('whole').setAttribute('aria-pressed', look.isWhole);
  for (const img of document.querySelectorAll('.view img')) {
    const { clientWidth: width, clientHeight: height } = img.parentElement;
    if (!img.naturalWidth)
      continue;
    look.x = Math.min(Math.max(look.x, -look.scale * width / 2), look.scale * width / 2);
    look.y = Math.min(Math.max(look.y, -look.scale * height / 2), look.scale * height / 2);
    img.style.transform = new DOMMatrix().translate(width / 2 + look.x, height / 2 + look.y).scale(look.scale)
      .multiply(fit(img, width, height));
    img.hidden = false;
  }
}

function changeLook(change) {
  look = { ...look, ...change };
  drawPictures();
}

function zoom(by) {
  const scale = Math.min(MAX_ZOOM, Math.max(1, look.scale * by));
  changeLook({ scale, x: look.x * scale / look.scale, y: look.y * scale / look.scale });
}

const move = (x, y) => changeLook({ x: look.x + x, y: look.y + y });
const toggleWhole = () => changeLook({ ...UNMOVED, isWhole: !look.isWhole });

function sayInFigure(figure, text) {
  const paragraph = document.createElement('p');
  paragraph.textContent = text;
  figure.querySelector('.view').replaceChildren(paragraph);
  figure.querySelector('time').textContent = '';
}

// Shows an answer of GetCasePicture with its date. Returns the picture's address, which the caller revokes.
function putInFigure(figure, { data, takenAt, report }, name) {
  const img = Object.assign(document.createElement('img'), { alt: name, draggable: false, hidden: true, report });
  const taken = new Date(1000 * takenAt.seconds);
  img.addEventListener('load', drawPictures);
  img.addEventListener('error', () => figure.contains(img) && sayInFigure(figure, t('This browser cannot show the picture\'s format.')));
  img.addEventListener('wheel', (event) => {
    event.preventDefault();
    zoom(event.deltaY < 0 ? 1.2 : 1 / 1.2);
  });
  img.addEventListener('pointerdown', (event) => img.setPointerCapture(event.pointerId));
  img.addEventListener('pointermove', (event) => event.buttons && move(event.movementX, event.movementY));
  img.src = URL.createObjectURL(new Blob([data]));
  figure.querySelector('.view').replaceChildren(img);
  figure.querySelector('time').textContent = new Date(taken - 60000 * taken.getTimezoneOffset()).toISOString().slice(0, 16).replace('T', ' ');
  return img.src;
}

function clearFigures() {
  for (const part of document.querySelectorAll('.view, figcaption time'))
    part.replaceChildren();
  changeLook({ ...UNMOVED, isWhole: false });
}

addEventListener('resize', drawPictures);
