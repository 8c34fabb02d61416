// Draws the technical details, while they are unfolded. Text is always set as text, never as markup.
'use strict';

const PATIENCE_MS = 10000;
const MINUTE_MS = 60000;
const FAULTS = ['INTERNAL', 'UNAVAILABLE', 'DATA_LOSS', 'UNKNOWN'];
const STAGES = ['queue', 'decode', 'detect', 'align', 'embed', 'quality', 'liveness', 'scan', 'commit'];

const $ = (id) => document.getElementById(id);
const readings = []; // of the last minute, oldest first
let charts = [], spans = [];
let sought; // the part that the address names, until it has been scrolled to
let latest, clock, t, causeOf; // from duty.js: the newest status, and the functions that write times and translate

function element(tag, name, ...children) {
  const made = document.createElement(tag);
  made.className = name;
  made.append(...children);
  return made;
}

const many = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const few = new Intl.NumberFormat('en', { maximumFractionDigits: 1 });
const level = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });
const count = (n) => (n === undefined ? '–' : many.format(n));
const brief = (n) => (n === undefined ? '–' : n > 0 && n < 10 ? few.format(n) : many.format(n));

function duration(seconds) {
  if (seconds === undefined)
    return '–';
  for (const [unit, size] of [['d', 86400], ['h', 3600], ['min', 60]]) {
    if (seconds >= size)
      return `${Math.floor(seconds / size)}\u00a0${unit}`;
  }
  return seconds >= 1 ? `${brief(seconds)}\u00a0s` : `${brief(seconds * 1000)}\u00a0ms`;
}

function bytes(n) {
  const power = n > 0 ? Math.min(4, Math.floor(Math.log2(n) / 10)) : 0;
  return `${few.format(n / 1024 ** power)}\u00a0${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

function proportion(p) {
  return p === 0 ? '0' : p.toPrecision(2).replace(/e([+-])(\d+)/, (_, sign, digits) => `e${sign === '-' ? '−' : ''}${digits}`);
}

// rows: arrays of cells; a cell is text, a node, or [text, class].
function table(heads, rows, none) {
  if (!rows.length)
    return element('p', 'none', none);
  const cell = (tag, content, extra) => (Array.isArray(content)
    ? element(tag, `${extra} ${content[1]}`, content[0]) : element(tag, extra, content));
  return element('table', 'sheet',
    element('thead', '', element('tr', '', ...heads.map(([text, name]) => element('th', name, text)))),
    element('tbody', '', ...rows.map((row) => element('tr', '', ...row.map((content, i) => cell('td', content, heads[i][1]))))));
}

// A bar of parts [from, to, class], all within 0 and 1.
function bar(...parts) {
  const made = element('span', 'bar');
  for (const [from, to, name] of parts) {
    const part = element('i', name);
    part.style.left = `${100 * from}%`;
    if (name !== 'mark')
      part.style.width = `${100 * (to - from)}%`;
    made.append(part);
  }
  return made;
}

// The calls of samples with a status label, told apart.
function outcomes(samples) {
  const found = { answered: 0, refused: 0, failed: 0 };
  for (const { labels, value } of samples)
    found[labels.status === 'OK' ? 'answered' : FAULTS.includes(labels.status) ? 'failed' : 'refused'] += value;
  return found;
}

function changed(before, now, name, wanted) {
  const then = outcomes(before.all(name, wanted)), found = outcomes(now.all(name, wanted));
  // A sum over nodes falls when one of them restarts.
  return Object.fromEntries(Object.keys(found).map((end) => [end, Math.max(0, found[end] - then[end])]));
}

const NODE_STATES = { serving: 'good', behind: 'warn' };

function drawNodes({ nodes }) {
  $('nodes-card').hidden = !nodes;
  $('nodes').replaceChildren(table([['Node', ''], ['State', ''], ['Position', 'number roomy'], ['Behind by', 'number'], ['Age of its data', 'number'],
    ['Audit entries waiting', 'number roomy'], ['Version', 'number roomy']],
  (nodes ?? []).map(({ name, here, state, position, lag, age, audit_waiting: waiting, version }) => [
    here ? element('strong', '', name) : name, element('span', `badge ${NODE_STATES[state] ?? 'bad'}`, state), count(position),
    [count(lag), lag ? 'warn' : ''], duration(age), [count(waiting), waiting ? 'warn' : ''], version]),
  'The log has not been reached since the start.'));
}

function drawEnds({ ends = [] }) {
  $('ends').replaceChildren(table([['Date', ''], ['What', ''], ['Then', ''], ['Command', '']],
    ends.map(({ date, due, title, name, more, then, command }) => [
      element('span', due ? 'badge warn' : '', date.slice(0, 10)), `${title} ${name}${more ? `, and ${count(more)} more` : ''}`, then,
      element('code', '', command)]),
    'Nothing has a date.'));
}

// Says whose travellers and calls the tables have.
function drawScope({ nodes }) {
  const missing = nodes && (nodes.length ? nodes.filter(({ reports }) => !reports).map(({ name }) => name).join(', ') : 'the other nodes');
  const whole = nodes ? 'At all nodes, each since its own start.' : 'At this daemon.';
  for (const note of document.querySelectorAll('.scope')) {
    note.classList.toggle('warn', Boolean(missing));
    note.textContent = missing ? `Incomplete: the latest figures of ${missing} are missing.` : whole;
  }
}

function drawFigures(status, before, now) {
  const minutes = (now.time - before.time) / MINUTE_MS;
  const recent = changed(before, now, 'biomatch_rpcs_total');
  const total = outcomes(now.all('biomatch_rpcs_total'));
  const perMinute = (n) => brief(minutes ? n / minutes : undefined);
  const workers = now.one('biomatch_pool_threads', { pool: 'face' }), down = now.one('biomatch_face_workers_down');
  const figures = [
    ['Calls a minute', perMinute(recent.answered + recent.refused + recent.failed), `${count(total.answered)} answered in all`],
    ['Verify p50', duration(status.hour.p50 ?? undefined), 'in the last hour'],
    ['Verify p99', duration(status.hour.p99 ?? undefined), 'in the last hour'],
    ['Refused a minute', perMinute(recent.refused), `${count(total.refused)} in all`],
    ['Failed a minute', perMinute(recent.failed), `${count(total.failed)} in all`, recent.failed && 'bad'],
    ['Face workers', `${workers - down} of ${workers}`, `${count(now.one('biomatch_pool_busy', { pool: 'face' }))} busy`, down && 'bad'],
  ];
  $('figures').replaceChildren(...figures.map(([name, value, more, state]) => element('div', `figure ${state || ''}`,
    element('span', 'name', name), element('span', 'value', value), element('span', 'more', more))));
}

function stateOf(recent, connections) {
  if (recent.failed)
    return ['failing', 'bad', 0];
  if (recent.refused)
    return ['refusing', 'warn', 1];
  return connections > 0 ? ['connected', 'good', 2] : ['away', '', 3];
}

function drawEstate(before, now) {
  const minutes = (now.time - before.time) / MINUTE_MS;
  const keys = new Map(['biomatch_estate_connections', 'biomatch_estate_last_call_seconds'].flatMap((name) => now.all(name))
    .map(({ labels: { site, class: kind } }) => [`${site} ${kind}`, { site, class: kind }]));
  const rows = [...keys.values()].map((who) => {
    const recent = changed(before, now, 'biomatch_estate_calls_total', who);
    const total = outcomes(now.all('biomatch_estate_calls_total', who));
    const connections = now.sum('biomatch_estate_connections', who);
    const [last] = now.all('biomatch_estate_last_call_seconds', who).map(({ value }) => value).sort((a, b) => b - a);
    return { who, recent, total, connections, last, state: stateOf(recent, connections) };
  }).sort((a, b) => a.who.site.localeCompare(b.who.site) || a.state[2] - b.state[2] || a.who.class.localeCompare(b.who.class));
  $('estate-sum').textContent = `${count(new Set(rows.map((row) => row.who.site)).size)} sites, ` +
    `${count(rows.filter((row) => row.connections).length)} of ${count(rows.length)} classes of endpoints connected`;
  $('estate').replaceChildren(table(
    [['Site', ''], ['Class', ''], ['State', ''], ['Connections', 'number roomy'], ['Last call', 'number roomy'], ['Calls a minute', 'number roomy'],
      ['Answered', 'number roomy'], ['Refused', 'number'], ['Failed', 'number roomy']],
    rows.map(({ who, recent, total, connections, last, state }, i) => [
      [who.site, i && rows[i - 1].who.site === who.site ? 'again' : ''], who.class, element('span', `badge ${state[1]}`, state[0]),
      count(connections), last === undefined ? '–' : `${duration(Math.max(0, Math.floor(now.time / 1000 - last)) || 1)} ago`,
      brief(minutes ? (recent.answered + recent.refused + recent.failed) / minutes : undefined), count(total.answered),
      [count(total.refused), recent.refused ? 'warn' : ''], [count(total.failed), recent.failed ? 'bad' : '']]),
    'No endpoint has connected since the start.'));
}

function tally(samples, label) {
  const sums = new Map();
  for (const { labels, value } of samples)
    sums.set(labels[label], (sums.get(labels[label]) ?? 0) + value);
  return [...sums].sort((a, b) => b[1] - a[1]);
}

const DECISION_STATES = { MATCH: 'good', CREATED: 'good', ADDED: 'good', NO_MATCH: '', DUPLICATE: 'warn', REFER: 'warn' };

function drawDecisions(now) {
  const samples = now.all('biomatch_decisions_total');
  const rows = tally(samples, 'method').flatMap(([method, all]) =>
    tally(samples.filter(({ labels }) => labels.method === method), 'decision').map(([decision, n], i) => [
      [method, i ? 'again' : ''], decision, [bar([0, n / all, DECISION_STATES[decision] ?? '']), 'range'], count(n),
      `${few.format(100 * n / all)} %`]));
  $('decisions').replaceChildren(table([['Call', ''], ['Decision', ''], ['', ''], ['', 'number'], ['Share', 'number roomy']], rows,
    'Nothing has been decided since the start.'));
}

// A reason may be broken where its words meet.
function reasonText(reason) {
  return element('span', '', ...reason.split(/(?<=_)/).flatMap((word) => [word, document.createElement('wbr')]));
}

const explained = (reason) => element('span', 'reason', element('span', '', causeOf(reason)), ' ', element('code', '', reasonText(reason)));

function drawReasons(before, now) {
  const referred = now.all('biomatch_decisions_total').filter(({ labels }) => labels.reason !== 'NONE');
  const recent = (name, reason) => count(growth(before, now, name, { reason }));
  const rows = [
    ...tally(referred, 'reason').map(([reason, n]) => [explained(reason), element('span', 'badge warn', t('referral')),
      recent('biomatch_decisions_total', reason), count(n)]),
    ...tally(now.all('biomatch_errors_total'), 'reason').filter(([, n]) => n).map(([reason, n]) => [explained(reason), element('span', 'badge', t('error')),
      recent('biomatch_errors_total', reason), count(n)]),
  ];
  $('reasons').replaceChildren(table([[t('Reason'), ''], ['', ''], [t('Last minute'), 'number'], [t('In all'), 'number']], rows,
    t('Nobody was referred and nothing was refused since the start.')));
}

// The address names the chosen site, so that an office can keep a link to its own travellers.
const chosenSite = () => new URLSearchParams(location.hash.slice(1)).get('site') ?? '';

// The list is rebuilt only when it changes, because that closes it under the pointer.
function offerSites(samples) {
  const sites = [...new Set(['', chosenSite(), ...samples.map(({ labels }) => labels.site)])].sort();
  if (sites.join() !== [...$('site').options].map(({ value }) => value).join())
    $('site').replaceChildren(...sites.map((site) => new Option(site || 'All sites', site)));
  if ($('site').value !== chosenSite())
    $('site').value = chosenSite();
}

// Shares are rounded down, so 100.0 % means everybody.
function funnelRow(now, name, wanted) {
  const of = (more) => now.sum('biomatch_travellers_total', { ...wanted, ...more });
  const all = of({}), first = of({ result: 'FIRST_TRY' }), through = first + of({ result: 'LATER_TRY' });
  const share = (n) => `${(Math.floor(1000 * n / all) / 10).toFixed(1)}\u00a0%`;
  const [most] = tally(now.all('biomatch_travellers_stopped_total', wanted), 'reason');
  return [name, count(all), share(first), share(through),
    bar([0, first / all, 'good'], [first / all, through / all, 'later'], [through / all, 1, 'warn']), [most ? reasonText(most[0]) : '–', 'cause']];
}

// All sites, or the classes of the chosen one.
function drawTravellers(now) {
  const site = chosenSite(), wanted = site ? { site } : {}, by = site ? 'class' : 'site';
  const all = now.sum('biomatch_travellers_total', wanted);
  const names = tally(now.all('biomatch_travellers_total', wanted), by).filter(([, n]) => n).map(([name]) => name).sort();
  const stops = tally(now.all('biomatch_travellers_stopped_total', wanted), 'reason');
  offerSites(now.all('biomatch_travellers_total'));
  $('travellers').replaceChildren(table([[site ? 'Class' : 'Site', ''], ['Travellers', 'number'], ['First try', 'number'], ['In the end', 'number'],
    ['', 'roomy split'], ['Main reason', 'roomy']],
  all ? [funnelRow(now, site ? 'All classes' : 'All sites', wanted), ...names.map((name) => funnelRow(now, name, { ...wanted, [by]: name }))] : [],
  'No traveller has been counted since the start.'));
  $('key').hidden = $('stops').hidden = !all;
  $('stops').replaceChildren(table([[t('Stopped by'), ''], [t('Travellers'), 'number'], [t('Share'), 'number']],
    all ? stops.map(([reason, n]) => [explained(reason), count(n), `${(100 * n / all).toFixed(2)}\u00a0%`]) : [], t('Nobody was stopped.')));
}

const byName = (a, b) => a.site.localeCompare(b.site) || a.class.localeCompare(b.class);
const inOrder = (samples) => samples.sort((a, b) => byName(a.labels, b.labels));

// Where a rate stands from 1e-6 to 1, by its logarithm.
const onScale = (p) => Math.min(1, Math.max(0, 1 + Math.log10(Math.max(p, 1e-6)) / 6));

function drawLiveFmr(status, now) {
  const alarming = new Set(status.alerts.filter(({ alert }) => alert === 'BiomatchFalseMatches').map(({ about }) => about));
  const rows = inOrder(now.all('biomatch_live_fmr_trials_total')).map(({ labels, value: trials }) => {
    const bound = (name) => now.one('biomatch_live_fmr', { ...labels, bound: name }) ?? 0;
    const hits = now.one('biomatch_live_fmr_hits_total', labels);
    const expected = now.one('biomatch_live_fmr_expected_total', labels) / trials;
    const state = alarming.has(`class ${labels.class}, site ${labels.site}`) ? 'bad' : bound('upper') < expected ? 'good' : '';
    return [labels.site, labels.class, [bar([onScale(bound('lower')), onScale(bound('upper')), state],
      [onScale(expected), 0, 'mark']), 'range'],
    [element('span', '', proportion(bound('lower')), ' to ', proportion(bound('upper'))), state === 'bad' ? 'bad' : ''],
    proportion(expected), count(hits), count(trials)];
  });
  $('fmr').replaceChildren(table([['Site', ''], ['Class', ''], ['1e−6 to 1', ''], ['Interval', 'number'], ['Expected', 'number roomy'],
    ['Matches', 'number roomy'], ['Trials', 'number roomy']], rows, 'No probe has been compared with references of other people yet.'));
}

function drawSamples(status, now) {
  const alarming = new Set(status.alerts.filter(({ alert }) => alert === 'BiomatchStrangersMatch').map(({ about }) => about));
  const rows = now.all('biomatch_sample_people').map(({ labels, value: people }) => {
    const bound = (name) => now.one('biomatch_sample_fmr', { ...labels, bound: name });
    const target = now.one('biomatch_sample_target_fmr', labels);
    const names = [labels.purpose, labels.gallery || 'faces seen'];
    if (target === undefined)
      return [...names, '', now.one('biomatch_sample_too_small', labels) ? 'too few people' : 'not measured', '', count(people)];
    const state = alarming.has(`purpose ${labels.purpose}, gallery ${labels.gallery}`) ? 'bad' : bound('upper') < target ? 'good' : '';
    return [...names, [bar([onScale(bound('lower')), onScale(bound('upper')), state], [onScale(target), 0, 'mark']), 'range'],
      [element('span', '', proportion(bound('lower')), ' to ', proportion(bound('upper'))), state === 'bad' ? 'bad' : ''],
      proportion(target), count(people)];
  }).sort((a, b) => a[0].localeCompare(b[0]) || a[1].localeCompare(b[1]));
  $('samples').replaceChildren(table([['Purpose', ''], ['Gallery', ''], ['1e−6 to 1', ''], ['Interval', 'number'], ['Target', 'number roomy'],
    ['People', 'number roomy']], rows, 'Nobody has been enrolled or compared yet.'));
}

// Cases by the purpose that opened them. The bar shows how much of its time the most urgent one has used.
function drawCases(now) {
  const samples = now.all('biomatch_cases');
  const rows = tally(samples, 'purpose').filter(([, n]) => n).map(([purpose]) => {
    const of = (state) => now.one('biomatch_cases', { purpose, state }) ?? 0;
    const used = Math.min(1, now.one('biomatch_cases_time_used_ratio', { purpose }) ?? 0);
    return [purpose, [count(of('open')), of('open') ? 'warn' : ''], count(of('claimed')), [count(of('expired')), of('expired') ? 'bad' : ''],
      [bar([0, used, used > 0.75 ? 'bad' : '']), 'range'], `${count(100 * used)} %`];
  });
  $('cases').replaceChildren(table([['Opened for', ''], ['Waiting', 'number'], ['Claimed', 'number'], ['Expired', 'number'],
    ['Most urgent', 'roomy'], ['Time used', 'number']], rows, 'No case waits for an officer.'));
}

function drawGalleries(now) {
  const rows = now.all('biomatch_gallery_subjects').map(({ labels, value }) => [labels.gallery, count(value),
    count(now.one('biomatch_gallery_references', labels)), count(now.one('biomatch_gallery_segments', labels)),
    count(now.one('biomatch_gallery_tail_rows', labels))]);
  $('galleries').replaceChildren(table([['Gallery', ''], ['Subjects', 'number'], ['References', 'number'], ['Segments', 'number roomy'],
    ['Fresh rows', 'number roomy']], rows, 'There is no gallery.'));
}

function drawWorkers(now) {
  const rows = now.all('biomatch_pool_threads').map(({ labels, value: threads }) => {
    const busy = now.one('biomatch_pool_busy', labels), waiting = now.one('biomatch_pool_waiting', labels);
    const down = labels.pool === 'face' ? now.one('biomatch_face_workers_down') : 0;
    return [labels.pool, [bar([0, busy / threads, ''], ...(down ? [[1 - down / threads, 1, 'bad']] : [])), 'range'],
      `${count(busy)} of ${count(threads)}`, [count(waiting), waiting ? 'warn' : ''], [count(down), down ? 'bad' : '']];
  });
  $('workers').replaceChildren(table([['Pool', ''], ['', ''], ['Busy', 'number'], ['Waiting', 'number'], ['Down', 'number']], rows, ''));
}

function drawStages(before, now) {
  const times = STAGES.map((stage) => [stage, growth(before, now, 'biomatch_stage_seconds_count', { stage }),
    growth(before, now, 'biomatch_stage_seconds_sum', { stage })]).filter(([, calls]) => calls);
  const longest = Math.max(...times.map(([, calls, sum]) => sum / calls));
  $('stages').replaceChildren(table([['Stage', ''], ['', ''], ['Mean', 'number'], ['Calls', 'number roomy']],
    times.map(([stage, calls, sum]) => [stage, [bar([0, sum / calls / longest, '']), 'range'], duration(sum / calls), count(calls)]),
    'No call in the last minute.'));
}

function drawStore(now) {
  const used = now.one('biomatch_store_data_bytes'), map = now.one('biomatch_store_map_bytes');
  const facts = [
    ['Audit log, last entry', `№ ${count(now.one('biomatch_audit_entries_total'))}`],
    ['Changes of galleries', count(now.one('biomatch_changes_total'))],
    ['Connections', count(now.one('biomatch_connections'))],
    ['Writes', now.one('biomatch_store_read_only') ? 'refused until a restart' : now.one('biomatch_store_grows') === 0 ? 'no enrolments: full' : 'accepted'],
    [`Database, of ${bytes(map)}`, bytes(used)],
    ...now.all('biomatch_room_seconds').filter(({ value }) => value < 365 * 86400).map(({ labels, value }) => [
      `Days of room, ${labels.place}`, count(value / 86400)]),
    ...[['Backup in the vault', 'biomatch_vault_backup_age_seconds'], ['PostgreSQL in the vault', 'biomatch_vault_dump_age_seconds']].flatMap(
      // Without a backup, the age counts from 1970.
      ([name, metric]) => now.all(metric).map(({ value }) => [name, value > now.time / 2000 ? 'none' : `${duration(Math.floor(value) || 1)} old`])),
    ['Commits', count(now.one('biomatch_writer_commits_total'))],
    ...now.all('biomatch_certificate_expiry_seconds').map(({ labels, value }) => [
      labels.certificate === 'server' ? 'Certificate ends in' : 'Client CA ends in', duration(value - now.time / 1000)]),
  ];
  $('store').replaceChildren(...facts.map(([name, value]) => element('div', '', element('dt', '', name), element('dd', '', value))));
}

function drawAbout(status, now) {
  const build = now.all('biomatch_build_info')[0].labels;
  $('about').replaceChildren(...[status.host, `deployment ${status.deployment}`,
    ...(status.role === 'leader' ? [] : [status.role]), ...(status.history ? [status.history] : []),
    `policy ${status.policy}`,
    `version ${build.version}`, build.model, `up ${duration(now.time / 1000 - now.one('process_start_time_seconds'))}`,
    `the log's time is ${status.time.slice(11, 16)} UTC`].map((text) => element('span', '', text)));
}

function lastHour() {
  const end = spans.at(-1)?.end ?? Date.now() / 1000;
  return [end - 3600, end + 60];
}

// write: a figure as text; least: the scale's smallest upper end.
function chart(place, names, hues, write, least) {
  const style = getComputedStyle(document.documentElement);
  const dark = matchMedia('(prefers-color-scheme: dark)').matches;
  const axis = { stroke: style.getPropertyValue('--muted'), grid: { stroke: style.getPropertyValue('--line'), width: 1 },
    ticks: { show: false }, font: '12px system-ui, sans-serif' };
  place.replaceChildren();
  return new uPlot({
    width: place.clientWidth, height: 200, cursor: { drag: { x: false, y: false } },
    scales: { x: { range: lastHour }, y: { range: (_, low, high) => [0, Math.max(high ?? 0, least) * 1.1] } },
    axes: [{ ...axis, size: 28, values: (_, ticks) => ticks.map(clock), space: 80 },
      { ...axis, size: 54, values: (_, ticks) => ticks.map(write) }],
    series: [{ value: (_, v) => (v == null ? '–' : clock(v)), label: 'until' }, ...names.map((name, i) => ({
      label: name, width: 2, stroke: `hsl(${hues[i]} ${dark ? '65% 66%' : '68% 40%'})`, spanGaps: true, points: { size: 4 },
      value: (_, v) => (v == null ? '–' : write(v)) }))],
  }, names.map(() => []).concat([[]]), place);
}

function makeCharts() {
  charts.forEach((one) => one.destroy());
  charts = [
    chart($('calls'), ['answered', 'refused', 'failed'], [210, 40, 5], level.format, 1),
    chart($('times'), ['p50', 'p99'], [210, 280], (seconds) => duration(seconds || 0), 0.1),
  ];
  drawCharts();
}

function drawCharts() {
  const minute = (name) => spans.map((span) => 60 * span[name] / span.seconds);
  const ends = spans.map(({ end }) => end);
  charts[0].setData([ends, minute('answered'), minute('refused'), minute('failed')]);
  charts[1].setData([ends, spans.map(({ p50 }) => p50), spans.map(({ p99 }) => p99)]);
  for (const one of charts) {
    if (one.cursor.idx == null)
      one.setLegend({ idx: ends.length - 1 });
  }
}

function take(now) {
  const last = readings.at(-1), started = 'process_start_time_seconds';
  // Another life of the daemon counts from 0.
  if (last && last.one(started) !== now.one(started))
    readings.length = 0;
  readings.push(now);
  while (now.time - readings[0].time > MINUTE_MS)
    readings.shift();
}

function drawDetails(status, now) {
  take(now);
  spans = status.spans;
  drawAbout(status, now);
  drawFigures(status, readings[0], now);
  drawNodes(status);
  drawScope(status);
  drawEstate(readings[0], now);
  drawTravellers(now);
  drawCases(now);
  if (charts.length)
    drawCharts();
  else
    makeCharts();
  drawDecisions(now);
  drawReasons(readings[0], now);
  drawLiveFmr(status, now);
  drawSamples(status, now);
  drawStages(readings[0], now);
  drawWorkers(now);
  drawGalleries(now);
  drawStore(now);
  drawEnds(status);
}

// The metrics are large, so a telephone gets them only if its reader asks.
async function showDetails(status, wording) {
  latest = status;
  ({ clock, t, causeOf } = wording);
  if (!$('details').open)
    return;
  const metrics = await fetch(status.nodes ? 'live' : 'metrics', { signal: AbortSignal.timeout(PATIENCE_MS) });
  drawDetails(status, new Reading(await metrics.text(), Date.now()));
  // Only now does the page have its height, so the browser could not scroll there itself.
  sought?.scrollIntoView();
  sought = undefined;
}

const fitCharts = () => $('details').open && charts.forEach((one) => one.setSize({ width: one.root.parentNode.clientWidth, height: 200 }));

function redrawDetails() {
  fitCharts();
  if (latest)
    showDetails(latest, { clock, t, causeOf }).catch(console.warn);
}

function followAddress() {
  if (location.hash) {
    sought = $(location.hash.startsWith('#site=') ? 'travellers-card' : location.hash.slice(1));
    $('details').open = true;
  }
  redrawDetails();
}

followAddress();
$('details').addEventListener('toggle', redrawDetails);
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => charts.length && makeCharts());
addEventListener('resize', fitCharts);
$('site').addEventListener('change', ({ target }) => { location.hash = new URLSearchParams({ site: target.value }); });
addEventListener('hashchange', followAddress);
