// Findings and errors as plain sentences.

/**
 * By the numbers of biomatch.v1.Reason.
 * @type {Record<number, string>}
 */
const FINDINGS = {
  1: 'No face was found.',
  2: 'There is more than one face.',
  3: 'The face is too small.',
  4: 'This person is not enrolled.',
  5: 'The enrolment has expired.',
  6: 'A part of the face is outside the picture.',
  12: 'The score is too close to the threshold.',
  13: 'The model cannot read this face. It may be blurred, covered, turned or badly lit.',
  14: 'Another person looks the same.',
  19: 'The camera repeats one picture.',
  23: 'An officer has lately found against this name, so every gate refers it for five minutes.',
};
/** @type {Record<string, string>} */
const ERRORS = {
  IMAGE_FORMAT: 'This file is not a picture. Use JPEG, PNG, HEIC, AVIF, WebP, TIFF, JPEG 2000, BMP or GIF.',
  IMAGE_TRUNCATED: 'The file is incomplete. Copy it again.',
  IMAGE_CORRUPT: 'The picture is damaged. Use another one.',
  TARGET_UNSUPPORTED: 'The model is not calibrated for so strict a search of so many faces. Choose a more lenient rate.',
  NotFoundError: 'The file has been moved or deleted.',
  NotReadableError: 'The file cannot be read. Choose it again.',
};

/** @type {(n: number) => string} */
export const number = (n) => n.toLocaleString('en');
/** @type {(n: number, thing: string) => string} */
export const count = (n, thing) => `${number(n)} ${thing}${n === 1 ? '' : 's'}`;
/** @type {(text: string) => string} */
export const sentence = (text) => text && text[0].toUpperCase() + text.slice(1).replace(/\.?$/, '.');
/** @type {(finding: Finding) => string} */
export const reason = (finding) => FINDINGS[finding.reason] ?? 'The face was not seen well enough.';
/** @type {(finding: Finding) => string} */
export const hint = (finding) => sentence(finding.hint?.texts[0]?.text ?? '');

/** @type {(error: unknown) => string} */
export function explain(error) {
  if (!(error instanceof Error))
    return String(error);
  return ERRORS[error instanceof CallError ? error.reason : error.name] ?? sentence(error.message);
}
