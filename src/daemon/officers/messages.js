// The RPCs that the page calls, and the values that it knows. types.d.ts derives the messages from the protos.

export const OPEN = 'CASE_STATE_OPEN', CLAIMED = 'CASE_STATE_CLAIMED', DECIDED = 'CASE_STATE_DECIDED', EXPIRED = 'CASE_STATE_EXPIRED';
export const CLOSED = 'CASE_STATE_CLOSED';
export const CAPTURE = 'CASE_PICTURE_CAPTURE', PHOTOGRAPH = 'CASE_PICTURE_PHOTOGRAPH', ON_FILE = 'CASE_PICTURE_ON_FILE', EARLIER = 'CASE_PICTURE_EARLIER';
export const SAME = 'CASE_FINDING_SAME', DIFFERENT = 'CASE_FINDING_DIFFERENT', UNDECIDED = 'CASE_FINDING_UNDECIDED', ENROL = 'CASE_FINDING_ENROL';
export const ATTACK = 'CASE_FINDING_ATTACK', NEW_DOCUMENT = 'CASE_FINDING_NEW_DOCUMENT', FILE_WRONG = 'CASE_FINDING_FILE_WRONG';
export const WAITING = 'WRITE_STATE_WAITING', APPLIED = 'WRITE_STATE_APPLIED', DROPPED = 'WRITE_STATE_DROPPED';
export const ACTIVE = 'ENCOUNTER_STATUS_ACTIVE', INACTIVE = 'ENCOUNTER_STATUS_INACTIVE';

const READ = /** @type {const} */ (['purpose', 'session']), WRITE = /** @type {const} */ ([...READ, 'requestId']);
const ACT = /** @type {const} */ ([...WRITE, 'officer', 'rank']);

/**
 * The service of each RPC, and the fields that the desk adds to its request. The service refuses a field that it does not know.
 * @satisfies {{ [M in keyof Rpcs]?: [string, readonly (keyof Asked<M>)[]] }}
 */
export const METHODS = {
  ListCases: ['Case', READ],
  GetCase: ['Case', READ],
  GetCasePicture: ['Case', READ],
  ListReferrals: ['Case', READ],
  RenewClaim: ['Case', [...READ, 'officer', 'rank']],
  ClaimCase: ['Case', ACT],
  NextCase: ['Case', ACT],
  ReleaseCase: ['Case', ACT],
  DecideCase: ['Case', ACT],
  ReviewCase: ['Case', ACT],
  LiftReferral: ['Case', ACT],
  ListHistory: ['Officer', READ],
  GetOfficer: ['Officer', READ],
  ListRights: ['Officer', []],
  BeginSignIn: ['Officer', []],
  FinishSignIn: ['Officer', []],
  SignOut: ['Officer', []],
  GetSubject: ['Enrolment', READ],
  GetImage: ['Enrolment', READ],
  ListSubjects: ['Enrolment', READ],
  FindErasures: ['Enrolment', READ],
  Enrol: ['Enrolment', WRITE],
  UpdateEncounter: ['Enrolment', WRITE],
  UpdateEncounterStatus: ['Enrolment', WRITE],
  MergeSubjects: ['Enrolment', WRITE],
  MoveEncounter: ['Enrolment', WRITE],
  DeleteEncounter: ['Enrolment', WRITE],
  DeleteSubject: ['Enrolment', WRITE],
  ListLegalHolds: ['Admin', READ],
  ExportSubject: ['Admin', READ],
  PlaceLegalHold: ['Admin', WRITE],
  ReleaseLegalHold: ['Admin', WRITE],
  ApproveSubjectExport: ['Admin', WRITE],
};

/** JSON leaves out empty values. This adds those that the page computes with. */
export const asCase = (/** @type {NonNullable<Answer<'GetCase'>['found']>} */ found) => ({
  caseId: '', subjectId: '', endpoint: '', openedFor: '', rank: 0, minRank: 0, candidates: [], captures: [], findings: [], opinions: [],
  earlierCaseIds: [], linkedIds: [], ...found, question: found.question ?? 'CASE_QUESTION_SAME_PERSON',
});
