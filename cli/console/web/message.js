// SPDX-License-Identifier: Apache-2.0
// One message: its body, properties and trace.
import { ask, orElse } from './api.js';
import { button, count, element, openDialog, time } from './elements.js';
import { table } from './table.js';

const SHOWN_MAX = 64 * 1024;
const isText = ({ body }) => body !== undefined && !/[\0-\x08\x0e-\x1f]/.test(body);

export function preview(message) {
  if (!isText(message)) return `${count(message.bodyBytes)} bytes of binary data`;
  return message.body.length > 70 ? `${message.body.slice(0, 70)}…` : message.body;
}

// Only white space changes: parsing and printing would round large numbers.
function indented(text) {
  try {
    JSON.parse(text);
  } catch {
    return text;
  }
  let depth = 0;
  const newLine = step => '\n' + '  '.repeat(Math.min(depth += step, 20));
  return text.replace(/"(?:\\.|[^"\\])*"|\{\}|\[\]|[{}[\],:]|\s+/g, token => {
    if (token === '{' || token === '[') return token + newLine(1);
    if (token === '}' || token === ']') return newLine(-1) + token;
    if (token === ',') return token + newLine(0);
    return token === ':' ? ': ' : token.trim();
  });
}

function hexDump(bytes) {
  const hex = (number, digits) => number.toString(16).padStart(digits, '0');
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const row = [...bytes.subarray(at, at + 16)];
    lines.push(`${hex(at, 4)}  ${row.map(byte => hex(byte, 2)).join(' ').padEnd(47)}  ${String.fromCharCode(...row).replace(/[^ -~]/g, '.')}`);
  }
  return lines.join('\n');
}

function decoded(message) {
  if (isText(message)) return indented(message.body.slice(0, SHOWN_MAX));
  const bytes = message.body === undefined
    ? Uint8Array.from(atob(message.bodyBase64), character => character.charCodeAt(0))
    : new TextEncoder().encode(message.body);
  return hexDump(bytes.subarray(0, SHOWN_MAX));
}

async function trace(id) {
  const { steps } = await ask('trace', { id }).catch(orElse({ steps: [] }));
  return table('Trace', steps, {
    'Time': step => step.time,
    'Event': step => step.what,
    'Consumer group': step => step.group,
    'Client': step => step.client,
    'Result': step => step.result,
  }, { empty: 'No client has traced this message.' });
}

async function open(message, actions) {
  const facts = {
    'ID': message.id,
    'Location': `${message.topic}, queue ${message.queue}, offset ${message.offset}`,
    'Sent': `${time(message.bornMs)} from ${message.bornHost}`,
  };
  const dialog = openDialog({ 'aria-label': `Message ${message.id}` },
    button('Close', () => dialog.close()),
    element('h2', {}, message.bodyBytes > SHOWN_MAX ? `Body (first 64 KiB of ${count(message.bodyBytes)} bytes)` : 'Body'),
    element('pre', {}, decoded(message)),
    actions,
    table('Properties', [facts, message.properties].flatMap(Object.entries),
      { 'Name': ([name]) => name, 'Value': ([, value]) => element('div', { class: 'prose' }, value) }));
  dialog.append(await trace(message.id).catch(error => table('Trace', [], {}, { error })));
}

// A button that opens the message. Its value tells it from that of another message when the page is updated.
export const opener = (message, actions = () => '') =>
  button(time(message.storedMs), () => open(message, actions()),
    { value: message.offsetId, 'data-sort': message.storedMs, 'aria-haspopup': 'dialog' });
