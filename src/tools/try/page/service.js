// The calls of the page. biomatch-try passes their messages on to the daemon.
import { decode, pack } from './wire.js';

export const MATCH = 1, NO_MATCH = 2, CREATED = 1, DUPLICATE = 2, FACE_TOO_SMALL = 3, FACES_DIFFER = 17;
export const GO_ON = 1, CAPTURE_AGAIN = 2, WAIT_FOR_CASE = 3;
export const FOLDER = 'folder', SAMPLES = 'samples', PEOPLE = 'trial';
const PURPOSE = 'trial';

/** @type {Fields} */
const BOX = { 1: ['x', 'float'], 2: ['y', 'float'], 3: ['width', 'float'], 4: ['height', 'float'] };
/** @type {Fields} */
const PROBE = {
  1: ['width', 'number'], 2: ['height', 'number'], 3: ['faces', [{ 1: ['box', BOX] }]],
  4: ['liveness', { 1: ['live', 'number'], 3: ['tooClose', 'number'] }],
};
/** @type {Fields} */
const HINT = { 2: ['texts', [{ 2: ['text', 'text'] }]] };
/** @type {Fields} */
const NEXT = { 1: ['step', 'number'], 3: ['text', 'text'], 5: ['attemptsLeft', 'number'] };
/** @type {Fields} */
const SCORE = { 1: ['score', 'float'], 2: ['threshold', 'float'] };
/** @type {Fields} */
const CANDIDATE = { 2: ['subject', 'text'], 5: ['raw', SCORE] };
/** @type {Fields} */
const TIMES = {
  1: ['queue', 'number'], 2: ['decode', 'number'], 3: ['detect', 'number'], 4: ['align', 'number'], 5: ['embed', 'number'],
  6: ['match', 'number'], 7: ['quality', 'number'], 8: ['liveness', 'number'],
};
/** @type {Fields} */
const DECISION = { 1: ['decision', 'number'], 2: ['reason', 'number'] };
/** @type {Fields} */
const WALK_ERROR = { 3: ['message', 'text'] };
/** @type {Fields} */
const NEWS = {
  1: ['frame', {
    1: ['number', 'number'], 2: ['faces', [{ 1: ['passage', 'number'], 2: ['box', BOX], 3: ['byPlace', 'number'], 4: ['reason', 'number'] }]],
    3: ['error', WALK_ERROR],
  }],
  2: ['passage', {
    1: ['passage', 'number'], 2: ['decision', 'number'], 3: ['reason', 'number'], 4: ['known', CANDIDATE], 5: ['hint', HINT],
    10: ['elapsedMs', 'number'], 12: ['error', WALK_ERROR], 20: ['next', NEXT],
  }],
};

/**
 * Returns the messages of an answer, each of which follows its length.
 * @type {<T>(path: string, request: Message, fields: Fields) => Promise<T[]>}
 */
async function exchange(path, request, fields) {
  const answer = await relay(path, pack(request)), messages = [];
  for (let at = 0; at < answer.byteLength;) {
    const length = new DataView(answer).getUint32(at);
    messages.push(new Uint8Array(answer, at + 4, length));
    at += 4 + length;
  }
  return messages.map((bytes) => decode(fields, bytes));
}

/**
 * @template T
 * @param {string} method
 * @param {Message} request
 * @param {Fields} fields
 */
async function ask(method, request, fields = {}) {
  return /** @type {T} */ ((await exchange(`/biomatch.v1.${method}`, request, fields))[0]);
}

/** @type {(picture: Blob) => Message} */
const probe = (picture) => ({ 1: { 1: picture } });
/** @type {(gallery: string) => Message} */
const write = (gallery) => ({ 1: PURPOSE, 2: crypto.randomUUID(), 3: gallery });

/** @type {() => Promise<About>} */
export const about = async () => new Response(await relay('/about')).json();

/** @type {(picture: Blob) => Promise<Blob>} */
export const preview = async (picture) => new Blob([await relay('/preview', picture)]);

/** @type {(picture: Blob) => Promise<Analysis>} */
export const analyse = (picture) => ask('AnalysisService/Analyse', { 1: PURPOSE, 2: { 1: picture } }, {
  1: ['usable', 'number'], 2: ['reason', 'number'], 3: ['report', PROBE], 8: ['hint', HINT],
  5: ['quality', [{ 1: ['component', 'number'], 2: ['value', 'number'] }]],
});

/** @type {(rate: Rate, picture: Blob, reference: Blob) => Promise<Comparison>} */
export const compare = (rate, picture, reference) => ask('MatchingService/Compare',
  { 1: rate.purpose, 2: probe(picture), 3: probe(reference) },
  { ...DECISION, 3: ['isReference', 'number'], 5: ['raw', SCORE], 9: ['times', TIMES], 11: ['hint', HINT] });

/** @type {(purpose: string, subject: string, picture: Blob) => Promise<Verification>} */
export const verify = (purpose, subject, picture) => ask('MatchingService/Verify',
  { 1: purpose, 2: PEOPLE, 3: subject, 4: probe(picture) },
  { ...DECISION, 5: ['raw', SCORE], 7: ['report', PROBE], 8: ['times', TIMES], 13: ['caseId', 'text'], 20: ['next', NEXT] });

/**
 * Waits until the state is another one, but only for a second, since the call occupies a thread of biomatch-try.
 * @type {(purpose: string, caseId: string, state: number) => Promise<CaseNews>}
 */
export const awaitCase = (purpose, caseId, state) => ask('CaseService/AwaitCase', { 1: purpose, 2: caseId, 3: state, 4: 1000 },
  { 1: ['state', 'number'], 2: ['finding', 'number'], 20: ['next', NEXT] });

/** @type {(rate: Rate, gallery: string, picture: Blob, most: number) => Promise<Identification>} */
export const identify = (rate, gallery, picture, most) => ask('MatchingService/Identify',
  { 1: rate.purpose, 2: gallery, 3: probe(picture), 4: most },
  { ...DECISION, 3: ['candidates', [CANDIDATE]], 6: ['times', TIMES], 8: ['hint', HINT] });

/**
 * A folder may show a person many times, but a lane needs one name for each.
 * @type {(gallery: string, subject: string, picture: Blob, purpose?: string) => Promise<Enrolment>}
 */
export const enrol = (gallery, subject, picture, purpose = PURPOSE) => ask('EnrolmentService/Enrol',
  { ...write(gallery), 1: purpose, 4: subject, 6: probe(picture), 7: Number(gallery === PEOPLE) }, {
    1: ['outcome', 'number'], 2: ['reason', 'number'], 4: ['candidates', [CANDIDATE]], 6: ['report', PROBE], 11: ['hint', HINT],
  });

/**
 * Returns a person's enrolments, the oldest first.
 * @type {(subject: string) => Promise<{encounters: Encounter[]}>}
 */
export const getPerson = (subject) => ask('EnrolmentService/GetSubject', { 1: PURPOSE, 2: PEOPLE, 3: subject },
  { 2: ['encounters', [{ 1: ['id', 'text'], 8: ['hasImage', 'number'] }]] });

/** @type {(purpose: string, subject: string, encounter: Encounter, picture: Blob) => Promise<unknown>} */
export const replacePicture = (purpose, subject, encounter, picture) => ask('EnrolmentService/UpdateEncounter',
  { ...write(PEOPLE), 1: purpose, 4: subject, 5: { 1: encounter.id }, 6: probe(picture) });

/** @type {(gallery: string, subject: string) => Promise<unknown>} */
export const deleteSubject = (gallery, subject) => ask('EnrolmentService/DeleteSubject', { ...write(gallery), 4: subject });

/** @type {(gallery: string, subjects: number) => Promise<unknown>} */
export const deleteGallery = (gallery, subjects) => ask('AdminService/DeleteGallery', { ...write(gallery), 4: subjects });

/**
 * Creates a gallery if it is missing, and returns its subjects.
 * @type {(gallery: string) => Promise<string[]>}
 */
export async function openGallery(gallery) {
  const subjects = [];
  let page = { subjects: /** @type {{id: string}[]} */ ([]), token: '' };
  await ask('AdminService/CreateGallery', write(gallery)).catch((error) => {
    if (error.reason !== 'ALREADY_EXISTS')
      throw error;
  });
  do {
    page = await ask('EnrolmentService/ListSubjects', { 1: PURPOSE, 2: gallery, 4: page.token },
      { 1: ['subjects', [{ 1: ['id', 'text'] }]], 2: ['token', 'text'] });
    subjects.push(...page.subjects.map(({ id }) => id));
  } while (page.token);
  return subjects;
}

/** @type {(stream: number, rate: Rate, frame: Blob) => Promise<News[]>} */
export const walk = (stream, rate, frame) => exchange(`/lane/${stream}`, { 1: rate.purpose, 2: PEOPLE, 4: 'webcam', 6: { 1: frame } }, NEWS);

/** @type {(stream: number) => Promise<News[]>} */
export const endWalk = (stream) => exchange(`/lane/${stream}`, {}, NEWS);
