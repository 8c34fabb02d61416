#!/usr/bin/env node
// A gate, or with a DOCUMENT an arrival counter. docs/integrate.md#programs-to-start-from explains the arguments.
// Exits with 0 if the traveller may go on. After any other status, an officer has to come.
import biomatch from 'biomatch';

const [targets, ca, endpoint, purpose, gallery, subject, born, document, ...captures] = process.argv.slice(2);
if (!captures.length) {
  console.error('gate.mjs TARGETS CA ENDPOINT PURPOSE GALLERY SUBJECT BORN DOCUMENT|- CAPTURE...');
  process.exit(64);
}
const client = new biomatch.Client(targets, { ca, cert: `${endpoint}.pem`, key: `${endpoint}.key` });
const traveller = { purpose, gallery, subject_id: subject, age: { date_of_birth: born } };

/** @param {typeof verify | typeof arrive} ask */
async function mayGoOn(ask) {
  for (const capture of captures) {
    let next = record(await ask(capture));
    if (next?.step === 'STEP_WAIT_FOR_CASE') {
      console.log('wait for the officer');
      next = record(await client.awaitVerdict(purpose, next.case_id, 900_000));
    }
    if (next?.step !== 'STEP_CAPTURE_AGAIN')
      return next?.step === 'STEP_GO_ON'; // An unset or unknown step means an officer.
    console.log(next.text);
  }
  return false;
}

/** @param {string} capture */
function verify(capture) {
  return client.Verify({ ...traveller, probe: biomatch.picture(capture) });
}

/**
 * Stores the capture if it matches the document. With a chip, send dg2, sod and dg1 in place of the picture.
 * @param {string} capture
 */
function arrive(capture) {
  return client.Enrol({ ...traveller, reference: biomatch.picture(capture), document: { picture: biomatch.picture(document) } });
}

/**
 * Keeps the receipt, as `biomatch audit prove` reads it, and returns the next step.
 * @param {Pick<biomatch.VerifyResponse, 'receipt' | 'next'>} answer
 */
function record({ receipt, next }) {
  if (receipt)
    console.log(`receipt ${receipt.sequence}:${receipt.hash.toString('hex')}`);
  return next;
}

try {
  const passed = await mayGoOn(document === '-' ? verify : arrive);
  console.log(passed ? 'go on' : 'call an officer');
  process.exitCode = passed ? 0 : 3;
} catch (error) { // Nothing was decided.
  if (!(error instanceof biomatch.BiomatchError))
    throw error;
  console.error('fault', error.code, error.reason || '-', error.field || '-', error.message);
  process.exitCode = 4;
} finally {
  client.close();
}
