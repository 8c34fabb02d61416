// The RPCs that the page calls. Fields are listed by number, with name and kind; a kind in brackets is repeated.

export const OPEN = 1, CLAIMED = 2, DECIDED = 3, EXPIRED = 4;
export const CAPTURE = 1, PHOTOGRAPH = 2, ON_FILE = 3;
export const SAME = 1, DIFFERENT = 2, UNDECIDED = 3, ENROL = 4;
export const WAITING = 1, APPLIED = 2, DROPPED = 3;
export const INACTIVE = 2;

/** @type {<const F extends Fields>(fields: F) => F} */
const message = (fields) => fields;

const TIME = message({ 1: ['seconds', 'number'] });
const OPINION = message({
  1: ['officer', 'text'], 3: ['rank', 'number'], 5: ['givenAt', TIME], 6: ['finding', 'number'], 7: ['candidateFindings', ['number']],
  8: ['note', 'text'], 9: ['isReview', 'number'],
});
const REFERRAL = message({
  1: ['gallery', 'text'], 2: ['subjectId', 'text'], 3: ['caseId', 'text'], 4: ['finding', 'number'], 5: ['officer', 'text'], 6: ['rank', 'number'],
  8: ['until', TIME], 9: ['reason', 'number'],
});
const CASE_WRITE = message({
  1: ['kind', 'number'], 2: ['state', 'number'], 4: ['cause', 'text'], 5: ['nextCaseId', 'text'], 6: ['gallery', 'text'], 7: ['isStoredFace', 'number'],
});
const CASE = message({
  1: ['caseId', 'text'], 2: ['state', 'number'], 3: ['openedFor', 'text'], 4: ['endpoint', 'text'], 5: ['gallery', 'text'],
  6: ['subjectId', 'text'], 7: ['reason', 'number'], 8: ['candidates', ['text']], 9: ['openedAt', TIME], 10: ['decideBy', TIME],
  11: ['minRank', 'number'], 12: ['hasImage', 'number'], 13: ['officer', 'text'], 14: ['rank', 'number'], 16: ['claimedUntil', TIME], 17: ['finding', 'number'],
  18: ['note', 'text'], 19: ['decidedAt', TIME], 22: ['nobodyOnFile', 'number'], 24: ['isApplication', 'number'],
  25: ['hasPhotograph', 'number'], 31: ['question', 'number'], 33: ['findings', ['number']], 34: ['joined', 'number'],
  36: ['needsSecondOfficer', 'number'], 37: ['opinions', [OPINION]], 39: ['referral', REFERRAL], 40: ['referSeconds', 'number'],
  44: ['write', CASE_WRITE], 46: ['galleryOnFile', 'text'],
});
const ENCOUNTER = message({
  1: ['encounterId', 'text'], 2: ['encounterType', 'text'], 3: ['site', 'text'], 4: ['capturedAt', TIME], 5: ['expiresAt', TIME],
  8: ['hasImage', 'number'], 10: ['status', 'number'],
});
const OFFICER = message({ 1: ['name', 'text'], 2: ['rank', 'number'], 3: ['authenticatedBy', 'text'], 6: ['staffId', 'text'] });
const RIGHTS = message({ 1: ['purpose', 'text'], 2: ['operations', ['text']], 3: ['galleries', ['text']], 4: ['seniorRank', 'number'] });
const REPORT = message({ 1: ['width', 'number'], 3: ['faces', [{ 3: ['landmarks', [{ 1: ['x', 'float'], 2: ['y', 'float'] }]] }]] });

const WHO = message({ 1: ['purpose', 'text'], 14: ['session', 'text'] });
const STATED = message({ ...WHO, 4: ['officer', 'text'], 5: ['rank', 'number'] });
const ACT = message({ ...STATED, 2: ['requestId', 'text'] });
const CLAIM = message({ ...ACT, 3: ['caseId', 'text'] });
const DECISION = message({
  ...CLAIM, 6: ['finding', 'number'], 7: ['note', 'text'], 8: ['candidates', [{ 1: ['subjectId', 'text'], 2: ['finding', 'number'] }]],
});
const FOUND = message({ 1: ['found', CASE] });
const READ = message({ ...WHO, 2: ['gallery', 'text'], 3: ['subjectId', 'text'] });
const WRITE = message({ ...WHO, 2: ['requestId', 'text'], 3: ['gallery', 'text'], 4: ['subjectId', 'text'] });
const MOVED = message({ 10: ['facesDiffer', 'number'], 11: ['superseded', 'number'] });

// Service, request and response.
export const METHODS = /** @type {const} */ ({
  ListCases: ['Case', {
    ...WHO, 2: ['state', 'number'], 3: ['pageSize', 'number'], 4: ['pageToken', 'text'], 5: ['queue', 'number'], 6: ['gallery', 'text'],
    7: ['sites', ['text']], 8: ['openedFor', ['text']], 9: ['subjectId', 'text'],
  }, {
    1: ['cases', [CASE]], 2: ['nextPageToken', 'text'], 3: ['ranks', ['number']], 4: ['waiting', 'number'], 5: ['sites', ['text']],
    6: ['openedFor', ['text']],
  }],
  GetCase: ['Case', { ...WHO, 2: ['caseId', 'text'] }, FOUND],
  GetCasePicture: ['Case', {
    ...WHO, 2: ['caseId', 'text'], 3: ['picture', 'number'], 4: ['subjectId', 'text'], 5: ['findFace', 'number'], 6: ['forDisplay', 'number'],
  }, { 1: ['data', 'bytes'], 2: ['takenAt', TIME], 3: ['report', REPORT] }],
  ClaimCase: ['Case', { ...CLAIM, 6: ['claimSeconds', 'number'], 7: ['takeOver', 'number'], 8: ['review', 'number'] }, FOUND],
  NextCase: ['Case', { ...ACT, 3: ['skip', ['text']], 6: ['claimSeconds', 'number'], 7: ['sites', ['text']], 8: ['openedFor', ['text']] }, FOUND],
  RenewClaim: ['Case', { ...STATED, 3: ['caseId', 'text'], 6: ['claimSeconds', 'number'] }, { 2: ['changed', 'number'] }],
  ReleaseCase: ['Case', CLAIM, {}],
  DecideCase: ['Case', DECISION, FOUND],
  ReviewCase: ['Case', DECISION, { ...FOUND, 2: ['encountersSince', ['text']] }],
  ListReferrals: ['Case', { ...READ, 4: ['pageToken', 'text'] }, { 1: ['referrals', [REFERRAL]], 2: ['nextPageToken', 'text'] }],
  LiftReferral: ['Case', { ...ACT, 3: ['gallery', 'text'], 6: ['subjectId', 'text'] }, {}],

  ListRights: ['Officer', { 1: ['purposes', ['text']] }, { 1: ['rights', [RIGHTS]], 2: ['site', 'text'] }],
  GetOfficer: ['Officer', WHO, { 1: ['officer', OFFICER], 2: ['refusal', 'text'], 3: ['acceptsStated', 'number'], 4: ['hasProvider', 'number'] }],
  BeginSignIn: ['Officer', { 1: ['redirectUri', 'text'] }, { 1: ['url', 'text'], 2: ['ticket', 'text'] }],
  FinishSignIn: ['Officer', { 1: ['ticket', 'text'], 2: ['code', 'text'], 3: ['state', 'text'] }, { 1: ['session', 'text'] }],
  SignOut: ['Officer', { 14: ['session', 'text'] }, { 1: ['url', 'text'], 2: ['warning', 'text'] }],

  GetSubject: ['Enrolment', READ, { 1: ['subjectId', 'text'], 2: ['encounters', [ENCOUNTER]], 3: ['legalHold', 'number'], 10: ['facesDiffer', 'number'] }],
  GetImage: ['Enrolment', { ...READ, 4: ['encounterId', 'text'], 5: ['forDisplay', 'number'] }, { 1: ['data', 'bytes'] }],
  MergeSubjects: ['Enrolment', { ...WRITE, 5: ['targetSubjectId', 'text'] }, MOVED],
  MoveEncounter: ['Enrolment', { ...WRITE, 5: ['encounterId', 'text'], 6: ['targetSubjectId', 'text'] }, MOVED],
  DeleteEncounter: ['Enrolment', { ...WRITE, 5: ['encounterId', 'text'] }, {}],
  DeleteSubject: ['Enrolment', WRITE, {}],

  ListLegalHolds: ['Admin', READ, { 1: ['holds', [{ 1: ['matter', 'text'], 2: ['placedAt', TIME] }]] }],
  PlaceLegalHold: ['Admin', { ...WRITE, 5: ['matter', 'text'] }, {}],
  ReleaseLegalHold: ['Admin', { ...WRITE, 5: ['matter', 'text'] }, {}],
  ApproveSubjectExport: ['Admin', { ...WRITE, 5: ['recipientKey', 'bytes'] }, { 1: ['expiresAt', TIME] }],
  ExportSubject: ['Admin', { ...READ, 4: ['recipientKey', 'bytes'], 5: ['firstEntry', 'number'], 6: ['firstImage', 'text'], 7: ['paged', 'number'] },
    { 1: ['sealed', 'bytes'], 2: ['nextEntry', 'number'], 3: ['nextImage', 'text'], 4: ['entriesMoved', 'number'] }],
});
