// What calls.js and reasons.gen.js offer, and the types that follow from the tables of messages.js.
interface Scalars { text: string, number: number, float: number, bytes: Uint8Array<ArrayBuffer> }
type Kind = keyof Scalars | Fields;
type Field = readonly [string, Kind | readonly [Kind]];
interface Fields { readonly [number: number]: Field }
type Item<K> = K extends keyof Scalars ? Scalars[K] : Message<K>;
type Value<K> = K extends readonly [infer One] ? Item<One>[] : K extends keyof Scalars ? Item<K> : Item<K> | undefined;
type Message<F> = { -readonly [N in keyof F as F[N] extends Field ? F[N][0] : never]: F[N] extends Field ? Value<F[N][1]> : never };

declare function encode(fields: Fields, message: object): Uint8Array;
declare function decode<T>(fields: Fields, bytes: Uint8Array): T;
declare function transmit(path: string, message: Uint8Array): Promise<Uint8Array>;
declare class CallError extends Error {
  reason: string;
}

type Methods = typeof import('./messages.js').METHODS;
type Asked<M extends keyof Methods> = Partial<Message<Methods[M][1]>>;
type Answer<M extends keyof Methods> = Message<Methods[M][2]>;
type Case = Answer<'ListCases'>['cases'][0];
type Opinion = Case['opinions'][0];
type Time = Case['openedAt'];
type Referral = Answer<'ListReferrals'>['referrals'][0];
type Encounter = Answer<'GetSubject'>['encounters'][0];
type Hold = Answer<'ListLegalHolds'>['holds'][0];
type Rights = Answer<'ListRights'>['rights'][0];

/** A text that texts.js has in every language. */
type English = keyof typeof import('./texts.js').TEXTS;
/** English, traditional Chinese and simplified Chinese. */
type Wordings = [string, string, string];
interface Choice { finding: number, key: string, text: Wordings }
interface Question { name: string, text: Wordings, pictures: number[], findings: Choice[] }
declare const REASONS: Record<number, { name: string, text: Wordings } | undefined>;
declare const QUESTIONS: Record<number, Question>;

/** `authenticatedBy` is empty for a name that was typed. */
interface Officer { name: string, rank: number, staffId: string, authenticatedBy: string }
interface Subject { gallery: string, subjectId: string }
type Child = Node | string;

/** The case on the officer's screen. */
interface Work {
  found: Case,
  isReview: boolean,
  /** The people on file, and which of them is shown. */
  people: string[],
  at: number,
  /** One finding, or one for each candidate of a duplicate; 0 until it is chosen. */
  findings: number[],
  requestId: string,
  isSending: boolean,
  /** When the claim is renewed, and when it is released unless the officer acts. Both by performance.now(). */
  renewAt: number,
  releaseAt: number,
}
