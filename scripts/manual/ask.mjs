// Asks the search of a built manual, and counts the questions that have an answer among the first three hits.
// A hit is a page with its best section, as the search box shows it.
import { readFileSync } from 'node:fs';
import { runInNewContext, runInThisContext } from 'node:vm';

const [site, ...files] = process.argv.slice(2);
if (!files.length) {
  console.error('Usage: node scripts/manual/ask.mjs SITE FILE...\nEach line of a file is: QUESTION | PAGE PAGE#SECTION ...');
  process.exit(2);
}

const SETUP = 0, QUERY = 2;
/** @type {{docs: {location: string}[]}} */
const index = JSON.parse(readFileSync(`${site}/search/search_index.json`, 'utf8'));
const placeOf = (/** @type {{location: string}} */ { location }) => location.replace('.html', '');
const places = new Set(index.docs.map(placeOf));

/** @type {any} This process plays the browser for the site's own worker. */
const worker = globalThis;
/** @type {{location: string}[][]} */
let items = [];
worker.postMessage = (/** @type {{data?: {items: typeof items}}} */ { data }) => { items = data?.items ?? []; };
runInThisContext(runInNewContext(`${readFileSync(`${site}/search/worker.js`, 'utf8')} __worker`));
worker.onmessage({ data: { type: SETUP, data: index } });

/** Prints the hits of a question, and returns whether one of them is accepted. @param {string} line */
function ask(line) {
  const [question, answers = ''] = line.split('|'), accepted = answers.split(/\s+/).filter(Boolean);
  for (const place of accepted.filter((name) => !places.has(name))) {
    console.error(`The search has no page or section ${place}; correct the line "${line}"`);
    process.exitCode = 1;
  }
  worker.onmessage({ data: { type: QUERY, data: question } });
  const hits = items.slice(0, 3).map(([best]) => placeOf(best));
  const found = hits.some((hit) => accepted.includes(hit) || accepted.includes(hit.split('#')[0]));
  console.log(`${found ? 'found ' : 'MISSED'} ${question.trim()} | ${hits.join(' ')}`);
  return found;
}

for (const file of files) {
  const lines = readFileSync(file, 'utf8').split('\n').filter((line) => line.trim() && !line.startsWith('#'));
  console.log(`${lines.filter(ask).length} of ${lines.length} answered in ${file}`);
}
