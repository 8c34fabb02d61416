// A program for the package of f59ed65, whose requests were `object` and whose answers were `any`. It is not run.
import { BiomatchError, Client, picture } from 'biomatch';
import type { ClientOptions } from 'biomatch';

declare const options: ClientOptions, text: string, body: Record<string, unknown>, opaque: object;
const client = new Client(['localhost:8443'], options);
const who = { purpose: 'trial', gallery: 'trial', subject_id: 'K1' }, ask = { ...who, probe: picture('live.jpg') };

export async function answers() {
  const answer = await client.Verify(ask), { candidates } = await client.Identify(ask);
  console.log(answer.receipt.hash.length, answer.basis.model, answer.hint.texts[0].text, answer.decision.toLowerCase());
  console.log((await client.GetGallery({ name: 'trial' })).gallery.name);
  console.log(answer[text], answer.hint[text], answer.times[text], candidates[0][text]);
  console.log(candidates.find((one: any) => one.gallery === text).subject_id, candidates.at(-1).gallery, candidates.pop().gallery);
  const { encounters: [first] } = await client.GetSubject(who);
  console.log(new Date(first.captured_at.seconds * 1000));
  let receipt = answer.receipt;
  receipt = null;
  delete answer.times;
  answer.decision = text;
  answer.lane = 7;
  const record: Record<string, unknown> = answer;
  let reused = await client.Verify(ask);
  reused = await client.Identify(ask);
  const { hint, ...rest } = answer;
  return [receipt, record, reused.candidates, hint.kind, rest.decision];
}

export async function requests<Request extends object>(generic: Request) {
  const open = { purpose: 'trial', state: 'CASE_STATE_OPEN' };
  await client.ListCases(open);
  await client.ListCases({ state: 1, page_size: '10' });
  await Promise.all([client.Verify(opaque), client.Verify(body), client.Verify(generic), client.Verify({ ...generic, purpose: text })]);
  await client.Verify({ subject_id: body.id, probe: body.probe, rehearsal: { decision: text } });
  await client.Enrol({ subject_id: 7, reference: opaque, refuse_duplicates: 1 });
  let probe = picture('live.jpg');
  probe = { template: (await client.Extract(probe)).template };
  return client.Identify({ galleries: body.galleries, probe });
}

enum Outcome { Match = 'DECISION_MATCH', Refer = 'DECISION_REFER' }
interface Verdict { decision: 'DECISION_MATCH' | 'DECISION_NO_MATCH' | 'DECISION_REFER', receipt: { hash: Buffer } }
interface Plain { decision: string, hint: { texts: { text: string }[] }, note?: string }

export async function ownTypes(): Promise<Verdict> {
  const verdict: Verdict = await client.Verify(ask), named: { decision: Outcome } = await client.Verify(ask);
  const answer = await client.Verify(ask), plain: Plain = answer;
  const called: Verdict = await client.call('MatchingService', 'Verify', ask);
  console.log(verdict, named, plain, called, answer as Verdict, answer.decision === Outcome.Match, answer.decision as Outcome);
  console.log(await client.Verify(ask) as Verdict & { lane: number }, client.Verify(ask) as Promise<Verdict>);
  await client.Verify(ask).then((one: Plain) => one.decision);
  return client.Verify(ask);
}

export async function byName<Name extends string>(name: Name, either: 'Verify' | 'Identify', member: keyof Client) {
  console.log((await client[either](ask)).receipt.hash, await client[either](opaque));
  console.log((await client.call(text, name, body)).receipt, await client.call(text, member, opaque));
  console.log((await client.call('MatchingService', 'Verify', opaque)).hint.kind);
  const table: Record<string, (request: object) => Promise<any>> = { verify: client.Verify.bind(client), enrol: client.Enrol };
  let chosen = client.Verify;
  chosen = client.Identify;
  return [table, chosen.call(client, ask), await Promise.all([ask].map(client.Verify, client))];
}

export async function streams(frames: AsyncIterable<object>, rows: Record<string, unknown>[]) {
  for await (const news of client.Walk(frames)) {
    console.log(news.passage.known.subject_id, news.frame.number - 1, news.frame.number > 0, BigInt(news.frame.number), news[text].error);
    const mine: { passage?: { decision: string }, frame?: { number: number }, note?: string } = news, { passage, frame } = news;
    console.log('passage' in news ? news.passage.decision : news.frame.number, mine, passage.decision, frame.number);
  }
  for await (const one of client.BulkEnrol(rows))
    console.log(rows[one.item], one.error ? one.error.reason : one.response.outcome);
  const backup = client.Backup(opaque), own: AsyncIterable<{ passage?: { decision: Outcome } }> = client.Walk([opaque]);
  console.log((await backup.next()).value.data, await backup.return(null), own);
}

export const mock: Pick<Client, 'Verify' | 'Enrol' | 'Walk' | 'call'> = {
  Verify: async () => ({ decision: text }),
  Enrol: async (request) => ({ ...request }),
  async* Walk(frames) {
    for await (const frame of frames)
      yield { frame };
  },
  call: async (service, method, request) => ({ service, method, request }),
};
export const resolved: Awaited<ReturnType<Client['Verify']>> = { decision: 'DECISION_MATCH' };
export const cast = { Verify: async () => ({ decision: 'DECISION_MATCH' }) } as Pick<Client, 'Verify'> as Client;
client.Compare = async () => ({ decision: 'DECISION_REFER' });

export class Logged extends Client {
  override Verify = (request: object) => this.call('MatchingService', 'Verify', request);
  override Enrol = async () => ({});
  override async call(service: string, method: string, request: object) {
    return super.call(service, method, request);
  }
  override async* Walk(frames: Iterable<object> | AsyncIterable<object>) {
    yield* super.Walk(frames);
  }
}

export function failure(code: string, reason: string) {
  const error = new BiomatchError('for a test');
  error.code = code;
  error.reason = reason;
  return [error.reason === 'GALLERY_UNKNOWN', error.metadata[text], error.field, error.retryable && error.retryAfter];
}
