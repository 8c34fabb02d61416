/** Nothing was decided. Never take it for NO_MATCH: the gate stays shut and an officer comes. */
export class BiomatchError extends Error {
  /** The gRPC status, for instance "UNAVAILABLE". */
  code: string;
  /** The service's stable reason; "" where the answer came from gRPC itself. */
  reason: string;
  metadata: Record<string, string>;
  /** The field of the request that is at fault, or "". */
  field: string;
  /** Milliseconds that the service asks to wait, or 0. */
  retryAfter: number;
  /** Whether the same request may succeed a moment later, or at another address. */
  readonly retryable: boolean;
}

export interface ClientOptions {
  /** Paths of PEM files: the CAs of the service's certificates, this endpoint's certificate and its key. */
  ca: string;
  cert: string;
  key: string;
  /** Milliseconds for one try, 5000 by default, and for the whole call, 15000. */
  oneTry?: number;
  /** It is also the longest silence of a stream whose service owes a response. */
  allTries?: number;
  /** Milliseconds at a later address, until the earlier ones are asked again; 10000 by default. */
  returnAfter?: number;
}

/** Rejects with a BiomatchError, or with a TypeError for a request that cannot be sent as it is. */
type Call = (request: object) => Promise<any>;

export class Client {
  /** Addresses "host:port", the nearest first: a list, or text with commas. */
  constructor(targets: string | string[], options: ClientOptions);
  close(): void;
  call(service: string, method: string, request: object): Promise<any>;
  /**
   * Waits until a case of this endpoint has ended, also through restarts and fail-overs. The purpose is that of the call
   * that returned the id. A gate opens only for CASE_FINDING_SAME. Rejects with DEADLINE_EXCEEDED after timeout milliseconds.
   */
  awaitVerdict(purpose: string, caseId: string, timeout: number): Promise<any>;
  Verify: Call;
  Compare: Call;
  VerifyDocument: Call;
  Identify: Call;
  IdentifySubject: Call;
  IdentifyEncounter: Call;
  FindDuplicates: Call;
  MeasureGallery: Call;
  Enrol: Call;
  GetSubject: Call;
  GetImage: Call;
  DeleteEncounter: Call;
  DeleteSubject: Call;
  UpdateEncounter: Call;
  UpdateEncounterStatus: Call;
  UpdateEncounterGalleries: Call;
  MoveEncounter: Call;
  MergeSubjects: Call;
  ListSubjects: Call;
  CheckSubjects: Call;
  ReadTemplate: Call;
  ListRenewals: Call;
  Analyse: Call;
  Extract: Call;
  CreateGallery: Call;
  ListGalleries: Call;
  GetGallery: Call;
  DeleteGallery: Call;
  SetIdRule: Call;
  RotateGallery: Call;
  KeepCalibration: Call;
  StageModel: Call;
  GetModels: Call;
  CutOverModel: Call;
  RollBackModel: Call;
  DropModel: Call;
  ApproveSubjectExport: Call;
  ExportSubject: Call;
  PlaceLegalHold: Call;
  ReleaseLegalHold: Call;
  ListLegalHolds: Call;
  CreateAuditCheckpoint: Call;
  ExportAudit: Call;
  QueryAudit: Call;
  FollowAudit: Call;
  PruneAudit: Call;
  GetErrorRates: Call;
  RunRetention: Call;
  Reload: Call;
  PromoteStandby: Call;
  ProposePolicy: Call;
  ApprovePolicy: Call;
  GetPolicy: Call;
  ListPolicies: Call;
  ListCases: Call;
  GetCase: Call;
  GetCasePicture: Call;
  ClaimCase: Call;
  DecideCase: Call;
  SetLookAlikes: Call;
  AwaitCase: Call;
  NextCase: Call;
  RenewClaim: Call;
  ReleaseCase: Call;
  ReviewCase: Call;
  ListReferrals: Call;
  LiftReferral: Call;
  GetOfficer: Call;
  BeginSignIn: Call;
  FinishSignIn: Call;
  ListRights: Call;
  SignOut: Call;
  EndSignIn: Call;
  MeasureLiveness: Call;
  AcceptLiveness: Call;
  WithdrawLiveness: Call;
  ListRestores: Call;
  FindPseudonyms: Call;
  RepeatErasures: Call;
  Expect: Call;
  ListExpected: Call;
  /** Sends frames and yields every response as it comes. It is not repeated after an error. */
  Walk(frames: Iterable<object> | AsyncIterable<object>): AsyncGenerator<any>;
  /** Sends enrolments as fast as the service allows, and yields every response as it comes. */
  BulkEnrol(requests: Iterable<object> | AsyncIterable<object>): AsyncGenerator<any>;
  /** Yields the parts of a backup. It is whole only if the loop ends without an error. */
  Backup(request: object): AsyncGenerator<any>;
  /** Yields changes until the caller stops. */
  StreamChanges(request: object): AsyncGenerator<any>;
}

/** The probe or reference of one picture: a path, or the bytes of a file. */
export function picture(source: string | Uint8Array): object;
