// The question that comes before every change except a finding.
import { desk } from './desk.js';
import { t } from './language.js';
import { button, element, notify } from './view.js';
import { explain } from './words.js';

/** @type {(label: string, type?: string) => [HTMLElement, HTMLInputElement]} */
export function field(label, type = 'text') {
  const control = Object.assign(element('input', ''), { type, required: true, spellcheck: false });
  return [element('label', '', label, control), control];
}

/**
 * Asks, and runs the action until it succeeds or the officer cancels. Resolves to the action's result, or to undefined.
 * If the dialog is closed while the action runs, its result or its refusal still reaches the officer.
 * @template T
 * @param {{ title: string, body: Child[], below?: Child, verb: string, isFinal?: boolean }} question
 * @param {() => Promise<T>} action
 * @returns {Promise<T | undefined>}
 */
export function confirmAction({ title, body, below = '', verb, isFinal }, action) {
  const dialog = Object.assign(element('dialog', 'card'), { ariaLabel: title });
  const problem = Object.assign(element('p', 'problem'), { role: 'alert' });
  const yes = element('button', isFinal ? 'main final' : 'main', verb), no = button('', () => dialog.close(), t('Cancel'));
  const doubt = Object.assign(element('p', 'warning connection'), { role: 'alert' }), { officer } = desk;
  const form = element('form', '', element('h2', '', title), ...body, problem, below, doubt, element('div', 'actions', no, yes));
  form.autocomplete = 'off';
  dialog.addEventListener('cancel', (event) => yes.disabled && event.preventDefault());
  dialog.append(form);
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener('close', () => yes.disabled || resolve(undefined));
    form.addEventListener('submit', async (event) => {
      event.preventDefault();
      yes.disabled = no.disabled = true;
      problem.textContent = '';
      notify('');
      try {
        const result = await action();
        resolve(officer === desk.officer ? result : undefined);
      } catch (error) {
        problem.textContent = explain(error);
        yes.scrollIntoView({ block: 'nearest' });
        if (!dialog.open && officer === desk.officer)
          notify(t('{0}: {1}', title, explain(error)));
      }
      if (!dialog.open)
        resolve(undefined);
      yes.disabled = no.disabled = false;
    });
  }).finally(() => {
    dialog.close();
    dialog.remove();
  });
}
