// MOSIP's registration processor at its queues: mosip.mjs PORT TO FROM. Each line of standard input is a message to send,
// {"text": "...", "bytes": true}; each answer is such a line on standard output. Without FROM it leaves the answers there.
import { createRequire } from 'node:module';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../../..');
const stompit = createRequire(path.join(root, 'build/node/node_modules/any.js'))('stompit');

const [port, to, from] = process.argv.slice(2);
const fail = (error) => {
  console.error(error.message);
  process.exit(1);
};
stompit.connect({ host: '127.0.0.1', port: Number(port), connectHeaders: { host: 'test' } }, (error, client) => {
  if (error) fail(error);
  client.on('error', fail);
  if (from) client.subscribe({ destination: from, ack: 'client-individual' }, (subscribed, message) => {
    if (subscribed) fail(subscribed);
    const bytes = message.headers['content-length'] !== undefined;
    message.readString('utf-8', (unread, text) => {
      if (unread) fail(unread);
      client.ack(message);
      console.log(JSON.stringify({ text, bytes, persistent: message.headers.persistent }));
    });
  });
  createInterface({ input: process.stdin }).on('line', (line) => {
    const { text, bytes } = JSON.parse(line);
    const length = bytes ? { 'content-length': Buffer.byteLength(text) } : {};
    client.send({ destination: to, persistent: 'true', ...length }).end(text);
  }).on('close', () => client.disconnect());
});
