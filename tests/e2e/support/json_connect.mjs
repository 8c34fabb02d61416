// json_connect.mjs URL PKI PICTURE: Connect's own client verifies ada, in both encodings and both versions of HTTP.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const require = createRequire(new URL('../../../build/node/node_modules/any.js', import.meta.url));
const { createFileRegistry, fromBinary } = require('@bufbuild/protobuf');
const { FileDescriptorSetSchema } = require('@bufbuild/protobuf/wkt');
const { Code, createClient } = require('@connectrpc/connect');
const { createConnectTransport } = require('@connectrpc/connect-node');

const [baseUrl, pki, picture] = process.argv.slice(2);
const registry = createFileRegistry(fromBinary(FileDescriptorSetSchema, readFileSync(new URL('../../../build/gen/descriptor_set.pb', import.meta.url))));
const [ca, cert, key] = ['ca.pem', 'lane.pem', 'lane.key'].map((name) => readFileSync(`${pki}/${name}`));
const request = { purpose: 'gate', gallery: 'people', subjectId: 'ada', probe: { kind: { case: 'image', value: { data: readFileSync(picture) } } } };

for (const httpVersion of ['1.1', '2']) {
  for (const useBinaryFormat of [false, true]) {
    const transport = createConnectTransport({ baseUrl, httpVersion, useBinaryFormat, defaultTimeoutMs: 180000, nodeOptions: { ca, cert, key } });
    const client = createClient(registry.getService('biomatch.v1.MatchingService'), transport);
    const answer = await client.verify(request);
    console.log(registry.getEnum('biomatch.v1.Decision').value[answer.decision].name);
    const error = await client.verify({ ...request, subjectId: '' }).catch((caught) => caught);
    assert.equal(error.code, Code.InvalidArgument);
    const [info, bad] = error.findDetails(registry);
    assert.deepEqual([info.reason, bad.fieldViolations[0].field], ['FIELD_MISSING', 'subject_id']);
  }
}
