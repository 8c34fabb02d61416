// Client of biomatchd: typed errors, repeats by reason, failover by health.
'use strict';

const { X509Certificate, createPrivateKey, randomUUID } = require('node:crypto');
const { readFileSync, statSync } = require('node:fs');
const path = require('node:path');
const { Readable } = require('node:stream');
const { setTimeout: sleep } = require('node:timers/promises');
const { grpc, loader } = packages();

const OPTIONS = {
  'grpc.enable_retries': 0, // gRPC's own know nothing of reasons
  'grpc.max_receive_message_length': 32 << 20,
  'grpc.keepalive_time_ms': 20000, // finds a dead connection before the next traveller does
  'grpc.keepalive_timeout_ms': 5000,
  'grpc.keepalive_permit_without_calls': 1,
  'grpc.initial_reconnect_backoff_ms': 200,
  'grpc.max_reconnect_backoff_ms': 2000,
};

const api = grpc.loadPackageDefinition(loader.loadSync(
  ['matching', 'enrolment', 'analysis', 'admin', 'policy', 'case', 'lane', 'officer'].map((name) => `biomatch/v1/${name}_service.proto`)
    .concat('grpc/health/v1/health.proto', 'google/rpc/status.proto', 'google/rpc/error_details.proto'),
  { includeDirs: [path.join(__dirname, 'proto')], keepCase: true, enums: String, longs: String, defaults: true }));
const SERVICES = ['MatchingService', 'EnrolmentService', 'AnalysisService', 'AdminService', 'PolicyService', 'CaseService', 'LaneService',
  'OfficerService'];

// npm may link a folder outside the project instead of installing it, and then leaves out what the folder needs.
function packages() {
  try {
    return { grpc: require('@grpc/grpc-js'), loader: require('@grpc/proto-loader') };
  } catch (error) {
    if (error.code !== 'MODULE_NOT_FOUND')
      throw error;
    throw new Error(`biomatch needs @grpc/grpc-js and @grpc/proto-loader; run: npm install --install-links ${__dirname}`);
  }
}

// What the service says of an error beside its text.
function readDetails(failure) {
  const known = {};
  const [status] = failure.metadata?.get('grpc-status-details-bin') ?? [];
  for (const { type_url: url, value } of status ? api.google.rpc.Status.deserialize(status).details : []) {
    const kind = url.split('.').at(-1);
    if (kind === 'ErrorInfo') {
      const { reason, metadata } = api.google.rpc.ErrorInfo.deserialize(value);
      Object.assign(known, { reason, metadata });
    } else if (kind === 'RetryInfo') {
      const { seconds, nanos } = api.google.rpc.RetryInfo.deserialize(value).retry_delay;
      known.retryAfter = Number(seconds) * 1000 + nanos / 1e6;
    } else if (kind === 'BadRequest') {
      known.field = api.google.rpc.BadRequest.deserialize(value).field_violations[0].field;
    }
  }
  return known;
}

// Nothing was decided. Never take it for NO_MATCH: the gate stays shut and an officer comes.
class BiomatchError extends Error {
  constructor(failure) {
    const known = readDetails(failure);
    super(known.reason ? `${failure.details} (${known.reason})` : failure.details);
    this.name = 'BiomatchError';
    this.code = grpc.status[failure.code]; // 'UNAVAILABLE'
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

// seen: the last change that an answer may have shown. Another node answers once it has that, too.
function unary(client, method, request, timeout, seen = { position: 0 }) {
  const metadata = new grpc.Metadata();
  metadata.set('biomatch-at-least', String(seen.position));
  return new Promise((resolve, reject) => {
    client[method](request, metadata, { deadline: Date.now() + timeout }, (error, answer) => (error ? reject(error) : resolve(answer)))
      .on('status', (status) => {
        seen.position = Math.max(seen.position, Number(status.metadata.get('biomatch-position')[0] ?? 0));
      });
  });
}

// files: the paths of the CA, the private key and the certificate.
function connect(targets, files) {
  const credentials = grpc.credentials.createSsl(...files.map((file) => readFileSync(file)));
  // An office's http_proxy and https_proxy are for the web. Only grpc_proxy is meant for these calls.
  const options = { ...OPTIONS, 'grpc.enable_http_proxy': process.env.grpc_proxy ? 1 : 0 };
  return new Map(targets.map((target) => [target, new Map([
    ...SERVICES.map((name) => [name, new api.biomatch.v1[name](target, credentials, options)]),
    ['Health', new api.grpc.health.v1.Health(target, credentials, options)]])]));
}

function disconnect(servers) {
  for (const server of servers.values())
    for (const client of server.values())
      client.close();
}

const stampOf = (files) => files.map((file) => statSync(file)).map(({ ino, size, ctimeMs }) => [ino, size, ctimeMs]).join();

// Whether the key is the certificate's. Throws where a file cannot be read.
function fit(files) {
  const [ca, key, cert] = files.map((file) => readFileSync(file));
  return new X509Certificate(ca) && new X509Certificate(cert).checkPrivateKey(createPrivateKey(key));
}

// One service at several addresses. Every call of the service is a method: await client.Verify({ ... }).
class Client {
  #targets;
  #files;
  #stamp;
  #servers; // by address
  #closed = false;
  #chosen = new Map(); // the address that serves, by gRPC service
  #seen = { position: 0 };
  #oneTry;
  #allTries;

  // targets: "host:port", the nearest first, as a list or with commas; ca, cert, key: paths of PEM files, which are
  // read again when they change.
  constructor(targets, { ca, cert, key, oneTry = 5000, allTries = 15000 }) {
    this.#oneTry = oneTry;
    this.#allTries = allTries;
    this.#targets = [targets].flat().join().split(',');
    this.#files = [ca, key, cert];
    this.#stamp = stampOf(this.#files);
    this.#servers = connect(this.#targets, this.#files);
  }

  close() {
    this.#closed = true;
    disconnect(this.#servers);
  }

  // Uses changed files once they fit each other. Running calls keep their connections.
  #renew() {
    const former = this.#servers;
    try {
      const stamp = stampOf(this.#files);
      if (this.#closed || stamp === this.#stamp || !fit(this.#files))
        return;
      this.#servers = connect(this.#targets, this.#files);
      this.#stamp = stamp;
    } catch {
      return; // a renewal is half done
    }
    setTimeout(disconnect, this.#allTries, former).unref();
  }

  // Repeats the request until it is answered, cannot be answered, or the time is over.
  async call(service, method, request) {
    const end = Date.now() + this.#allTries;
    let elsewhere = this.#targets.length > 1; // another address may answer at once
    for (let pause = 200; ;) {
      try {
        return await this.#once(service, method, request, Math.min(this.#oneTry, end - Date.now()));
      } catch (failure) {
        const error = new BiomatchError(failure);
        pause = Math.max(Math.min(pause * 2, 5000), error.retryAfter);
        let wait = pause * (1 + Math.random() / 2); // so that a hall full of kiosks does not come back as one
        if (elsewhere && !error.retryAfter) {
          wait = 0;
          elsewhere = false;
        }
        if (!error.retryable || Date.now() + wait > end) {
          if (error.reason === 'POSITION_NOT_REACHED')
            this.#seen.position = 0; // the service may have been restored from before it
          throw error;
        }
        await sleep(wait);
      }
    }
  }

  // Sends the frames of an iterable, which may be asynchronous, and yields every response as it comes. It is not
  // repeated: after an error, passages without an answer get none, and the lane calls Walk again.
  async* Walk(frames) {
    this.#renew();
    const stream = this.#servers.get(await this.#choose('LaneService')).get('LaneService').Walk();
    const source = Readable.from(frames).on('error', (error) => stream.destroy(error));
    source.pipe(stream);
    try {
      yield* stream;
    } catch (failure) {
      throw failure.metadata ? new BiomatchError(failure) : failure;
    } finally {
      source.destroy();
      stream.on('error', () => {}).cancel();
    }
  }

  async #once(service, method, request, timeout) {
    this.#renew();
    const target = this.#chosen.get(service) ?? await this.#choose(service);
    try {
      const answer = await unary(this.#servers.get(target).get(service), method, request, timeout, this.#seen);
      this.#chosen.set(service, target);
      return answer;
    } catch (failure) {
      this.#chosen.delete(service); // ask for health again before the next call
      throw failure;
    }
  }

  // The first address whose health says that it serves.
  async #choose(service) {
    for (const target of this.#targets.length > 1 ? this.#targets : []) {
      const server = this.#servers.get(target);
      const health = await unary(server.get('Health'), 'Check', { service: `biomatch.v1.${service}` }, 1000).catch(() => null);
      if (health?.status === 'SERVING')
        return target;
    }
    return this.#targets[0]; // whose own error then says what is wrong
  }
}

for (const service of SERVICES) {
  for (const [method, { requestType, responseStream }] of Object.entries(api.biomatch.v1[service].service)) {
    if (responseStream)
      continue;
    const isWrite = requestType.type.field.some(({ name }) => name === 'request_id');
    // A write without a name gets one here, so that its repeats cannot write twice.
    Client.prototype[method] = function call(request) {
      return this.call(service, method, isWrite && !request.request_id ? { ...request, request_id: randomUUID() } : request);
    };
  }
}

// The probe or reference of one picture: a path, or the bytes of a file.
const picture = (source) => ({ image: { data: typeof source === 'string' ? readFileSync(source) : source } });

module.exports = { BiomatchError, Client, picture };
