// The worker behind the manual's search box. It follows lunr.js in one script, and answers the messages of Material.
// Material's own worker suits no whole questions: one word in a heading outweighs all others, and version 8 has no boosts.

/** @typedef {{location: string, title: string, text: string, links: string, boost: number}} Section `links` has the texts of the links to it. */
/** @typedef {Map<string, number>} Idea The stems that stand for a word or phrase of a question, with their weights. */
/** @typedef {Map<string, Map<string, number>>} Index For each stem, the score of each location that has it. */
/** @typedef {{id: string, title: string[], lead: string[], text: string[]}} Stems */

/** @type {any} */
const scope = globalThis;
const SETUP = 0, READY = 1, RESULT = 3;
const WORD = /(--\w[\w-]*|\w+)/g, NAME = /--\w[\w-]*|\b\w+(_|[a-z][A-Z])\w+/g;
const FILLERS = new Set('anybody anyone everybody everyone give made make need now one something still use want without'.split(' '));
const TITLE = 6, LEAD = 2, SATURATION = 6, LENGTH = 0.5; // BM25F: the weights of two fields, k1 and b
const WHOLE_PAGE = 1, SYNONYM = 0.8, PREFIX = 0.5, EXACT_NAME = 3; // factors for scores
const MAX_HITS = 100, LEAD_WORDS = 12, EXCERPT = 200;

/** @type {Map<string, Section>} */
let sections;
/** @type {{phrase: string[], others: string[]}[]} */
let synonyms;
/** @type {Index} */
let sectionIndex;
/** @type {Index} */
let pageIndex;

const pageOf = (/** @type {string} */ location) => location.split('#')[0];
const sectionAt = (/** @type {string} */ location) => /** @type {Section} */ (sections.get(location));
/** @type {(text: string) => string[]} */
const wordsOf = (text) => text.toLowerCase().replace(/\w+n['’]t\b|\bcannot\b/g, 'not').replace(/['’]s\b/g, '').match(WORD) ?? [];
// A negation tells a fault from a task: "the daemon does not start".
const isTelling = (/** @type {string} */ word) => word === 'not' || (!FILLERS.has(word) && Boolean(scope.lunr.stopWordFilter(word)));
const stem = (/** @type {string} */ word) => String(scope.lunr.stemmer(new scope.lunr.Token(word)));

/** Names such as BiomatchStoreFull, map_size and --dry-run also count by their parts. @param {string} text */
function stemsOf(text) {
  const parts = (text.match(NAME) ?? []).join(' ').replace(/[-_]|(?<=[a-z])(?=[A-Z])/g, ' ');
  return wordsOf(`${text} ${parts}`).filter(isTelling).map(stem);
}

/** A word's score has a ceiling, so that one word in a heading cannot outweigh the others. @param {Stems[]} entries */
function indexOf(entries) {
  /** @type {Index} */
  const index = new Map(), mean = entries.reduce((sum, { text }) => sum + text.length, 0) / entries.length;
  for (const { id, title, lead, text } of entries) {
    const count = (/** @type {string[]} */ stems, /** @type {number} */ weight) => stems.forEach((term) => {
      const counts = index.get(term) ?? new Map();
      index.set(term, counts.set(id, (counts.get(id) ?? 0) + weight));
    });
    count(title, TITLE);
    count(lead, LEAD);
    count(text, 1 / (1 - LENGTH + LENGTH * text.length / mean));
  }
  for (const counts of index.values()) counts.forEach((n, id) => counts.set(id, Math.log(1 + entries.length / counts.size) * n / (n + SATURATION)));
  return index;
}

/** @param {{docs: Section[], config: {synonyms: string[][][]}}} site */
function setUp({ docs, config }) {
  sections = new Map(docs.map((section) => [section.location, section]));
  synonyms = config.synonyms.flatMap(([from, to = from]) => from.map((phrase) => (
    { phrase: wordsOf(phrase).map(stem), others: to.flatMap(wordsOf).map(stem) })));
  const entries = docs.map(({ location, title, text, links }) => {
    const stems = stemsOf(text);
    return { id: location, title: stemsOf(title), lead: [...stems.slice(0, LEAD_WORDS), ...new Set(stemsOf(links))], text: stems };
  });
  /** @type {Map<string, Stems>} */
  const pages = new Map();
  for (const { id, title, lead, text } of entries) {
    if (id === pageOf(id)) pages.set(id, { id, title, lead, text: [] });
    pages.get(pageOf(id))?.text.push(...text, ...title);
  }
  sectionIndex = indexOf(entries);
  pageIndex = indexOf([...pages.values()]);
}

/** @param {string} question @returns {Idea[]} */
function ideasOf(question) {
  const words = wordsOf(question), stems = words.map(stem);
  const ideas = stems.map((own) => new Map([[own, 1]]));
  stems.forEach((own, at) => {
    for (const { phrase, others } of synonyms.filter((row) => row.phrase.every((part, n) => part === stems[at + n]))) {
      for (const idea of ideas.slice(at, at + phrase.length)) others.forEach((other) => idea.set(other, idea.get(other) ?? SYNONYM));
    }
    // An unknown word may be unfinished, and already longer than its stem.
    if (ideas[at].size === 1 && !sectionIndex.has(own)) {
      for (const known of sectionIndex.keys()) {
        if (known.startsWith(own) || (known.length > 4 && own.startsWith(known))) ideas[at].set(known, PREFIX);
      }
    }
  });
  return ideas.filter((_, at) => isTelling(words[at]));
}

/** A question for the exact name of an option or a message does want the reference. @param {Section} section @param {string} question */
function boostOf({ title, boost }, question) {
  const name = title.match(NAME)?.[0].toLowerCase();
  return name && !title.includes(' ') && wordsOf(question).includes(name) ? EXACT_NAME : boost;
}

/** The ideas add up. Each counts mostly by its best stem. @param {Index} index @param {Idea[]} ideas */
function scoresOf(index, ideas) {
  /** @type {Map<string, number[]>} */
  const found = new Map();
  ideas.forEach((idea, at) => idea.forEach((weight, term) => {
    for (const [ref, score] of index.get(term) ?? []) {
      const scores = found.get(ref) ?? ideas.map(() => 0);
      scores[at] = Math.hypot(scores[at], weight * score);
      found.set(ref, scores);
    }
  }));
  return new Map([...found].map(([ref, scores]) => [ref, scores.reduce((a, b) => a + b)]));
}

/** Returns the best sections. A section gains if its whole page fits the question. @param {string} question @param {Idea[]} ideas */
function rank(question, ideas) {
  const pages = scoresOf(pageIndex, ideas);
  return [...scoresOf(sectionIndex, ideas)]
    .map(([location, own]) => ({ location, score: boostOf(sectionAt(location), question) * (own + WHOLE_PAGE * (pages.get(pageOf(location)) ?? 0)) }))
    .sort((a, b) => b.score - a.score).slice(0, MAX_HITS);
}

/** Returns HTML for the text around its first wanted word. @param {string} text @param {Set<string>} wanted */
function excerpt(text, wanted) {
  const parts = text.replace(/\s+/g, ' ').split(WORD), isWanted = (/** @type {string} */ part) => wanted.has(stem(part.toLowerCase()));
  const first = Math.max(0, parts.findIndex(isWanted) - 20);
  let html = first ? '… ' : '';
  for (const part of parts.slice(first)) {
    if (html.length > EXCERPT) return `${html} …`;
    html += isWanted(part) ? `<mark>${part}</mark>` : part.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
  }
  return html;
}

/** Returns the hits by page, the best first. The page's own entry comes last, or Material would hide its best section. @param {string} question */
function search(question) {
  const ideas = ideasOf(question), wanted = new Set(ideas.flatMap((idea) => [...idea.keys()]));
  /** @type {Map<string, Map<string, number>>} */
  const pages = new Map();
  for (const { location, score } of rank(question, ideas)) {
    const page = pageOf(location), hits = pages.get(page) ?? new Map();
    pages.set(page, location === page ? hits : hits.set(location, score));
  }
  return [...pages].map(([page, hits]) => [...hits.set(page, 0)].map(([location, score]) => (
    { location, score, terms: {}, title: excerpt(sectionAt(location).title, wanted), text: excerpt(sectionAt(location).text, wanted) })));
}

scope.onmessage = (/** @type {{data: {type: number, data: any}}} */ { data: { type, data } }) => {
  if (type === SETUP) setUp(data);
  scope.postMessage(type === SETUP ? { type: READY } : { type: RESULT, data: { items: sections ? search(data) : [] } });
};
