// The tab Lane: the camera's frames as one stream of Walk.
import { mark, restart } from './camera.js';
import { onErased } from './people.js';
import { onRate, rate } from './rate.js';
import { NO_MATCH, endWalk, walk } from './service.js';
import { TONES, byId, make } from './view.js';
import { hint, number, reason, sentence } from './words.js';

const MAX_LISTED = 50;
/** What the gate does at each biomatch.v1.Step. */
const GATE = ['Officer', 'Open', 'Again', 'Officer', 'Officer'];
/** The names that were erased while the present stream ran. An answer about one of them may still be on its way. */
const erased = new Set();

/** @type {(passage: Passage) => string} */
const nameOf = ({ known, decision }) => known?.subject ?? (decision === NO_MATCH ? 'Not enrolled' : 'Not decided');

/** @type {(passage: Passage, target: Rate) => void} */
function list(passage, target) {
  const why = passage.reason ? `${reason(passage)} ${hint(passage)}` : sentence(passage.error?.message ?? '');
  const facts = `${new Date().toLocaleTimeString('en-GB')} · ${number(passage.elapsedMs)} ms · 1 in ${number(target.comparisons)}`;
  const item = make('li', '', make('div', '', make('p', '', nameOf(passage)), make('p', 'note', why), make('p', 'note', facts)),
    make('span', `badge ${TONES[passage.decision]}`, GATE[passage.next?.step ?? 0]));
  item.dataset.subject = passage.known?.subject ?? '';
  byId('passages').prepend(item);
  byId('passages').children[MAX_LISTED]?.remove();
}

/** @type {(news: News[], decided: Map<number, Passage>, target: Rate) => void} */
function show(news, decided, target) {
  // If the service has ended an idle stream, the next one numbers its passages anew.
  if (news.some(({ frame }) => frame?.number === 1))
    decided.clear();
  for (const { frame, passage } of news) {
    if (passage && !erased.has(passage.known?.subject)) {
      decided.set(passage.passage, passage);
      list(passage, target);
    } else if (frame) {
      if (frame.error)
        byId('pace').textContent = sentence(frame.error.message);
      mark(frame.faces.map(({ box, passage: id, byPlace, reason: doubt }) => {
        // A distant face that was only detected keeps its label, but not the colour of the gate.
        const answer = !doubt && decided.get(id);
        return answer ? { box, tone: byPlace ? '' : TONES[answer.decision], label: nameOf(answer) } : { box, tone: '' };
      }));
    }
  }
}

/** @param {AsyncIterable<Blob>} frames */
export async function follow(frames) {
  const stream = Date.now(), target = rate(), decided = /** @type {Map<number, Passage>} */ (new Map());
  let times = [performance.now()];
  erased.clear();
  try {
    for await (const frame of frames) {
      const news = await walk(stream, target, frame), now = performance.now();
      byId('pace').textContent = `${(1000 * times.length / (now - times[0])).toFixed(1)} frames a second`;
      times = [...times.slice(-19), now];
      show(news, decided, target);
    }
    show(await endWalk(stream), decided, target);
  } finally {
    byId('pace').textContent = '';
  }
}

onRate(restart);
onErased((name) => {
  erased.add(name);
  for (const item of byId('passages').querySelectorAll('li')) {
    if (item.dataset.subject === name)
      item.remove();
  }
});
