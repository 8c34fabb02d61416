// The question that comes before every change except a finding.
import { t } from './language.js';
import { button, element } from './view.js';
import { explain } from './words.js';

/** @type {(label: string, type?: string) => [HTMLElement, HTMLInputElement]} */
export function field(label, type = 'text') {
  const control = Object.assign(element('input', ''), { type, required: true, spellcheck: false });
  return [element('label', '', label, control), control];
}

/**
 * Asks, and runs the action until it succeeds or the officer cancels. An unchanged form is sent again under the same
 * request id, so that it counts once. Resolves to the action's result, or to undefined.
 * @template T
 * @param {{ title: string, body: Child[], verb: string, isFinal?: boolean }} question
 * @param {(requestId: string) => Promise<T>} action
 * @returns {Promise<T | undefined>}
 */
export function confirmAction({ title, body, verb, isFinal }, action) {
  const dialog = Object.assign(element('dialog', 'card'), { ariaLabel: title });
  const problem = Object.assign(element('p', 'problem'), { role: 'alert' });
  const yes = element('button', isFinal ? 'main final' : 'main', verb), no = button('', () => dialog.close(), t('Cancel'));
  const form = element('form', '', element('h2', '', title), ...body, problem, element('div', 'actions', no, yes));
  let requestId = crypto.randomUUID();
  form.autocomplete = 'off';
  form.addEventListener('input', () => { requestId = crypto.randomUUID(); });
  dialog.addEventListener('cancel', (event) => yes.disabled && event.preventDefault());
  dialog.append(form);
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener('close', () => resolve(undefined));
    form.addEventListener('submit', async (event) => {
      event.preventDefault();
      yes.disabled = no.disabled = true;
      problem.textContent = '';
      await action(requestId).then(resolve, (error) => { problem.textContent = explain(error); });
      yes.disabled = no.disabled = false;
    });
  }).finally(() => {
    dialog.close();
    dialog.remove();
  });
}
