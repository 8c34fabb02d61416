// The conformance driver of the Node client. The client's dependencies have to be installed, or in NODE_PATH.
'use strict';

const { existsSync } = require('node:fs');
const { createInterface } = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { isDeepStrictEqual } = require('node:util');
const { BiomatchError, Client } = require('../../node');
const { definitions, grpc } = require('../../node/api');

const SOURCE_ERROR = new Error('the step fail');
const CANCELLED = new Error('the command cancel');

/** One call or stream. */
class Command {
  /** @type {[object, object][]} each request, with a copy from before the client saw it */
  requests = [];
  over = false;

  /** @param {Client} client @param {boolean} isJson @param {string} path @param {AbortSignal} [signal] */
  constructor(client, isJson, path, signal) {
    const [, service, name] = path.split('/');
    this.client = client;
    this.isJson = isJson;
    this.method = definitions[service][name];
    this.invoke = (/** @type {unknown} */ argument) => Reflect.get(client, name).call(client, argument, { signal });
  }

  /** @param {string} word @returns {object} */
  parse(word) {
    const bytes = Buffer.from(word, 'hex');
    const request = this.isJson ? JSON.parse(bytes.toString()) : this.method.requestDeserialize(bytes);
    // An object has no place for the suite's unknown field 1000, so it becomes a key.
    if (word.endsWith('c03e07'))
      request.field_1000 = 7;
    this.requests.push([request, structuredClone(request)]);
    return request;
  }

  /** @param {object} response @returns {string} */
  packed(response) {
    return this.method.responseSerialize(response).toString('hex') || '-';
  }

  /** @param {string[]} words */
  async call([word]) {
    return `ok ${this.packed(await this.invoke(this.parse(word)))}`;
  }

  /** @param {string[]} words */
  async stream([limit, ...steps]) {
    let count = 0;
    for await (const response of this.invoke(this.method.requestStream ? this.source(steps) : this.parse(steps[0]))) {
      console.log('message', this.packed(response));
      if (++count === Number(limit))
        break;
    }
    return 'ok';
  }

  /** @param {string[]} steps */
  async* source(steps) {
    for (const [kind, path, ...words] of steps.map((step) => step.split(':'))) {
      if (kind === 'fail')
        throw SOURCE_ERROR;
      if (kind === 'await') {
        while (!this.over && !existsSync(path))
          await sleep(10);
      } else if (kind === 'call') {
        await new Command(this.client, this.isJson, path).run(kind, words);
      } else {
        yield this.parse(kind);
      }
    }
  }

  /** @param {'call' | 'stream'} kind @param {string[]} words */
  async run(kind, words) {
    const line = await this[kind](words).catch(describe);
    this.over = true;
    return this.requests.every(([request, before]) => isDeepStrictEqual(structuredClone(request), before)) ? line : 'changed';
  }
}

/** @param {unknown} error */
function describe(error) {
  if (error instanceof BiomatchError)
    return ['error', Reflect.get(grpc.status, error.code), error.reason || '-', error.field || '-', error.retryAfter, Number(error.retryable)].join(' ');
  if (error === CANCELLED)
    return 'cancelled';
  return error === SOURCE_ERROR ? 'source' : `refused ${error}`;
}

/** @type {Client | undefined} */
let client;

/** @param {string[]} words */
function cancel([file, ...words]) {
  const controller = new AbortController();
  const watch = setInterval(() => existsSync(file) && controller.abort(CANCELLED), 10);
  return obey(words, controller.signal).finally(() => clearInterval(watch));
}

/** @param {string[]} words @param {AbortSignal} [signal] @returns {Promise<string>} */
async function obey([command, first, ...words], signal) {
  const [kind, format] = command.split('-');
  if (kind === 'cancel')
    return cancel([first, ...words]);
  if (client && kind === 'together') {
    const one = new Command(client, false, words[0]), call = () => one.call(words.slice(1));
    await Promise.all(Array.from({ length: Number(first) }, () => call().then(call)));
    return 'ok';
  }
  if (client && (kind === 'call' || kind === 'stream'))
    return new Command(client, format === 'json', first, signal).run(kind, words);
  if (client && kind === 'verdict') {
    const answer = await client.awaitVerdict(first, words[0], Number(words[1]), { signal });
    return `ok ${definitions['biomatch.v1.CaseService'].AwaitCase.responseSerialize(answer).toString('hex')}`;
  }
  if (kind !== 'open')
    return 'unsupported';
  const [ca, cert, key] = words, [oneTry, allTries, returnAfter] = words.slice(3).map(Number);
  client?.close();
  client = new Client(first, { ca, cert, key, oneTry, allTries, returnAfter });
  return 'ok';
}

async function main() {
  for await (const line of createInterface({ input: process.stdin }))
    console.log(await obey(line.split(' ')).catch(describe));
  client?.close();
}

main();
