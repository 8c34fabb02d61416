// Who has recorded what in a case.
import { ask, desk } from './desk.js';
import { t } from './language.js';
import { DECIDED, asCase } from './messages.js';
import { findingText, opinionsOf, person, writeResult } from './words.js';

/** @type {(caseId: string) => Promise<Case | undefined>} Resolves to undefined if the case cannot be read now. */
export const fetchCase = (caseId) => ask(desk.casework, 'GetCase', { caseId }).then(({ found }) => found && asCase(found), () => undefined);

/** @type {(opinion: { officer?: string, officerKey?: string }) => boolean} Only staff ids tell namesakes apart. A key ends with one. */
export function isOwn({ officer, officerKey = '' }) {
  const [, staffId] = officerKey.split('\t');
  return staffId && desk.officer?.staffId ? staffId === desk.officer.staffId : officer === desk.officer?.name;
}

/** @type {(found: Case, seen: Case) => Opinion[]} Returns the opinions that were given since the officer saw the case. */
export const opinionsSince = (found, seen) => opinionsOf(found).filter(({ givenAt }) => !opinionsOf(seen).some((one) => one.givenAt === givenAt));

/** @type {(found: Case, opinion: Opinion, sent?: Work['findings']) => string} The service hides a first finding even from its officer. */
function opinionText(found, opinion, sent) {
  const { officer, finding, candidateFindings = [] } = opinion;
  const findings = finding ? (candidateFindings.length > 1 ? candidateFindings : [finding]) : isOwn(opinion) && sent;
  if (!findings)
    return t('Recorded for {0} by {1}: a finding that is still hidden.', person(found), officer);
  const texts = findings.map((one) => findingText(one, found).toLowerCase());
  return t('Recorded for {0} by {1}: {2}.', person(found), officer,
    texts.length > 1 ? texts.map((text, i) => t('{0} ({1})', text, found.candidates[i])).join(t('; ')) : texts[0]);
}

/** @type {(found: Case, opinions: Opinion[], sent?: Work['findings']) => string} Also says who decides next, but not what became of a write. */
export const opinionsText = (found, opinions, sent) => [...opinions.map((one) => opinionText(found, one, sent)),
  ...opinions.length && found.state !== DECIDED && !found.closedAt
    ? [t(found.opinions.length > 1 ? 'The findings differ, so a senior decides.' : 'A second officer decides next.')] : []].join(' ');

/** @type {(found: Case, opinions: Opinion[]) => string} Returns '' without opinions. */
export const recordedText = (found, opinions) => (opinions.length ? `${opinionsText(found, opinions)} ${writeResult(found)}`.trim() : '');
