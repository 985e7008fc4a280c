// SPDX-License-Identifier: Apache-2.0
// The parts that pages are made of. Names and messages are untrusted, so text never becomes markup.
import { locale, t, translated } from './language.js';

// Controls, above all bidirectional overrides, would change how the text around them is shown.
const UNSAFE = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;
export function shown(child) {
  if (typeof child !== 'string') return child;
  return child.replace(UNSAFE, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

// Attributes whose names start with "on" are event handlers.
export function element(tag, attributes = {}, ...children) {
  const isDrawing = ['svg', 'path', 'polyline', 'polygon'].includes(tag);
  const node = isDrawing ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith('on')) node[name] = value;
    else if (value !== false && value !== undefined) node.setAttribute(name, value);
  }
  node.append(...children.flat().filter(child => child !== false && child !== undefined).map(shown));
  return node;
}

// Makes `parent` show `nodes`. What has not changed stays, and with it the focus and the place of a screen reader.
export function update(parent, nodes) {
  nodes.forEach((node, index) => {
    const old = parent.childNodes[index];
    if (!old) parent.append(node);
    else if (!old.cloneNode().isEqualNode(node.cloneNode())) old.replaceWith(node);
    else if (old.takeDataOf) old.takeDataOf(node);
    else {
      if (node.onclick) old.onclick = node.onclick;  // the button may now belong to another row
      update(old, [...node.childNodes]);
    }
  });
  while (parent.childNodes.length > nodes.length) parent.lastChild.remove();
}

export const address = (...parts) => '#' + parts.map(encodeURIComponent).join('/');
export const link = (page, name, text = name) => element('a', { href: address(page, name) }, text);
export const messageLink = ({ id, topic }, text = id) => element('a', { href: address('message', id, topic) }, text);
// Opens the page anew, even if it is the current one.
export const visit = hash => hash === location.hash ? dispatchEvent(new Event('hashchange')) : location.assign(hash);
// Loads the data of the current page again.
export const reload = () => dispatchEvent(new Event('refresh'));
export const prose = (...children) => element('div', { class: 'prose' }, ...children);
export const badge = (text, tone = '') => element('span', { class: `badge ${tone}` }, text);
export const serverNotes = texts => texts.map(text => note(translated(text)));
export const note = text => element('p', { class: 'faint' }, text);
export const problem = text => element('span', { class: 'problem' }, text);
export const button = (text, onclick, attributes = {}) => element('button', { type: 'button', onclick, ...attributes }, text);
export const toolbar = (...tools) => element('div', { class: 'toolbar' }, tools);
// A checkbox that reloads the page's data.
export const toggle = text => element('label', {}, element('input', { type: 'checkbox', onchange: reload }), ` ${text}`);
export const count = value => value.toLocaleString(locale, { maximumFractionDigits: value < 10 ? 1 : 0 });
export const time = ms => ms > 0 ? new Date(ms).toLocaleString(locale) : undefined;
// A table cell that sorts by the time, not by its text.
export const timeCell = ms => ms > 0 ? element('span', { 'data-sort': ms }, time(ms)) : undefined;
// How many of a broker set's members are available.
export const memberCount = (available, all) =>
  element('span', { class: available < all && 'badge warning' }, t`${available} of ${all}`);
export const queueName = ({ broker, queue }) => `${broker}:${queue}`;

export function age(ms) {
  const s = Math.floor(ms / 1000), min = Math.floor(s / 60), h = Math.floor(min / 60);
  if (s < 1) return t`${Math.max(0, ms)} ms`;
  if (min < 1) return t`${s} s`;
  if (h < 1) return t`${min} min ${s % 60} s`;
  return h < 24 ? t`${h} h ${min % 60} min` : t`${Math.floor(h / 24)} d ${h % 24} h`;
}
export const ageCell = sinceMs => element('span', { 'data-sort': -sinceMs }, age(Date.now() - sinceMs));

export function sizeCell(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(bytes, 1)) / 10));
  return element('span', { 'data-sort': bytes }, `${count(bytes / 1024 ** power)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`);
}

// A modal dialog. It is removed when it closes, or when the page changes.
export function openDialog(attributes, ...children) {
  const dialog = element('dialog', { ...attributes, onclose: () => dialog.remove() }, ...children);
  document.querySelector('main').append(dialog);
  dialog.showModal();
  return dialog;
}
