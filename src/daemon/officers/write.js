// Every write of the page. If its answer is lost, the page asks until it knows what was recorded.
import { NO_ANSWER, isPassing, showDoubt } from './connection.js';
import { ask, desk } from './desk.js';
import { t } from './language.js';

const PAUSE_MS = 1000;
// A claim ends by itself, so an officer has nothing to check if its fate stays unknown.
const ABOUT_CLAIMS = ['ClaimCase', 'NextCase', 'ReleaseCase'];

/** @type {Map<string, string>} The ids of the requests that may or may not be recorded, by their content. */
const unsettled = new Map();

/**
 * The service looks for a request's earlier answer only if the caller may still make it, and if its subject is still there.
 * So only a refusal about the content shows that no earlier try was recorded.
 * @type {(error: CallError) => boolean}
 */
const provesNothingRecorded = ({ code, reason }) => ['failed_precondition', 'already_exists', 'not_found', 'invalid_argument'].includes(code)
  && !['ANSWER_ERASED', 'CASE_UNKNOWN', 'FOLLOWS_ANOTHER'].includes(reason);

/** @type {(content: string, requestId?: string) => void} Without an id, the request is settled. The mark outlasts a reload. */
function setUnsettled(content, requestId) {
  if (requestId)
    unsettled.set(content, requestId);
  else
    unsettled.delete(content);
  sessionStorage.setItem('unsettled', unsettled.size ? 'yes' : '');
}

/** After a reload and at a sign-out: returns a warning if a write had no answer, and forgets that write. */
export function takeUnsettled() {
  const isUnsettled = sessionStorage.getItem('unsettled');
  sessionStorage.removeItem('unsettled');
  unsettled.clear();
  return isUnsettled ? t('It is not known whether your last change was recorded. Look it up before you repeat it.') : '';
}

/**
 * Sends a write, and after a lost answer sends the same bytes under the same id until the service answers. The service then
 * returns what it has answered before, or makes the write once. So this may take as long as an outage.
 *
 * `look` runs before each repetition. If it resolves to an answer, because it has found the write done, nothing is sent again.
 * A refusal means that nothing was recorded, unless the error has `mayBeRecorded`. The same request then keeps its id.
 * @type {<M extends keyof Methods>(rights: Rights | undefined, method: M, request: Asked<M>,
 *   look?: (losses: number) => Promise<Answer<M> | undefined>) => Promise<Answer<M>>}
 */
export async function write(rights, method, request, look) {
  const { officer } = desk, isChange = !ABOUT_CLAIMS.includes(method), content = JSON.stringify([rights?.purpose, method, request]);
  const wasUnsettled = unsettled.has(content), body = { ...request, requestId: unsettled.get(content) ?? crypto.randomUUID() };
  let mayBeRecorded = false;
  if (isChange)
    setUnsettled(content, body.requestId);
  try {
    for (let losses = 0; ; losses++) {
      try {
        return (losses && await look?.(losses)) || await ask(rights, method, body);
      } catch (error) {
        if (!(error instanceof CallError))
          throw error;
        if (isPassing(error)) {
          showDoubt(body, isChange ? 'No answer has come, so it is not known yet whether this was recorded. The page will send it again until it knows. It counts once.' : NO_ANSWER);
          await new Promise((resolve) => { setTimeout(resolve, losses && PAUSE_MS); });
        }
        // The request must not go out under the next officer's name.
        if (!isPassing(error) || officer !== desk.officer) {
          mayBeRecorded = isChange && (losses > 0 || wasUnsettled || isPassing(error)) && !provesNothingRecorded(error);
          throw Object.assign(error, { mayBeRecorded });
        }
      }
    }
  } finally {
    showDoubt(body);
    if (isChange && !mayBeRecorded)
      setUnsettled(content);
  }
}
