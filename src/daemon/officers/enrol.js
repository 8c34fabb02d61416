// A registrar stores a picture: of a new person, a further one, or one in place of another. An answer that the registrar can
// act on keeps the dialog open. Each function resolves as those of corrections.js do.
import { photo } from './corrections.js';
import { ask, desk, except, reasonOf } from './desk.js';
import { confirmAction, field } from './dialog.js';
import { t } from './language.js';
import { idLink } from './links.js';
import { Photograph } from './photograph.js';
import { element, notify } from './view.js';
import { finalRefusal, moment, reasonText } from './words.js';
import { write } from './write.js';

/** @typedef {import('./corrections.js').Outcome} Outcome */
/** @typedef {Answer<'Enrol'> & Answer<'UpdateEncounter'>} Stored */

const ID_BYTES = 128, ENCOUNTER_ID_BYTES = 16;

/** @type {Record<string, English | undefined>} */
const NEXT_STEPS = {
  REASON_FACES_DIFFER: 'Check the id. If the picture on file shows somebody else, it has to be erased first.',
  REASON_EARLIER_FINDING: 'Another picture will not help. Ask a senior.',
  REASON_NEWER_CAPTURE: 'Another picture will not help. Ask a senior.',
  REASON_DOCUMENT_NEEDED: 'Another picture will not help. Ask a senior.',
};

/** @type {Record<string, English | undefined>} */
const FAULTS = {
  IMAGE_FORMAT: 'The file is not a picture, or is damaged.',
  IMAGE_CORRUPT: 'The file is not a picture, or is damaged.',
  IMAGE_TRUNCATED: 'The file is not a picture, or is damaged.',
  IMAGE_TOO_LARGE: 'The picture is too large. Save it as a smaller JPEG.',
  STATUS_resource_exhausted: 'The picture is too large. Save it as a smaller JPEG.',
  IMAGE_TOO_SMALL: 'The picture is too small. Use a larger one.',
  LIMIT_REACHED: 'This record is full. Erase an old picture first.',
};

/** A doubt that the purpose lets the registrar overrule. A tick counts only for the doubt that it was set for. */
class Doubts {
  node = element('div', 'doubt');
  /** @type {Map<string, HTMLInputElement>} */
  #ticks = new Map();

  /** @type {(key: string) => boolean} */
  isOverruled(key) {
    return Boolean(this.#ticks.get(key)?.checked);
  }

  /** @type {(text: string, shown: Child, key?: string, pledge?: string) => Error} Without a key, nothing can be overruled. */
  raise(text, shown, key = '', pledge = '') {
    const tick = Object.assign(element('input', ''), { type: 'checkbox', required: true });
    this.#ticks.set(key, tick);
    this.node.replaceChildren(shown, key && element('label', 'tick', tick, pledge));
    return new Error(text);
  }
}

/** @type {(gallery: string, ids: (string | undefined)[]) => HTMLElement} */
const faces = (gallery, ids) => element('div', 'faces', ...ids.map((subjectId = '') => element('div', '', photo({ gallery, subjectId }), idLink(subjectId))));

/** @type {(subject: Subject, data: string) => Promise<string>} As in an import, the id follows from the picture, so that it is stored once. */
async function encounterIdOf({ gallery, subjectId }, data) {
  const digest = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(JSON.stringify([gallery, subjectId, data])));
  return Array.from(new Uint8Array(digest, 0, ENCOUNTER_ID_BYTES), (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/** @type {(request: Asked<'Enrol'>) => Promise<Answer<'Enrol'>>} An encounter keeps its id when it is replaced, so the service then compares. */
const sendOnce = (request) => write(desk.registrar, 'Enrol', request).catch((error) => {
  if (reasonOf(error) !== 'ALREADY_EXISTS' || desk.registrar?.cameraOnly)
    throw error;
  return write(desk.registrar, 'Enrol', { ...request, encounter: { ...request.encounter, encounterId: '' }, skipKnown: true });
});

/** @type {(subject: Subject) => Promise<Time>} Enrol would bring an erased person back without a word. */
async function findErasure({ gallery, subjectId }) {
  /** @type {Answer<'FindErasures'> | undefined} */
  let page;
  do
    page = await ask(desk.registrar, 'FindErasures', { gallery, rows: [{ subjectId }], resumeAt: page?.resumeAt });
  while (page.resumeAt && !page.erased?.length);
  return page.erased?.[0]?.erasedAt;
}

/** @type {(answer: Stored) => string} Returns '' unless the hint is about the picture. */
function hintText({ hint }) {
  const { kind, texts = [] } = hint ?? {};
  const { text } = texts.find(({ language }) => language === document.documentElement.lang) ?? texts[0] ?? {};
  return text && kind !== 'HINT_KIND_SEE_OFFICER' && kind !== 'HINT_KIND_READY' ? t('Hint: {0}', text) : '';
}

/** @type {(...sentences: (string | false | 0 | undefined)[]) => string} */
const joined = (...sentences) => sentences.filter(Boolean).join(' ');

/** @type {(subjectId: string, answer: Stored, done: string) => Awaited<Outcome>} Throws if nothing was stored, and no case decides. */
function conclude(subjectId, answer, done) {
  const { caseId, caseDecided, renew, facesDiffer, superseded } = answer, reason = answer.outcome === 'ENROL_OUTCOME_DUPLICATE' ? 'REASON_DUPLICATE' : answer.reason;
  if (!reason && answer.outcome !== 'ENROL_OUTCOME_REFER') {
    return { done, subjectId, warning: joined(renew && t('The picture is poor. Store a better one when you can.'), renew && hintText(answer),
      facesDiffer && t('The pictures of this record show different people.'),
      superseded && t('Older encounters that were replaced: {0}.', superseded)) };
  }
  const why = reason === 'REASON_DUPLICATE' && !caseDecided ? t('The face may be enrolled under another id.').replace(/[.。]$/, '') : reasonText({ reason });
  const refusal = t('The picture for {0} was not stored: {1}.', subjectId, why.replace(/^./, (first) => first.toLowerCase()));
  if (caseId) {
    const outlook = caseDecided ? finalRefusal(caseId) : t('The verdict in case {0} stores it or drops it. Do not send it again.', caseId);
    return { done: '', subjectId, caseId, warning: joined(refusal, outlook) };
  }
  const next = NEXT_STEPS[reason ?? ''];
  throw new Error(joined(refusal, ...next ? [t(next)] : [t('Try another picture.'), hintText(answer)]));
}

/** @type {(subject: Subject, mustBeNew: boolean, doubts: Doubts) => Promise<Answer<'GetSubject'> | undefined>} */
async function checkId(subject, mustBeNew, doubts) {
  const found = await ask(desk.registrar, 'GetSubject', subject).catch(except('NO_REFERENCE'));
  const key = JSON.stringify([subject, Boolean(found)]);
  if (doubts.isOverruled(key) || (found && !mustBeNew))
    return found;
  if (found) {
    throw doubts.raise(t('{0} is on file already. Nothing was stored. Check the id.', found.subjectId), faces(subject.gallery, [found.subjectId]),
      key, t('This is the same person. Add the picture to this record.'));
  }
  const erasedAt = await findErasure(subject);
  if (erasedAt) {
    throw doubts.raise(t('The record of {0} was erased or merged on {1}. Nothing was stored.', subject.subjectId, moment(erasedAt)), '',
      key, t('This id may be used again.'));
  }
  return undefined;
}

/** @type {(subject: Subject, data: string, mustBeNew: boolean, doubts: Doubts) => Outcome} */
async function enrol(subject, data, mustBeNew, doubts) {
  const found = await checkId(subject, mustBeNew, doubts), encounterId = await encounterIdOf(subject, data);
  const { gallery } = subject, subjectId = found?.subjectId ?? subject.subjectId;
  // With two ids, a person would still pass after one is erased. If the policy demands the search, no tick prevents it.
  const refuseDuplicates = Boolean(desk.registrar?.findsDuplicates) && !found && !doubts.isOverruled(encounterId);
  // Under `supersede`, only a picture of the same type replaces the former one.
  const encounter = { encounterId, encounterType: found?.encounters?.at(-1)?.encounterType };
  const answer = await sendOnce({ gallery, subjectId, encounter, reference: { image: { data } }, refuseDuplicates }).catch((error) => {
    if (reasonOf(error) === 'ALREADY_EXISTS')
      throw new Error(t('This picture was stored for {0} before. Nothing was changed.', subjectId));
    if (reasonOf(error) === 'TARGET_UNSUPPORTED' && refuseDuplicates) {
      throw doubts.raise(t('The gallery is too large for the search for duplicates. Nothing was stored. Tell your administrator.'), '',
        encounterId, t('Add the person without that search.'));
    }
    throw error;
  });
  if (answer.outcome === 'ENROL_OUTCOME_DUPLICATE' && !answer.caseId) {
    const ids = [...new Set(answer.candidates?.map((one) => one.subjectId))], mayOverrule = refuseDuplicates && ids.length > 0;
    throw doubts.raise(joined(t('This face seems to be on file under another id. Nothing was stored.'),
      t(mayOverrule ? 'If it is the same person, cancel, and use that id.' : 'Another picture will not help. Ask a senior.')),
    faces(gallery, ids), mayOverrule ? encounterId : '', t('This is a different person. Add them.'));
  }
  return conclude(subjectId, answer, t(found ? 'The new picture of {0} is stored.' : '{0} is added.', subjectId));
}

/** @type {(question: { title: string, body: Child[], verb: string }, store: (data: string, doubts: Doubts) => Outcome) => Outcome} */
function withPicture({ title, body, verb }, store) {
  const picture = new Photograph(Boolean(desk.registrar?.cameraOnly)), doubts = new Doubts(), inputs = element('div', 'inputs', ...body, picture.node);
  // The last person's "is added" must not stand behind this person's refusal.
  notify('');
  inputs.addEventListener('input', () => doubts.node.replaceChildren());
  return confirmAction({ title, body: [inputs], below: doubts.node, verb }, async () => {
    const data = await picture.data();
    doubts.node.replaceChildren();
    inputs.inert = true;
    return store(data, doubts).catch((error) => {
      const fault = FAULTS[reasonOf(error)];
      throw fault ? new Error(t(fault)) : error;
    }).finally(() => { inputs.inert = false; });
  }).finally(() => picture.close());
}

/** @type {(galleries: string[]) => Outcome} */
export function addPerson(galleries) {
  const [label, id] = field(t('Id of the person')), choices = galleries.length > 1 ? ['', ...galleries] : galleries;
  const gallery = Object.assign(element('select', '', ...choices.map((name) => new Option(name))), { required: true });
  const body = [label, galleries.length > 1 ? element('label', '', t('Gallery'), gallery) : ''];
  Object.assign(id, { maxLength: ID_BYTES, pattern: '.*\\S.*', autocapitalize: 'none' });
  id.addEventListener('input', () => id.setCustomValidity(new TextEncoder().encode(id.value.trim()).length > ID_BYTES
    ? t('The id is too long. It may have 128 Latin letters, or 42 Chinese characters.') : ''));
  return withPicture({ title: t('Add a person'), body, verb: t('Add') },
    (data, doubts) => enrol({ gallery: gallery.value, subjectId: id.value.trim() }, data, true, doubts));
}

/** @type {(subject: Subject) => Outcome} */
export const addPhotograph = (subject) => withPicture({ title: t('New photograph of {0}', subject.subjectId), body: [], verb: t('Store') },
  (data, doubts) => enrol(subject, data, false, doubts));

/** @type {(subject: Subject, encounter: Encounter) => Outcome} */
export function replacePhotograph(subject, { encounterId, capturedAt }) {
  const { subjectId } = subject, body = [element('p', '', t('The picture of {0} will be erased, once the new one is accepted.', moment(capturedAt)))];
  return withPicture({ title: t('New photograph of {0}', subjectId), body, verb: t('Replace') }, async (data) => conclude(subjectId,
    await write(desk.registrar, 'UpdateEncounter', { ...subject, encounter: { encounterId }, reference: { image: { data } } }),
    t('The new picture of {0} is stored.', subjectId)));
}
