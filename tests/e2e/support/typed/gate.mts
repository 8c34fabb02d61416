// A user's program with annotations, mocks and a subclass, which tsc has to accept. It is not run.
import { BiomatchError, Client, picture } from 'biomatch';
import type * as api from 'biomatch';

declare const options: api.ClientOptions, signal: AbortSignal, stored: api.VerifyResponse, parsed: any;
declare function retry<Result>(call: () => Promise<Result>): Promise<Result>;
const client = new Client('localhost:8443', options);
const probe: api.ProbeInput = picture('live.jpg'), ask: api.VerifyRequest = { subjectId: 'K1', probe, rehearsal: null };
export type Names = [api.Bytes, api.BytesInput, api.Int64Input, api.Timestamp, api.TimestampInput];
export const data: Uint8Array = picture('live.jpg').image.data, calls: api.Calls & api.Streams = client;

export async function nulls() {
  const answer = await client.Verify(ask, { signal }), named: api.VerifyResponse = answer;
  const copy: api.VerifyResponse = { ...answer, receipt: null, hint: null }, hint: api.Hint | null = answer.hint;
  console.log(answer.hint === null ? answer.decision : answer.hint.kind, answer.receipt!.hash.toString('hex'), answer.basis?.model ?? '');
  let receipt = answer.receipt;
  receipt = null;
  answer.receipt = null;
  answer.hint = null;
  named.hint = null;
  return [copy, hint, receipt];
}

export async function exhaustive(labels: Record<api.Decision, string>): Promise<string> {
  const answer = await client.Verify(ask);
  switch (answer.decision) {
    case 'DECISION_MATCH': case 'DECISION_NO_MATCH': case 'DECISION_REFER': case 'DECISION_UNSPECIFIED':
      return labels[answer.decision];
    default:
      return answer.decision satisfies never;
  }
}

export async function callbacks() {
  let { candidates } = await client.Identify({ purpose: parsed.purpose, galleries: ['trial'] as const });
  candidates = candidates.filter((one) => one.gallery);
  candidates = [];
  const named: api.Candidate[] = candidates, [first, second] = await Promise.all([client.Verify(parsed), retry(() => client.Verify(ask))]);
  console.log(first.hint?.texts.map((one) => one.text), second.hint?.texts.find((one) => one.language === 'en')?.text, named);
  console.log((await client.call('MatchingService', 'Identify', {}, { signal })).candidates.map((one) => one.gallery));
  console.log((await retry(() => client.call('MatchingService', 'Identify', parsed))).candidates.map((one) => one.gallery));
  return client.ListCases({ state: 'CASE_STATE_OPEN' }).then(({ cases }) => cases.map((one) => one.state));
}

export async function streams(frames: api.Source<api.WalkRequest>, labels: Record<api.Decision, string>) {
  const walk = client.Walk(frames, { signal }), named: AsyncGenerator<api.WalkResponse, void> = walk;
  for await (const news of walk) {
    const whole: api.WalkResponse = news, number: string | undefined = news.frame?.number;
    console.log(whole, number, news.passage === undefined ? news.frame : labels[news.passage.decision]);
    console.log('passage' in news ? news.passage?.decision : news.frame?.number);
    news.passage = undefined;
  }
  return [named, await walk.return()];
}

export function forward<Name extends keyof api.Calls>(name: Name, ...rest: Parameters<api.Calls[Name]>): ReturnType<api.Calls[Name]> {
  return client.call('MatchingService', name, ...rest);
}
export const either = (name: 'Verify' | 'Identify') => client[name]({ probe }, { signal });
export const derived = (request: Parameters<Client['Identify']>[0]) => request.galleries?.map((name) => name.length);

export const mock: Pick<Client, 'Verify' | 'Identify'> = {
  Verify: async () => ({ ...stored, decision: 'DECISION_MATCH', receipt: null }),
  async Identify(request, given) {
    const named: api.IdentifyRequest = request;
    console.log(named, request.galleries?.map((name) => name.length), request.probe?.image, given?.signal);
    return client.Identify(request, given);
  },
};
export const narrowed: Pick<Client, 'Verify' | 'Walk'> = calls;

export class Logged extends Client {
  override async Verify(request: api.VerifyRequest, given?: api.CallOptions): Promise<api.VerifyResponse> {
    return super.Verify(request, given);
  }
  override async* Walk(frames: api.Source<api.WalkRequest>): AsyncGenerator<api.WalkResponse, void> {
    yield* super.Walk(frames);
  }
}

export async function failure(error: BiomatchError, texts: Partial<Record<api.ErrorReason, string>>) {
  const code: api.StatusCode = error.code, verdict: api.AwaitCaseResponse = await client.awaitVerdict('trial', '1', 1000, { signal });
  return [code, texts[error.reason], verdict];
}
