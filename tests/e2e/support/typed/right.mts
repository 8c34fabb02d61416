// A user's program that tsc has to accept. It is not run.
import { BiomatchError, Client, picture } from 'biomatch';
import type { Decision, VerifyResponse, WalkRequest } from 'biomatch';

const client = new Client('localhost:8443', { ca: 'ca.pem', cert: 'lane.pem', key: 'lane.key' });
const face = picture('live.jpg'), signal = AbortSignal.timeout(2000);
const opens = (decision: Decision) => decision === 'DECISION_MATCH';

async function* frames(): AsyncGenerator<WalkRequest> {
  yield { camera: 'gate', image: face.image };
}

try {
  await client.Enrol({ subjectId: 'K1', reference: face, encounter: { captured_at: new Date() } });
  const { template } = await client.Extract({ image: { data: 'AAAA' } });
  const answer: VerifyResponse = await client.Verify({ subject_id: 'K1', probe: { template } }, { signal });
  console.log(opens(answer.decision), answer.reason === 'REASON_NO_FACE', answer.receipt?.hash.toString('hex'));
  console.log((await client.awaitVerdict('trial', answer.case_id, 600_000, { signal })).finding === 'CASE_FINDING_SAME');
  for await (const { passage } of client.Walk(frames(), { signal }))
    console.log(passage && opens(passage.decision));
  for await (const { error } of client.BulkEnrol([{ subject_id: 'K1', reference: face }]))
    console.log(error?.reason === 'OVERLOADED');
  opens((await client.call('MatchingService', 'Compare', { probe: face, reference: face })).decision);
  await client.call('AdminService', String(process.argv[2]), {});
  await client.call('Health', 'Check', {});
} catch (error) {
  console.log(error instanceof BiomatchError && error.code === 'NOT_FOUND' && error.reason === 'GALLERY_UNKNOWN');
}
