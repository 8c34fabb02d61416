// Ids as links to the office's own register, which has the names. The daemon has checked the address (base/conf/conf.c).
import { t } from './language.js';
import { element } from './view.js';

let pattern = '';

/** @type {(address: string) => void} The address has {subject} in place of the id, or is empty. */
export function setRegister(address) {
  pattern = address;
}

/** @type {(id: string) => string} Returns '' if no register is configured, or if the id would not stay text. */
function addressOf(id) {
  /** @type {(text: string) => string} */
  const fill = (text) => new URL(pattern.split('{subject}').join(text)).href;
  try {
    const encoded = encodeURIComponent(id).replace(/[!'()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`);
    const stand = crypto.randomUUID(), address = fill(encoded);
    // A browser reads the ids "." and ".." as steps in the path, however they are encoded.
    return id && address === fill(stand).split(stand).join(encoded) ? address : '';
  } catch {
    return '';
  }
}

/** @type {(id: string, name: string, text: string) => HTMLElement | undefined} */
function anchor(id, name, text) {
  const href = pattern && addressOf(id);
  return href ? Object.assign(element('a', name, text), { href, target: '_blank', rel: 'noopener noreferrer', title: t('{0} in the register', id) }) : undefined;
}

/** @type {(id?: string) => Child} The id, as a link if it can be one. */
export const idLink = (id = '') => anchor(id, 'register', id) ?? id;

/** @type {(control: HTMLElement, id: string) => HTMLElement} A button cannot contain a link, so an arrow follows it. */
export function withLink(control, id) {
  const link = anchor(id, 'register arrow', '↗');
  return link ? element('span', 'with-link', control, Object.assign(link, { ariaLabel: link.title })) : control;
}

/** @type {(id?: string) => string} Marks an id that goes into a sentence for `linked`. No text of the service has a NUL. */
export const marked = (id = '') => `\0${id}\0`;

/** @type {(text: string) => string} */
export const unmarked = (text) => text.replaceAll('\0', '');

/** @type {(text: string) => HTMLElement} The text, with its marked ids as links. */
export const linked = (text) => element('span', '', ...text.split('\0').map((part, i) => (i % 2 ? idLink(part) : part)));
