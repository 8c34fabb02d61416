// Calls of the service as gRPC-Web, and the encoding of messages by tables like those of messages.js.
'use strict';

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

function writeField(to, number, kind, value) {
  writeNumber(to, number * 8 + (kind === 'number' ? 0 : 2));
  if (kind === 'number') {
    writeNumber(to, value);
    return;
  }
  const plain = kind === 'text' ? new TextEncoder().encode(value) : value, bytes = typeof kind === 'object' ? encode(kind, value) : plain;
  writeNumber(to, bytes.length);
  bytes.forEach((byte) => to.push(byte));
}

// Requests have neither floats nor negative numbers.
function encode(fields, message) {
  const out = [];
  for (const [number, [name, kind]] of Object.entries(fields)) {
    if (Array.isArray(kind))
      message[name]?.forEach((value) => writeField(out, number, kind[0], value));
    else if (message[name])
      writeField(out, number, kind, message[name]);
  }
  return Uint8Array.from(out);
}

class Reader {
  constructor(bytes) {
    this.bytes = bytes;
    this.at = 0;
  }

  // A time before 1970 is negative.
  number() {
    let n = 0n, shift = 0n, byte;
    do {
      if (this.at >= this.bytes.length)
        throw new RangeError('a message ends early');
      byte = this.bytes[this.at++];
      n += BigInt(byte % 128) << shift;
      shift += 7n;
    } while (byte > 127);
    return Number(BigInt.asIntN(64, n));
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
    message[name] = Array.isArray(kind) ? [] : { text: '', number: 0, float: 0, bytes: new Uint8Array() }[kind];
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

// Sends a packed request, and returns the packed answer. `biomatch try` replaces this function.
async function transmit(path, message) {
  const body = new Uint8Array(5 + message.length);
  new DataView(body.buffer).setUint32(1, message.length);
  body.set(message, 5);
  let response, bytes;
  try {
    response = await fetch(path, {
      method: 'POST', body, cache: 'no-store', signal: AbortSignal.timeout(PATIENCE_MS),
      headers: { 'content-type': 'application/grpc-web+proto', 'x-grpc-web': '1', 'grpc-timeout': `${PATIENCE_MS}m` },
    });
    bytes = new Uint8Array(await response.arrayBuffer());
  } catch (error) {
    throw new CallError(error.message);
  }
  if (!response.ok)
    throw new CallError(`the service refused the request (${response.status})`);
  return readAnswer(bytes);
}
