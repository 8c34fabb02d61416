// The sites and purposes that this desk works on. The browser remembers them; none chosen means all.
import { t } from './language.js';
import { $, element } from './view.js';

/** @typedef {'sites' | 'openedFor'} Filter */

/** @type {(filter: Filter) => string[]} */
const stored = (filter) => localStorage.getItem(filter)?.split('\n').filter(Boolean) ?? [];

export const filters = { sites: stored('sites'), openedFor: stored('openedFor') };

/** @type {(filter: Filter) => void} */
function summarise(filter) {
  $(`${filter}-chosen`).textContent = filters[filter].join(', ') || t(filter === 'sites' ? 'All sites' : 'All purposes');
}

/** @type {(filter: Filter, value: string) => HTMLElement} */
function option(filter, value) {
  const box = Object.assign(element('input', ''), { type: 'checkbox', value, checked: filters[filter].includes(value) });
  box.addEventListener('change', () => {
    filters[filter] = [...$(filter).querySelectorAll('input')].filter(({ checked }) => checked).map((one) => one.value);
    localStorage.setItem(filter, filters[filter].join('\n'));
    summarise(filter);
  });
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

document.addEventListener('click', (event) => {
  for (const menu of $('filters').querySelectorAll('details'))
    menu.open &&= event.composedPath().includes(menu);
});
