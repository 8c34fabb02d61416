// A new picture of a person, from a file or the camera. It stays in the browser until the registrar sends it.
import { t } from './language.js';
import { button, element } from './view.js';

// A purpose that keeps whole pictures accepts the first size, and the service the second.
const HANDY_BYTES = 2 << 20, MAX_BYTES = 50 << 20;
const SIDES = [3000, 2000, 1400], PREVIEW_SIDE = 640;

/** @type {Record<string, English | undefined>} */
const CAMERA_FAULTS = {
  NotAllowedError: 'The browser may not use the camera. Allow it beside the address bar, and try again.',
  NotFoundError: 'No camera was found. Connect one, and try again.',
};

/** @type {(source: CanvasImageSource, width: number, height: number, side: number) => HTMLCanvasElement} */
function reduce(source, width, height, side) {
  const scale = Math.min(1, side / Math.max(width, height));
  const canvas = Object.assign(element('canvas', ''), { width: Math.ceil(width * scale), height: Math.ceil(height * scale) });
  const pen = Object.assign(/** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d')), { imageSmoothingQuality: 'high', fillStyle: 'white' });
  // JPEG would make a transparent background black.
  pen.fillRect(0, 0, canvas.width, canvas.height);
  pen.drawImage(source, 0, 0, canvas.width, canvas.height);
  return canvas;
}

/** @type {(source: CanvasImageSource, width: number, height: number) => string} Returns base64. */
function handyJpeg(source, width, height) {
  let data = '';
  for (const side of SIDES) {
    data = reduce(source, width, height, side).toDataURL('image/jpeg', 0.92).split(',')[1];
    if (data.length * 3 / 4 <= HANDY_BYTES)
      break;
  }
  return data;
}

/** @type {(file: File) => Promise<string>} */
const base64Of = (file) => new Promise((resolve, reject) => {
  const reader = new FileReader();
  reader.addEventListener('load', () => resolve(String(reader.result).replace(/^.*,/, '')));
  reader.addEventListener('error', () => reject(new Error(t('The file cannot be read. Choose another one.'))));
  reader.readAsDataURL(file);
});

/** @typedef {{ data: string, preview: Child }} Chosen */

/** @type {(file: File) => Promise<Chosen>} The service reads more formats than a browser, so such a file is sent as it is. */
async function readFile(file) {
  const pixels = await createImageBitmap(file).catch(() => undefined);
  if (!file.size)
    throw new Error(t('The file cannot be read. Choose another one.'));
  if (!pixels && file.size > MAX_BYTES)
    throw new Error(t('The picture is too large. Save it as a smaller JPEG.'));
  if (!pixels)
    return { data: await base64Of(file), preview: t('This browser cannot show {0}. The service will try to read it.', file.name) };
  try {
    const { width, height } = pixels;
    return { data: file.size > HANDY_BYTES ? handyJpeg(pixels, width, height) : await base64Of(file), preview: reduce(pixels, width, height, PREVIEW_SIDE) };
  } finally {
    pixels.close();
  }
}

/** The part of a form that gets the picture. Each change is an `input` event. Call `close` when the form is gone. */
export class Photograph {
  #frame = element('div', 'photo wide');
  #video = Object.assign(element('video', ''), { muted: true, playsInline: true, autoplay: true });
  #file = Object.assign(element('input', ''), { type: 'file', accept: 'image/*,.heic,.heif,.jp2', hidden: true });
  #start = button('', () => this.#startCamera(), t('Use the camera'));
  #shutter = button('main', () => this.#take(), t('Take the picture'));
  #other = button('', () => this.#startCamera(this.#otherCamera), t('Other camera'));
  /** @type {MediaStream | undefined} */
  #stream;
  #otherCamera = '';
  // Counts the registrar's choices, so that a slow file or camera cannot replace a later choice.
  #turn = 0;
  /** @type {Promise<string>} */
  #data = Promise.resolve('');

  /** @param {boolean} isCameraOnly */
  constructor(isCameraOnly) {
    const files = isCameraOnly ? [] : [button('', () => this.#file.click(), t('Choose a file')), this.#file];
    this.node = element('div', 'photograph', this.#frame, element('div', 'actions', ...files, this.#start, this.#shutter, this.#other));
    this.#file.addEventListener('change', () => this.#open());
    this.#show(t('No picture yet.'));
  }

  /** Returns the picture in base64. */
  async data() {
    return await this.#data || Promise.reject(new Error(t(this.#stream ? 'Take the picture first.' : 'The picture is missing.')));
  }

  close() {
    this.#turn++;
    this.#stream?.getTracks().forEach((track) => track.stop());
    this.#stream = undefined;
  }

  /** @type {(content: Child, data?: string) => void} Turns the camera off, and replaces the picture. */
  #show(content, data = '') {
    this.close();
    this.#data = Promise.resolve(data);
    this.#frame.replaceChildren(content);
    this.#start.hidden = false;
    this.#shutter.hidden = this.#other.hidden = true;
    this.#frame.dispatchEvent(new Event('input', { bubbles: true }));
  }

  #open() {
    const file = this.#file.files?.[0];
    if (!file)
      return;
    // Otherwise the same file could not be chosen again.
    this.#file.value = '';
    this.#show(t('Loading the picture…'));
    const turn = this.#turn;
    this.#data = readFile(file).catch(({ message }) => ({ data: '', preview: element('p', 'problem', message) })).then(({ data, preview }) => {
      if (turn === this.#turn)
        this.#frame.replaceChildren(preview);
      return data;
    });
  }

  async #startCamera(deviceId = '') {
    this.#show(t('Waiting for the camera. Your browser may ask for permission.'));
    const turn = this.#turn;
    try {
      const stream = await navigator.mediaDevices.getUserMedia({ video: { width: 1920, height: 1080, ...deviceId && { deviceId: { exact: deviceId } } } });
      if (turn === this.#turn)
        await this.#watch(stream, turn);
      else
        stream.getTracks().forEach((track) => track.stop());
    } catch (error) {
      const fault = CAMERA_FAULTS[/** @type {Error} */ (error).name] ?? 'The camera does not work. Close other programs that use it, and try again.';
      if (turn === this.#turn)
        this.#show(element('p', 'problem', t(fault)));
    }
  }

  /** @type {(stream: MediaStream, turn: number) => Promise<void>} */
  async #watch(stream, turn) {
    const [track] = stream.getVideoTracks(), { deviceId, facingMode } = track.getSettings();
    this.#video.srcObject = this.#stream = stream;
    track.addEventListener('ended', () => this.#show(element('p', 'problem', t('No camera was found. Connect one, and try again.'))));
    // People expect a mirror. The picture that is stored is not mirrored.
    this.#video.className = facingMode === 'environment' ? '' : 'mirror';
    this.#frame.replaceChildren(this.#video);
    await this.#video.play();
    const cameras = (await navigator.mediaDevices.enumerateDevices()).filter(({ kind }) => kind === 'videoinput').map((one) => one.deviceId);
    if (turn !== this.#turn)
      return;
    this.#otherCamera = cameras[(cameras.indexOf(deviceId ?? '') + 1) % cameras.length];
    this.#other.hidden = cameras.length < 2;
    this.#start.hidden = true;
    this.#shutter.hidden = false;
    this.#shutter.focus();
  }

  #take() {
    const { videoWidth: width, videoHeight: height } = this.#video, still = reduce(this.#video, width, height, SIDES[0]);
    this.#show(still, handyJpeg(still, still.width, still.height));
    this.#start.focus();
  }
}
