// One stream: its source, its window, and its limit on silence.
'use strict';

const { grpc } = require('./api');
const { onAbort } = require('./signals');

const FIRST_WINDOW = 8;
const LONGEST_TIMER = 2 ** 31 - 1;

/**
 * @typedef {{ frame?: object, window?: number }} Response
 * @typedef {Iterator<unknown> | AsyncIterator<unknown>} Source
 */

/** Its cause is what the source has thrown, which must not be taken for an error of the service. */
class SourceError extends Error {}

class Stream {
  #method;
  #call;
  #silence;
  #window;
  #unanswered = 0;
  #allSent = false;
  #reading = true;
  #over = false;
  /** @type {NodeJS.Timeout | undefined} */
  #timer;
  /** @type {Error | undefined} why this side has cancelled the call */
  #failure;
  /** @type {(value?: unknown) => void} wakes a request that waits for room in the window */
  #wake = () => {};

  /**
   * @param {string} method
   * @param {import('@grpc/grpc-js').ClientDuplexStream<Buffer, Response>} call
   * @param {number} silence milliseconds
   */
  constructor(method, call, silence) {
    this.#method = method;
    this.#call = call.on('error', () => {}); // nobody reads the error of a call that the caller has left
    this.#silence = Math.min(silence, LONGEST_TIMER);
    this.#window = method === 'BulkEnrol' ? FIRST_WINDOW : Infinity;
  }

  /**
   * Yields the responses. Throws a SourceError, or an error with gRPC's code and details.
   * @param {Source} source
   * @param {(request: unknown) => Buffer} pack
   * @param {AbortSignal} [signal] cancels the stream, also while the caller is busy with a response
   * @returns {AsyncGenerator<Response>}
   */
  async* run(source, pack, signal) {
    const unwatch = onAbort(signal, () => this.#cancel(new Error('the stream was aborted')));
    this.#feed(source, pack).catch((cause) => this.#cancel(new SourceError('', { cause })));
    try {
      for await (const response of this.#call) {
        signal?.throwIfAborted();
        if (this.#method !== 'Walk' || response.frame)
          this.#unanswered--;
        this.#window = response.window || this.#window;
        this.#reading = false;
        this.#update();
        yield response;
        signal?.throwIfAborted();
        this.#reading = true;
        this.#update();
      }
    } catch (failure) {
      this.#failure ??= /** @type {Error} */ (failure);
    } finally {
      unwatch();
      this.#cancel();
      // A source that waits for its camera cannot end now, so nobody waits for it or for its error.
      Promise.resolve().then(() => source.return?.()).catch(() => {});
    }
    if (this.#failure)
      throw this.#failure;
  }

  /** @param {Source} source @param {(request: unknown) => Buffer} pack */
  async #feed(source, pack) {
    for (let next; !this.#over && !(next = await source.next()).done;) {
      const request = pack(await next.value);
      while (!this.#over && this.#unanswered >= this.#window)
        await new Promise((resolve) => { this.#wake = resolve; });
      if (this.#over)
        return;
      this.#unanswered++;
      this.#update();
      await new Promise((resolve) => this.#call.write(request, resolve));
    }
    this.#allSent = true;
    this.#update();
    if (!this.#over)
      this.#call.end();
  }

  /** Silence counts only while the caller waits for a response that the service owes. */
  #update() {
    if (!this.#over && this.#reading && (this.#unanswered > 0 || this.#allSent)) {
      this.#timer ??= setTimeout(() => this.#cancel(Object.assign(new Error(), { code: grpc.status.DEADLINE_EXCEEDED,
        details: `the service has not answered for ${this.#silence / 1000} s; open another stream` })), this.#silence);
    } else {
      clearTimeout(this.#timer);
      this.#timer = undefined;
    }
    this.#wake();
  }

  /** @param {Error} [failure] */
  #cancel(failure) {
    this.#failure ??= failure;
    this.#over = true;
    this.#update();
    this.#call.cancel();
  }
}

module.exports = { LONGEST_TIMER, SourceError, Stream };
