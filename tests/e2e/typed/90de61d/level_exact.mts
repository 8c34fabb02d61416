// These lines compiled with 90de61d, but contradict programs for f59ed65. They need the level 'exact'.
import type { Client, VerifyResponse } from 'biomatch';

declare const client: Client, stored: VerifyResponse, found: Awaited<ReturnType<Client['Identify']>>;
export let answer = await client.Verify({}), hint = answer.hint;
answer = stored;
hint = null;
console.log(found.candidates.map((one) => one.gallery), answer.receipt?.hash.map((byte) => byte));
