// A user's program that leaves its types to tsc, which has to accept it. It is not run.
import type { Client, VerifyResponse } from 'biomatch';

declare const client: Client, stored: VerifyResponse, found: Awaited<ReturnType<Client['Identify']>>;
export let answer = await client.Verify({}), hint = answer.hint;
answer = stored;
hint = null;
console.log(found.candidates.map((one) => one.gallery), answer.receipt?.hash.map((byte) => byte));
