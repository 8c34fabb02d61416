// Photographs: what the service gets of them, and their pixels for the page.
import { preview } from './service.js';
import { make } from './view.js';

export const MAX_BYTES = 50 << 20;
const MAX_BYTES_TO_REDUCE = 200 << 20, MAX_SIDE = 4096, MAX_CUT = 1024;

/** @type {(canvas: HTMLCanvasElement) => CanvasRenderingContext2D} */
const pen = (canvas) => Object.assign(/** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d')), { imageSmoothingQuality: 'high' });

/** @type {(canvas: HTMLCanvasElement) => Blob} */
export function jpeg(canvas) {
  // toBlob waits until the browser is idle, which can take seconds.
  return new Blob([binary(canvas.toDataURL('image/jpeg', 0.92).split(',')[1])]);
}

/** @type {(source: CanvasImageSource, size: Size, side: number) => HTMLCanvasElement} */
export function reduce(source, { width, height }, side) {
  const scale = Math.min(1, side / Math.max(width, height));
  const canvas = Object.assign(make('canvas'), { width: Math.ceil(width * scale), height: Math.ceil(height * scale) });
  pen(canvas).drawImage(source, 0, 0, canvas.width, canvas.height);
  return canvas;
}

/**
 * Returns the file as it is, or a smaller copy if it has more bytes than the service accepts.
 * @type {(entry: Entry) => Promise<Blob>}
 */
export async function load(entry) {
  const file = await entry.open();
  if (!file.size)
    throw new CallError('The file is empty.', 'IMAGE_EMPTY');
  if (file.size <= MAX_BYTES)
    return file;
  const pixels = file.size <= MAX_BYTES_TO_REDUCE && await createImageBitmap(file).catch(() => undefined);
  if (!pixels)
    throw new CallError('The file is larger than 50 MiB. If it is a picture, save it as JPEG.', 'IMAGE_TOO_LARGE');
  const smaller = jpeg(reduce(pixels, pixels, MAX_SIDE));
  pixels.close();
  return smaller;
}

/**
 * Lends a picture's upright pixels. Browsers agree with the service only on JPEG, so biomatch-try decodes all other formats.
 * @type {<T>(picture: Blob, use: (pixels: ImageBitmap) => T) => Promise<T>}
 */
export async function withPixels(picture, use) {
  const isJpeg = new Uint8Array(await picture.slice(0, 2).arrayBuffer()).join() === '255,216';
  const pixels = (isJpeg && await createImageBitmap(picture).catch(() => undefined)) || await createImageBitmap(await preview(picture));
  try {
    return use(pixels);
  } finally {
    pixels.close();
  }
}

/**
 * Fills a square canvas with a face and its surroundings. Returns a pen that draws in the report's coordinates.
 * @type {(canvas: HTMLCanvasElement, pixels: ImageBitmap, report: ProbeReport, index: number, room: number) => CanvasRenderingContext2D}
 */
export function drawFace(canvas, pixels, report, index, room) {
  const { box } = report.faces[index], side = room * Math.max(box.width, box.height), to = pen(canvas);
  to.fillStyle = 'gray';
  to.fillRect(0, 0, canvas.width, canvas.height);
  to.scale(canvas.width / side, canvas.height / side);
  to.translate((side - box.width) / 2 - box.x, (side - box.height) / 2 - box.y);
  to.drawImage(pixels, 0, 0, report.width, report.height);
  return to;
}

/**
 * Returns a picture of one person of a group. The service refuses to choose, so the other faces are covered.
 * @type {(pixels: ImageBitmap, report: ProbeReport, index: number) => Blob}
 */
export function cutOut(pixels, report, index) {
  const { box } = report.faces[index], room = 2, side = Math.min(MAX_CUT, room * Math.max(box.width, box.height));
  const canvas = Object.assign(make('canvas'), { width: side, height: side }), to = drawFace(canvas, pixels, report, index, room);
  to.rect(0, 0, report.width, report.height);
  to.rect(box.x, box.y, box.width, box.height);
  to.clip('evenodd');
  for (const { box: other } of report.faces.filter((_, i) => i !== index))
    to.fillRect(other.x, other.y, other.width, other.height);
  return jpeg(canvas);
}
