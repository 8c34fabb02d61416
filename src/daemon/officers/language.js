// The page's language.
import { TEXTS } from './texts.js';
import { input } from './view.js';

const LANGUAGES = ['en', 'zh-Hant', 'zh-Hans'];

// Returns the officer's choice, or else the first of the browser's languages that the page speaks.
function chooseLanguage() {
  const tag = [localStorage.getItem('language') ?? '', ...navigator.languages].find((one) => /^(en|zh|yue)\b/.test(one)) ?? 'en';
  return tag.startsWith('en') ? 'en' : `zh-${new Intl.Locale(tag).maximize().script}`;
}
const language = chooseLanguage();

/** @type {(wordings: string[]) => string} */
export const inLanguage = (wordings) => wordings[LANGUAGES.indexOf(language)] ?? wordings[0];

/** @type {(english: English, ...values: (string | number | undefined)[]) => string} */
export const t = (english, ...values) => inLanguage([english, ...TEXTS[english]]).replace(/\{(\d)\}/g, (_, i) => String(values[i] ?? ''));

/** @type {(text: string | null) => string} */
const translate = (text) => (text ?? '').replace(/\S(.*\S)?/, (words) => (words in TEXTS ? t(/** @type {English} */ (words)) : words));

// Translates the texts of the HTML file. Another choice loads the page again.
export function translatePage() {
  const nodes = document.createTreeWalker(document.documentElement, NodeFilter.SHOW_TEXT), choice = input('language');
  while (nodes.nextNode())
    nodes.currentNode.nodeValue = translate(nodes.currentNode.nodeValue);
  for (const name of ['aria-label', 'placeholder'])
    document.querySelectorAll(`[${name}]`).forEach((one) => one.setAttribute(name, translate(one.getAttribute(name))));
  document.documentElement.lang = choice.value = language;
  choice.addEventListener('change', () => {
    localStorage.setItem('language', choice.value);
    location.reload();
  });
}
