// every_call.mjs TARGET CA ENDPOINT PICTURE METHOD...: a program that uses all of the Node package.
// It makes each call with an empty request, and prints what the error says.
import assert from 'node:assert';
import { readFileSync } from 'node:fs';
import { BiomatchError, Client, picture } from 'biomatch';

const [target, ca, endpoint, path, ...methods] = process.argv.slice(2);
assert.deepEqual(picture(path), picture(readFileSync(path)));
const client = new Client([target], { ca, cert: `${endpoint}.pem`, key: `${endpoint}.key`, oneTry: 60000, allTries: 60000 });
for (const name of methods) {
  try {
    await client[name]({});
    console.log(name, 'answered');
  } catch (error) {
    assert(error instanceof BiomatchError && error.retryAfter === 0 && !error.retryable, name);
    assert.deepEqual(error.metadata, {});
    console.log(name, error.code, error.reason, error.field);
  }
}
client.close();
