// The messages as service.js reads them.
type Kind = 'text' | 'number' | 'float' | Fields;
interface Fields { [number: number]: [string, Kind | [Kind]] }

/** A request, by the numbers of its fields. */
interface Message { [number: number]: string | number | Blob | Message }

interface Rate { comparisons: number; searches: number; purpose: string; staffed: string }
interface About { folder: string; pack: string; rates: Rate[]; clients: { name: string; program: string }[] }

interface Size { width: number; height: number }
interface Box extends Size { x: number; y: number }
interface ProbeReport extends Size { faces: { box: Box }[]; liveness?: { live: number; tooClose: number } }
interface Score { score: number; threshold: number }
interface Candidate { subject: string; raw: Score }
interface Finding { reason: number; hint?: { texts: { text: string }[] } }
interface Analysis extends Finding { usable: number; report: ProbeReport; quality: { component: number; value: number }[] }
interface Decision extends Finding { decision: number; raw?: Score; times?: Record<string, number> }
interface Comparison extends Decision { isReference: number }
interface NextStep { step: number; text: string; attemptsLeft: number }
interface Verification extends Decision { report?: ProbeReport; caseId: string; next: NextStep }
/** A case at the gate: whom the traveller claimed to be, and the answer that opened it. */
interface Referral { name: string; purpose: string; answer: Verification }
interface CaseNews { state: number; finding: number; next: { step: number } }
interface Identification extends Decision { candidates: Candidate[] }
interface Enrolment extends Finding { outcome: number; candidates: Candidate[]; report: ProbeReport }
interface Encounter { id: string; hasImage: number }
interface WalkError { message: string }
interface Sighting { passage: number; box: Box; byPlace: number; reason: number }
interface Passage extends Finding { passage: number; decision: number; known?: Candidate; elapsedMs: number; error?: WalkError; next?: NextStep }
interface News { frame?: { number: number; faces: Sighting[]; error?: WalkError }; passage?: Passage }

/** A dropped or chosen file, with its path below the folder. */
interface Entry { path: string; open(): Promise<File> }
