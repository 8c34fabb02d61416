// Calls of the service in JSON, by the Connect protocol. This is no module, so that `biomatch try` can replace transmit.
/* oxlint-disable no-unused-vars -- the page's other scripts use these names */
'use strict';

const PATIENCE_MS = 15000;
// A request with a picture gets the time to send it at 100 kB/s.
const BYTES_PER_MS = 100;

/** Why a call failed. Without a reason the service was not reached, or its answer did not arrive. */
class CallError extends Error {
  constructor(message = '', reason = '', code = '') {
    super(message);
    this.reason = reason;
    this.code = code;
    /** True if an earlier try of a write has lost its answer, and this failure says nothing about that try. */
    this.mayBeRecorded = false;
  }
}

/** @type {(base64?: string) => Uint8Array<ArrayBuffer>} */
function binary(base64 = '') {
  const text = atob(base64);
  return new Uint8Array(text.length).map((_, i) => text.charCodeAt(i));
}

/** @type {(error: { code: string, message: string, details?: { type: string, debug?: { reason?: string } }[] }) => CallError} */
const refusalOf = ({ code, message, details }) => new CallError(message || code,
  details?.find(({ type }) => type === 'google.rpc.ErrorInfo')?.debug?.reason ?? `STATUS_${code}`, code);

/** @type {(error: Error) => Promise<never>} */
const unanswered = ({ message }) => Promise.reject(new CallError(message));

/** @type {<T>(path: string, request: object) => Promise<T>} */
async function transmit(path, request) {
  const body = JSON.stringify(request), patienceMs = PATIENCE_MS + Math.floor(body.length / BYTES_PER_MS);
  const response = await fetch(path, {
    method: 'POST', body, cache: 'no-store', signal: AbortSignal.timeout(patienceMs),
    headers: { 'content-type': 'application/json', 'connect-protocol-version': '1', 'connect-timeout-ms': String(patienceMs) },
  }).catch(unanswered);
  const answer = await response.json().catch(unanswered);
  if (!response.ok)
    throw refusalOf(answer);
  return answer;
}
