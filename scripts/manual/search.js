// The worker behind the manual's search box. It follows lunr.js in one script, and answers the messages of Material.
// Material's own worker suits no whole questions: one word in a heading outweighs all others, and version 8 has no boosts.

/** @typedef {{location: string, title: string, text: string, boost: number}} Section */
/** @typedef {Map<string, number>} Idea The stems that stand for a word or phrase of a question, with their weights. */
/** @typedef {{invertedIndex: object, query(make: (query: any) => void): {ref: string, score: number}[]}} Index */
/** @typedef {{id: string, title: string[], text: string[]}} Stems */

/** @type {any} */
const scope = globalThis;
const SETUP = 0, READY = 1, RESULT = 3;
const NAME = /\b\w+(_|[a-z][A-Z])\w+/g;
const FILLERS = new Set('anybody anyone everybody everyone give made make need now one something still use want without'.split(' '));
const TITLE = 1.5, LEAD = 0.7, WHOLE_PAGE = 1, SYNONYM = 0.8, PREFIX = 0.5, EXACT_NAME = 3; // factors for scores
const MAX_HITS = 100, LEAD_WORDS = 20, EXCERPT = 200;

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
const wordsOf = (text) => text.toLowerCase().replace(/\w+n['’]t\b|\bcannot\b/g, 'not').replace(/['’]s\b/g, '').match(/\w+/g) ?? [];
// A negation tells a fault from a task: "the daemon does not start".
const isTelling = (/** @type {string} */ word) => word === 'not' || (!FILLERS.has(word) && Boolean(scope.lunr.stopWordFilter(word)));
const stem = (/** @type {string} */ word) => String(scope.lunr.stemmer(new scope.lunr.Token(word)));

/** Names such as BiomatchStoreFull and map_size also count by their parts. @param {string} text */
function stemsOf(text) {
  const parts = (text.match(NAME) ?? []).join(' ').replace(/_|(?<=[a-z])(?=[A-Z])/g, ' ');
  return wordsOf(`${text} ${parts}`).filter(isTelling).map(stem);
}

/** @param {Iterable<Stems>} entries @returns {Index} */
function indexOf(entries) {
  const builder = new scope.lunr.Builder();
  builder.b(0.4); // BM25, with less penalty for long sections and more gain from repeated words
  builder.k1(2);
  for (const [name, boost] of Object.entries({ title: TITLE, lead: LEAD, text: 1 })) builder.field(name, { boost });
  for (const entry of entries) builder.add({ ...entry, lead: entry.text.slice(0, LEAD_WORDS) });
  return builder.build();
}

/** @param {{docs: Section[], config: {synonyms: string[][][]}}} site */
function setUp({ docs, config }) {
  sections = new Map(docs.map((section) => [section.location, section]));
  synonyms = config.synonyms.flatMap(([from, to = from]) => from.map((phrase) => (
    { phrase: wordsOf(phrase).map(stem), others: to.flatMap(wordsOf).map(stem) })));
  const entries = docs.map(({ location, title, text }) => ({ id: location, title: stemsOf(title), text: stemsOf(text) }));
  /** @type {Map<string, Stems>} */
  const pages = new Map();
  for (const { id, title, text } of entries) {
    if (id === pageOf(id)) pages.set(id, { id, title: [...new Set([...title, ...stemsOf(id.replace('.html', ''))])], text: [] });
    pages.get(pageOf(id))?.text.push(...text, ...title);
  }
  sectionIndex = indexOf(entries);
  pageIndex = indexOf(pages.values());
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
    if (ideas[at].size === 1 && !(own in sectionIndex.invertedIndex)) {
      for (const known of Object.keys(sectionIndex.invertedIndex)) {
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

/** Each idea counts by its best stem, and an entry gains if it has several ideas. @param {Index} index @param {Idea[]} ideas */
function scoresOf(index, ideas) {
  /** @type {Map<string, number[]>} */
  const found = new Map();
  ideas.forEach((idea, at) => idea.forEach((weight, term) => {
    for (const { ref, score } of index.query((query) => query.term(term))) {
      const scores = found.get(ref) ?? ideas.map(() => 0);
      scores[at] = Math.max(scores[at], weight * score);
      found.set(ref, scores);
    }
  }));
  return new Map([...found].map(([ref, scores]) => [ref, scores.reduce((a, b) => a + b) * Math.sqrt(scores.filter(Boolean).length)]));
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
  const parts = text.replace(/\s+/g, ' ').split(/(\w+)/), isWanted = (/** @type {string} */ part) => wanted.has(stem(part.toLowerCase()));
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
