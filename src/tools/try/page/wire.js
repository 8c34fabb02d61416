// Protobuf for the trial's own page, which sends large files and a camera's frames without encoding them as text.

/** @type {(to: number[], n: number) => void} */
function writeNumber(to, n) {
  for (; n > 127; n = Math.floor(n / 128))
    to.push((n % 128) + 128);
  to.push(n);
}

/** @type {(message: Message) => Blob} */
export function pack(message) {
  return new Blob(Object.entries(message).flatMap(([number, value]) => {
    const head = /** @type {number[]} */ ([]), isNumber = typeof value === 'number';
    const body = typeof value === 'string' || value instanceof Blob ? new Blob([value]) : pack(isNumber ? {} : value);
    writeNumber(head, Number(number) * 8 + (isNumber ? 0 : 2));
    writeNumber(head, isNumber ? value : body.size);
    return [Uint8Array.from(head), body];
  }));
}

class Reader {
  /** @param {Uint8Array} bytes */
  constructor(bytes) {
    this.bytes = bytes;
    this.at = 0;
  }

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

  /** @param {number} length */
  take(length) {
    this.at += length;
    if (this.at > this.bytes.length)
      throw new RangeError('a message ends early');
    return this.bytes.subarray(this.at - length, this.at);
  }

  /** @param {number} type the field's wire type */
  value(type) {
    if (type === 0)
      return this.number();
    return this.take({ 1: 8, 5: 4 }[type] ?? this.number());
  }
}

/** @type {(kind: Kind, value: number | Uint8Array) => unknown} */
function decodeValue(kind, value) {
  if (typeof value === 'number')
    return value;
  if (typeof kind === 'object')
    return decode(kind, value);
  return kind === 'float' ? new DataView(value.buffer, value.byteOffset).getFloat32(0, true) : new TextDecoder().decode(value);
}

/**
 * Reads the listed fields. A list holds texts or messages.
 * @template T
 * @param {Fields} fields
 * @param {Uint8Array} bytes
 * @returns {T}
 */
export function decode(fields, bytes) {
  const reader = new Reader(bytes), message = /** @type {Record<string, unknown>} */ ({});
  for (const [name, kind] of Object.values(fields))
    message[name] = Array.isArray(kind) ? [] : { text: '', number: 0, float: 0 }[String(kind)];
  while (reader.at < bytes.length) {
    const tag = reader.number(), value = reader.value(tag % 8), [name, kind] = fields[Math.floor(tag / 8)] ?? [];
    if (Array.isArray(kind))
      /** @type {unknown[]} */ (message[name]).push(decodeValue(kind[0], value));
    else if (name)
      message[name] = decodeValue(kind, value);
  }
  return /** @type {T} */ (message);
}
