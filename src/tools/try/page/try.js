// The page's start, its tabs, and the tab Code.
import './compare.js';
import { watch } from './camera.js';
import { guide, resumeGate } from './gate.js';
import { follow } from './lane.js';
import { listPeople } from './people.js';
import { offerRates, onRate, rate } from './rate.js';
import { openFolder } from './search.js';
import { about } from './service.js';
import { button, byId } from './view.js';
import { explain } from './words.js';

/** What comes before the purpose's name in each language of the offered programs. */
const PURPOSE_IN_PROGRAM = /(?<=PURPOSE=|[pP]urpose(?:"?: | ?= ?|\()")trial\b/;

/** @param {HTMLElement} chosen */
function select(chosen) {
  for (const sibling of chosen.parentElement?.children ?? [])
    sibling.ariaCurrent = String(sibling === chosen);
}

/** @param {HTMLButtonElement} tab */
function showTab(tab) {
  select(tab);
  byId('notice').textContent = '';
  for (const part of document.querySelectorAll('[data-tabs]'))
    part.toggleAttribute('hidden', !part.matches(`[data-tabs~=${tab.value}]`));
  watch({ gate: guide, lane: follow }[tab.value]);
}

/** @param {About['clients']} clients */
function offerPrograms(clients) {
  let [chosen] = clients;
  const show = () => {
    byId('program').textContent = chosen.program.replace(PURPOSE_IN_PROGRAM, rate().purpose);
    byId('copy').textContent = 'Copy';
  };
  /** @type {HTMLElement[]} */
  const choices = clients.map((client, i) => button('small', () => {
    select(choices[i]);
    chosen = client;
    show();
  }, client.name));
  onRate(show);
  byId('languages').append(...choices);
  choices[0].click();
  byId('copy').onclick = async () => {
    await navigator.clipboard.writeText(byId('program').textContent ?? '');
    byId('copy').textContent = 'Copied';
  };
}

async function start() {
  const trial = await about(), tabs = byId('tabs').querySelectorAll('button');
  offerRates(trial.rates);
  offerPrograms(trial.clients);
  await Promise.all([openFolder(), listPeople()]);
  for (const tab of tabs)
    tab.onclick = () => showTab(tab);
  showTab([...tabs].find(({ value }) => value === 'gate' && resumeGate()) ?? tabs[0]);
  byId('about').textContent = 'Your pictures go only to your own service. It stores them only while “Refer to an officer” is ticked. '
    + `Its data is in ${trial.folder}. Model pack: ${trial.pack}.`;
  byId('main').hidden = byId('tabs').hidden = false;
}

addEventListener('unhandledrejection', (event) => {
  byId('notice').textContent = explain(event.reason);
});
// The address of a new start differs only behind the "#", which alone loads nothing.
addEventListener('hashchange', () => location.reload());
start();
