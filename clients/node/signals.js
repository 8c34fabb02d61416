// The AbortSignal of a call.
'use strict';

/** @type {WeakMap<AbortSignal, Set<() => void>>} Calls that share a signal share a listener, since Node warns of more than ten. */
const waiting = new WeakMap();

/** @this {AbortSignal} */
function stopAll() {
  waiting.get(this)?.forEach((stop) => stop());
}

/**
 * Calls stop when the signal aborts, or at once if it has aborted.
 * @param {AbortSignal | undefined} signal
 * @param {() => void} stop
 * @returns {() => void} ends the watch
 */
function onAbort(signal, stop) {
  if (!signal)
    return () => {};
  const stops = waiting.get(signal) ?? new Set();
  waiting.set(signal, stops.add(stop));
  signal.addEventListener('abort', stopAll);
  if (signal.aborted)
    stop();
  return () => {
    if (stops.delete(stop) && !stops.size)
      signal.removeEventListener('abort', stopAll);
  };
}

/** @type {(milliseconds: number, signal?: AbortSignal) => Promise<void>} It rejects with the signal's reason. */
async function sleep(milliseconds, signal) {
  let timer, unwatch = () => {};
  await new Promise((resolve) => {
    timer = setTimeout(resolve, milliseconds);
    unwatch = onAbort(signal, () => resolve(undefined));
  });
  clearTimeout(timer);
  unwatch();
  signal?.throwIfAborted();
}

/**
 * Returns the signal of a call's options. It refuses the other options and the callback of gRPC's own methods.
 * @type {(method: string, options: any) => AbortSignal | undefined}
 */
function signalOf(method, options) {
  if (Object(options) !== options) // the index that Array.map passes does no harm
    return undefined;
  const { signal, ...others } = options;
  if (typeof options === 'function' || 'aborted' in options || Object.values(others).some((value) => value !== undefined))
    throw new TypeError(`${method} has no options but { signal }, and no callback; put fields into the request, and times into the client's options`);
  if (signal !== undefined && signal !== null && typeof signal.throwIfAborted !== 'function')
    throw new TypeError(`the signal of ${method} must be an AbortSignal, such as controller.signal`);
  return signal ?? undefined;
}

module.exports = { onAbort, signalOf, sleep };
