// One sentence for each event in a person's history.
import { t } from './language.js';
import { findingText, moment, place, reasonText, refusalText } from './words.js';

/** @typedef {Record<string, English | undefined>} Phrases */

/** @type {Phrases} The hint that the traveller got shows what was wrong with the picture. */
const FAULTS = {
  HINT_KIND_COME_CLOSER: 'too far away',
  HINT_KIND_STEP_BACK: 'too close',
  HINT_KIND_MOVE_LEFT: 'off centre',
  HINT_KIND_MOVE_RIGHT: 'off centre',
  HINT_KIND_MOVE_UP: 'off centre',
  HINT_KIND_MOVE_DOWN: 'off centre',
  HINT_KIND_TURN_LEFT: 'head turned',
  HINT_KIND_TURN_RIGHT: 'head turned',
  HINT_KIND_LOOK_UP: 'head tilted',
  HINT_KIND_LOOK_DOWN: 'head tilted',
  HINT_KIND_HEAD_STRAIGHT: 'head tilted',
  HINT_KIND_HOLD_STILL: 'blurred',
  HINT_KIND_MORE_LIGHT: 'too dark',
  HINT_KIND_LESS_LIGHT: 'too bright',
  HINT_KIND_UNCOVER_EYES: 'eyes covered',
  HINT_KIND_UNCOVER_FACE: 'face covered',
  HINT_KIND_CLOSE_MOUTH: 'mouth open',
};

/** @type {Phrases} */
const FAILURES = {
  IMAGE_TRUNCATED: 'the picture arrived incomplete',
  IMAGE_CORRUPT: 'the picture was damaged',
  IMAGE_FORMAT: 'the file was not a known kind of picture',
  IMAGE_TOO_LARGE: 'the picture was too large',
  IMAGE_TOO_SMALL: 'the picture was too small',
  ALREADY_EXISTS: 'the picture was stored before',
  DOCUMENT_FACE: 'the picture in the chip could not be read',
  TOO_MANY_FRAMES: 'the device sent too many pictures',
  INVALID_ARGUMENT: 'the device sent an invalid request',
  FIELD_MISSING: 'the device sent an invalid request',
  TEMPLATE_INVALID: 'the device sent an invalid request',
  TEMPLATE_MODEL: 'the device sent an invalid request',
  PURPOSE_DENIED: 'the policy does not allow it',
  PURPOSE_UNKNOWN: 'the policy does not allow it',
  OVERLOADED: 'the service was too busy',
};

/** @type {Phrases} */
const GAPS = {
  HISTORY_GAP_OTHER_NODES: 'Calls that another server has answered may be missing.',
  HISTORY_GAP_ARCHIVED: 'Events before {0} are archived. Ask an auditor.',
  HISTORY_GAP_ERASED: 'A record of this id was erased or merged. Its earlier events are not listed.',
  HISTORY_GAP_RESTORED: 'A backup was restored, so some events may be missing.',
  HISTORY_GAP_DAMAGED: 'An entry of the log is damaged. It may be about this person.',
  HISTORY_GAP_FORMER_IDS: 'The events of some former ids are not listed.',
};

/** @type {(gap: string, logBeginsAt: Time) => string} */
export const gapText = (gap, logBeginsAt) => t(GAPS[gap] ?? 'Some events may be missing.', moment(logBeginsAt));

/** @type {(text: string) => string} Makes a heading or a sentence of the page fit into another sentence. */
const clause = (text) => text.replace(/^./, (first) => first.toLowerCase()).replace(/[.。]$/, '');

/** @type {(event: PersonEvent) => string} */
function cause({ outcome, reason = outcome ?? '', hint = 'HINT_KIND_UNSPECIFIED' }) {
  const failure = FAILURES[reason], fault = FAULTS[hint], name = `REASON_${reason}`;
  const known = failure ? t(failure) : REASONS[name] ? reasonText({ reason: name }) : refusalText(reason);
  const text = known ? clause(known) : t('the service reported {0}', reason);
  return fault ? t('{0} ({1})', text, t(fault)) : text;
}

/** @type {(event: PersonEvent) => string} */
function verdictText({ officer, outcome, method }) {
  if (!outcome)
    return t('{0} gave a finding, which is hidden until a second officer has decided.', officer);
  return t(method === 'ReviewCase' ? '{0} reviewed the case and found: {1}.' : '{0} examined the case and found: {1}.',
    officer, clause(findingText(`CASE_FINDING_${outcome}`)));
}

/** @type {(event: PersonEvent) => string} */
export function eventText(event) {
  const { kind, outcome, officer } = event, where = place(event.endpoint);
  switch (kind) {
  case 'HISTORY_KIND_DECISION':
    if (outcome === 'MATCH')
      return t('The face matched at {0}.', where);
    return outcome === 'NO_MATCH' ? t('The face did not match at {0}.', where) : t('The person was not cleared at {0}: {1}.', where, cause(event));
  case 'HISTORY_KIND_FAILURE':
    return t('A request from {0} failed: {1}.', where, cause(event));
  case 'HISTORY_KIND_VERDICT':
    return verdictText(event);
  case 'HISTORY_KIND_ENROLMENT':
    return outcome === 'CREATED' || outcome === 'DONE' ? t('A face was enrolled at {0}.', where) : t('A face was not enrolled at {0}: {1}.', where, cause(event));
  case 'HISTORY_KIND_REFERRAL_LIFTED':
    return t('{0} lifted the referral.', officer);
  case 'HISTORY_KIND_CASE_CLOSED':
    return t('The case was closed without a verdict.');
  case 'HISTORY_KIND_MERGE':
    return t('Another record was merged into this one.');
  default:
    return t('{0}: {1}', event.method, outcome);
  }
}
