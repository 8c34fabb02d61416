// client_packages.js TARGET PKI PICTURE: what the Node client does with the things that only JavaScript has.
'use strict';

const assert = require('node:assert/strict');
const { getEventListeners } = require('node:events');
const { readFileSync } = require('node:fs');
const { PassThrough } = require('node:stream');
const { after, test } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { Client, picture } = require('../../../clients/node');
const { definitions, services } = require('../../../clients/node/api');
const { pack } = require('../../../clients/node/requests');
const { Stream } = require('../../../clients/node/streams');

const [target, pki, path] = process.argv.slice(2);
const options = { ca: `${pki}/ca.pem`, cert: `${pki}/lane.pem`, key: `${pki}/lane.key`, oneTry: 180000, allTries: 180000 };
const client = new Client(` ${target} `, options);
const kindOf = (name) => definitions[`biomatch.v1.${name}`] ?? definitions[name];
const sent = (name, request) => kindOf(name).deserialize(pack(kindOf(name), request));
after(() => client.close());

test('the JSON spelling refuses a duplicate', async () => {
  const request = { purpose: 'gate', gallery: 'people', reference: { image: { data: readFileSync(path, 'base64') } } };
  await client.call('EnrolmentService', 'Enrol', Object.freeze({ ...request, subjectId: 'ada' }));
  const outcomes = [];
  for await (const { response } of client.BulkEnrol([{ ...request, subjectId: 'alias', refuseDuplicates: true }]))
    outcomes.push(response.outcome);
  assert.deepEqual(outcomes, ['ENROL_OUTCOME_DUPLICATE']);
});

test('every field of every request arrives', () => {
  const samples = { TYPE_STRING: 'x', TYPE_BYTES: Buffer.from('x'), TYPE_BOOL: true };
  const each = (kind) => kind.type.field.flatMap(({ name, type, typeName, label }) =>
    (type === 'TYPE_MESSAGE' ? each(kindOf(typeName)) : [samples[type] ?? 1]).map((value) => ({ [name]: label === 'LABEL_REPEATED' ? [value] : value })));
  for (const { requestType: kind } of Object.values(services).flatMap(Object.values)) {
    const id = kind.type.field.some(({ name }) => name === 'request_id') ? { request_id: 'x' } : {};
    for (const request of each(kind))
      assert.deepEqual(pack(kind, { ...request, ...id }), kind.serialize({ ...request, ...id }));
  }
});

test('values with one meaning are sent as protobuf.js sends them', () => {
  class Enrolment {
    get subject_id() { return 1234; }
  }
  const request = Object.assign(new Enrolment(), { request_id: Buffer.from('é'), gallery: { toString: () => 'people' }, refuse_duplicates: 1,
    capture: null, unused: undefined, reference: picture(new Uint8Array([1])), encounter: { captured_at: { seconds: 1.5, nanos: '7' } } });
  assert.deepEqual(pack(kindOf('EnrolRequest'), request), kindOf('EnrolRequest').serialize(request));
  assert.equal(sent('StreamChangesRequest', { first: 2n ** 64n - 1n }).first, '18446744073709551615');
});

test('times', () => {
  for (const until of [new Date(1250), '1970-01-01T08:00:01.25+08:00'])
    assert.deepEqual(sent('ExpectRequest', { until }).until, { seconds: '1', nanos: 250e6 });
  for (const until of [new Date(NaN), Date.now(), '2030-01-01T08:00:00', '2030-02-30T08:00:00Z'])
    assert.throws(() => sent('ExpectRequest', { until }), /until must be a Date/);
});

test('mistakes', async () => {
  for (const probe of [Promise.resolve(picture(path)), readFileSync(path), new Map(), [picture(path)]])
    await assert.rejects(client.Verify({ probe }), /VerifyRequest.probe must be an object/);
  await assert.rejects(client.Verify({ subject_id: 'a', subjectId: 'b' }), /both subject_id and subjectId/);
  await assert.rejects(client.Verify({ subject_id: 2 ** 53 }), /subject_id must be text/);
  await assert.rejects(client.Verify({}, { deadline: 5 }), /no options/);
  await assert.rejects(client.Verify({}, AbortSignal.abort()), /no options but { signal }/);
  await assert.rejects(client.Verify({}, { signal: new AbortController() }), /must be an AbortSignal/);
  await assert.rejects(client.call('MatchingService', 'Verfy', {}), /no call Verfy/);
  await assert.rejects(client.Walk({ purpose: 'gate' }).next(), /needs an iterable/);
  assert.throws(() => new Client(target, { ...options, all_tries: 5 }), /no option all_tries/);
  assert.throws(() => new Client(target, { ...options, oneTry: '5s' }), /oneTry must be a number/);
  assert.throws(() => new Client(target, { ...options, key: readFileSync(options.key) }), /key must be the path/);
  assert.throws(() => new Client('', options), /no address/);
  const closed = new Client(target, options);
  const running = closed.Verify({});
  closed.close();
  await assert.rejects(running, ({ reason }) => reason !== ''); // the service has answered
  await assert.rejects(closed.Verify({}), { name: 'BiomatchError', code: 'CANCELLED' });
});

test('a slow caller is no silence', async () => {
  // This call answers each request without a turn of the event loop, so only the caller's time could count.
  const call = Object.assign(new PassThrough({ objectMode: true }), { cancel() {} });
  const seen = [];
  for await (const response of new Stream('BulkEnrol', call, 1).run([1, 2].values(), (item) => ({ item })))
    seen.push(await sleep(20, response.item));
  assert.deepEqual(seen, [1, 2]);
});

test('an aborted signal sends nothing, and its reason is thrown as it is', async () => {
  const who = { purpose: 'gate', gallery: 'people', subject_id: 'aborted' }, request = { ...who, reference: picture(path) };
  for (const reason of [undefined, null, { details: 'gone', retryable: true }]) {
    const signal = AbortSignal.abort(reason);
    const calls = [client.Enrol(request, { signal }), client.BulkEnrol([request], { signal }).next(), client.awaitVerdict('gate', '1', 180000, { signal })];
    for (const outcome of await Promise.allSettled(calls))
      assert.equal(outcome.reason, signal.reason);
  }
  await assert.rejects(client.GetSubject(who), { code: 'NOT_FOUND' });
});

test('calls share one listener of a signal, and leave none', async () => {
  const { signal } = new AbortController(), listeners = () => getEventListeners(signal, 'abort').length;
  const stream = client.BulkEnrol([{ purpose: 'gate', gallery: 'people' }], { signal });
  await stream.next();
  const counts = await Promise.all(Array.from({ length: 12 }, () => client.Verify({}, { signal }).catch(listeners)));
  await stream.return();
  assert.deepEqual([...new Set(counts), listeners()], [1, 0]);
});

const declarations = (file) => readFileSync(require.resolve(`../../../clients/node/${file}.d.ts`), 'utf8');

test('the declared methods are those that there are', () => {
  const text = declarations('index').split('export class Client')[1] + declarations('messages').split('export interface Calls')[1];
  assert.deepEqual(new Set(text.match(/(?<=^ {2})\w+/gm)), new Set(Object.getOwnPropertyNames(Client.prototype)));
});

test('an empty answer has the declared fields and types', () => {
  const empty = { Bytes: Buffer.isBuffer, '[]': Array.isArray, null: (value) => value === null };
  const interfaces = [...declarations('messages').matchAll(/^export interface (\w+) {(.*?)^}/gms)].filter(([, name]) => kindOf(name) && !name.endsWith('Request'));
  assert.ok(interfaces.length > 100);
  for (const [, name, body] of interfaces) {
    const answer = kindOf(name).deserialize(Buffer.alloc(0)), fields = [...body.matchAll(/^ {2}(\w+): .*?(\w+|\[]);/gm)];
    assert.deepEqual(fields.map(([, field]) => field).sort(), Object.keys(answer).sort());
    for (const [, field, type] of fields)
      assert.ok(empty[type]?.(answer[field]) ?? typeof answer[field] === type.replace(/^[A-Z].*/, 'string'), `${name}.${field}`);
  }
});
