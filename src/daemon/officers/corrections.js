// What a registrar changes or exports. Each function asks first, and resolves to undefined if the registrar cancels.
import { ask, desk, except, reasonOf, registrarMay } from './desk.js';
import { confirmAction, field } from './dialog.js';
import { t } from './language.js';
import { idLink } from './links.js';
import { ACTIVE, INACTIVE } from './messages.js';
import { element, fillOnSight, image } from './view.js';
import { explain, finalRefusal, moment } from './words.js';
import { write } from './write.js';

/** @typedef {Promise<{ done: string, warning?: string, subjectId?: string, caseId?: string, files?: File[] } | undefined>} Outcome */

const KEY_BYTES = 1024;

/** @type {(text: string) => HTMLElement} */
const say = (text) => element('p', '', text);
/** @type {(subject: Subject) => string} */
const titleOf = ({ subjectId, gallery }) => t('{0} in {1}', subjectId, gallery);

/** @type {(subject: Subject, encounter?: Encounter) => HTMLElement} The encounter's picture, or else the subject's latest. */
export function photo(subject, encounter) {
  if (encounter && !encounter.hasImage)
    return element('div', 'photo', t('No picture is kept.'));
  if (!registrarMay('image'))
    return element('div', 'photo', t('This workplace has no right to stored pictures.'));
  return fillOnSight(element('div', 'photo', t('Loading the picture…')),
    () => ask(desk.registrar, 'GetImage', { ...subject, encounterId: encounter?.encounterId, forDisplay: true })
      .then(({ data }) => image(data, t('Picture on file of {0}', subject.subjectId))).catch(explain));
}

/** @type {(subject: Subject, mayBeNew: boolean) => Promise<{ subjectId: string, isNew: boolean } | undefined>} */
function chooseTarget(subject, mayBeNew) {
  const [label, id] = field(t(mayBeNew ? 'Id of the person who gets the encounter' : 'Id of the record that stays'));
  return confirmAction({ title: titleOf(subject), body: [label], verb: t('Compare') }, async () => {
    const typed = id.value.trim(), asked = ask(desk.registrar, 'GetSubject', { ...subject, subjectId: typed });
    const found = await (mayBeNew ? asked.catch(except('NO_REFERENCE')) : asked);
    if (found?.subjectId === subject.subjectId)
      throw new Error(t('That is this record. Enter the id of the other one.'));
    return { subjectId: found?.subjectId ?? typed, isNew: !found };
  });
}

/** @type {(answer: Answer<'MergeSubjects'>) => string} */
const moveWarning = ({ facesDiffer, superseded }) => [facesDiffer ? t('The pictures of this record show different people.') : '',
  superseded ? t('Older encounters that were replaced: {0}.', superseded) : ''].join(' ').trim();

/** @type {(error: unknown) => { done: string, warning: string, caseId?: string }} Accepts only a referral, whose text names its case. */
function referred(error) {
  if (!['FACES_DIFFER', 'DUPLICATE', 'EARLIER_FINDING'].includes(reasonOf(error)))
    throw error;
  const [, isFinal, caseId] = /(refused in )?case ([0-9a-f-]+)$/.exec(String(error)) ?? [];
  const next = isFinal ? finalRefusal(caseId)
    : caseId ? t('The verdict in case {0} makes this change or drops it. Do not repeat it.', caseId) : t('Nothing was changed.');
  return { done: '', warning: `${explain(error)} ${next}`, caseId };
}

/** @type {(subject: Subject, encounter?: Encounter) => Outcome} Moves one encounter, or merges all, after showing both faces. */
export async function transfer(subject, encounter) {
  const target = await chooseTarget(subject, Boolean(encounter));
  if (!target)
    return undefined;
  const from = subject.subjectId, to = target.subjectId;
  const theirs = target.isNew ? element('div', 'photo', t('Nobody has this id. A new record is made.')) : photo({ ...subject, subjectId: to });
  const body = [element('div', 'pair', photo(subject, encounter), theirs, element('strong', '', idLink(from)), element('strong', '', idLink(to))),
    say(t(encounter ? 'This encounter moves from {0} to {1}.' : 'All encounters, cases and holds of {0} move to {1}. {0} ceases to exist.', from, to))];
  return confirmAction({ title: titleOf(subject), body, verb: t(encounter ? 'Move' : 'Merge') }, async () => {
    const request = { ...subject, targetSubjectId: to };
    const answer = await (encounter ? write(desk.registrar, 'MoveEncounter', { ...request, encounterId: encounter.encounterId })
      : write(desk.registrar, 'MergeSubjects', request)).catch(referred);
    if ('warning' in answer)
      return answer;
    return { done: t(encounter ? 'The encounter was moved from {0} to {1}.' : '{0} was merged into {1}.', from, to), warning: moveWarning(answer), subjectId: to };
  });
}

/** @type {(subject: Subject, encounter: Encounter) => Outcome} Sets a picture aside, or puts it into use again. */
export function turnEncounter(subject, encounter) {
  const isAside = encounter.status === INACTIVE;
  const effect = isAside ? 'Gates will compare people with this picture again. The service first checks that it shows the person on file.'
    : 'Gates will no longer compare people with this picture. It is not erased.';
  return confirmAction({ title: titleOf(subject), body: [photo(subject, encounter), say(t(effect))], verb: t(isAside ? 'Use again' : 'Set aside') }, () => write(
    desk.registrar, 'UpdateEncounterStatus', { ...subject, encounterId: encounter.encounterId, status: isAside ? ACTIVE : INACTIVE })
    .then(() => ({ done: t('{0}: {1}', subject.subjectId, t(isAside ? 'The picture is in use again.' : 'The picture is set aside.')) }), referred));
}

/** @type {(subject: Subject, encounter: Encounter, isLast: boolean) => Outcome} */
export function eraseEncounter(subject, encounter, isLast) {
  const body = [photo(subject, encounter), say(t('The encounter of {0} will be erased. This cannot be undone.', moment(encounter.capturedAt))),
    isLast ? say(t('It is the last one, so the whole record will be erased.')) : ''];
  return confirmAction({ title: titleOf(subject), body, verb: t('Erase'), isFinal: true }, async () => {
    await write(desk.registrar, 'DeleteEncounter', { ...subject, encounterId: encounter.encounterId });
    return { done: t('{0}: {1}', subject.subjectId, t('The encounter is erased.')) };
  });
}

/** @type {(subjectId: string, galleries: string[]) => Outcome} A refusal in one gallery is reported, and does not stop the others. */
export function erase(subjectId, galleries) {
  const [label, typed] = field(t('Type the id to confirm'));
  const body = [say(t('Pictures, encounters and cases of this person will be erased in: {0}. This cannot be undone.', galleries.join(', '))), label];
  return confirmAction({ title: subjectId, body, verb: t('Erase'), isFinal: true }, async () => {
    const erased = [], problems = [], { officer } = desk;
    if (typed.value.trim() !== subjectId)
      throw new Error(t('That is not the id of this person.'));
    for (const gallery of galleries) {
      try {
        if (await write(desk.registrar, 'DeleteSubject', { gallery, subjectId }).catch(except('NO_REFERENCE')))
          erased.push(gallery);
      } catch (error) {
        problems.push(t('{0}: {1}', gallery, explain(error)));
        // The next gallery must not be erased under another officer's name.
        if (officer !== desk.officer)
          break;
      }
    }
    return erased.length ? { done: t('{0} is erased in: {1}.', subjectId, erased.join(', ')), warning: problems.join(' ') }
      : { done: '', warning: problems.join(' ') || t('This person is not on file.') };
  });
}

/** @type {(subject: Subject) => Outcome} */
export function placeHold(subject) {
  const [label, matter] = field(t('Case or order that the hold is for'));
  return confirmAction({ title: titleOf(subject), body: [label], verb: t('Place a hold') }, async () => {
    await write(desk.registrar, 'PlaceLegalHold', { ...subject, matter: matter.value.trim() });
    return { done: t('{0}: {1}', subject.subjectId, t('The hold is placed.')) };
  });
}

/** @type {(subject: Subject, hold: Hold) => Outcome} */
export function releaseHold(subject, { matter, placedAt }) {
  const body = [say(t('Legal hold since {0}: {1}', moment(placedAt), matter)), say(t('Without a hold, whatever has expired is erased at once.'))];
  return confirmAction({ title: titleOf(subject), body, verb: t('Release the hold'), isFinal: true }, async () => {
    await write(desk.registrar, 'ReleaseLegalHold', { ...subject, matter });
    return { done: t('{0}: {1}', subject.subjectId, t('The hold is released.')) };
  });
}

/** @type {(subject: Subject, verb: English, act: (recipientKey: string) => Outcome) => Outcome} */
function withKey(subject, verb, act) {
  const [label, chosen] = field(t('Public key of the recipient (PEM file)'), 'file');
  const body = [say(t('One officer approves, and another exports with the same key file. Only the owner of the key can read the export.')), label];
  return confirmAction({ title: titleOf(subject), body, verb: t(verb) }, async () => {
    const file = chosen.files?.[0];
    // A private key that was chosen by mistake must not leave the workplace.
    if (!file || file.size > KEY_BYTES || (await file.text()).includes('PRIVATE KEY'))
      throw new Error(t('This file is not a public key.'));
    return act(btoa(String.fromCharCode(...new Uint8Array(await file.arrayBuffer()))));
  });
}

/** @type {(subject: Subject) => Outcome} */
export const approveExport = (subject) => withKey(subject, 'Approve an export', async (recipientKey) => {
  const { expiresAt } = await write(desk.registrar, 'ApproveSubjectExport', { ...subject, recipientKey });
  return { done: t('Approved. Another officer can export until {0}.', moment(expiresAt)) };
});

/** @type {(subject: Subject) => Outcome} The files are numbered like those of `biomatch subject export`. */
export const exportSubject = (subject) => withKey(subject, 'Export', async (recipientKey) => {
  /** @type {File[]} */
  const files = [];
  /** @type {Answer<'ExportSubject'> | undefined} */
  let part;
  do {
    part = await ask(desk.registrar, 'ExportSubject', { ...subject, recipientKey, paged: true, firstEntry: part?.nextEntry, firstImage: part?.nextImage });
    const name = `${subject.gallery}-${subject.subjectId}.export${files.length ? `.${files.length + 1}` : ''}`;
    if (part.sealed)
      files.push(new File([binary(part.sealed)], name, { type: 'application/octet-stream' }));
  } while (part.nextEntry || part.nextImage);
  const warning = part.entriesMoved ? t('Audit entries before {0} are archived, and are not in this export.', moment(part.entriesMovedBefore)) : '';
  return { done: t('The export is ready. Save every file:'), files, warning };
});
