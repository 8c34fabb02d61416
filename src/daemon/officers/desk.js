// Who works here, what the workplace may do, and calls in their name.
import { watch } from './connection.js';
import { METHODS, asCase } from './messages.js';

/** @type {{ officer?: Officer, casework?: Rights, registrar?: Rights, history: Rights[], site: string }} */
export const desk = { history: [], site: '' };

/** @type {(error: unknown) => string} Returns '' if the service did not answer. */
export const reasonOf = (error) => (error instanceof CallError ? error.reason : '');

/** @type {(...reasons: string[]) => (error: unknown) => undefined} Makes a handler that accepts only these refusals. */
export const except = (...reasons) => (error) => {
  if (!reasons.includes(reasonOf(error)))
    throw error;
};

/** @type {<M extends keyof Methods>(method: M, request: Asked<M>) => Promise<Answer<M>>} */
export const call = (method, request) => watch(transmit(`/biomatch.v1.${METHODS[method][0]}Service/${method}`, request));

/**
 * Calls under a purpose, for the officer. A write goes through write.js. If the service no longer accepts the officer, the page
 * gets the event `unknown`, once the caller has dealt with the refusal.
 * @type {<M extends keyof Methods>(rights: Rights | undefined, method: M, request: Asked<M>) => Promise<Answer<M>>}
 */
export async function ask(rights, method, request) {
  const { officer } = desk, session = sessionStorage.getItem('session');
  const stated = officer && !officer.authenticatedBy ? { officer: officer.name, rank: officer.rank } : {};
  const known = { purpose: rights?.purpose, session, requestId: undefined, ...stated };
  try {
    return await call(method, { ...Object.fromEntries(METHODS[method][1].map((name) => [name, known[name]])), ...request });
  } catch (error) {
    // A typed name that only the registrar's purpose refuses is still good for cases.
    const isRefused = /^OFFICER_(UNKNOWN|STATED)$/.test(reasonOf(error)) && (session || (stated.officer && rights === desk.casework));
    if (isRefused && officer)
      setTimeout(() => officer === desk.officer && dispatchEvent(new Event('unknown')));
    throw error;
  }
}

/** @type {<P extends { nextPageToken?: string }>(fetchPage: (pageToken: string) => Promise<P>) => Promise<P[]>} */
export async function allPages(fetchPage) {
  const pages = [];
  let token = '';
  do {
    const page = await fetchPage(token);
    pages.push(page);
    token = page.nextPageToken ?? '';
  } while (token);
  return pages;
}

/** @type {(rights: Rights | undefined, subject: Subject) => Promise<Case[]>} */
export const casesOf = async (rights, subject) => (await allPages((pageToken) => ask(rights, 'ListCases', { ...subject, pageToken })))
  .flatMap(({ cases = [] }) => cases.map(asCase));

/** @type {(rights: Rights | undefined, subject: Subject) => Promise<Referral[]>} Leaves out those of galleries that share the id. */
export const referralsOf = async (rights, subject) => (await allPages((pageToken) => ask(rights, 'ListReferrals', { ...subject, pageToken })))
  .flatMap(({ referrals = [] }) => referrals).filter(({ gallery }) => gallery === subject.gallery);

/** @type {(rank?: number) => boolean} Only chooses which buttons are offered; the service decides. */
export const isSeniorTo = (rank = 0) => Boolean(desk.casework && desk.officer
  && (desk.casework.officeOfOne || desk.officer.rank >= (desk.casework.seniorRank || rank + 1)));

/** @type {(operation: string) => boolean} */
export const registrarMay = (operation) => Boolean(desk.registrar?.operations?.includes(operation));
