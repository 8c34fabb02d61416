// These lines compiled with f59ed65, but contradict the exhaustive switches of 90de61d. They need the level 'none'.
import { BiomatchError, Client } from 'biomatch';

declare const client: Client;
const answer = await client.Verify({});
export const decision: 'DECISION_MATCH' | 'DECISION_NO_MATCH' = answer.decision;
export let { reason, hint } = answer;
reason = 'of our own';
hint = null;

export class Outage extends BiomatchError {
  override code = 'UNAVAILABLE';
}
