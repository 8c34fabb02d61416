// An office's OpenID provider: provider.mjs DIRECTORY PORT REDIRECT_URI. The directory has the server's certificate and
// accounts.json, which is read anew for each sign-in. Prints a line once it listens, and ends with its standard input.
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import https from 'node:https';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../../..');
const installed = createRequire(path.join(root, 'build/node/node_modules/any.js')).resolve('oidc-provider');
const { default: Provider } = await import(pathToFileURL(installed));
const [directory, port, page] = process.argv.slice(2);
const read = (name) => fs.readFileSync(path.join(directory, name), 'utf8');

const provider = new Provider(`https://localhost:${port}`, {
  clients: [{
    client_id: 'biomatch', client_secret: 's3cret & more', redirect_uris: [page], post_logout_redirect_uris: [page],
    grant_types: ['authorization_code', 'urn:ietf:params:oauth:grant-type:device_code'],
  }],
  claims: { openid: ['sub'], profile: ['name', 'staff', 'realm_access'] },
  features: { deviceFlow: { enabled: true } },
  cookies: { keys: ['for tests'] },
  findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...JSON.parse(read('accounts.json'))[sub] }) }),
});
// Other providers are stricter: Okta wants the client named once, and Keycloak wants PKCE in the device flow, too.
const challenges = new Map();
function findFault({ oidc, headers, body }) {
  const form = oidc?.body ?? {};
  if (oidc?.route === 'token' && headers.authorization && form.client_id)
    return 'the client is named twice';
  if (oidc?.route === 'device_authorization')
    challenges.set(body.device_code, form.code_challenge);
  const challenge = createHash('sha256').update(form.code_verifier ?? '').digest('base64url');
  return form.device_code && challenges.get(form.device_code) !== challenge ? 'PKCE is missing' : null;
}

// Adds an account's `id_token` to that token's claims, and makes its `access_token` a JWT.
provider.use(async (context, next) => {
  await next();
  if (!context.body?.id_token)
    return;
  const encode = (claims) => `e30.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.e30`;
  const claims = JSON.parse(Buffer.from(context.body.id_token.split('.')[1], 'base64url'));
  const account = JSON.parse(read('accounts.json'))[claims.sub];
  if (account?.id_token)
    context.body.id_token = encode({ ...claims, ...account.id_token });
  if (account?.access_token)
    context.body.access_token = encode(account.access_token);
});
// While device.json exists, its `interval` is that of the device flow, and its `errors` answer the first polls.
// The file polls gets the time of each poll, in seconds.
let polls = 0;
provider.use(async (context, next) => {
  const arrived = performance.now() / 1000;
  await next();
  if (!fs.existsSync(path.join(directory, 'device.json')))
    return;
  const { interval, errors } = JSON.parse(read('device.json'));
  if (context.oidc?.route === 'device_authorization')
    context.body.interval = interval;
  if (context.oidc?.route !== 'token')
    return;
  fs.appendFileSync(path.join(directory, 'polls'), `${arrived}\n`);
  if (polls < errors.length)
    Object.assign(context, { status: 400, body: { error: errors[polls++] } });
});
// The provider's own pages would load a font from the internet.
provider.use(async (context, next) => {
  await next();
  const fault = findFault(context);
  if (fault)
    Object.assign(context, { status: 400, body: { error: 'invalid_request', error_description: fault } });
  if (typeof context.body === 'string')
    context.body = context.body.replace(/@import url\([^)]*\);/g, '');
});
https.createServer({ cert: read('pki/server.pem'), key: read('pki/server.key') }, provider.callback())
  .listen(Number(port), '127.0.0.1', () => console.log('listening'));
process.stdin.resume().on('end', () => process.exit());
