// The people whom the gate and the lane know.
import { capture, restart } from './camera.js';
import { onFiles } from './files.js';
import { load } from './photo.js';
import { gatePurpose, isStaffed } from './rate.js';
import { CREATED, DUPLICATE, FACES_DIFFER, PEOPLE, deleteSubject, enrol, getPerson, openGallery, replacePicture } from './service.js';
import { button, byId, field, make } from './view.js';
import { explain, hint, reason } from './words.js';

/**
 * Each person's latest picture. It stays in the page's memory, so that an officer gets a portrait if the box is ticked later.
 * @type {Map<string, Blob>}
 */
export const pictures = new Map();
/** @type {((name: string) => unknown)[]} */
const erasureActions = [];
/** @type {string[]} */
let names = [];
/** Tells the page's other windows that the people have changed. */
const windows = new BroadcastChannel('people');

/** @type {(action: (name: string) => unknown) => unknown} */
export const onErased = (action) => erasureActions.push(action);

/** @type {(text: string, tone?: string) => void} */
function report(text, tone = '') {
  Object.assign(byId('enrolled'), { textContent: text, className: `note ${tone}` });
}

/**
 * Stores a person's portrait if it is missing, and if the box is ticked. Returns false if the service still has none.
 * @param {string} name
 */
export const hasPortrait = (name) => navigator.locks.request('portraits', async () => {
  const picture = pictures.get(name);
  let { encounters } = await getPerson(name);
  if (picture && isStaffed() && !encounters.some(({ hasImage }) => hasImage)) {
    await replacePicture(gatePurpose(), name, encounters[encounters.length - 1], picture);
    ({ encounters } = await getPerson(name));
  }
  const isStored = encounters.some(({ hasImage }) => hasImage), note = byId('people').children[names.indexOf(name)]?.querySelector('.note');
  if (note)
    note.textContent = isStored ? 'portrait stored' : '';
  return isStored;
}).catch((error) => error.reason === 'NO_REFERENCE' ? false : Promise.reject(error));

/** @type {(missing: string[]) => string} */
export const lackPortraits = (missing) => `The officer has no picture of ${new Intl.ListFormat('en').format(missing)}. `
  + 'To store one, enrol the same name again while “Refer to an officer” is ticked.';

async function completePortraits() {
  const missing = [];
  for (const name of names) {
    if (!await hasPortrait(name))
      missing.push(name);
  }
  byId('portraits').textContent = isStaffed() && missing.length ? lackPortraits(missing) : '';
}

export async function listPeople(claimed = field('claim').value) {
  names = (await openGallery(PEOPLE)).sort((a, b) => a.localeCompare(b));
  byId('people').replaceChildren(...names.map((name) => make('li', '', make('span', 'name', name), make('span', 'note'),
    button('small', () => erase(name), 'Erase'))));
  byId('claim').replaceChildren(...names.length ? names.map((name) => new Option(name, name, false, name === claimed)) : [new Option('not enrolled', '')]);
  field('claim').disabled = field('check').disabled = !names.length;
  // A lane keeps its answer while a person stays in view, so it begins again.
  restart();
  await completePortraits();
}

/** @param {string} name */
function forget(name) {
  pictures.delete(name);
  erasureActions.forEach((action) => action(name));
}

/** @param {string} name */
async function erase(name) {
  if (!confirm(`Erase ${name}, with all stored pictures and cases? The gate and the lane will no longer know this person.`))
    return;
  await deleteSubject(PEOPLE, name);
  forget(name);
  windows.postMessage(name);
  await listPeople();
  report(`${name} is erased.`);
}

/** @type {(name: string, take: () => Promise<Blob>) => Promise<void>} */
async function admit(name, take) {
  report('Enrolling …');
  try {
    const picture = await take(), answer = await enrol(PEOPLE, name, picture, gatePurpose());
    if (answer.outcome === CREATED) {
      field('name').value = '';
      pictures.set(name, picture);
      windows.postMessage('');
      await listPeople(name);
      report(`${name} is enrolled.`, 'good');
    } else if (answer.outcome === DUPLICATE) {
      report(`This face is enrolled already, as ${answer.candidates[0].subject}.`, 'warn');
    } else if (answer.reason === FACES_DIFFER) {
      report(`Not enrolled. The name ${name} is taken, and this face does not match it. Choose another name, or erase ${name} first.`, 'warn');
    } else {
      report(`Not enrolled. ${reason(answer)} ${hint(answer)}`, 'warn');
    }
  } catch (error) {
    report(explain(error), 'bad');
  }
}

byId('staffed').onchange = completePortraits;
windows.onmessage = ({ data: erased }) => {
  if (erased)
    forget(erased);
  listPeople();
};
onFiles(byId('enrolment'), field('enrol-input'), async (entries) => {
  const typed = field('name').value.trim(), reports = [];
  for (const entry of entries) {
    const name = typed || entry.path.replace(/^.*\/|\.\w+$/g, '').slice(0, field('name').maxLength);
    await admit(name, () => load(entry));
    reports.push({ text: `${entry.path}: ${byId('enrolled').textContent}`, isGood: byId('enrolled').matches('.good') });
  }
  if (reports.length > 1)
    report(reports.map(({ text }) => text).join(' '), reports.every(({ isGood }) => isGood) ? 'good' : 'warn');
});
byId('enrol-file').onclick = () => byId('enrol-input').click();
byId('enrol-form').onsubmit = (event) => {
  event.preventDefault();
  admit(field('name').value.trim(), capture);
};
