// SPDX-License-Identifier: Apache-2.0
// The parts that pages are made of. Names and messages come from strangers, so text never becomes markup.

// Controls, above all bidirectional overrides, would change how the text around them is shown.
const UNSAFE = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;
function shown(child) {
  if (typeof child !== 'string') return child;
  return child.replace(UNSAFE, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

// Attributes whose names start with "on" are event handlers.
export function element(tag, attributes = {}, ...children) {
  const isDrawing = ['svg', 'polyline', 'polygon'].includes(tag);
  const node = isDrawing ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith('on')) node[name] = value;
    else if (value !== false) node.setAttribute(name, value);
  }
  node.append(...children.flat().map(shown));
  return node;
}

// Makes `parent` show `nodes`. What has not changed stays, and with it the focus and the place of a screen reader.
export function update(parent, nodes) {
  nodes.forEach((node, index) => {
    const old = parent.childNodes[index];
    if (!old) parent.append(node);
    else if (old.cloneNode().isEqualNode(node.cloneNode())) update(old, [...node.childNodes]);
    else old.replaceWith(node);
  });
  while (parent.childNodes.length > nodes.length) parent.lastChild.remove();
}

export const address = (...parts) => '#' + parts.map(encodeURIComponent).join('/');
export const link = (page, name, text = name) => element('a', { href: address(page, name) }, text);
export const note = text => element('p', { class: 'faint' }, text);
export const count = value => value.toLocaleString(undefined, { maximumFractionDigits: value < 10 ? 1 : 0 });
export const time = ms => ms > 0 ? new Date(ms).toLocaleString() : undefined;
export const queueName = ({ broker, queue }) => `${broker}:${queue}`;

// `columns` maps each title to a function that gives the cell of a row.
export function table(title, rows, columns, ifEmpty = 'There are none.') {
  const heading = element('h2', {}, title);
  if (rows.length === 0) return element('section', {}, heading, note(ifEmpty));
  const cells = rows.map(row => Object.values(columns).map(cell => cell(row) ?? '–'));
  const kinds = cells[0].map((_, i) => ({ class: cells.some(row => typeof row[i] === 'number') && 'number' }));
  const head = Object.keys(columns).map((name, i) => element('th', { scope: 'col', ...kinds[i] }, name));
  const body = cells.map(row => element('tr', {},
    row.map((cell, i) => element('td', kinds[i], typeof cell === 'number' ? count(cell) : cell))));
  return element('section', {}, heading,
    element('div', { class: 'table', role: 'region', 'aria-label': title, tabindex: 0 },
      element('table', {}, element('thead', {}, element('tr', {}, head)), element('tbody', {}, body))));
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
      element('small', { class: 'faint' }, `Peak of the last ${Math.round(spanMs / 1000)} s: ${count(peak)}`));
  }
}
