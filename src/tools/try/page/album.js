// The faces of a folder. Each is a subject "KEY/INDEX PATH": the file's fingerprint, which face of it, and its name.
// The service stores only templates, so pictures are shown from the files that this page has been given.
import { MAX_BYTES, cutOut, drawFace, load, withPixels } from './photo.js';
import { CREATED, FACE_TOO_SMALL, analyse, deleteGallery, deleteSubject, enrol, openGallery } from './service.js';
import { make } from './view.js';
import { count, reason } from './words.js';

const MAX_PATH_BYTES = 100;
const TOO_SMALL = { outcome: 0, reason: FACE_TOO_SMALL };

/** @type {Promise<unknown>} */
let drawing = Promise.resolve();

/**
 * The path is no part of it, because a file has another one if its subfolder is dropped.
 * @param {Entry} entry
 */
async function fingerprint(entry) {
  const file = await entry.open(), content = new Blob([`${file.size}/`, file.slice(0, MAX_BYTES)]);
  return new DataView(await crypto.subtle.digest('SHA-256', await content.arrayBuffer())).getBigUint64(0).toString(36);
}

/** @type {(a: string, b: string) => boolean} */
const isSamePlace = (a, b) => `/${a}`.endsWith(`/${b}`) || `/${b}`.endsWith(`/${a}`);

/**
 * Returns as much of a path's end as fits in a subject id, without invisible characters.
 * @param {string} path
 */
function shorten(path) {
  const characters = Array.from(path.normalize().replace(/[\p{C}\p{Z}]/gu, ' '));
  while (new TextEncoder().encode(characters.join('')).length > MAX_PATH_BYTES)
    characters.shift();
  return characters.join('').trim() || '?';
}

export class Album {
  /** @type {Set<string>} */
  subjects = new Set();
  /** @type {Map<string, {entry: Entry, report?: ProbeReport}>} */
  #files = new Map();
  /** @type {Set<string>} Each enrolled face as "KEY/INDEX". */
  #enrolled = new Set();

  /** @param {string} gallery */
  constructor(gallery) {
    this.gallery = gallery;
  }

  /** @param {string} subject */
  locate(subject) {
    const [, key = '', index = '0', name = subject] = /^(\w+)\/(\d+) (.*)/.exec(subject) ?? [], file = this.#files.get(key);
    return { key, file, index: Number(index), path: file?.entry.path ?? name };
  }

  /** @param {string[]} subjects */
  #know(subjects) {
    this.subjects = new Set(subjects);
    this.#enrolled = new Set(subjects.map((subject) => subject.split(' ', 1)[0]));
  }

  async refresh() {
    this.#know(await openGallery(this.gallery));
  }

  async eraseAll() {
    await this.refresh();
    await deleteGallery(this.gallery, this.subjects.size);
    this.#files.clear();
    await this.refresh();
  }

  /** @param {string[]} subjects */
  async erase(subjects) {
    try {
      for (const subject of subjects) {
        await deleteSubject(this.gallery, subject);
        this.subjects.delete(subject);
      }
    } finally {
      this.#know([...this.subjects]);
    }
  }

  /**
   * Enrols every face of a file that is not enrolled. Returns why faces were left out, or an empty text.
   * @param {Entry} entry
   */
  async add(entry) {
    const key = await fingerprint(entry);
    // Several files are read at once, and two of them may be copies.
    return navigator.locks.request(key, () => {
      const first = this.#files.get(key), isEnrolled = first?.report?.faces.some((_, i) => this.#enrolled.has(`${key}/${i}`));
      return first && isEnrolled && !isSamePlace(first.entry.path, entry.path) ? `It is a copy of ${first.entry.path}.` : this.#enrolFaces(key, entry);
    });
  }

  /** @type {(key: string, entry: Entry) => Promise<string>} */
  async #enrolFaces(key, entry) {
    /** @type {(face: Blob, index: number) => Promise<Enrolment>} */
    const store = async (face, index) => {
      const subject = `${key}/${index} ${shorten(entry.path)}`, answer = await enrol(this.gallery, subject, face);
      if (answer.outcome === CREATED) {
        this.subjects.add(subject);
        this.#enrolled.add(`${key}/${index}`);
      }
      return answer;
    };
    // Only its faces show whether one of a known file has been erased.
    const picture = await load(entry), refused = [];
    const whole = this.#enrolled.has(`${key}/0`)
      ? { outcome: CREATED, reason: 0, report: this.#files.get(key)?.report ?? (await analyse(picture)).report } : await store(picture, 0);
    const { report } = whole;
    this.#files.set(key, { entry, report });
    if (report.faces.length < 2)
      return whole.outcome === CREATED ? '' : reason(whole);
    for (const [i, face] of (await withPixels(picture, (pixels) => report.faces.map((_, n) => cutOut(pixels, report, n)))).entries()) {
      // That includes the main face if the others are further back.
      if (this.#enrolled.has(`${key}/${i}`))
        continue;
      const answer = await store(face, i).catch((error) => error.reason === 'IMAGE_TOO_SMALL' ? TOO_SMALL : Promise.reject(error));
      if (answer.outcome !== CREATED)
        refused.push(reason(answer));
    }
    return refused.length ? `${refused.length} of ${count(report.faces.length, 'face')} left out. ${[...new Set(refused)].join(' ')}` : '';
  }

  /**
   * Returns a canvas that will show the face. Faces are drawn one by one, since each needs a whole photograph in memory.
   * @param {string} subject
   */
  thumbnail(subject) {
    const { file, index, path } = this.locate(subject), canvas = Object.assign(make('canvas', 'face'), { width: 256, height: 256, title: path });
    drawing = drawing.then(async () => {
      if (!file || !canvas.isConnected)
        return;
      const picture = await load(file.entry), report = file.report ??= (await analyse(picture)).report;
      await withPixels(picture, (pixels) => drawFace(canvas, pixels, report, index, 1.3));
    }).catch(() => {
      canvas.title = `${path} cannot be shown`;
    });
    return canvas;
  }
}
