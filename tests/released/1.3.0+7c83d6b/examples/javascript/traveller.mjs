#!/usr/bin/env node
// An endpoint of biomatchd: enrols a traveller, then verifies captures until there is a decision.
// If a referral opens a case, it waits for the verdict: SAME is a match, and DIFFERENT is none.
//
//     traveller.mjs TARGETS CA ENDPOINT PURPOSE GALLERY SUBJECT REFERENCE CAPTURE...
//
// TARGETS    addresses separated by commas, the nearest first
// CA         the CAs that sign the service's certificates, PEM
// ENDPOINT   ENDPOINT.pem and ENDPOINT.key are this endpoint's certificate and its key
// REFERENCE  the picture to enrol
// CAPTURE    a picture from the camera; the next one is used where the service asks for another picture
//
// Exits with 0 for a match, 2 for no match, 3 where an officer decides. Every other status means that nothing was decided:
// 1 is the status of a crash, and must not be taken for an answer.
import { randomUUID } from 'node:crypto';
import biomatch from 'biomatch';

// What the person in front of the camera can correct. Every other reason is for an officer.
const RETAKE = {
  NO_FACE: 'look into the camera',
  SEVERAL_FACES: 'one person at a time',
  FACE_TOO_SMALL: 'come closer',
  FACE_INCOMPLETE: 'stand in the middle',
  LOW_QUALITY: 'hold still, face the camera, mind the light',
  FRAMES_DIFFER: 'one person at a time',
};

// The proof that the answer is in the audit log, as `biomatch audit prove` reads it. Keep it with the case.
function receipt({ receipt: entry }) {
  if (!entry || entry.sequence === '0' || entry.hash.length !== 32) throw new Error('an answer without a receipt');
  return `${entry.sequence}:${entry.hash.toString('hex')}`;
}

// The name of a reason; the number of one that is newer than the client, which is for an officer, too.
const nameOf = (reason) => String(reason).replace('REASON_', '');

async function enrol(client, purpose, gallery, subject, path) {
  // The client repeats the request under this id, so the first answer counts.
  // After 24 hours the id is forgotten, but the service finds the encounter of this name.
  const id = randomUUID();
  try {
    const answer = await client.Enrol({ purpose, request_id: id, gallery, subject_id: subject,
      encounter: { encounter_id: id }, reference: biomatch.picture(path) });
    const outcome = answer.outcome.replace('ENROL_OUTCOME_', '');
    console.log('enrolled', outcome, ...(answer.reason === 'REASON_UNSPECIFIED' ? [] : [nameOf(answer.reason)]), receipt(answer));
  } catch (error) {
    if (error.reason !== 'ALREADY_EXISTS') throw error;
    console.log('enrolled before');
  }
}

// The exit status of the first decision that is not a request for another picture.
async function verify(client, purpose, gallery, subject, captures) {
  let answer;
  for (const path of captures) {
    answer = await client.Verify({ purpose, gallery, subject_id: subject, probe: biomatch.picture(path) });
    const decision = answer.decision.replace('DECISION_', '');
    if (decision !== 'REFER') {
      console.log('verified', decision, receipt(answer));
      if (answer.case_id) break; // a NO_MATCH on the third try
      return { MATCH: 0, NO_MATCH: 2 }[decision] ?? 4;
    }
    const reason = nameOf(answer.reason);
    console.log('verified', decision, reason, receipt(answer));
    if (!RETAKE[reason]) break;
    console.log(RETAKE[reason]);
  }
  console.log('an officer decides');
  return answer.case_id ? awaitOfficer(client, purpose, answer.case_id) : 3;
}

// Only SAME opens the gate. After any other end of the case, an officer comes.
async function awaitOfficer(client, purpose, caseId) {
  const verdict = await client.awaitVerdict(purpose, caseId, 900_000);
  const finding = String(verdict.finding).replace('CASE_FINDING_', '');
  if (finding !== 'SAME' && finding !== 'DIFFERENT') return 3;
  console.log('verdict', finding, receipt(verdict));
  return finding === 'SAME' ? 0 : 2;
}

async function main(targets, ca, endpoint, purpose, gallery, subject, reference, ...captures) {
  const client = new biomatch.Client(targets, { ca, cert: `${endpoint}.pem`, key: `${endpoint}.key` });
  try {
    await enrol(client, purpose, gallery, subject, reference);
    return await verify(client, purpose, gallery, subject, captures);
  } catch (error) {
    if (!(error instanceof biomatch.BiomatchError)) throw error;
    // Never to be taken for NO_MATCH: the gate stays shut and an officer comes.
    console.error('fault', error.code, error.reason || '-', error.field || '-', error.message);
    return 4;
  } finally {
    client.close();
  }
}

if (process.argv.length < 10) {
  console.error('traveller.mjs TARGETS CA ENDPOINT PURPOSE GALLERY SUBJECT REFERENCE CAPTURE...');
  process.exitCode = 64;
} else {
  process.exitCode = await main(...process.argv.slice(2));
}
