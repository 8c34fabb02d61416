// The way to biomatch-try, for its own page and for the officers' page. It is served as the end of calls.js.

/** Moves the secret from the address bar into this tab's storage, which no other port shares. */
function takeSecret() {
  if (/^#[\da-f]+$/.test(location.hash))
    sessionStorage.setItem('secret', location.hash.slice(1));
  history.replaceState(null, '', location.pathname);
}

const trialEnded = () => Promise.reject(new CallError('The trial has ended. Run “biomatch try” again; without --policy, your data is kept.'));

/** @type {(path: string, body?: Blob) => Promise<ArrayBuffer>} */
async function relay(path, body) {
  const headers = { authorization: `Bearer ${sessionStorage.getItem('secret')}` };
  const response = await fetch(path, { method: 'POST', headers, body: await body?.arrayBuffer() }).catch(trialEnded);
  if (!response.ok)
    throw new CallError(await response.text() || 'The trial is busy. Try again.', response.headers.get('biomatch-reason') ?? '');
  return response.arrayBuffer().catch(trialEnded);
}

/**
 * Sends the calls of the officers' page. biomatch-try has the officer's certificate, so the browser needs none.
 * @type {typeof transmit}
 */
const transmitByRelay = async (path, request) => new Response(await relay(`/officers${path}`, new Blob([JSON.stringify(request)]))).json();

takeSecret();
Object.assign(globalThis, { transmit: transmitByRelay });
