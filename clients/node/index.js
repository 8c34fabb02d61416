// Client of biomatchd: typed errors, repeats by reason, failover by health.
'use strict';

const { readFileSync } = require('node:fs');
const { definitions, grpc, services } = require('./api');
const { Channels } = require('./channels');
const { pack } = require('./requests');
const { onAbort, signalOf, sleep } = require('./signals');
const { SourceError, Stream } = require('./streams');

const Health = definitions['grpc.health.v1.Health'];

// What the service says of an error beside its text.
function readDetails(failure) {
  const known = {};
  const [status] = failure.metadata?.get('grpc-status-details-bin') ?? [];
  for (const { type_url: url, value } of status ? definitions['google.rpc.Status'].deserialize(status).details : []) {
    const kind = url.split('.').at(-1);
    if (kind === 'ErrorInfo') {
      const { reason, metadata } = definitions['google.rpc.ErrorInfo'].deserialize(value);
      Object.assign(known, { reason, metadata });
    } else if (kind === 'RetryInfo') {
      const { seconds, nanos } = definitions['google.rpc.RetryInfo'].deserialize(value).retry_delay;
      known.retryAfter = Number(seconds) * 1000 + nanos / 1e6;
    } else if (kind === 'BadRequest') {
      known.field = definitions['google.rpc.BadRequest'].deserialize(value).field_violations[0]?.field ?? '';
    }
  }
  return known;
}

// Nothing was decided. Never take it for NO_MATCH: the gate stays shut and an officer comes.
class BiomatchError extends Error {
  constructor(failure) {
    let known = {};
    try {
      known = readDetails(failure);
    } catch {
      // The details cannot be read, but the status still says what happened.
    }
    super(known.reason ? `${failure.details} (${known.reason})` : failure.details);
    this.name = 'BiomatchError';
    this.code = grpc.status[failure.code]; // 'UNAVAILABLE'
    // gRPC reports INTERNAL if the peer ends the whole connection with an error, as a proxy does when it stops.
    if (this.code === 'INTERNAL' && !known.reason && /Session closed with error code/.test(failure.details))
      this.code = 'UNAVAILABLE';
    this.reason = ''; // the service's stable reason; '' where the answer came from gRPC itself
    this.metadata = {}; // further facts of the reason
    this.field = ''; // the field of the request that is at fault
    this.retryAfter = 0; // milliseconds that the service asks to wait
    Object.assign(this, known);
  }

  // Whether the same request may succeed a moment later, or at another address.
  get retryable() {
    if (this.code === 'RESOURCE_EXHAUSTED')
      return ['', 'OVERLOADED', 'OUT_OF_MEMORY'].includes(this.reason);
    return ['UNAVAILABLE', 'DEADLINE_EXCEEDED'].includes(this.code) || this.reason === 'FOLLOWS_ANOTHER';
  }
}

// The last change that an answer may have shown. Another node answers once it has that, too.
class Seen {
  position = 0n;

  headers() {
    const metadata = new grpc.Metadata();
    if (this.position)
      metadata.set('biomatch-at-least', String(this.position));
    return metadata;
  }

  note = (status) => {
    const [position] = status.metadata.get('biomatch-position');
    if (/^\d+$/.test(position) && BigInt(position) > this.position)
      this.position = BigInt(position);
  };
}

const asPacked = (bytes) => bytes;

function unary(channel, { path, responseDeserialize }, packed, timeout, signal, seen = new Seen()) {
  let unwatch;
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const call = channel.makeUnaryRequest(path, asPacked, responseDeserialize, packed, seen.headers(), { deadline: Date.now() + timeout },
      (error, answer) => (error ? reject(error) : resolve(answer))).on('status', seen.note);
    unwatch = onAbort(signal, () => call.cancel());
  }).finally(() => unwatch?.());
}

function checkOptions(files, times, others) {
  for (const name of Object.keys(others).filter((other) => others[other] !== undefined))
    throw new TypeError(`a client has no option ${name}; its options are ${Object.keys({ ...files, ...times }).join(', ')}`);
  for (const [name, file] of Object.entries(files)) {
    if (!file || String(file).includes('-----BEGIN')) // the error of opening it would show the key
      throw new TypeError(`the option ${name} must be the path of a PEM file`);
  }
  for (const [name, time] of Object.entries(times)) {
    if (!['number', 'string'].includes(typeof time) || !(time > 0))
      throw new TypeError(`the option ${name} must be a number of milliseconds above 0`);
  }
}

// One service at several addresses. Every call of the service is a method: await client.Verify({ ... }).
class Client {
  #targets;
  #channels;
  #chosen = new Map(); // the address that serves, and until when it is used, by gRPC service
  #seen = new Seen();
  #oneTry;
  #allTries;
  #returnAfter;

  // targets: "host:port", the nearest first, as a list or with commas; ca, cert, key: paths of PEM files, which are
  // read again when they change.
  constructor(targets, { ca, cert, key, oneTry = 5000, allTries = 15000, returnAfter = 10000, ...others } = {}) {
    checkOptions({ ca, cert, key }, { oneTry, allTries, returnAfter }, others);
    this.#oneTry = Number(oneTry);
    this.#allTries = Number(allTries);
    this.#returnAfter = Number(returnAfter);
    this.#targets = [targets].flat().join().split(',').map((target) => target.trim()).filter(Boolean);
    if (!this.#targets.length)
      throw new TypeError('targets has no address; name one as "host:port"');
    this.#channels = new Channels(this.#targets, [ca, key, cert]);
  }

  close() {
    this.#channels.close();
  }

  // Repeats the request until it is answered, cannot be answered, or the time is over.
  async call(service, name, request, options) {
    const methods = { ...services, Health }[service] ?? {};
    const method = methods[name] ?? Object.values(methods).find(({ originalName }) => originalName === name);
    if (method?.responseStream !== false)
      throw new TypeError(`${service} has no call ${name} with one response; use the client's methods, as client.Verify`);
    const signal = signalOf(name, options);
    return this.#repeat(service, method, pack(method.requestType, request ?? {}), this.#allTries, signal);
  }

  // Waits until a case of this endpoint has ended, also through restarts and fail-overs.
  async awaitVerdict(purpose, caseId, timeout, options) {
    const signal = signalOf('awaitVerdict', options);
    if (typeof timeout !== 'number' || !(timeout > 0))
      throw new TypeError('timeout must be a number of milliseconds above 0');
    const end = performance.now() + timeout, verdict = await this.#awaitCase(purpose, caseId, end, signal);
    while (verdict.write?.state === 'WRITE_STATE_REFERRED') {
      const { write } = await this.#awaitCase(purpose, verdict.write.next_case_id, end, signal);
      if (!write)
        break;
      verdict.write = write;
    }
    return verdict;
  }

  async #awaitCase(purpose, caseId, end, signal) {
    const method = services.CaseService.AwaitCase, packed = pack(method.requestType, { purpose, case_id: caseId });
    const left = () => Math.max(0, end - performance.now());
    let failure;
    while (left()) {
      try { // the call is short, so that its pauses stay short during an outage
        const answer = await this.#repeat('CaseService', method, packed, Math.min(left(), this.#oneTry), signal);
        if (!['CASE_STATE_OPEN', 'CASE_STATE_CLAIMED'].includes(answer.state))
          return answer;
        failure = undefined;
      } catch (error) {
        if (signal?.aborted || !error.retryable)
          throw error;
        failure = error;
      }
      const pause = Math.max(200, failure?.retryAfter ?? 0), rest = left();
      await sleep(Math.min(pause, rest), signal);
      if (pause >= rest) // a timer may fire a little early
        break;
    }
    throw new BiomatchError({ code: grpc.status.DEADLINE_EXCEEDED, details: failure?.message ?? 'the case has no verdict yet' });
  }

  async #repeat(service, method, packed, limit, signal) {
    const end = performance.now() + limit;
    let elsewhere = this.#targets.length > 1; // another address may answer at once
    for (let pause = 100; ;) {
      try {
        return await this.#once(service, method, packed, end, signal);
      } catch (failure) {
        signal?.throwIfAborted();
        const error = this.#noteError(service, failure);
        pause = Math.max(Math.min(pause * 2, 5000), error.retryAfter);
        let wait = pause * (1 + Math.random() / 2); // so that a hall full of kiosks does not come back as one
        if (elsewhere && !error.retryAfter) {
          wait = 0;
          elsewhere = false;
        }
        if (!error.retryable || performance.now() + wait > end)
          throw this.#giveUp(error);
        await sleep(wait, signal);
      }
    }
  }

  // Sends the requests of an iterable, which may be asynchronous, and yields every response as it comes. It is not
  // repeated: after an error, requests without an answer get none, and the caller opens another stream.
  async* #stream(service, name, argument, options) {
    const { path, requestStream, requestType, responseDeserialize } = services[service][name];
    const signal = signalOf(name, options);
    const requests = requestStream ? argument : [argument ?? {}];
    const source = requests?.[Symbol.asyncIterator]?.() ?? requests?.[Symbol.iterator]?.();
    if (!source)
      throw new TypeError(`${name} needs an iterable of requests, such as an array or a generator`);
    let used;
    try {
      used = this.#channels.use();
      const channel = await this.#choose(used.channels, service, this.#allTries, signal);
      signal?.throwIfAborted();
      const call = channel.makeBidiStreamRequest(path, asPacked, responseDeserialize, this.#seen.headers()).on('status', this.#seen.note);
      yield* new Stream(name, call, this.#allTries).run(source, (request) => pack(requestType, request), signal);
    } catch (failure) {
      signal?.throwIfAborted();
      throw failure instanceof SourceError ? failure.cause : this.#giveUp(this.#noteError(service, failure));
    } finally {
      used?.release();
    }
  }

  async #once(service, method, packed, end, signal) {
    const used = this.#channels.use();
    try {
      const channel = await this.#choose(used.channels, service, end - performance.now(), signal);
      return await unary(channel, method, packed, Math.min(this.#oneTry, end - performance.now()), signal, this.#seen);
    } finally {
      used.release();
    }
  }

  #noteError(service, failure) {
    const error = failure.details === undefined ? failure : new BiomatchError(failure);
    if (error.retryable)
      this.#chosen.delete(service); // ask for health again before the next call
    return error;
  }

  #giveUp(error) {
    if (error.reason === 'POSITION_NOT_REACHED')
      this.#seen.position = 0n; // the service may have been restored from before it
    return error;
  }

  // The channel for a call that has so many milliseconds left.
  async #choose(channels, service, left, signal) {
    const chosen = this.#chosen.get(service);
    if (performance.now() < chosen?.until)
      return channels.get(chosen.target);
    if (chosen) // other calls stay there, and need not wait for an address that is still silent
      chosen.until = performance.now() + this.#returnAfter;
    const target = await this.#firstServing(channels, service, Math.min(1000, left / channels.size), signal);
    this.#chosen.set(service, { target, until: target === this.#targets[0] ? Infinity : performance.now() + this.#returnAfter });
    return channels.get(target);
  }

  // The first address whose health says that it serves.
  async #firstServing(channels, service, timeout, signal) {
    const question = pack(Health.Check.requestType, { service: `biomatch.v1.${service}` });
    for (const target of this.#targets.length > 1 ? this.#targets : []) {
      const health = await unary(channels.get(target), Health.Check, question, timeout, signal).catch(() => null);
      signal?.throwIfAborted(); // an aborted check says nothing about the address
      if (health?.status === 'SERVING')
        return target;
    }
    return this.#targets[0]; // whose own error then says what is wrong
  }

  static {
    for (const [service, methods] of Object.entries(services)) {
      for (const [name, { responseStream }] of Object.entries(methods)) {
        this.prototype[name] = function call(argument, options) {
          return responseStream ? this.#stream(service, name, argument, options) : this.call(service, name, argument, options);
        };
      }
    }
  }
}

// The probe or reference of one picture: a path, or the bytes of a file.
const picture = (source) => ({ image: { data: typeof source === 'string' ? readFileSync(source) : source } });

module.exports = { BiomatchError, Client, picture };
