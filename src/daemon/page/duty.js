// The duty manager's view: the problems, who gets through at each site, and who waits.
// It reads only /status. Text is never set as markup.
import { causeOf, placeOf, summaryOf, t, translatePage } from './language.js';

const PERIOD_MS = 2000;
// A problem with more places has them in a folded list.
const PLACES_NAMED = 3;
// On so large a screen, all sites are in view at once, in large type. Their stops and queues are in a column beside them.
const WALL = matchMedia('(min-width: 1600px) and (min-height: 850px)');

// Waits are measured by the daemon's clock, because that of a telephone may be wrong.
let now = 0;
/** @type {number | undefined} The sites' seconds east of UTC. If the policy does not state them, the browser's zone applies. */
let offset;
// Nobody is enrolled, and no traveller has come in the last hour.
let isNew = false;
/** @type {string | undefined} The time of the daemon's start, until it has counted travellers for 15 minutes. */
let countedFrom;

/** @type {(id: string) => HTMLElement} */
const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @typedef {Node | string | false} Child */

/** @type {(tag: string, name: string, ...children: Child[]) => HTMLElement} */
function element(tag, name, ...children) {
  const made = Object.assign(document.createElement(tag), { className: name });
  made.append(...children.flatMap((child) => child || []));
  return made;
}

/** @type {(id: string, summary: Child[], ...children: Child[]) => HTMLElement} */
const fold = (id, summary, ...children) => Object.assign(element('details', '', element('summary', '', ...summary), ...children),
  { id, open: document.getElementById(id)?.hasAttribute('open') });

/**
 * Replaces only the nodes that differ. So a tap or the focus is not lost, and a screen reader does not repeat itself.
 * @type {(shown: Node, wanted: Node) => void}
 */
function update(shown, wanted) {
  const old = [...shown.childNodes], fresh = [...wanted.childNodes];
  fresh.forEach((node, i) => {
    if (!old[i])
      shown.appendChild(node);
    else if (old[i].cloneNode().isEqualNode(node.cloneNode()))
      update(old[i], node);
    else
      old[i].replaceWith(node);
  });
  old.slice(fresh.length).forEach((node) => node.remove());
}

/** @type {(id: string, ...children: Child[]) => void} */
const show = (id, ...children) => update($(id), element('div', '', ...children));

/** @type {(...parts: (string | false | undefined)[]) => string} */
const joined = (...parts) => parts.filter(Boolean).join(' · ');

/** @type {(seconds: number) => string} */
function localTime(seconds) {
  const east = offset ?? -60 * new Date(1000 * seconds).getTimezoneOffset();
  return new Date(1000 * (seconds + east)).toISOString().slice(0, 16).replace('T', ' ');
}

/** @type {(seconds: number) => string} */
const clock = (seconds) => localTime(seconds).slice(11);
/** @type {(seconds: number) => string} */
const since = (seconds) => t('since {0}', now - seconds < 12 * 3600 ? clock(seconds) : localTime(seconds));

/** @type {(seconds: number) => string} */
function duration(seconds) {
  const minutes = Math.floor(seconds / 60);
  if (minutes >= 60)
    return t('{0} h {1} min', Math.floor(minutes / 60), minutes % 60);
  return minutes > 0 ? t('{0} min', minutes) : t('{0} s', Math.max(1, Math.floor(seconds)));
}

/** @type {(estate: Estate) => string} */
function waitText({ waiting, sites }) {
  const longest = duration(now - Math.min(...sites.flatMap(({ travellers }) => travellers.map((one) => one.since))));
  return waiting === 1 ? t('1 traveller waiting, for {0}', longest) : t('{0} travellers waiting, up to {1}', waiting, longest);
}

/**
 * All alerts of one name are one problem.
 * @type {(alike: Alert[]) => HTMLElement}
 */
function problem(alike) {
  const [first] = alike, isCritical = first.severity === 'critical';
  const places = alike.map(placeOf).filter(Boolean).sort();
  const entry = isNew && first.alert === 'BiomatchSiteAway' ? 'a-new-service' : first.alert.toLowerCase();
  return element('div', 'problem', element('span', `badge ${isCritical ? 'bad' : 'warn'}`, t(first.severity)), ` ${summaryOf(first)} `,
    ...(places.length > PLACES_NAMED ? [] : places).flatMap((place) => [element('strong', '', `${place},`), ' ']),
    element('span', 'since', since(Math.min(...alike.map((one) => one.since)))), ' ',
    Object.assign(element('a', '', t('what to do')), { href: `runbook#${entry}` }),
    places.length > PLACES_NAMED && fold(first.alert, [t('{0} places', places.length)],
      element('ul', '', ...places.map((place) => element('li', '', place)))));
}

/**
 * Without a problem, all is well only if somebody has got through, and no site stops most of its travellers.
 * @type {(status: Status) => [string, string]} The text and its colour.
 */
function calmVerdict({ estate, traffic }) {
  const stopped = traffic.sites.filter((site) => site.mostly_stopped || site.stops.length).length;
  if (stopped)
    return [t(stopped === 1 ? 'Most travellers are stopped at 1 site' : 'Most travellers are stopped at {0} sites', stopped), 'warn'];
  if (!estate)
    return [t('The sites cannot be counted'), 'warn'];
  if (traffic.passed)
    return [t('All is well'), 'good'];
  return [countedFrom ? t('No travellers since the start at {0}', countedFrom) : t('No travellers in the last 15 minutes'), ''];
}

/**
 * Names the sites that stop most travellers, but raise no alert.
 * @type {(sites: string[]) => HTMLElement}
 */
const stoppedSites = (sites) => element('div', 'problem', element('span', 'badge warn', t('most stopped')), ' ',
  element('strong', '', sites.slice(0, PLACES_NAMED).join(', ')), ' ', sites.length > PLACES_NAMED && `${t('and {0} other sites', sites.length - PLACES_NAMED)} `,
  Object.assign(element('a', '', t('what to do')), { href: 'runbook#biomatchgatesrefuse' }));

/** @type {(status: Status) => void} */
function drawVerdict(status) {
  const { ready, reasons, alerts, host } = status, [calm, colour] = calmVerdict(status);
  const causes = [...new Set(alerts.map(({ alert }) => alert))].map((name) => alerts.filter(({ alert }) => alert === name));
  const [urgent, warnings] = ['critical', 'warning'].map((wanted) => causes.filter(([{ severity }]) => severity === wanted));
  const unalerted = status.traffic.sites.filter((site) => site.mostly_stopped && !site.stops.length).map(({ site }) => site);
  const verdict = causes.length ? t(causes.length === 1 ? '1 problem' : '{0} problems', causes.length) : calm;
  $('verdict').className = urgent.length ? 'bad' : warnings.length ? 'warn' : colour;
  show('verdict', element('h2', '', verdict, !ready && element('small', '', t('not ready: {0}', reasons.join(', ')))), ...urgent.map(problem),
    unalerted.length > 0 && stoppedSites(unalerted),
    warnings.length > 0 && fold('warnings', [t(warnings.length === 1 ? '1 warning' : '{0} warnings', warnings.length)], ...warnings.map(problem)));
  document.title = `${verdict} · ${host} · biomatchd`;
}

/** @type {(text: English, command: string, page: string) => HTMLElement} */
const nextStep = (text, command, page) => element('li', '', t(text), ' ', command !== '' && element('code', '', command), ' ',
  Object.assign(element('a', '', t('how')), { href: `runbook?page=docs/${page}` }));

/**
 * A new service lists the steps to its first traveller. It leaves out those that are done.
 * @type {(estate: Estate | null) => void}
 */
function drawNextSteps(estate) {
  $('next').hidden = !isNew;
  show('next', element('h2', '', t('What to do next')), element('ol', '',
    nextStep('Check the installation:', 'sudo biomatch doctor', 'runbook.md#a-new-service'),
    !estate?.expected ? nextStep('Give each endpoint its certificate:', 'biomatch cert endpoint', 'operate.md#add-a-gate')
      : estate.certified < estate.expected && nextStep('Give each endpoint its certificate:', 'biomatch cert estate', 'border.md#2-certify-the-endpoints'),
    nextStep('Nobody is enrolled yet. Import your people from their photographs:', 'biomatch import', 'import.md'),
    !estate?.connected && nextStep('Connect a gate, a counter or a door. Its first traveller then shows here.', '', 'runbook.md#a-new-service')));
}

/** @type {Record<Duty, English>} */
const DUTIES = { open: 'open', away: 'no connection', closed: 'closed', irregular: 'on demand', office: 'office' };

/**
 * Trouble has the lowest rank.
 * @type {(tile: Tile) => {badge: string, colour: string, rank: number}}
 */
function siteState({ site, traffic }) {
  if (traffic?.stops.length)
    return { badge: t('stopped'), colour: 'bad', rank: -1 };
  if (traffic?.mostly_stopped && site?.state !== 'away' && !site?.overdue)
    return { badge: t('most stopped'), colour: 'warn', rank: 0 };
  if (!site)
    return { badge: '', colour: '', rank: 2 };
  const { state, overdue, missing } = site;
  if (state === 'away' && isNew && !site.certified)
    return { badge: t('not set up'), colour: 'warn', rank: 1 };
  if (state === 'away')
    return { badge: t(DUTIES.away), colour: 'bad', rank: 0 };
  if (overdue)
    return { badge: t('long wait'), colour: 'bad', rank: 0 };
  if (missing)
    return { badge: t('{0} missing', missing), colour: 'warn', rank: 1 };
  return { badge: t(DUTIES[state]), colour: state === 'open' && traffic?.passed ? 'good' : '', rank: state === 'open' ? 2 : 3 };
}

/** @type {(site: Site, group: Group) => Child[]} */
function classLines(site, { class: name, state, expected, connected, missing, absent, uncertified }) {
  const isOnDuty = state === 'open' || state === 'away';
  return [element('p', isOnDuty ? '' : 'none', element('strong', '', t('{0} of {1}', connected, expected)), ' ',
    joined(name, !isOnDuty && state !== site.state && t(DUTIES[state]))),
  missing > 0 && site.state !== 'away' && element('p', 'lack', t('missing: № {0}', absent)),
  uncertified && element('p', 'lack', t('no valid certificate known: № {0}', uncertified))];
}

/** @type {(traveller: Traveller, maxWait: number) => HTMLElement} */
const travellerLine = (traveller, maxWait) => element('li', '',
  element('span', '', `${traveller.class} ${traveller.number}`,
    element('small', '', joined(since(traveller.since), t(traveller.claimed ? 'an officer is looking' : 'no officer yet')))),
  element('strong', now - traveller.since > maxWait ? 'late' : '', duration(now - traveller.since)));

/**
 * The share is rounded down, so 100 % means everybody.
 * @type {(passes?: Passes) => [string, string?]} The travellers, and the share that has passed.
 */
function passesTexts(passes) {
  if (!passes?.travellers)
    return [countedFrom ? t('no travellers since {0}', countedFrom) : t('no travellers in 15 min')];
  const { travellers, passed } = passes;
  return [countedFrom ? t(travellers === 1 ? '1 traveller since {1}' : '{0} travellers since {1}', travellers, countedFrom)
    : t(travellers === 1 ? '1 traveller in 15 min' : '{0} travellers in 15 min', travellers), t('{0} % passed', Math.floor(100 * passed / travellers))];
}

/** @type {(tag: string, attributes: Record<string, string>, ...children: Node[]) => Element} */
function drawing(tag, attributes, ...children) {
  const made = document.createElementNS('http://www.w3.org/2000/svg', tag);
  Object.entries(attributes).forEach(([name, value]) => made.setAttribute(name, value));
  made.append(...children);
  return made;
}

/**
 * Each bar has the stopped travellers on top of those who passed.
 * @type {(hour: Passes[]) => Element}
 */
function hourChart(hour) {
  const most = Math.max(1, ...hour.map(({ travellers }) => travellers));
  /** @type {(part: keyof Passes) => [string, number]} The outline of the bars, and their sum. */
  const bars = (part) => [hour.map((bar, i) => `M${4 * i} 26v${-Math.ceil(26 * bar[part] / most)}h3V26z`).join(''),
    hour.reduce((sum, bar) => sum + bar[part], 0)];
  const [all, travellers] = bars('travellers'), [through, passed] = bars('passed');
  return drawing('svg', { class: 'hour', viewBox: `0 0 ${4 * hour.length} 27`, preserveAspectRatio: 'none', role: 'img' },
    drawing('title', {}, new Text(t('The last hour: {0} passed, {1} stopped', passed, travellers - passed))),
    drawing('path', { class: 'all', d: all }), drawing('path', { class: 'through', d: through }),
    drawing('path', { class: 'ground', d: `M0 26h${4 * hour.length - 1}v1H0z` }));
}

/** @type {(stop: Stop, alerts: boolean) => HTMLElement} */
function stopLine({ class: name, reason, since: began, reload, earlier_reload: earlier }, alerts) {
  const text = began === undefined ? t('{0} has stopped most travellers: {1}.', name, causeOf(reason))
    : t(alerts ? '{0} is stopped {1}: {2}.' : '{0} has stopped most travellers {1}: {2}.', name, since(began), causeOf(reason));
  return element('p', alerts ? 'stop' : 'stop mild', element('strong', '', text), ' ', element('code', '', reason),
    reload !== undefined && element('span', '', t('A reload came just before, at {0}, with policy {1}.', clock(reload.at), reload.policy)),
    earlier !== undefined && element('span', '', t('An earlier one came at {0}, with policy {1}.', clock(earlier.at), earlier.policy)));
}

/**
 * A site's stopped classes, and its queue.
 * @type {(tile: Tile, maxWait: number) => Child[]}
 */
function troubleLines({ site, traffic }, maxWait) {
  const more = site ? site.waiting - site.travellers.length : 0;
  return [...(traffic?.stops ?? []).map((stop) => stopLine(stop, true)), ...(traffic?.causes ?? []).map((stop) => stopLine(stop, false)),
    site !== undefined && site.waiting > 0 && element('ul', 'queue', ...site.travellers.map((one) => travellerLine(one, maxWait)),
      more > 0 && element('li', 'none', t('and {0} more', more)))];
}

/** @type {(tile: Tile, maxWait: number) => HTMLElement} */
function siteTile(tile, maxWait) {
  const { name, site, traffic } = tile, { badge, colour } = siteState(tile), [travellers, share] = passesTexts(traffic);
  const head = [element('h3', '', name), badge !== '' && element('span', `badge ${colour}`, badge),
    element('div', 'passes', element('span', '', element('span', 'travellers', travellers),
      ...(share ? [element('span', 'between', ' · '), element('strong', 'share', share)] : [])), traffic !== undefined && hourChart(traffic.hour)),
    WALL.matches && site !== undefined && site.waiting > 0
      && element('div', site.overdue ? 'waits late' : 'waits', t('{0} waiting, up to {1}', site.waiting, duration(site.longest_wait)))];
  return element('article', `site ${colour}`,
    site ? fold(`site-${name}`, head, ...site.classes.filter(({ state, expected }) => expected && state !== 'office').flatMap((one) => classLines(site, one)))
      : element('div', 'head', ...head),
    ...(WALL.matches ? [] : troubleLines(tile, maxWait)));
}

/** @type {(estate: Estate, traffic: Traffic) => Tile[]} */
function listTiles(estate, traffic) {
  const sites = estate.sites.filter(({ expected, waiting }) => expected || waiting);
  /** @type {(tile: Tile) => number} */
  const urgency = (tile) => (tile.traffic?.stops.length ? Number.MAX_SAFE_INTEGER : tile.site?.longest_wait ?? 0);
  const listed = new Map(sites.map((one) => [one.site, one])), counted = new Map(traffic.sites.map((one) => [one.site, one]));
  return [...new Set([...listed.keys(), ...counted.keys()])]
    .map((name) => ({ name, site: listed.get(name), traffic: counted.get(name) }))
    .sort((a, b) => urgency(b) - urgency(a) || siteState(a).rank - siteState(b).rank);
}

/** @type {(estate: Estate, traffic: Traffic) => void} */
function drawRoll(estate, traffic) {
  const tiles = listTiles(estate, traffic);
  const [busy, calm] = [true, false].map((needs) => tiles.filter((tile) => Boolean(tile.site?.waiting || tile.traffic?.stops.length || tile.traffic?.mostly_stopped) === needs));
  show('roll-title', estate.waiting ? waitText(estate) : t('Nobody is waiting for an officer'));
  show('roll-sum', joined((traffic.travellers > 0 || traffic.since_start) && joined(...passesTexts(traffic)),
    estate.expected > 0 && t('{0} of {1} endpoints connected', estate.connected, estate.expected),
    estate.missing > 0 && t('{0} missing', estate.missing), t('nobody should wait over {0}', duration(estate.max_wait)),
    estate.partial && t('another node does not report its endpoints')));
  show('roll', ...(WALL.matches ? [[...busy, ...calm]] : [busy, calm])
    .map((group) => element('div', 'tiles', ...group.map((tile) => siteTile(tile, estate.max_wait)))));
  show('troubles', ...(WALL.matches ? busy : []).map((tile) => element('article', 'card trouble', element('h3', '', tile.name), ...troubleLines(tile, estate.max_wait))));
}

/** @type {(status: Status) => void} */
function draw(status) {
  now = Date.parse(status.time) / 1000;
  offset = status.estate?.utc_offset;
  countedFrom = status.traffic.since_start ? clock(status.traffic.since) : undefined;
  isNew = !status.has_people && status.traffic.sites.every(({ hour }) => hour.every(({ travellers }) => !travellers));
  document.body.classList.toggle('wall', WALL.matches);
  show('clock', clock(now));
  drawVerdict(status);
  drawNextSteps(status.estate);
  $('roll-card').hidden = $('troubles').hidden = !status.estate;
  if (status.estate)
    drawRoll(status.estate, status.traffic);
}

function drawSilence() {
  $('verdict').className = 'bad';
  show('verdict', element('h2', '', t('The service does not answer')), element('div', 'problem',
    now > 0 && `${t('The figures below are from {0}.', clock(now))} `, t('Check your connection, then call the engineer on duty.')));
  document.title = `${t('The service does not answer')} · biomatchd`;
}

async function turn() {
  try {
    /** @type {Status} */
    const status = await (await fetch('status', { signal: AbortSignal.timeout(5 * PERIOD_MS) })).json();
    draw(status);
    document.body.classList.remove('stale');
    await showDetails(status, { clock, t, causeOf });
  } catch (error) {
    console.warn(error);
    document.body.classList.add('stale');
    drawSilence();
  }
  setTimeout(turn, PERIOD_MS);
}

translatePage(/** @type {HTMLSelectElement} */ ($('language')));
turn();
