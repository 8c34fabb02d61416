// The tab Search: it reads a folder, and looks for a face in it.
import { Album } from './album.js';
import { COMPANY, HOLIDAY, PASSPORT, STRANGER } from './drawings.js';
import { onFiles } from './files.js';
import { onRate, rate } from './rate.js';
import { FOLDER, NO_MATCH, SAMPLES, identify } from './service.js';
import { Slot } from './slot.js';
import { Verdict, button, byId, field, make } from './view.js';
import { count, explain, number, reason } from './words.js';

const READERS = 3, FACES_AT_ONCE = 24, MAX_FOUND = 60, MAX_REMARKS = 500;
const verdict = new Verdict('searched'), wanted = new Slot('wanted', search);
const folder = new Album(FOLDER), samples = new Album(SAMPLES);
/** @type {Map<string, HTMLElement>} */
const offered = new Map();
/** @type {{entries: Entry[], begun: number, done: number, remarks: number, since: number, stopped: boolean} | undefined} */
let reading;
let mostOffered = FACES_AT_ONCE;

const chosen = () => Array.from(byId('found').querySelectorAll('input'), (box) => (box.checked ? [box.value] : [])).flat();
/** @type {(path: string) => string} */
const nameOf = (path) => path.slice(path.lastIndexOf('/') + 1);

/** @type {(album: Album) => Promise<void>} A search may show other people, too, so only ticked faces are erased. */
async function eraseChosen(album) {
  const subjects = chosen(), names = subjects.map((subject) => nameOf(album.locate(subject).path)).join(', ');
  if (!confirm(`Erase ${count(subjects.length, 'face')}, of ${names}? Your photographs stay as they are, so dropping them again brings the faces back.`))
    return;
  try {
    await album.erase(subjects);
  } finally {
    showFolder();
    await search();
  }
}

/** @type {(album: Album, candidate: Candidate) => HTMLElement} A poor or a common face needs a higher score than the others. */
function hit(album, { subject, raw }) {
  const { path } = album.locate(subject), name = nameOf(path);
  const box = Object.assign(make('input'), { type: 'checkbox', value: subject, ariaLabel: `Choose this face of ${name}` });
  return Object.assign(make('label', '', album.thumbnail(subject), make('p', 'name', box, ' ', name), make('p', 'note name', path.slice(0, -name.length - 1)),
    make('p', 'note', `Score ${raw.score.toFixed(3)}, needed ${raw.threshold.toFixed(3)}`)), { title: path });
}

/** @type {(album: Album) => HTMLElement} */
function eraser(album) {
  const made = button('', () => eraseChosen(album)), describeChoice = () => {
    made.disabled = !chosen().length;
    made.textContent = made.disabled ? 'Tick faces to erase them' : `Erase ${count(chosen().length, 'ticked face')}`;
  };
  byId('found').onchange = describeChoice;
  describeChoice();
  return made;
}

async function search() {
  const album = wanted.entry === PASSPORT ? samples : folder, { size } = album.subjects;
  byId('found').replaceChildren();
  if (!wanted.face || !size) {
    verdict.show('Where is this person?', size ? 'Drop a picture of the person, or click a face of your folder.'
      : 'Drop a folder of photographs, then a picture of the person.');
    return;
  }
  const answer = await verdict.awaits(identify(rate(), album.gallery, wanted.face, MAX_FOUND));
  if (!answer)
    return;
  const found = answer.candidates, among = `Searched ${count(size, 'face')}${album === samples ? ' of the samples' : ''}.`;
  const faces = count(found.length, 'face');
  byId('found').replaceChildren(...found.map((candidate) => hit(album, candidate)));
  if (found.length) {
    verdict.show(found.length < MAX_FOUND ? `${faces} found` : `The best ${MAX_FOUND} faces`, `${among} The best one:`, { ...answer, raw: found[0].raw });
    verdict.card.append(eraser(album));
  } else if (answer.decision === NO_MATCH) {
    verdict.show('Not found', `${among} None is alike enough.`, answer);
  } else {
    verdict.show('Not searched', `${reason(answer)} Replace the picture.`, answer);
  }
}

function offerFaces() {
  for (const [subject, face] of offered) {
    if (folder.subjects.has(subject))
      continue;
    face.remove();
    offered.delete(subject);
  }
  for (const subject of folder.subjects) {
    if (offered.size >= mostOffered)
      break;
    const { file, index, path } = folder.locate(subject);
    if (!file || offered.has(subject))
      continue;
    const face = Object.assign(button('', () => wanted.open(file.entry, index), folder.thumbnail(subject)), { ariaLabel: path });
    offered.set(subject, face);
    byId('folder-faces').append(face);
  }
  byId('more-faces').hidden = offered.size < mostOffered || offered.size >= folder.subjects.size;
}

function describe() {
  const faces = count(folder.subjects.size, 'face');
  if (reading) {
    const { entries, done, since } = reading, seconds = Math.ceil((performance.now() - since) / 1000 / done * (entries.length - done));
    const left = seconds > 90 ? count(Math.round(seconds / 60), 'minute') : count(seconds, 'second');
    return `${number(done)} of ${count(entries.length, 'file')} read, ${faces}.${done >= 10 ? ` About ${left} left.` : ''}`;
  }
  if (!folder.subjects.size)
    return 'Every face in it is enrolled, also in subfolders and in groups.';
  return `${faces} enrolled. ${offered.size ? 'Click one to search for that person, or to erase them.' : 'Pictures are not stored; drop the folder again to see them.'}`;
}

function showFolder() {
  offerFaces();
  byId('reading').hidden = !reading;
  byId('forget-folder').hidden = Boolean(reading) || !folder.subjects.size;
  byId('folder-state').textContent = describe();
  if (reading)
    Object.assign(byId('progress'), { max: reading.entries.length, value: reading.done });
}

/** @type {(n: number, path: string, text: string) => void} */
function remark(n, path, text) {
  byId('left-out').hidden = false;
  byId('left-out-count').textContent = `${count(n, 'file')} not used, or only in part`;
  if (n <= MAX_REMARKS)
    byId('left-out-list').append(make('li', '', make('bdi', '', path), `: ${text}`));
  else if (n === MAX_REMARKS + 1)
    byId('left-out-list').append(make('li', '', `Only the first ${MAX_REMARKS} are listed.`));
}

/**
 * A bad file is left out, but a fault of the service stops the reading.
 * @param {NonNullable<typeof reading>} run
 */
async function readOn(run) {
  while (!run.stopped && run.begun < run.entries.length) {
    const entry = run.entries[run.begun++], text = await folder.add(entry).catch((error) => {
      if (error instanceof CallError && !/^(IMAGE|DOCUMENT|FACE_WORKER)/.test(error.reason)) {
        run.stopped = true;
        byId('notice').textContent = `The folder was not read to its end. ${explain(error)}`;
      }
      return explain(error);
    });
    if (text)
      remark(++run.remarks, entry.path, text);
    run.done++;
    showFolder();
  }
}

/** @param {Entry[]} entries */
async function read(entries) {
  // Hidden files, such as a file manager's thumbnails, are not the user's photographs.
  const visible = entries.filter(({ path }) => !path.includes('/.')).sort((a, b) => a.path.localeCompare(b.path));
  if (wanted.entry === PASSPORT)
    wanted.clear();
  if (reading) {
    reading.entries = reading.entries.concat(visible);
    return;
  }
  const run = reading = { entries: visible, begun: 0, done: 0, remarks: 0, since: performance.now(), stopped: false };
  byId('left-out').hidden = true;
  byId('left-out-list').replaceChildren();
  showFolder();
  try {
    // Another tab of the browser may have enrolled these files.
    await folder.refresh();
    await Promise.all(Array.from({ length: READERS }, () => readOn(run)));
  } finally {
    reading = undefined;
    showFolder();
  }
  if (run.done < run.entries.length)
    byId('folder-state').prepend(`Stopped after ${number(run.done)} of ${count(run.entries.length, 'file')}; drop the folder again to continue. `);
  await search();
}

/** The samples have a gallery of their own, so that they never mix with the user's faces. */
async function searchSamples() {
  await navigator.locks.request(SAMPLES, async () => {
    await samples.eraseAll();
    for (const entry of [COMPANY, HOLIDAY, STRANGER])
      await samples.add(entry);
  });
  await wanted.open(PASSPORT);
}

export async function openFolder() {
  await folder.refresh();
  showFolder();
  await search();
}

onFiles(byId('folder'), field('folder-input'), read);
onRate(search);
byId('sample-folder').onclick = searchSamples;
byId('choose-folder').onclick = () => byId('folder-input').click();
byId('stop-reading').onclick = () => {
  if (reading)
    reading.stopped = true;
};
byId('more-faces').onclick = () => {
  mostOffered += FACES_AT_ONCE;
  offerFaces();
};
byId('forget-folder').onclick = async () => {
  if (!confirm(`Erase the templates of ${count(folder.subjects.size, 'face')}? Your photographs stay as they are.`))
    return;
  await folder.eraseAll();
  byId('left-out').hidden = true;
  showFolder();
  await search();
};
