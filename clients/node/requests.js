// Packs what a caller passes, or refuses it. protobuf.js alone drops what it does not know, and reads 'false' as true.
'use strict';

const { randomUUID } = require('node:crypto');
const { definitions } = require('./api');

/**
 * @typedef {{ name: string, label: string, type: string, typeName: string, oneofIndex: number }} Field
 * @typedef {{ type: { name: string, field: Field[] }, serialize(message: object): Buffer, deserialize(bytes: Buffer): object }} Kind
 * @typedef {[wanted: string, convert: (value: any) => unknown]} Scalar convert returns undefined for a value that does not fit
 */

const NUMBER = /^\s*[-+]?(\d+\.?\d*|\.\d+)(e[-+]?\d+)?\s*$/i;
const TIME = /^(\d{4}-\d\d-\d\d)(T\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[-+]\d\d:\d\d)$/;

/** @type {(value: unknown) => string} as 'String', 'Object' or 'Promise' */
const tagOf = (value) => Object.prototype.toString.call(value).slice(8, -1);

/** @type {(name: string) => string} */
const jsonName = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());

/** @type {(path: string, wanted: string, value: unknown) => TypeError} It leaves out the value, which may be personal data. */
const mismatch = (path, wanted, value) => new TypeError(`${path} must be ${wanted}, and this ${tagOf(value)} is not`);

/** @type {(value: any) => string | undefined} A number, a file's content, or an id of a class has one plain text, too. */
function toText(value) {
  if (Buffer.isBuffer(value))
    return Buffer.from(value.toString()).equals(value) ? value.toString() : undefined;
  if (typeof value === 'number')
    return Math.abs(value) <= Number.MAX_SAFE_INTEGER ? String(value) : undefined;
  const hasText = ['Object', 'URL'].includes(tagOf(value)) && value.toString && String(value) !== '[object Object]';
  return hasText || ['String', 'BigInt'].includes(tagOf(value)) ? String(value) : undefined;
}

/** @type {(value: any) => Uint8Array | undefined} */
function toBytes(value) {
  if (typeof value === 'string')
    return /^[\w+/\r\n-]*={0,2}\s*$/.test(value) ? Buffer.from(value, 'base64') : undefined;
  if (tagOf(value) === 'Uint8Array')
    return value;
  const isList = Array.isArray(value) && value.every((byte) => byte === (byte & 255));
  return isList || ['ArrayBuffer', 'Uint8ClampedArray', 'Int8Array'].includes(tagOf(value)) ? Buffer.from(value) : undefined;
}

/** @type {(value: unknown) => number | undefined} */
function toNumber(value) {
  return (typeof value === 'number' || NUMBER.test(toText(value) ?? '')) && Number.isFinite(Number(value)) ? Number(value) : undefined;
}

/** @type {(least: bigint, limit: bigint) => Scalar} A fraction is cut off, as in `seconds: Date.now() / 1000`. */
function integer(least, limit) {
  return [`a number from ${least} to ${limit - 1n}`, (value) => {
    const text = toText(value) ?? '';
    const digits = /^-?\d+$/.test(text) ? text : toText(Math.trunc(toNumber(value) ?? NaN));
    return digits && BigInt(digits) >= least && BigInt(digits) < limit ? digits : undefined;
  }];
}

/** @type {Record<string, Scalar>} */
const SCALARS = {
  TYPE_STRING: ['text', toText],
  TYPE_BYTES: ['a Buffer or base64', toBytes],
  TYPE_BOOL: ['true or false', (value) => ([true, false, 1, 0].includes(value) ? Boolean(value) : undefined)],
  TYPE_FLOAT: ['a number', toNumber],
  TYPE_DOUBLE: ['a number', toNumber],
  TYPE_INT32: integer(-(2n ** 31n), 2n ** 31n),
  TYPE_INT64: integer(-(2n ** 63n), 2n ** 63n),
  TYPE_UINT32: integer(0n, 2n ** 32n),
  TYPE_UINT64: integer(0n, 2n ** 64n),
  TYPE_FIXED64: integer(0n, 2n ** 64n),
};

/** @type {(value: unknown, path: string) => object} */
function timestamp(value, path) {
  const [, day, time, fraction = '', zone] = TIME.exec(String(tagOf(value) === 'Date' ? /** @type {Date} */ (value).toJSON() : value)) ?? [];
  const seconds = Date.parse(`${day}${time}${zone}`) / 1000;
  if (Number.isNaN(seconds) || !new Date(day).toJSON().startsWith(day)) // Date takes 30 February for a day in March
    throw mismatch(path, 'a Date, a time like 2030-01-31T08:00:00Z, or { seconds, nanos }', value);
  return { seconds, nanos: Number(fraction.padEnd(9, '0')) };
}

/** @type {(known: { name: string }[], value: any, path: string) => string | number} A number may be one of a newer service. */
function enumerated(known, value, path) {
  const names = known.map(({ name }) => name);
  if (!names.includes(value) && !(typeof value === 'number' && value === (value | 0)))
    throw new TypeError(`${path} cannot be ${toText(value) ?? tagOf(value)}; use one of ${names.join(', ')}`);
  return value;
}

/** @type {(field: Field, value: unknown, path: string) => unknown} */
function element(field, value, path) {
  const kind = definitions[field.typeName.replace(/^\./, '')] ?? definitions[`biomatch.v1.${field.typeName}`];
  if (field.type === 'TYPE_ENUM')
    return enumerated(kind.type.value, value, path);
  if (field.type === 'TYPE_MESSAGE')
    return kind.type.name === 'Timestamp' && tagOf(value) !== 'Object' ? timestamp(value, path) : message(kind, value, path);
  const [wanted, convert] = SCALARS[field.type];
  const converted = convert(value);
  if (converted === undefined)
    throw mismatch(path, wanted, value);
  return converted;
}

/** @type {(field: Field, values: unknown, path: string) => unknown[]} */
function list(field, values, path) {
  if (!Array.isArray(values))
    throw mismatch(path, 'an array', values);
  return Array.from(values, (value, index) => element(field, value, `${path}[${index}]`));
}

/** @type {(kind: Kind, given: any, path: string) => Record<string, unknown>} Returns a copy with the protos' own names. */
function message(kind, given, path) {
  if (tagOf(given) !== 'Object')
    throw mismatch(path, `an object with the fields of ${kind.type.name}`, given);
  const fields = new Map(kind.type.field.flatMap((field) => [[field.name, field], [jsonName(field.name), field]]));
  for (const key in given) {
    if (!fields.has(key) && given[key] !== undefined)
      throw new TypeError(`${path} has no field ${key}; its fields are ${kind.type.field.map(({ name }) => name).join(', ')}`);
  }
  // oneofIndex is 0 outside a oneof, too. But only the members of a oneof have no default.
  const defaults = kind.deserialize(Buffer.alloc(0));
  /** @type {Map<string | number, string>} the key that has set each field or oneof */
  const setBy = new Map();
  /** @type {Record<string, unknown>} */
  const copy = {};
  for (const [key, field] of fields) {
    const value = given[key], slot = field.name in defaults ? field.name : field.oneofIndex;
    if (value === undefined || value === null)
      continue;
    if (setBy.has(slot))
      throw new TypeError(`${path} has both ${setBy.get(slot)} and ${key}; set only one`);
    setBy.set(slot, key);
    copy[field.name] = (field.label === 'LABEL_REPEATED' ? list : element)(field, value, `${path}.${key}`);
  }
  return copy;
}

/**
 * A write without an id gets one, so that its repeats cannot write twice. A dry run must have none.
 * @type {(kind: Kind, given: unknown) => Buffer}
 */
function pack(kind, given) {
  const request = message(kind, given, kind.type.name);
  if (!request.dry_run && kind.type.field.some(({ name }) => name === 'request_id'))
    request.request_id ||= randomUUID();
  return kind.serialize(request);
}

module.exports = { pack };
