// The parts of /status that the duty manager's view reads. Times are seconds since 1970.
type English = keyof typeof import('./texts.js').TEXTS;
type Duty = 'open' | 'away' | 'closed' | 'irregular' | 'office';

interface Alert { alert: string; severity: 'critical' | 'warning'; summary: string; about: string; since: number }
interface Counts { expected: number; certified: number; connected: number; missing: number; waiting: number; overdue: number; longest_wait: number }
interface Group extends Counts { class: string; state: Duty; absent: string; uncertified: string }
interface Traveller { class: string; number: string; since: number; claimed: boolean }
interface Site extends Counts { site: string; state: Duty; classes: Group[]; travellers: Traveller[] }
interface Estate extends Counts { partial: boolean; max_wait: number; utc_offset?: number; sites: Site[] }
interface Passes { travellers: number; passed: number }
interface Stop { class: string; reason: string; since: number; reload?: { at: number; policy: string } }
interface SiteTraffic extends Passes { site: string; stops: Stop[]; hour: Passes[] }
interface Traffic extends Passes { sites: SiteTraffic[] }
interface Status { host: string; time: string; ready: boolean; has_people: boolean; reasons: string[]; alerts: Alert[]; estate: Estate | null; traffic: Traffic }
// A site may be in the estate, have had travellers, or both.
interface Tile { name: string; site?: Site; traffic?: SiteTraffic }

// page.js draws the technical details, with these functions of the modules.
interface Wording { clock: (seconds: number) => string; t: (english: English) => string; causeOf: (reason: string) => string }
declare function showDetails(status: Status, wording: Wording): Promise<void>;
