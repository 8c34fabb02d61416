// A user's mistakes. tsc has to refuse each marked line, and no other.
import { BiomatchError, Client, picture } from 'biomatch';

declare const client: Client, error: BiomatchError;
const answer = await client.Verify({});

client.Compaer({}); // wrong
client.call('MatchingService', 'Compaer', {}); // wrong
client.call('MatchingService', 'Compare', { porpose: 'trial' }); // wrong
client.Verify({ subjet_id: 'K1' }); // wrong
client.Verify({ probe: 'live.jpg' }); // wrong
client.Verify({ probe: picture('live.jpg').image }); // wrong
client.Verify({ probe: { image: { date: '' } } }); // wrong
client.Verify({ rehearsal: { decision: 'MATCH' } }); // wrong
client.Verify({}, { deadline: 5 }); // wrong
client.Verify({}, { signal: new AbortController() }); // wrong
client.Enrol({ refuse_duplicates: 'false' }); // wrong
client.Expect({ subject_ids: 'K1' }); // wrong
client.Walk([{ purpose: 'trial', camra: 'gate' }]); // wrong
console.log(client.Verify({}).decision); // wrong
console.log(answer.caseId); // wrong
console.log(answer.hint?.texts[0]?.txt); // wrong
console.log(answer.decision !== 'NO_MATCH'); // wrong
console.log(answer.next?.step === 'GO_ON'); // wrong
console.log(answer.decision !== 2); // wrong
console.log(answer.reason === 'NO_FACE'); // wrong
console.log(error.reason === 'GALERY_UNKNOWN'); // wrong
console.log(error.code === 'CANCELED'); // wrong
console.log((await client.awaitVerdict('trial', '1', 1)).finding !== 'DIFFERENT'); // wrong
for await (const news of client.Walk([]))
  console.log(news.passage.decision); // wrong
