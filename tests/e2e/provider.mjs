// An office's OpenID provider: provider.mjs DIRECTORY PORT REDIRECT_URI. The directory has the server's certificate and
// accounts.json, which is read anew for each sign-in. Prints a line once it listens, and ends with its standard input.
import fs from 'node:fs';
import https from 'node:https';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../..');
const installed = createRequire(path.join(root, 'build/node/node_modules/any.js')).resolve('oidc-provider');
const { default: Provider } = await import(pathToFileURL(installed));
const [directory, port, page] = process.argv.slice(2);
const read = (name) => fs.readFileSync(path.join(directory, name), 'utf8');

const provider = new Provider(`https://localhost:${port}`, {
  clients: [{
    client_id: 'biomatch', client_secret: 's3cret & more', redirect_uris: [page],
    grant_types: ['authorization_code', 'urn:ietf:params:oauth:grant-type:device_code'],
  }],
  claims: { openid: ['sub'], profile: ['name', 'realm_access'] },
  features: { deviceFlow: { enabled: true } },
  cookies: { keys: ['for tests'] },
  findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...JSON.parse(read('accounts.json'))[sub] }) }),
});
// The provider's own pages would load a font from the internet.
provider.use(async (context, next) => {
  await next();
  if (typeof context.body === 'string')
    context.body = context.body.replace(/@import url\([^)]*\);/g, '');
});
https.createServer({ cert: read('pki/server.pem'), key: read('pki/server.key') }, provider.callback())
  .listen(Number(port), '127.0.0.1', () => console.log('listening'));
process.stdin.resume().on('end', () => process.exit());
