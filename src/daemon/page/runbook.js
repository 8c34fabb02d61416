// Shows the runbook, or the page of the manual that the address names, in the part of Markdown that they are written in.
// Text is always set as text, never as markup.

// The files that the daemon serves, as SERVED in the Makefile lists them. Their addresses lack "docs/".
const SERVED = /^(docs\/[\w-]+\.md|SECURITY\.md|bench\/README\.md|config\/(prometheus\/biomatchd\.rules\.yml|grafana\/biomatchd\.json))$/;
const INSTALLED = '/usr/share/doc/biomatchd/';
// The manual writes the live page's address with the default port.
const LIVE_PAGE = /^http:\/\/(127\.0\.0\.1|localhost):8444\//;
const INLINE = /`([^`]+)`|\*\*(.+?)\*\*|!?\[([^\]]+)\]\(([^)]+)\)|<(https?:[^>]+)>|(?<![\w*])\*(\w[^*`]*)\*/g;
const MARKER = /^(-|\d+\.) +/;

const shown = new URLSearchParams(location.search).get('page') ?? 'docs/runbook.md';
/** @type {Map<string, number>} How many headings have had each anchor. */
const anchors = new Map();

/** @typedef {Node | string} Part */

/** @type {(tag: string, ...children: Part[]) => HTMLElement} */
function make(tag, ...children) {
  const made = document.createElement(tag);
  made.append(...children);
  return made;
}

/** @type {(href: string, name: Part[]) => HTMLElement} */
const anchor = (href, name) => Object.assign(make('a', ...name), { href });

/** @type {(file: string) => string} */
const addressOf = (file) => file.replace(/^docs\//, '');

/**
 * A file that the daemon does not serve is named by its place in the package biomatch-doc.
 * @type {(to: string, name?: Part[]) => Part}
 */
function link(to, name) {
  if (/^(#|https?:)/.test(to)) {
    const address = to.replace(LIVE_PAGE, () => new URL('.', location.href).href);
    return anchor(address, name ?? [address]);
  }
  const { pathname, hash } = new URL(to, `file:///${encodeURI(shown)}`), file = pathname.slice(1), words = name ?? [to];
  if (SERVED.test(file))
    return anchor(file.endsWith('.md') ? `runbook?page=${file}${hash}` : addressOf(file), words);
  return make('span', ...words, ' (', make('code', /^(docs|config|clients|proto)\//.test(file) ? INSTALLED + file : file), ')');
}

/** @type {(text: string) => Part[]} */
function inline(text) {
  /** @type {(from: number, to?: number) => string} */
  const plain = (from, to) => text.slice(from, to).replace(/\\([^\w\s])/g, '$1');
  const parts = [];
  let from = 0;
  for (const found of text.matchAll(INLINE)) {
    const [all, code, bold, name, to, address, stressed] = found;
    parts.push(plain(from, found.index), code ? make('code', code) : bold ? make('strong', ...inline(bold))
      : stressed ? make('em', stressed) : address ? link(address) : link(to, inline(name)));
    from = found.index + all.length;
  }
  return [...parts, plain(from)];
}

/** @type {(lines: string[]) => HTMLElement} */
function sheet(lines) {
  const [head, , ...rows] = lines.map((line) => line.split(/(?<!\\)\|/).slice(1, -1).map((cell) => cell.trim().replaceAll('\\|', '|')));
  /** @type {(tag: string, cells: string[]) => HTMLElement} */
  const row = (tag, cells) => make('tr', ...cells.map((cell) => make(tag, ...inline(cell))));
  return make('div', Object.assign(make('table', row('th', head), ...rows.map((cells) => row('td', cells))), { className: 'sheet' }));
}

/**
 * The anchor is GitHub's, for which the manual's links are written.
 * @type {(line: string) => HTMLElement}
 */
function heading(line) {
  const level = line.indexOf(' '), made = make(`h${level}`, ...inline(line.slice(level + 1)));
  const id = (made.textContent ?? '').toLowerCase().replace(/[^\w -]/g, '').replaceAll(' ', '-'), before = anchors.get(id) ?? 0;
  anchors.set(id, before + 1);
  return Object.assign(made, { id: before ? `${id}-${before}` : id });
}

/**
 * Removes and returns the first line, and the following ones as long as they belong to it.
 * @type {(lines: string[], belongs: (line: string) => boolean) => string[]}
 */
function takeLines(lines, belongs) {
  const end = lines.findIndex((line, i) => i > 0 && !belongs(line));
  return lines.splice(0, end < 0 ? lines.length : end);
}

/** @type {(lines: string[]) => HTMLElement} */
function list(lines) {
  const made = lines[0].startsWith('-') ? make('ul') : Object.assign(make('ol'), { start: parseInt(lines[0], 10) });
  for (let marker; (marker = MARKER.exec(lines[0] ?? ''));) {
    const margin = marker[0].length, [first, ...rest] = takeLines(lines, (line) => !line || line.startsWith(' '));
    made.append(make('li', ...blocks([first.slice(margin), ...rest.map((line) => line.replace(new RegExp(`^ {0,${margin}}`), ''))])));
  }
  return made;
}

/**
 * Removes the first block from the lines.
 * @type {(lines: string[]) => Part}
 */
function block(lines) {
  const [first] = lines;
  if (!first || first.startsWith('<!--')) { // a comment is a mark for programs that write the page
    lines.shift();
    return '';
  }
  if (/^#{1,6} /.test(first))
    return heading(lines.splice(0, 1)[0]);
  if (first.startsWith('|'))
    return sheet(takeLines(lines, (line) => line.startsWith('|')));
  if (first.startsWith('```')) {
    const [, ...code] = takeLines(lines, (line) => !line.startsWith('```'));
    lines.shift();
    return make('pre', make('code', code.join('\n')));
  }
  if (MARKER.test(first))
    return list(lines);
  return make('p', ...inline(takeLines(lines, (line) => !/^($|- |1\. |```|\||#+ |<!--)/.test(line)).join(' ')));
}

/** @type {(lines: string[]) => Part[]} */
function blocks(lines) {
  const parts = [];
  while (lines.length)
    parts.push(block(lines));
  return parts;
}

async function readPage() {
  const answer = SERVED.test(shown) && await fetch(addressOf(shown)).catch(() => undefined);
  if (answer === undefined)
    return '# The service does not answer\n\nCheck your connection, and load this page again.';
  return answer && answer.ok ? answer.text() : '# No such page\n\nThe [list of pages](/docs/README.md) names all that the manual has.';
}

const main = /** @type {HTMLElement} */ (document.getElementById('text'));
main.append(...blocks((await readPage()).split('\n')));
document.title = `${main.querySelector('h1')?.textContent ?? shown} · biomatchd`;
// The entry that the address names was not there yet when the browser looked for it.
if (location.hash)
  location.replace(location.href);

export {};
