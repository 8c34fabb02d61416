// client_addresses.js BIOMATCH CLIENT: which servers the Node client in the folder CLIENT accepts, and what it sends them as its target.
// The servers are stand-ins on loopback. This runs on every promised Node, so it does without node:test.
'use strict';

const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const { once } = require('node:events');
const { mkdtempSync, readFileSync, rmSync } = require('node:fs');
const http = require('node:http');
const http2 = require('node:http2');
const net = require('node:net');
const { tmpdir } = require('node:os');
const path = require('node:path');

const [biomatch, library] = process.argv.slice(2).map((name) => path.resolve(name));
const { Client } = require(library);
const NO_NAME = 'ip-address.invalid', WAIT = 180000;
const folder = mkdtempSync(path.join(tmpdir(), 'biomatch-addresses-'));
process.on('exit', () => rmSync(folder, { recursive: true }));
process.chdir(folder);
for (const name of ['grpc_proxy', 'no_grpc_proxy', 'no_proxy'])
  delete process.env[name];

// For each certificate of a server: its CA and its names.
const CERTIFICATES = {
  right: 'ca localhost 127.0.0.1 ::1',
  named: 'ca localhost',
  numbered: 'ca 127.0.0.1 ::1',
  other: 'ca 127.0.0.2 ::2',
  fixed: `ca ${NO_NAME}`,
  foreign: `stranger localhost 127.0.0.1 ::1 ${NO_NAME}`,
};
const certify = (words) => execFileSync(biomatch, ['cert', ...words.split(' ')], { stdio: 'pipe' });
['ca ca', 'ca stranger', 'endpoint ca lane biomatch://example/hall/lane/1'].forEach(certify);
Object.entries(CERTIFICATES).forEach(([name, words]) => certify(`server ${words.replace(' ', ` ${name} `)}`));

// Answers every call with a message that a health check reads as SERVING. `calls` has the SNI and the :authority of each Verify.
async function serve(host, certificate) {
  const calls = [], server = http2.createSecureServer({ cert: readFileSync(`${certificate}.pem`), key: readFileSync(`${certificate}.key`) });
  server.on('stream', (stream, headers) => {
    const isCall = headers[':path'].endsWith('/Verify');
    if (isCall)
      calls.push([stream.session.socket.servername, headers[':authority']]);
    stream.on('error', () => {}).on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 })).resume();
    stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
    stream.end(Buffer.from(isCall ? '0000000000' : '00000000020801', 'hex'));
  });
  server.on('connection', (socket) => socket.unref());
  await once(server.listen(0, host).unref(), 'listening');
  const { port } = server.address();
  return { calls, port, address: net.isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}` };
}

async function verify(targets, allTries = WAIT) {
  const client = new Client(targets, { ca: 'ca.pem', cert: 'lane.pem', key: 'lane.key', oneTry: WAIT, allTries });
  try {
    await client.Verify({});
  } finally {
    client.close();
  }
}

// Returns the error of a call, if any. A client repeats a failed handshake until its time is over, so that time begins short.
async function errorOf(target) {
  for (let time = 190; ; time *= 2) {
    const error = await verify(target, time).catch((failure) => failure);
    if (error?.code !== 'DEADLINE_EXCEEDED' || time > WAIT)
      return error;
  }
}

async function checkSpellings(host, spellings) {
  const { calls, port } = await serve(host, 'right');
  for (const spelling of spellings) {
    const target = `${spelling}:${port}`;
    assert.ifError(await errorOf(target));
    assert.deepEqual(calls.pop(), [spelling.endsWith('localhost') ? 'localhost' : NO_NAME, target.replace(/^(dns|ipv.):\/*/, '')], target);
  }
}

async function checkRefusals(host, certificates, name) {
  for (const certificate of certificates) {
    const { calls, port, address } = await serve(host, certificate);
    const { code, message } = await errorOf(name ? `${name}:${port}` : address) ?? { message: 'it was accepted' };
    assert.deepEqual([code, calls], ['UNAVAILABLE', []], `${certificate} at ${address}: ${message}`);
    // Older versions of grpc-js do not say why a connection has failed.
    if (!name && /Last error: (?!Failed to connect|null|undefined)/.test(message))
      assert.match(message, certificate === 'foreign' ? /verify|issuer|self.signed/ : /certificate is not for the address/);
  }
}

// The certificate of one address does not serve for another address of the list.
async function checkSeveral(host) {
  const servers = [await serve('127.0.0.2', 'right'), await serve('127.0.0.1', 'other'), await serve(host, 'right')];
  const targets = servers.map(({ address }) => address);
  for (const list of [targets, targets.join(', '), `ipv4:${targets.join()}`])
    await verify(list);
  assert.deepEqual(servers.map(({ calls }) => calls.length), [0, 0, 3]);
}

// The certificate has to be for the service's address, and not for that of the proxy.
async function checkProxy() {
  let tunnels = 0;
  const proxy = http.createServer().on('connect', ({ url }, near) => {
    const far = net.connect(Number(url.split(':').at(-1)), '127.0.0.1', () => near.write('HTTP/1.1 200 OK\r\n\r\n', () => near.pipe(far).pipe(near)));
    tunnels++;
    for (const socket of [near, far])
      socket.on('error', () => {}).unref();
  });
  await once(proxy.listen(0, '127.0.0.2').unref(), 'listening');
  process.env.grpc_proxy = `http://127.0.0.2:${proxy.address().port}`;
  await checkSpellings('127.0.0.1', ['127.0.0.1']);
  assert.ok(tunnels, 'the proxy was not used');
  await checkRefusals('127.0.0.1', ['other', 'fixed']);
}

async function main() {
  const wrong = ['named', 'other', 'fixed', 'foreign'];
  const hasIpv6 = await serve('::1', 'right').then(() => true, () => false);
  await checkSpellings('127.0.0.1', ['localhost', 'dns:///localhost', '127.0.0.1', 'dns:127.0.0.1', 'dns:///127.0.0.1', 'ipv4:127.0.0.1']);
  await checkRefusals('127.0.0.1', wrong);
  await checkRefusals('127.0.0.1', ['numbered', 'fixed', 'foreign'], 'localhost');
  if (hasIpv6) {
    await checkSpellings('::1', ['[::1]', '[0:0:0:0:0:0:0:1]', 'dns:///[::1]', 'ipv6:[::1]']);
    await checkRefusals('::1', wrong);
  }
  await checkSeveral(hasIpv6 ? '::1' : '127.0.0.1');
  await checkProxy();
  console.log(hasIpv6 ? 'IPv4 and IPv6' : 'IPv4 alone');
}

const alive = setInterval(() => {}, WAIT); // no socket keeps the process
main().then(() => clearInterval(alive));
