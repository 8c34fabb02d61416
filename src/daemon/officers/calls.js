// Calls of the service as gRPC-Web, and the messages that they carry.
'use strict';

// Fields by number: name and kind. A kind in a list may come several times.
const TIME = { 1: ['seconds', 'number'] };
const CASE = {
  1: ['caseId', 'text'], 2: ['state', 'number'], 3: ['openedFor', 'text'], 4: ['endpoint', 'text'], 5: ['gallery', 'text'],
  6: ['subjectId', 'text'], 7: ['reason', 'number'], 8: ['candidates', ['text']], 9: ['openedAt', TIME], 10: ['decideBy', TIME],
  11: ['minRank', 'number'], 12: ['hasImage', 'number'], 13: ['officer', 'text'], 14: ['rank', 'number'], 15: ['claimedAt', 'text'],
  16: ['claimedUntil', TIME], 17: ['finding', 'number'], 18: ['note', 'text'], 19: ['decidedAt', TIME], 22: ['nobodyOnFile', 'number'],
  24: ['isApplication', 'number'], 25: ['hasPhotograph', 'number'],
};
const OFFICER = { 1: ['name', 'text'], 2: ['rank', 'number'], 3: ['authenticatedBy', 'text'], 5: ['title', 'text'] };
const REPORT = { 1: ['width', 'number'], 3: ['faces', [{ 3: ['landmarks', [{ 1: ['x', 'float'], 2: ['y', 'float'] }]] }]] };
const WHO = { 1: ['purpose', 'text'], 14: ['session', 'text'] };
const CLAIM = { ...WHO, 2: ['requestId', 'text'], 3: ['caseId', 'text'], 4: ['officer', 'text'], 5: ['rank', 'number'] };
const CASES = '/biomatch.v1.CaseService/', OFFICERS = '/biomatch.v1.OfficerService/';
const METHODS = {
  ListCases: [CASES, { ...WHO, 2: ['state', 'number'], 3: ['pageSize', 'number'], 4: ['pageToken', 'text'] },
    { 1: ['cases', [CASE]], 2: ['nextPageToken', 'text'], 3: ['ranks', ['number']] }],
  GetCasePicture: [CASES, { ...WHO, 2: ['caseId', 'text'], 3: ['picture', 'number'], 4: ['subjectId', 'text'], 5: ['findFace', 'number'] },
    { 1: ['data', 'bytes'], 2: ['takenAt', TIME], 3: ['report', REPORT] }],
  ClaimCase: [CASES, CLAIM, { 1: ['found', CASE] }],
  DecideCase: [CASES, { ...CLAIM, 6: ['finding', 'number'], 7: ['note', 'text'] }, { 1: ['found', CASE] }],
  GetOfficer: [OFFICERS, WHO,
    { 1: ['officer', OFFICER], 2: ['refusal', 'text'], 3: ['acceptsStated', 'number'], 4: ['hasProvider', 'number'] }],
  BeginSignIn: [OFFICERS, { 1: ['redirectUri', 'text'] }, { 1: ['url', 'text'], 2: ['ticket', 'text'] }],
  FinishSignIn: [OFFICERS, { 1: ['ticket', 'text'], 2: ['code', 'text'], 3: ['state', 'text'] }, { 1: ['session', 'text'] }],
};
// google.rpc.Status, with the details that have a reason.
const STATUS = { 3: ['details', [{ 1: ['type', 'text'], 2: ['value', 'bytes'] }]] };
const ERROR_INFO = { 1: ['reason', 'text'] };

const PATIENCE_MS = 15000;
const TRAILERS = 0x80;

function writeNumber(to, n) {
  for (; n > 127; n = Math.floor(n / 128))
    to.push((n % 128) + 128);
  to.push(n);
}

// Of texts and numbers, which is all that requests have.
function encode(fields, message) {
  const out = [];
  for (const [number, [name, kind]] of Object.entries(fields)) {
    if (!message[name])
      continue;
    if (kind === 'number') {
      writeNumber(out, number * 8);
      writeNumber(out, message[name]);
    } else {
      const bytes = new TextEncoder().encode(message[name]);
      writeNumber(out, number * 8 + 2);
      writeNumber(out, bytes.length);
      out.push(...bytes);
    }
  }
  return Uint8Array.from(out);
}

class Reader {
  constructor(bytes) {
    this.bytes = bytes;
    this.at = 0;
  }

  number() {
    let n = 0, unit = 1, byte;
    do {
      if (this.at >= this.bytes.length)
        throw new RangeError('a message ends early');
      byte = this.bytes[this.at++];
      n += (byte % 128) * unit;
      unit *= 128;
    } while (byte > 127);
    return n;
  }

  take(length) {
    this.at += length;
    if (this.at > this.bytes.length)
      throw new RangeError('a message ends early');
    return this.bytes.subarray(this.at - length, this.at);
  }

  // The value of a field, by its wire type.
  value(type) {
    if (type === 0)
      return this.number();
    return this.take({ 1: 8, 2: type === 2 && this.number(), 5: 4 }[type]);
  }
}

function decodeValue(kind, value) {
  if (kind === 'text')
    return new TextDecoder().decode(value);
  if (kind === 'float')
    return new DataView(value.buffer, value.byteOffset).getFloat32(0, true);
  return typeof kind === 'object' ? decode(kind, value) : value;
}

// A list's next values: numbers come one by one, or packed together.
function decodeItems(kind, value) {
  if (kind !== 'number' || typeof value === 'number')
    return [decodeValue(kind, value)];
  const reader = new Reader(value), numbers = [];
  while (reader.at < value.length)
    numbers.push(reader.number());
  return numbers;
}

function decode(fields, bytes) {
  const reader = new Reader(bytes), message = {};
  for (const [name, kind] of Object.values(fields))
    message[name] = Array.isArray(kind) ? [] : { text: '', number: 0, float: 0 }[kind];
  while (reader.at < bytes.length) {
    const tag = reader.number(), value = reader.value(tag % 8), [name, kind] = fields[Math.floor(tag / 8)] || [];
    if (Array.isArray(kind))
      message[name].push(...decodeItems(kind[0], value));
    else if (name)
      message[name] = decodeValue(kind, value);
  }
  return message;
}

// Why a call failed. Without a reason the service was not reached, or its answer did not arrive.
class CallError extends Error {
  constructor(message, reason = '') {
    super(message);
    this.reason = reason;
  }
}

function binary(text) {
  return Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
}

function fail(trailers) {
  const details = trailers['grpc-status-details-bin'];
  const info = details && decode(STATUS, binary(details)).details.find(({ type }) => type.endsWith('/google.rpc.ErrorInfo'));
  throw new CallError(decodeURIComponent(trailers['grpc-message'] || `status ${trailers['grpc-status']}`),
    info ? decode(ERROR_INFO, info.value).reason : `STATUS_${trailers['grpc-status']}`);
}

// An answer is a message and the trailers, each behind a byte that tells them apart and its length.
function readAnswer(bytes) {
  let message, trailers;
  for (let at = 0; at + 5 <= bytes.length;) {
    const end = at + 5 + new DataView(bytes.buffer, at + 1, 4).getUint32(0);
    if (end > bytes.length)
      break;
    if (bytes[at] === TRAILERS)
      trailers = Object.fromEntries(new TextDecoder().decode(bytes.subarray(at + 5, end)).trim().split('\r\n')
        .map((line) => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 1)]));
    else
      message = bytes.subarray(at + 5, end);
    at = end;
  }
  if (!trailers)
    throw new CallError('the answer did not arrive whole');
  if (trailers['grpc-status'] !== '0')
    fail(trailers);
  return message;
}

async function call(method, request) {
  const [service, asked, answered] = METHODS[method], message = encode(asked, request);
  const body = new Uint8Array(5 + message.length);
  new DataView(body.buffer).setUint32(1, message.length);
  body.set(message, 5);
  let response, bytes;
  try {
    response = await fetch(service + method, {
      method: 'POST', body, cache: 'no-store', signal: AbortSignal.timeout(PATIENCE_MS),
      headers: { 'content-type': 'application/grpc-web+proto', 'x-grpc-web': '1', 'grpc-timeout': `${PATIENCE_MS}m` },
    });
    bytes = new Uint8Array(await response.arrayBuffer());
  } catch (error) {
    throw new CallError(error.message);
  }
  if (!response.ok)
    throw new CallError(`the service refused the request (${response.status})`);
  return decode(answered, readAnswer(bytes));
}
