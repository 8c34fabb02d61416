// The page's types. Those of messages follow from the Node client's, which are generated from the protos.
type Rpcs = import('../../../clients/node/messages').Calls;
type Finding = import('../../../clients/node/messages').CaseFinding;
type PictureKind = import('../../../clients/node/messages').CasePicture;

type CamelCase<S> = S extends `${infer Head}_${infer Tail}` ? `${Head}${Capitalize<CamelCase<Tail>>}` : S;
/** Protobuf's JSON mapping: times and bytes are text, and any field may be absent. */
type Json<T> = T extends string | number | boolean ? T
  : T extends Uint8Array | ArrayBuffer | bigint | Date | { seconds: unknown } ? string
  : T extends readonly (infer Item)[] ? Json<Item>[] : { [K in keyof T as CamelCase<K>]?: Json<NonNullable<T[K]>> };
type ItemOf<List extends unknown[] | undefined> = NonNullable<List>[number];

type Methods = typeof import('./messages.js').METHODS;
type Asked<M extends keyof Rpcs> = Json<Parameters<Rpcs[M]>[0]> & object;
type Answer<M extends keyof Rpcs> = Json<Awaited<ReturnType<Rpcs[M]>>>;
type Case = ReturnType<typeof import('./messages.js').asCase>;
type Capture = ItemOf<Case['captures']>;
type Opinion = ItemOf<Case['opinions']>;
type Outlook = ItemOf<Answer<'ClaimCase'>['outlooks']>;
type PersonEvent = ItemOf<Answer<'ListHistory'>['events']>;
type Time = Case['openedAt'];
type Referral = ItemOf<Answer<'ListReferrals'>['referrals']>;
type Encounter = ItemOf<Answer<'GetSubject'>['encounters']>;
type Hold = ItemOf<Answer<'ListLegalHolds'>['holds']>;
type Rights = ItemOf<Answer<'ListRights'>['rights']>;

/** A text that texts.js has in every language. */
type English = keyof typeof import('./texts.js').TEXTS;
/** English, traditional Chinese and simplified Chinese. */
type Wordings = [string, string, string];
interface Choice { finding: Finding, key: string, text: Wordings }
interface Question { text: Wordings, pictures: PictureKind[], findings: Choice[] }
declare const REASONS: Record<string, { text: Wordings } | undefined>;
declare const QUESTIONS: Record<string, Question>;

/** `authenticatedBy` is empty for a name that was typed. */
interface Officer { name: string, rank: number, staffId: string, authenticatedBy: string }
interface Subject { gallery: string, subjectId: string }
type Child = Node | string;

/** The officer's work on a case, kept while the page loads again. The findings count only if the case is still as `seen`. */
interface Draft { caseId: string, review: boolean, seen: string, findings: (Finding | null)[], barred?: string, note: string }

/** The case on the officer's screen. */
interface Work {
  found: Case,
  outlooks: Outlook[],
  isReview: boolean,
  /** The people on file, and which of them is shown. */
  people: string[],
  at: number,
  /** The capture that the officer has chosen. Without one, the page shows the latest face and the last capture. */
  capture?: Capture,
  /** One finding, or one for each candidate of a duplicate; undefined until it is chosen. */
  findings: (Finding | undefined)[],
  /** With SAME about a pair: the id that the officer has chosen to bar. */
  barred?: string,
  isSending: boolean,
  /** Whether a decision was sent, and the service could not say whether it is stored. */
  mayBeRecorded?: boolean,
  /** When the claim is renewed, and when it is released unless the officer acts. Both by performance.now(). */
  renewAt: number,
  releaseAt: number,
}
