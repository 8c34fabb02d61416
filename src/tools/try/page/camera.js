// The webcam. It is shown as a mirror; the service gets its frames unmirrored.
import { jpeg, reduce } from './photo.js';
import { byId, make, place } from './view.js';
import { explain } from './words.js';

const FRAME_SIDE = 1280, FRAME_MS = 100, EXPOSURE_MS = 1500;
/** @type {Record<string, string>} */
const REFUSALS = {
  NotAllowedError: 'The browser may not use the camera. Allow it beside the address bar, and turn it on again.',
  NotFoundError: 'No camera was found. Connect one, and turn it on again.',
  NotReadableError: 'The camera does not start. Close other programs that use it, and turn it on again.',
};
const video = /** @type {HTMLVideoElement} */ (byId('video'));

/** @typedef {(frames: AsyncIterable<Blob>) => Promise<void>} Watcher */
/** @type {Watcher | undefined} */
let watcher;
/** @type {MediaStream | undefined} */
let stream;
/** @type {Promise<void> | undefined} */
let starting;
let watching = Promise.resolve(), turn = 0;

/** @type {(ms: number) => Promise<void>} */
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

function frameSize() {
  const scale = Math.min(1, FRAME_SIDE / Math.max(video.videoWidth, video.videoHeight));
  return { width: video.videoWidth * scale, height: video.videoHeight * scale };
}

const frame = () => jpeg(reduce(video, frameSize(), FRAME_SIDE));

/**
 * Yields the newest frame whenever the watcher is ready for one, so no frame waits.
 * @param {number} own
 */
async function* frames(own) {
  while (own === turn) {
    const due = pause(FRAME_MS);
    if (!document.hidden && video.videoWidth)
      yield frame();
    await due;
  }
}

/** Ends the frames of the present watcher, and starts the next when that one has finished. */
export function restart() {
  const own = ++turn;
  byId('live').hidden = byId('stop-camera').hidden = !stream;
  byId('camera-off').hidden = Boolean(stream);
  watching = watching.then(async () => {
    mark([]);
    if (stream && own === turn)
      await watcher?.(frames(own));
  }).catch((error) => turnOff(explain(error)));
}

function turnOff(why = 'The camera is off.') {
  stream?.getTracks().forEach((track) => track.stop());
  stream = undefined;
  byId('camera-state').textContent = why;
  restart();
}

async function connect() {
  byId('camera-state').textContent = 'Waiting for the camera. Your browser may ask for permission.';
  try {
    video.srcObject = stream = await navigator.mediaDevices.getUserMedia({ video: { width: FRAME_SIDE, height: 720, facingMode: 'user' } });
    stream.getVideoTracks()[0].onended = () => turnOff('The camera was disconnected.');
    await video.play();
    watch(watcher);
  } catch (error) {
    turnOff(REFUSALS[/** @type {Error} */ (error).name] ?? `The camera cannot be used. ${explain(error)}`);
  }
  starting = undefined;
}

async function turnOn() {
  if (!stream)
    starting ??= connect();
  await starting;
}

/** Takes one picture, and turns the camera on for it if necessary. */
export async function capture() {
  const wasOn = stream && !starting;
  await turnOn();
  // A camera's first frames are dark.
  if (stream && !wasOn)
    await pause(EXPOSURE_MS);
  if (!stream)
    throw new Error(byId('camera-state').textContent ?? '');
  return frame();
}

/**
 * Says who gets the frames. Without a watcher, the camera is turned off.
 * @param {Watcher | undefined} next
 */
export function watch(next) {
  watcher = next;
  if (watcher)
    restart();
  else
    turnOff();
}

/** @param {{box: Box, tone: string, label?: string}[]} faces */
export function mark(faces) {
  const size = frameSize();
  byId('sightings').replaceChildren(...faces.map(({ box, tone, label }) =>
    place(make('div', `box ${tone}`, label ? make('span', '', label) : ''), { ...box, x: size.width - box.x - box.width }, size)));
}

video.onresize = () => byId('live').style.setProperty('--ratio', String(video.videoWidth / video.videoHeight));
byId('start-camera').onclick = turnOn;
byId('stop-camera').onclick = () => turnOff();
