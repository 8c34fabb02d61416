// The officers' page: cases that wait, two pictures side by side, and a decision in two steps. Text is always set as text.
'use strict';

const OPEN = 1, CLAIMED = 2;
const CAPTURE = 1, PHOTOGRAPH = 2, ON_FILE = 3;
const FINDINGS = { 1: 'Same person', 2: 'Different people', 3: 'Undecided', 4: 'Enrol at the counter', 5: 'Turned away' };
// The same of an application, where the question is whether the photograph shows the applicant and nobody else.
const OF_APPLICATION = { 1: 'Shows the applicant alone', 2: 'Shows somebody else', 3: 'Undecided' };
// By key: what can be found with somebody on file, and with nobody.
const KEYS = [{ s: 1, d: 2, u: 3 }, { e: 4, t: 5, u: 3 }];
const REASONS = {
  0: 'Enrolled under another name?', 1: 'No face found', 2: 'Several faces', 3: 'Face too small', 4: 'Nothing on file to compare with',
  5: 'What is on file has expired', 6: 'Part of the face is missing', 7: 'Face may not be live', 8: 'Pictures of several people',
  10: 'Picture too poor', 11: 'Not a portrait', 12: 'Similar, but not clearly the same', 13: 'Face not recognisable',
  14: 'Somebody else fits better', 17: 'Not the face that is on file', 19: 'Not a new picture from the camera',
  20: 'Too close to tell whether live', 21: 'Photograph may be a morph of two people',
};
// What a refusal means for the officer; other reasons come with a text of their own.
const REFUSALS = {
  CASE_CLAIMED: 'Another officer has this case.',
  CASE_DECIDED: 'This case is closed: it has been decided, or the person has passed since.',
  CASE_EXPIRED: 'The time to decide this case is over.',
  CASE_UNKNOWN: 'This case has been erased.',
  CASE_RANK: 'This case needs an officer of a higher rank.',
  OFFICER_UNKNOWN: 'Your session has ended. Sign in again.',
  PURPOSE_DENIED: 'This workplace has no right to work on cases. Ask your administrator.',
};
const REFRESH_MS = 20000, RETRY_MS = 3000, PAGE = 1000;
// Nobody chooses and confirms faster; a document reader that types what it reads, and Enter behind it, does.
const BETWEEN_KEYS_MS = 300;
// So long before it ends a claim is renewed, if the officer has done anything since the last time.
const RENEW_MS = 60000;
// Of the list, too, the pictures leave the screen once nobody is there.
const IDLE_MS = 900000;

const $ = (id) => document.getElementById(id);
let purpose, officer, cases = [], refreshing, lastKey = 0;
let current; // the case that is claimed, with its pictures' addresses, and what is chosen
let lastActed = 0, looks = Promise.resolve(), mayLook = true;
const faces = new Map(); // small pictures in the list, by gallery and subject: a promise of an address, or of none

function element(tag, name, ...children) {
  const made = document.createElement(tag);
  made.className = name;
  made.append(...children);
  return made;
}

function notify(text, done = '') {
  $('notice').textContent = text;
  $('done').textContent = done;
}

function explain(error) {
  if (error.reason in REFUSALS)
    return t(REFUSALS[error.reason]);
  return error.reason ? t('The service refused: {0}.', error.message) : t('The service does not answer.');
}

const findingText = (found, finding) => t((found.isApplication ? OF_APPLICATION : FINDINGS)[finding]);
const reasonText = (found) => t(REASONS[found.reason] || 'Referred');
const caller = () => ({ purpose, ...officer.asks });
const person = (found) => found.subjectId || t('Applicant who is not on file');
// Whom the photograph of a suspected morph shows beside the applicant.
const partners = (found) => (found.isApplication ? found.candidates : []);

const ms = (time) => (time ? 1000 * time.seconds : 0);

function duration(span) {
  const minutes = Math.floor(Math.abs(span) / 60000);
  if (minutes >= 2880)
    return t('{0} days', Math.floor(minutes / 1440));
  if (minutes >= 120)
    return t('{0} h', Math.floor(minutes / 60));
  return minutes >= 1 ? t('{0} min', minutes) : t('{0} s', Math.floor(Math.abs(span) / 1000));
}

// "hall, lane 1" of biomatch://example/hall/lane/1
function place(endpoint) {
  const [site, kind, number] = endpoint.split('/').slice(3);
  return kind ? `${site}, ${kind} ${number}` : endpoint;
}

function timeLeft(one) {
  const now = Date.now(), left = ms(one.decideBy) - now, share = left / (ms(one.decideBy) - ms(one.openedAt));
  return element('span', `left ${left <= 0 ? 'late' : share < 0.25 ? 'soon' : ''}`, left > 0 ? duration(left) : t('expired'));
}

// The list.

// Names differ by more than how they are written, as for the service.
const plain = (name) => name.toLowerCase().replace(/[^\p{L}\p{N}]/gu, '');
const isMine = (one) => one.state === CLAIMED && plain(one.officer) === plain(officer.name);

async function listAll(state) {
  const found = [];
  let pageToken = '';
  do {
    const page = await call('ListCases', { ...caller(), state, pageSize: PAGE, pageToken });
    found.push(...page.cases);
    pageToken = page.nextPageToken;
  } while (pageToken);
  return found;
}

// The picture on file; '' where there is none to be shown.
async function fetchFace(key, request) {
  try {
    return mayLook ? URL.createObjectURL(new Blob([(await call('GetCasePicture', { ...caller(), picture: ON_FILE, ...request })).data])) : '';
  } catch (error) {
    mayLook = error.reason !== 'PURPOSE_DENIED';
    if (!error.reason)
      faces.delete(key); // not answered: the next list asks again
    return '';
  }
}

// One after the other, and once for each person: each look has its entry in the audit log.
function askForFace({ gallery, subjectId, caseId }) {
  const key = `${gallery}/${subjectId}`;
  if (!faces.has(key)) {
    looks = looks.then(() => fetchFace(key, { caseId, subjectId }));
    faces.set(key, looks);
  }
  return faces.get(key);
}

// Only rows that are seen ask for a picture.
const seen = new IntersectionObserver((entries) => entries.filter(({ isIntersecting }) => isIntersecting).forEach(async ({ target }) => {
  seen.unobserve(target);
  const address = await askForFace(target.dataset);
  if (!address)
    return;
  const img = element('img', '');
  img.alt = '';
  img.src = address;
  target.replaceChildren(img);
}));

function forgetFaces() {
  for (const face of faces.values())
    face.then((address) => URL.revokeObjectURL(address));
  faces.clear();
  for (const face of $('cases').querySelectorAll('.face'))
    face.replaceChildren();
}

// A row shows the face of the person whom it names, or none: the subject of a duplicate is not on file.
function caseFace(one) {
  const face = element('span', 'face'), { gallery, subjectId, caseId } = one;
  if (one.nobodyOnFile || !onFile(one).includes(subjectId))
    return face;
  Object.assign(face.dataset, { gallery, subjectId, caseId });
  seen.observe(face);
  return face;
}

function caseButton(one) {
  if (one.minRank > officer.rank)
    return element('span', 'needs', t('needs rank {0}', one.minRank));
  const button = element('button', '', t(isMine(one) ? 'Continue' : 'Claim'));
  button.type = 'button';
  button.dataset.id = one.caseId;
  button.setAttribute('aria-label', `${button.textContent}: ${person(one)}, ${reasonText(one)}, ${place(one.endpoint)}`);
  button.addEventListener('click', () => claim(one));
  return button;
}

function caseRow(one) {
  return element('tr', '', element('td', 'picture', caseFace(one)),
    element('td', 'who', element('strong', '', [person(one), ...partners(one)].join(t(' and '))),
      element('small', '', reasonText(one))),
    element('td', 'where', place(one.endpoint), element('small', '', one.openedFor)),
    element('td', 'roomy', duration(Date.now() - ms(one.openedAt))), element('td', 'until', timeLeft(one)),
    element('td', 'do', caseButton(one)));
}

// The one that had the focus, or the first.
function focusCase(id) {
  const buttons = [...$('cases').querySelectorAll('button')];
  (buttons.find((button) => button.dataset.id === id) || buttons[0] || $('list-title')).focus();
}

function showList() {
  const focused = document.activeElement.dataset.id;
  const heads = [['', ''], ['Person', ''], ['Where', ''], ['Waiting for', 'roomy'], ['Time left', ''], ['', '']];
  $('count').textContent = cases.length || '';
  $('cases').replaceChildren(cases.length
    ? element('table', '', element('thead', '', element('tr', '', ...heads.map(([text, name]) => element('th', name, t(text))))),
      element('tbody', '', ...cases.map(caseRow)))
    : element('p', 'none', t('No case waits for an officer.')));
  if (focused || document.activeElement === $('list-title'))
    focusCase(focused);
}

async function refresh() {
  clearTimeout(refreshing);
  let wait = REFRESH_MS;
  try {
    const found = [...await listAll(OPEN), ...(await listAll(CLAIMED)).filter(isMine)];
    if (current || !officer)
      return;
    if ($('notice').dataset.lost)
      notify('');
    delete $('notice').dataset.lost;
    cases = found.sort((a, b) => isMine(b) - isMine(a) || ms(a.decideBy) - ms(b.decideBy));
    showList();
  } catch (error) {
    if (current || !officer)
      return;
    if (error.reason === 'OFFICER_UNKNOWN') {
      forgetOfficer(explain(error));
      return;
    }
    if (!error.reason)
      wait = RETRY_MS;
    $('notice').dataset.lost = 'yes';
    notify(`${explain(error)}${error.reason ? '' : ` ${t('The list may be old; the page keeps trying.')}`}`);
  }
  clearTimeout(refreshing); // of another refresh that ended meanwhile
  refreshing = setTimeout(() => (document.hidden ? document.addEventListener('visibilitychange', refresh, { once: true }) : refresh()), wait);
}

function show(section) {
  for (const id of ['sign-in', 'list', 'case'])
    $(id).hidden = id !== section;
  $('who').hidden = !officer;
}

function openList() {
  show('list');
  $('list-title').focus();
  showList();
  return refresh();
}

// Pictures.

// Shows a picture of the case in a figure, unless the officer has turned to another meanwhile.
async function showPicture(id, request, name, refusals = {}) {
  const shown = current, figure = $(id), asked = figure.asked = { ...caller(), caseId: shown.found.caseId, ...request };
  const isWanted = () => current === shown && figure.asked === asked;
  sayInFigure(figure, t('Loading the picture…'));
  try {
    // If no face worker is free, the picture is shown whole.
    const answer = await call('GetCasePicture', { ...asked, findFace: 1 })
      .catch((error) => (error.reason in refusals ? Promise.reject(error) : call('GetCasePicture', asked)));
    if (isWanted())
      shown.addresses.push(putInFigure(figure, answer, name));
  } catch (error) {
    if (isWanted())
      sayInFigure(figure, error.reason in refusals ? t(refusals[error.reason]) : explain(error));
  }
}

function showKept(subjectId) {
  const { found } = current;
  $('kept').querySelector('span').textContent = found.candidates.length ? t('On file: {0}', subjectId) : t('On file');
  for (const button of $('candidates').children)
    button.setAttribute('aria-pressed', button.dataset.subject === subjectId);
  if (found.nobodyOnFile || !subjectId) {
    sayInFigure($('kept'), t(subjectId ? 'Nobody of this name is on file.' : 'The applicant was not found on file.'));
    return;
  }
  showPicture('kept', { picture: ON_FILE, subjectId }, t('Picture on file of {0}', subjectId), {
    IMAGE_NOT_KEPT: 'No picture of this person is kept.', NO_REFERENCE: 'This person is not on file.',
    PURPOSE_DENIED: 'This workplace has no right to stored pictures.',
  });
}

function showLive() {
  const { hasImage, hasPhotograph, isApplication } = current.found;
  $('brought').hidden = !isApplication;
  for (const [isKept, id, picture, name] of [[hasImage, 'live', CAPTURE, 'Taken at the endpoint'],
    [hasPhotograph, 'brought', PHOTOGRAPH, 'Photograph that was brought']]) {
    if (isKept)
      showPicture(id, { picture }, t(name), { CASE_NOT_CLAIMED: 'The picture is shown to the officer who has the case.' });
    else
      sayInFigure($(id), t('No picture of this call is kept.'));
  }
}

// One case.

function showFacts() {
  const { found } = current;
  $('case-title').textContent = reasonText(found);
  $('facts').replaceChildren(...[['Person', person(found)], ...partners(found).map((id) => ['Second person', id]),
    ['Where', place(found.endpoint)], ['Purpose', found.openedFor],
    ['Waiting for', duration(Date.now() - ms(found.openedAt))], ['Time left', timeLeft(found)]]
    .map(([name, value]) => element('div', '', element('dt', '', t(name)), element('dd', '', value))));
}

function forgetCase() {
  current?.addresses.forEach((address) => URL.revokeObjectURL(address));
  current = undefined;
  clearFigures();
  for (const id of ['facts', 'candidates', 'case-title'])
    $(id).replaceChildren();
  $('note').value = '';
}

const askForClaim = (caseId) => call('ClaimCase', { ...caller(), requestId: crypto.randomUUID(), caseId });

async function claim(one) {
  notify('');
  if (current)
    return;
  current = { found: one, addresses: [], acted: false };
  try {
    current.found = (await askForClaim(one.caseId)).found;
  } catch (error) {
    forgetCase();
    notify(explain(error));
    await refresh();
    return;
  }
  openCase();
}

const keys = () => KEYS[current.found.nobodyOnFile ? 1 : 0];

// Whom the picture is compared with. The subject of a duplicate is not on file.
const onFile = (found) => (found.reason ? [found.subjectId, ...found.candidates].filter(Boolean) : found.candidates);

function openCase() {
  const { found } = current, people = onFile(found);
  show('case');
  $('choices').replaceChildren(...Object.entries(keys()).map(([key, finding]) => {
    const hint = element('kbd', '', key.toUpperCase()), button = element('button', '', hint, ` ${findingText(found, finding)}`);
    hint.ariaHidden = 'true';
    button.type = 'button';
    button.dataset.finding = finding;
    return button;
  }));
  choose(0);
  showFacts();
  $('candidates').replaceChildren(...(people.length > 1 ? people : []).map((subjectId, i) => {
    const button = element('button', 'plain', element('kbd', '', String(i + 1)), ` ${subjectId}`);
    button.type = 'button';
    button.dataset.subject = subjectId;
    button.addEventListener('click', () => showKept(subjectId));
    return button;
  }));
  $('case-title').focus();
  showLive();
  showKept(people[0]);
}

function leaveCase(text, done) {
  forgetCase();
  notify(text, done);
  return openList();
}

// The first step: nothing is decided yet. 0 takes it back.
function choose(finding) {
  if (!current || current.sending)
    return;
  current.finding = finding;
  current.requestId = crypto.randomUUID();
  $('choices').hidden = finding;
  $('confirm').hidden = !finding;
  if (!finding) {
    $('case-title').focus();
    return;
  }
  $('chosen').textContent = t('{0}?', findingText(current.found, finding));
  $('decide').focus();
}

// The claim ran out: with it in hand again the officer confirms once more.
async function claimAgain() {
  try {
    current.found = (await askForClaim(current.found.caseId)).found;
    notify(t('Your time with this case was over. It is yours again: confirm once more.'));
  } catch (error) {
    await leaveCase(`${explain(error)} ${t('Your decision was not stored.')}`);
  }
}

// The second step. The request keeps its id, so that the decision counts once however often it is sent.
async function decide() {
  const { found, finding, requestId } = current, note = $('note').value;
  if (current.sending)
    return;
  if (new TextEncoder().encode(note).length > 500) {
    notify(t('The note is too long.'));
    return;
  }
  current.sending = true;
  notify('');
  try {
    await call('DecideCase', { ...caller(), requestId, caseId: found.caseId, finding, note });
  } catch (error) {
    current.sending = false;
    if (error.reason === 'CASE_NOT_CLAIMED')
      await claimAgain();
    else if (error.reason === 'OFFICER_UNKNOWN')
      await forgetOfficer(`${explain(error)} ${t('Your decision was not stored.')}`);
    else if (error.reason in REFUSALS)
      await leaveCase(`${explain(error)} ${t('Your decision was not stored.')}`);
    else
      notify(`${explain(error)} ${t('Your decision is still here: press Enter to send it again. It counts once.')}`);
    return;
  }
  await leaveCase('', t('Recorded: {0}.', findingText(found, finding).toLowerCase()));
}

// Whoever works keeps the case; an officer who has left it loses it, and the pictures leave the screen.
async function tick() {
  // A desk that was left must not stay signed in.
  if (officer?.asks.session && Date.now() - lastActed > IDLE_MS)
    await forgetOfficer(t(REFUSALS.OFFICER_UNKNOWN));
  if (faces.size && Date.now() - lastActed > IDLE_MS)
    forgetFaces();
  if (!current?.found.claimedUntil || $('case').hidden)
    return;
  showFacts();
  const left = ms(current.found.claimedUntil) - Date.now(), shown = current;
  if (left <= 0 && !current.sending) {
    await leaveCase(t('Your time with this case is over, and others can claim it.'));
  } else if (left < RENEW_MS && current.acted && !current.sending) {
    current.acted = false;
    try {
      const { found } = await askForClaim(shown.found.caseId);
      shown.found = found;
    } catch {
      shown.acted = true; // the next tick tries again
    }
  }
}

// Keys.

function keyInCase(key) {
  const step = 60;
  const moves = { ArrowLeft: [step, 0], ArrowRight: [-step, 0], ArrowUp: [0, step], ArrowDown: [0, -step] };
  const candidate = $('candidates').children[key - 1];
  if (keys()[key.toLowerCase()])
    choose(keys()[key.toLowerCase()]);
  else if (key === 'Escape')
    leaveCase('');
  else if (key === '+' || key === '=' || key === '-')
    zoom(key === '-' ? 1 / 1.25 : 1.25);
  else if (key === '0')
    toggleWhole();
  else if (moves[key])
    move(...moves[key]);
  else if (candidate)
    candidate.click();
  else
    return false;
  return true;
}

function keyInList(key) {
  const buttons = [...$('cases').querySelectorAll('button')], at = buttons.indexOf(document.activeElement);
  if (key === 'ArrowDown' || key === 'ArrowUp')
    buttons[Math.min(buttons.length - 1, Math.max(0, at + (key === 'ArrowDown' ? 1 : -1)))]?.focus();
  else if (key === 'r' || key === 'R')
    refresh();
  else
    return false;
  return true;
}

// Between the two steps Enter decides and N begins a note. Any other text takes the finding back: nobody types any here.
function keyInChoice(event) {
  const { key, target } = event;
  if (target === $('note')) {
    if (key !== 'Enter' && key !== 'Escape')
      return false;
    $('decide').focus();
  } else if (target === $('cancel') && (key === 'Enter' || key === ' ')) {
    return false;
  } else if (key === 'Enter' || key === ' ') {
    if (event.timeStamp - lastKey >= BETWEEN_KEYS_MS)
      decide();
  } else if (key === 'n' || key === 'N') {
    $('note').focus();
  } else if (key === 'Escape' || key.length === 1) {
    choose(0);
  } else {
    return false;
  }
  return true;
}

function onKey(event) {
  if (event.ctrlKey || event.altKey || event.metaKey || !officer || event.target === $('language'))
    return false;
  // A key that is held down acts once, but for those that move something.
  if (event.repeat && event.target !== $('note') && !/^Arrow|^[-+=]$/.test(event.key))
    return event.key !== 'Tab';
  if (!$('list').hidden)
    return keyInList(event.key);
  return $('confirm').hidden ? keyInCase(event.key) : keyInChoice(event);
}

// Whoever comes back sees the list again with its pictures.
function act() {
  const wasIdle = Date.now() - lastActed > IDLE_MS;
  lastActed = Date.now();
  if (current)
    current.acted = true;
  else if (wasIdle && !$('list').hidden)
    showList();
}

document.addEventListener('keydown', (event) => {
  act();
  if (onKey(event))
    event.preventDefault();
  lastKey = event.timeStamp;
});
document.addEventListener('pointerdown', act);

$('choices').addEventListener('click', (event) => {
  const button = event.target.closest('button');
  if (button)
    choose(Number(button.dataset.finding));
});
$('confirm').addEventListener('submit', (event) => {
  event.preventDefault();
  decide();
});
$('cancel').addEventListener('click', () => choose(0));
$('back').addEventListener('click', () => leaveCase(''));
$('whole').addEventListener('click', toggleWhole);

// Who decides.

function forgetOfficer(notice) {
  forgetCase();
  forgetFaces();
  clearTimeout(refreshing);
  officer = undefined;
  cases = [];
  sessionStorage.clear();
  notify(notice);
  return identify();
}

// `who` has name and rank, and what each request says of the officer.
function begin(who) {
  officer = who;
  $('officer-name').textContent = t('{0}, rank {1}', who.name, who.rank);
  $('change').hidden = who.authenticatedBy === 'certificate';
  $('change').textContent = t(who.authenticatedBy ? 'Sign out' : 'Change officer');
  return openList();
}

// Which ranks there are, by what the policy asks for.
async function explainRanks() {
  const { ranks } = await call('ListCases', { purpose, state: OPEN, pageSize: 1 });
  $('ranks').lastElementChild.textContent = ranks.length ? t('Some cases need at least {0}.', ranks.join(t(' or ')))
    : t('No case needs one here: leave 0.');
}

// The service says whether certificate or session name an officer. If not, the page offers what the purpose accepts.
async function identify() {
  const session = sessionStorage.getItem('session') || '', stated = JSON.parse(sessionStorage.getItem('officer'));
  let known;
  try {
    known = await call('GetOfficer', { purpose, session });
  } catch (error) {
    show('');
    notify(explain(error));
    if (!error.reason)
      setTimeout(() => { notify(''); identify(); }, RETRY_MS);
    return;
  }
  if (known.officer || (stated && known.acceptsStated)) {
    begin(known.officer ? { ...known.officer, asks: { session } } : stated);
    return;
  }
  sessionStorage.clear();
  if (known.refusal)
    notify(session ? t(REFUSALS.OFFICER_UNKNOWN) : t('The service refused: {0}.', known.refusal));
  show('sign-in');
  $('officer-form').hidden = !known.acceptsStated;
  $('by-provider').hidden = !known.hasProvider;
  $('by-card').hidden = known.acceptsStated || known.hasProvider;
  $(known.hasProvider ? 'by-provider' : 'officer').focus();
  if (known.acceptsStated)
    explainRanks().catch((error) => error.reason && notify(explain(error)));
}

async function leaveForProvider() {
  try {
    const { url, ticket } = await call('BeginSignIn', { redirectUri: `${location.origin}/` });
    sessionStorage.setItem('ticket', ticket);
    location.assign(url);
  } catch (error) {
    notify(explain(error));
  }
}

// The provider has sent the browser back with a code, or with an error.
async function returnFromProvider() {
  const query = new URLSearchParams(location.search), ticket = sessionStorage.getItem('ticket');
  history.replaceState(null, '', '/');
  sessionStorage.removeItem('ticket');
  if (!ticket || !query.has('state'))
    return;
  if (!query.has('code')) {
    notify(t('You are not signed in: {0}.', query.get('error')));
    return;
  }
  try {
    sessionStorage.setItem('session', (await call('FinishSignIn', { ticket, code: query.get('code'), state: query.get('state') })).session);
  } catch (error) {
    notify(explain(error));
  }
}

$('change').addEventListener('click', () => forgetOfficer(''));
$('by-provider').addEventListener('click', leaveForProvider);
$('officer-form').addEventListener('submit', (event) => {
  event.preventDefault();
  const name = $('officer').value.trim(), rank = Number($('rank').value), who = { name, rank, asks: { officer: name, rank } };
  if (!name)
    return;
  sessionStorage.setItem('officer', JSON.stringify(who));
  begin(who);
});

async function start() {
  translatePage();
  lastActed = Date.now();
  purpose = await (await fetch('purpose')).text();
  setInterval(tick, 1000);
  await returnFromProvider();
  identify();
}
start();
