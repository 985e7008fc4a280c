// SPDX-License-Identifier: Apache-2.0
// The parts that pages are made of. Names and messages are untrusted, so text never becomes markup.

// Controls, above all bidirectional overrides, would change how the text around them is shown.
const UNSAFE = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;
export function shown(child) {
  if (typeof child !== 'string') return child;
  return child.replace(UNSAFE, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

// Attributes whose names start with "on" are event handlers.
export function element(tag, attributes = {}, ...children) {
  const isDrawing = ['svg', 'polyline', 'polygon'].includes(tag);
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
export const note = text => element('p', { class: 'faint' }, text);
export const problem = text => element('span', { class: 'problem' }, text);
export const button = (text, onclick, attributes = {}) => element('button', { type: 'button', onclick, ...attributes }, text);
export const toolbar = (...tools) => element('div', { class: 'toolbar' }, tools);
// A checkbox that reloads the page's data.
export const toggle = text => element('label', {}, element('input', { type: 'checkbox', onchange: () => dispatchEvent(new Event('refresh')) }), ` ${text}`);
export const count = value => value.toLocaleString(undefined, { maximumFractionDigits: value < 10 ? 1 : 0 });
export const time = ms => ms > 0 ? new Date(ms).toLocaleString() : undefined;
// A table cell that sorts by the time, not by its text.
export const timeCell = ms => ms > 0 ? element('span', { 'data-sort': ms }, time(ms)) : undefined;
export const queueName = ({ broker, queue }) => `${broker}:${queue}`;

// A modal dialog. It is removed when it closes, or when the page changes.
export function openDialog(attributes, ...children) {
  const dialog = element('dialog', { ...attributes, onclose: () => dialog.remove() }, ...children);
  document.querySelector('main').append(dialog);
  dialog.showModal();
  return dialog;
}

// The values of the last five minutes.
export class Plot {
  static spanMs = 300_000;
  samples = [];

  constructor(title) { this.title = title; }

  add(value) {
    const now = Date.now();
    this.samples = [...this.samples.filter(sample => now - sample.at <= Plot.spanMs), { at: now, value }];
    const spanMs = now - this.samples[0].at;
    const peak = Math.max(...this.samples.map(sample => sample.value));
    const points = this.samples.map(sample => `${1 - (now - sample.at) / (spanMs || 1)},${1 - sample.value / (peak || 1)}`).join(' ');
    return element('figure', {},
      element('figcaption', {}, this.title, element('strong', {}, count(value))),
      element('svg', { viewBox: '0 0 1 1', preserveAspectRatio: 'none', 'aria-hidden': true },
        element('polygon', { points: `${spanMs ? 0 : 1},1 ${points} 1,1` }), element('polyline', { points })),
      element('small', { class: 'faint' }, `Peak in the last ${Math.round(spanMs / 1000)} s: ${count(peak)}`));
  }
}
