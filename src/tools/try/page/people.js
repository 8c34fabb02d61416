// The people whom the gate and the lane know.
import { capture, restart } from './camera.js';
import { onFiles } from './files.js';
import { load } from './photo.js';
import { rate } from './rate.js';
import { CREATED, DUPLICATE, PEOPLE, deleteSubject, enrol, openGallery } from './service.js';
import { button, byId, field, make } from './view.js';
import { explain, hint, reason } from './words.js';

/** @type {(text: string, tone?: string) => void} */
function report(text, tone = '') {
  Object.assign(byId('enrolled'), { textContent: text, className: `note ${tone}` });
}

export async function listPeople(claimed = field('claim').value) {
  const names = (await openGallery(PEOPLE)).sort((a, b) => a.localeCompare(b));
  byId('people').replaceChildren(...names.map((name) => make('li', '', make('span', 'name', name), button('small', () => erase(name), 'Erase'))));
  byId('claim').replaceChildren(...names.length ? names.map((name) => new Option(name, name, false, name === claimed)) : [new Option('not enrolled', '')]);
  field('claim').disabled = field('check').disabled = !names.length;
  // A lane keeps its answer while a person stays in view, so it begins again.
  restart();
}

/** @param {string} name */
async function erase(name) {
  await deleteSubject(PEOPLE, name);
  await listPeople();
  report(`${name} is erased.`);
}

/** @type {(name: string, picture: () => Promise<Blob>) => Promise<void>} */
async function admit(name, picture) {
  report('Enrolling …');
  try {
    const answer = await enrol(PEOPLE, name, await picture(), field('staffed').checked ? rate().staffed : undefined);
    if (answer.outcome === CREATED) {
      field('name').value = '';
      await listPeople(name);
      if (answer.facesDiffer)
        report(`${name} now has two different faces. Erase the name if they are two people.`, 'warn');
      else
        report(`${name} is enrolled.`, 'good');
    } else if (answer.outcome === DUPLICATE) {
      report(`This face is enrolled already, as ${answer.candidates[0].subject}.`, 'warn');
    } else {
      report(`Not enrolled. ${reason(answer)} ${hint(answer)}`, 'warn');
    }
  } catch (error) {
    report(explain(error), 'bad');
  }
}

onFiles(byId('enrolment'), field('enrol-input'), ([entry]) => {
  const fileName = entry.path.replace(/^.*\/|\.\w+$/g, '').slice(0, field('name').maxLength);
  return admit(field('name').value.trim() || fileName, () => load(entry));
});
byId('enrol-file').onclick = () => byId('enrol-input').click();
byId('enrol-form').onsubmit = (event) => {
  event.preventDefault();
  admit(field('name').value.trim(), capture);
};
