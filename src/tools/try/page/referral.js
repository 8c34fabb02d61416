// A referral at the gate: it waits for the verdict, which the user gives on the officers' page.
import { hasPortrait, lackPortraits } from './people.js';
import { GO_ON, MATCH, NO_MATCH, WAIT_FOR_CASE, awaitCase } from './service.js';
import { make } from './view.js';
import { reason } from './words.js';

const OPEN = 1, EXPIRED = 4;
/** The end of a case that is erased. */
const GONE = { state: 0, finding: 0, next: { step: 0 } };
/**
 * By the numbers of biomatch.v1.CaseFinding.
 * @type {Record<number, string>}
 */
const FINDINGS = {
  1: 'The officer found that this is the same person.',
  2: 'The officer found that this is another person.',
  3: 'The officer could not decide.',
  4: 'The officer sends this person to a counter.',
  5: 'The officer has turned this person away.',
  6: 'The officer found a print, a screen or a mask.',
};

const deskLink = () => Object.assign(make('a', '', 'Decide it on the officers’ page'),
  { href: `officers/#${sessionStorage.getItem('secret')}`, target: '_blank' });

/** @type {(news: CaseNews) => string} */
const ending = ({ state, finding }) => FINDINGS[finding] ?? (state === EXPIRED ? 'No officer decided in time.' : 'The case is closed.');

/**
 * The tab's storage outlives a reload. It has the case's id and the answer, but no picture.
 * @type {() => Referral | null}
 */
export const waitingReferral = () => JSON.parse(sessionStorage.getItem('referral') ?? 'null');
export const dropReferral = () => sessionStorage.removeItem('referral');

/**
 * Shows each state of a case, until it ends or another attempt uses the card.
 * @type {(verdict: import('./view.js').Verdict, referral: Referral) => Promise<void>}
 */
export async function awaitOfficer(verdict, referral) {
  const { name, purpose, answer } = referral;
  sessionStorage.setItem('referral', JSON.stringify(referral));
  const isPictured = await verdict.awaits(hasPortrait(name));
  if (isPictured === undefined)
    return;
  /** @type {CaseNews | undefined} */
  let news = { state: OPEN, finding: 0, next: { step: WAIT_FOR_CASE } };
  let shown = 0;
  while (news?.next.step === WAIT_FOR_CASE) {
    if (news.state !== shown) {
      shown = news.state;
      verdict.show(shown === OPEN ? 'Waiting for an officer' : 'An officer is looking', answer.reason ? reason(answer) : 'The face does not match.', answer);
      verdict.card.append(deskLink(), make('p', 'note warn', isPictured ? '' : lackPortraits([name])));
    }
    news = await verdict.awaits(awaitCase(purpose, answer.caseId, shown)
      .catch((error) => error.reason === 'CASE_UNKNOWN' ? GONE : Promise.reject(error)), false);
  }
  if (!news)
    return;
  dropReferral();
  if (news.next.step === GO_ON)
    verdict.show('The gate opens', ending(news), { decision: MATCH, reason: 0 });
  else
    verdict.show('The gate stays shut', ending(news), { decision: NO_MATCH, reason: 0 });
}
