// The page's language.
import { ALERTS, CAUSES, LABELS, TEXTS } from './texts.js';

const LANGUAGES = ['en', 'zh-Hant', 'zh-Hans'];

// Returns the reader's choice, or else the first of the browser's languages that the page speaks.
function chooseLanguage() {
  const tag = [localStorage.getItem('language') ?? '', ...navigator.languages].find((one) => /^(en|zh|yue)\b/.test(one)) ?? 'en';
  return tag.startsWith('en') ? 'en' : `zh-${new Intl.Locale(tag).maximize().script}`;
}
const language = chooseLanguage();

/** @type {(english: string, others?: string[]) => string} */
const inLanguage = (english, others) => others?.[LANGUAGES.indexOf(language) - 1] ?? english;

/** @type {(english: English, ...values: (string | number)[]) => string} */
export const t = (english, ...values) => inLanguage(english, TEXTS[english]).replace(/\{(\d)\}/g, (_, i) => values[i].toLocaleString('en'));

/** @type {(alert: Alert) => string} */
export const summaryOf = ({ alert, summary }) => inLanguage(summary, ALERTS[alert.replace('Biomatch', '')]);

/**
 * Returns what an alert is about. A site, its class and a stop's reason need no labels, because the site's tile has them.
 * @type {(alert: Alert) => string}
 */
export const placeOf = ({ about }) => about.replace(/^site ([^,]*)(?:, class( [^,]*))?(, reason .*)?|(?<=^|, )\w+(?= )/g,
  (label, site, kind = '') => (site === undefined ? inLanguage(label, LABELS[label]) : site + kind));

/** @type {(reason: string) => string} */
export const causeOf = (reason) => t(CAUSES.find(([reasons]) => reasons.test(reason))?.[1] ?? 'the service refuses the calls');

/**
 * Translates the marked texts of the HTML file. Another choice loads the page again.
 * @param {HTMLSelectElement} choice
 */
export function translatePage(choice) {
  for (const one of document.querySelectorAll('[data-text]'))
    one.textContent = t(/** @type {English} */ (one.textContent));
  for (const one of document.querySelectorAll('[data-translated]'))
    one.setAttribute('lang', language);
  choice.ariaLabel = t('Language');
  document.documentElement.lang = choice.value = language;
  choice.addEventListener('change', () => {
    localStorage.setItem('language', choice.value);
    location.reload();
  });
}
