// The sites and purposes that this desk works on. The browser remembers them; none chosen means all.
import { t } from './language.js';
import { $, element } from './view.js';

const FILTERS = /** @type {const} */ (['sites', 'openedFor']);
/** @typedef {typeof FILTERS[number]} Filter */

/** @type {(filter: Filter) => string[]} */
const stored = (filter) => localStorage.getItem(filter)?.split('\n').filter(Boolean) ?? [];

export const filters = { sites: stored('sites'), openedFor: stored('openedFor') };

/** @type {(filter: Filter) => void} */
function summarise(filter) {
  $(`${filter}-chosen`).textContent = filters[filter].join(', ') || t(filter === 'sites' ? 'All sites' : 'All purposes');
}

/** @type {(filter: Filter) => void} Makes the boxes that are ticked the choice. */
function adopt(filter) {
  filters[filter] = [...$(filter).querySelectorAll('input')].filter(({ checked }) => checked).map((one) => one.value);
  localStorage.setItem(filter, filters[filter].join('\n'));
  summarise(filter);
}

/** @type {(filter: Filter, value: string) => HTMLElement} */
function option(filter, value) {
  const box = Object.assign(element('input', ''), { type: 'checkbox', value, checked: filters[filter].includes(value) });
  box.addEventListener('change', () => adopt(filter));
  return element('label', '', box, value);
}

/** @type {(filter: Filter, names: string[]) => void} Adds choices. None is removed, since a site's queue is often empty for a moment. */
export function offerFilter(filter, names) {
  for (const name of [...filters[filter], ...names].filter(Boolean)) {
    const next = [...$(filter).querySelectorAll('input')].find(({ value }) => value >= name);
    if (next?.value !== name)
      $(filter).insertBefore(option(filter, name), next?.parentElement ?? null);
  }
  summarise(filter);
}

/** @type {(waiting: Partial<typeof filters>) => void} Names the sites and purposes whose cases the officer's choice hides. */
export function showHidden(waiting) {
  const names = FILTERS.flatMap((filter) => (filters[filter].length && waiting[filter]?.filter((name) => !filters[filter].includes(name))) || []);
  const text = t('Your choice hides waiting cases of: {0}.', names.join(', '));
  $('elsewhere').hidden = !names.length;
  if ($('elsewhere-text').textContent !== text)
    $('elsewhere-text').textContent = text;
}

$('show-all').addEventListener('click', () => {
  $('filters').querySelectorAll('input').forEach((box) => { box.checked = false; });
  FILTERS.forEach(adopt);
  $('filters').dispatchEvent(new Event('change'));
});
document.addEventListener('click', (event) => {
  for (const menu of $('filters').querySelectorAll('details'))
    menu.open &&= event.composedPath().includes(menu);
});
