// The officers' page: cases that wait, two pictures side by side, and a decision in two steps. Text is always set as text.
'use strict';

const OPEN = 1, CLAIMED = 2;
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
  return REFUSALS[error.reason] || (error.reason ? `The service refused: ${error.message}.` : 'The service does not answer.');
}

const findingText = (found, finding) => (found.isApplication ? OF_APPLICATION : FINDINGS)[finding];
const person = (found) => found.subjectId || 'Applicant who is not on file';
// Whom the photograph of a suspected morph shows beside the applicant.
const partners = (found) => (found.isApplication ? found.candidates : []);

const ms = (time) => (time ? 1000 * time.seconds : 0);

function duration(span) {
  const minutes = Math.floor(Math.abs(span) / 60000);
  if (minutes >= 2880)
    return `${Math.floor(minutes / 1440)} days`;
  return minutes >= 120 ? `${Math.floor(minutes / 60)} h` : minutes >= 1 ? `${minutes} min` : `${Math.floor(Math.abs(span) / 1000)} s`;
}

// "hall, lane 1" of biomatch://example/hall/lane/1
function place(endpoint) {
  const [site, kind, number] = endpoint.split('/').slice(3);
  return kind ? `${site}, ${kind} ${number}` : endpoint;
}

function timeLeft(one) {
  const now = Date.now(), left = ms(one.decideBy) - now, share = left / (ms(one.decideBy) - ms(one.openedAt));
  return element('span', `left ${left <= 0 ? 'late' : share < 0.25 ? 'soon' : ''}`, left > 0 ? duration(left) : 'expired');
}

// The list.

// Names differ by more than how they are written, as for the service.
const plain = (name) => name.toLowerCase().replace(/[^\p{L}\p{N}]/gu, '');
const isMine = (one) => one.state === CLAIMED && plain(one.officer) === plain(officer.officer);

async function listAll(state) {
  const found = [];
  let pageToken = '';
  do {
    const page = await call('ListCases', { purpose, state, pageSize: PAGE, pageToken });
    found.push(...page.cases);
    pageToken = page.nextPageToken;
  } while (pageToken);
  return found;
}

// The picture on file; '' where there is none to be shown.
async function fetchFace(key, request) {
  try {
    return mayLook ? URL.createObjectURL(new Blob([(await call('GetImage', { purpose, ...request })).data])) : '';
  } catch (error) {
    mayLook = error.reason !== 'PURPOSE_DENIED';
    if (!error.reason)
      faces.delete(key); // not answered: the next list asks again
    return '';
  }
}

// One after the other, and once for each person: each look has its entry in the audit log.
function askForFace(gallery, subjectId) {
  const key = `${gallery}/${subjectId}`;
  if (!faces.has(key)) {
    looks = looks.then(() => fetchFace(key, { gallery, subjectId }));
    faces.set(key, looks);
  }
  return faces.get(key);
}

// Only rows that are seen ask for a picture.
const seen = new IntersectionObserver((entries) => entries.filter(({ isIntersecting }) => isIntersecting).forEach(async ({ target }) => {
  seen.unobserve(target);
  const address = await askForFace(target.dataset.gallery, target.dataset.subject);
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

function caseFace(one) {
  const face = element('span', 'face');
  if (one.nobodyOnFile || !onFile(one).length)
    return face;
  face.dataset.gallery = one.gallery;
  face.dataset.subject = onFile(one)[0];
  seen.observe(face);
  return face;
}

function caseButton(one) {
  if (one.minRank > officer.rank)
    return element('span', 'needs', `needs rank ${one.minRank}`);
  const button = element('button', '', isMine(one) ? 'Continue' : 'Claim');
  button.type = 'button';
  button.dataset.id = one.caseId;
  button.setAttribute('aria-label', `${button.textContent}: ${person(one)}, ${REASONS[one.reason]}, ${place(one.endpoint)}`);
  button.addEventListener('click', () => claim(one));
  return button;
}

function caseRow(one) {
  return element('tr', '', element('td', 'picture', caseFace(one)),
    element('td', 'who', element('strong', '', [person(one), ...partners(one)].join(' and ')),
      element('small', '', REASONS[one.reason] || 'Referred')),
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
  const heads = [['', ''], ['Person', ''], ['Where', ''], ['Age', 'roomy'], ['Time left', ''], ['', '']];
  $('count').textContent = cases.length || '';
  $('cases').replaceChildren(cases.length
    ? element('table', '', element('thead', '', element('tr', '', ...heads.map(([text, name]) => element('th', name, text)))),
      element('tbody', '', ...cases.map(caseRow)))
    : element('p', 'none', 'No case waits for an officer.'));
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
    if (!error.reason)
      wait = RETRY_MS;
    $('notice').dataset.lost = 'yes';
    notify(`${explain(error)}${error.reason ? '' : ' The list may be old; the page keeps trying.'}`);
  }
  clearTimeout(refreshing); // of another refresh that ended meanwhile
  refreshing = setTimeout(() => (document.hidden ? document.addEventListener('visibilitychange', refresh, { once: true }) : refresh()), wait);
}

function show(section) {
  for (const id of ['sign-in', 'list', 'case'])
    $(id).hidden = id !== section;
  $('who').hidden = section === 'sign-in';
}

function openList() {
  show('list');
  $('list-title').focus();
  showList();
  return refresh();
}

// Pictures.

function say(view, text) {
  view.replaceChildren(element('p', '', text));
}

function setView(img, change) {
  const view = img.view = { scale: 1, x: 0, y: 0, ...img.view, ...change };
  view.scale = Math.min(12, Math.max(1, view.scale));
  for (const axis of ['x', 'y']) {
    const room = (view.scale - 1) / 2 * (axis === 'x' ? img.clientWidth : img.clientHeight);
    view[axis] = Math.min(room, Math.max(-room, view[axis]));
    img.style.setProperty(`--${axis}`, `${view[axis]}px`);
  }
  img.style.setProperty('--scale', view.scale);
}

const zoom = (img, by) => setView(img, { scale: (img.view?.scale || 1) * by });
const move = (img, x, y) => setView(img, { x: (img.view?.x || 0) + x, y: (img.view?.y || 0) + y });

function showPicture(view, data, name) {
  const img = element('img', ''), address = URL.createObjectURL(new Blob([data]));
  current.addresses.push(address);
  img.alt = name;
  img.draggable = false;
  img.addEventListener('error', () => view.contains(img) && say(view, 'This browser cannot show the picture\'s format.'));
  img.addEventListener('wheel', (event) => {
    event.preventDefault();
    zoom(img, event.deltaY < 0 ? 1.2 : 1 / 1.2);
  });
  img.addEventListener('pointerdown', (event) => img.setPointerCapture(event.pointerId));
  img.addEventListener('pointermove', (event) => event.buttons && move(img, event.movementX, event.movementY));
  img.src = address;
  view.replaceChildren(img);
}

async function showKept(subjectId) {
  const shown = current, view = $('kept').querySelector('.view');
  $('kept').querySelector('figcaption').textContent = shown.found.candidates.length ? `On file: ${subjectId}` : 'On file';
  for (const button of $('candidates').children)
    button.setAttribute('aria-pressed', button.dataset.subject === subjectId);
  shown.subject = subjectId;
  if (shown.found.nobodyOnFile || !subjectId) {
    say(view, subjectId ? 'Nobody of this name is on file.' : 'The applicant was not found on file.');
    return;
  }
  say(view, 'Loading the picture…');
  const wanted = () => current === shown && shown.subject === subjectId;
  try {
    const { data } = await call('GetImage', { purpose, gallery: shown.found.gallery, subjectId });
    if (wanted())
      showPicture(view, data, `Picture on file of ${subjectId}`);
  } catch (error) {
    const texts = { IMAGE_NOT_KEPT: 'No picture of this person is kept.', NO_REFERENCE: 'This person is not on file.',
      PURPOSE_DENIED: 'This workplace has no right to stored pictures.' };
    if (wanted())
      say(view, texts[error.reason] || explain(error));
  }
}

// The pictures of the call. Each is kept or not, and has its place on the page and in the answer.
async function showLive() {
  const shown = current, { hasImage, hasPhotograph, isApplication, caseId } = shown.found;
  const all = [[hasImage, 'live', 'image', 'Picture taken at the endpoint'], [hasPhotograph, 'brought', 'photograph', 'Photograph that was brought']]
    .map(([isKept, id, field, name]) => ({ isKept, view: $(id).querySelector('.view'), field, name }));
  const kept = all.filter(({ isKept }) => isKept);
  $('brought').hidden = !isApplication;
  all.forEach(({ isKept, view }) => say(view, isKept ? 'Loading the picture…' : 'No picture of this call is kept.'));
  if (!kept.length)
    return;
  try {
    const answer = await call('GetCase', { purpose, caseId });
    for (const { view, field, name } of current === shown ? kept : []) {
      if (answer[field])
        showPicture(view, answer[field].data, name);
      else
        say(view, 'The picture is shown to the officer who has the case.');
    }
  } catch (error) {
    if (current === shown)
      kept.forEach(({ view }) => say(view, explain(error)));
  }
}

// One case.

function showFacts() {
  const { found } = current;
  $('case-title').textContent = REASONS[found.reason] || 'Referred';
  $('facts').replaceChildren(...[['Person', person(found)], ...partners(found).map((id) => ['Second person', id]),
    ['Where', place(found.endpoint)], ['Purpose', found.openedFor],
    ['Age', duration(Date.now() - ms(found.openedAt))], ['Time left', timeLeft(found)]]
    .map(([name, value]) => element('div', '', element('dt', '', name), element('dd', '', value))));
}

function forgetCase() {
  current?.addresses.forEach((address) => URL.revokeObjectURL(address));
  current = undefined;
  for (const view of document.querySelectorAll('.view'))
    view.replaceChildren();
  for (const id of ['facts', 'candidates', 'case-title'])
    $(id).replaceChildren();
  $('note').value = '';
}

const askForClaim = (caseId) => call('ClaimCase', { purpose, requestId: crypto.randomUUID(), caseId, ...officer });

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
  $('chosen').textContent = `${findingText(current.found, finding)}?`;
  $('decide').focus();
}

// The claim ran out: with it in hand again the officer confirms once more.
async function claimAgain() {
  try {
    current.found = (await askForClaim(current.found.caseId)).found;
    notify('Your time with this case was over. It is yours again: confirm once more.');
  } catch (error) {
    await leaveCase(`${explain(error)} Your decision was not stored.`);
  }
}

// The second step. The request keeps its id, so that the decision counts once however often it is sent.
async function decide() {
  const { found, finding, requestId } = current, note = $('note').value;
  if (current.sending)
    return;
  if (new TextEncoder().encode(note).length > 500) {
    notify('The note is too long.');
    return;
  }
  current.sending = true;
  notify('');
  try {
    await call('DecideCase', { purpose, requestId, caseId: found.caseId, ...officer, finding, note });
  } catch (error) {
    current.sending = false;
    if (error.reason === 'CASE_NOT_CLAIMED')
      await claimAgain();
    else if (error.reason in REFUSALS)
      await leaveCase(`${explain(error)} Your decision was not stored.`);
    else
      notify(`${explain(error)} Your decision is still here: press Enter to send it again. It counts once.`);
    return;
  }
  await leaveCase('', `Recorded: ${findingText(found, finding).toLowerCase()}.`);
}

// Whoever works keeps the case; an officer who has left it loses it, and the pictures leave the screen.
async function tick() {
  if (faces.size && Date.now() - lastActed > IDLE_MS)
    forgetFaces();
  if (!current?.found.claimedUntil || $('case').hidden)
    return;
  showFacts();
  const left = ms(current.found.claimedUntil) - Date.now(), shown = current;
  if (left <= 0 && !current.sending) {
    await leaveCase('Your time with this case is over, and others can claim it.');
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
  const images = document.querySelectorAll('.view img'), step = 60;
  const moves = { ArrowLeft: [step, 0], ArrowRight: [-step, 0], ArrowUp: [0, step], ArrowDown: [0, -step] };
  const candidate = $('candidates').children[key - 1];
  if (keys()[key.toLowerCase()])
    choose(keys()[key.toLowerCase()]);
  else if (key === 'Escape')
    leaveCase('');
  else if (key === '+' || key === '=' || key === '-')
    images.forEach((img) => zoom(img, key === '-' ? 1 / 1.25 : 1.25));
  else if (key === '0')
    images.forEach((img) => setView(img, { scale: 1 }));
  else if (moves[key])
    images.forEach((img) => move(img, ...moves[key]));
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
  if (event.ctrlKey || event.altKey || event.metaKey || !$('sign-in').hidden)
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
$('change').addEventListener('click', () => {
  forgetCase();
  forgetFaces();
  clearTimeout(refreshing);
  officer = undefined;
  sessionStorage.clear();
  notify('');
  show('sign-in');
  $('officer').focus();
});

function begin(who) {
  officer = who;
  $('officer-name').textContent = `${who.officer}, rank ${who.rank}`;
  return openList();
}

$('officer-form').addEventListener('submit', (event) => {
  event.preventDefault();
  const who = { officer: $('officer').value.trim(), rank: Number($('rank').value) };
  if (!who.officer)
    return;
  sessionStorage.setItem('officer', JSON.stringify(who));
  begin(who);
});

// Which ranks there are, by what the policy asks for.
async function explainRanks() {
  const { ranks } = await call('ListCases', { purpose, state: OPEN, pageSize: 1 });
  $('ranks').textContent += ranks.length ? ` Some cases need at least ${ranks.join(' or ')}.` : ' No case needs one here: leave 0.';
}

async function start() {
  const known = sessionStorage.getItem('officer');
  lastActed = Date.now();
  purpose = await (await fetch('purpose')).text();
  setInterval(tick, 1000);
  if (known) {
    begin(JSON.parse(known));
    return;
  }
  $('officer').focus();
  explainRanks().catch((error) => error.reason && notify(explain(error)));
}
start();
