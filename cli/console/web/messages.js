// SPDX-License-Identifier: Apache-2.0
// The message browser: it follows a topic or searches in it.
import { address, button, element, queueName } from './elements.js';
import { action } from './forms.js';
import { opener, preview } from './message.js';
import { newest, searches } from './message_sources.js';
import { resender, sendMessage } from './send_form.js';
import { table } from './table.js';

const DEAD_LETTER_PREFIX = '%DLQ%';
// A message that was found by key, tag or ID does not name its broker set.
const queueOf = message => message.broker && queueName(message);

function searchForm(topic, by, wanted) {
  const kind = element('select', {}, [...searches.keys()].map(name => element('option', { selected: name === by }, name)));
  const text = element('input', { type: 'search', value: wanted, 'aria-label': 'Search term' });
  kind.onchange = () => { text.placeholder = kind.value === 'time' ? '15m ago' : ''; };
  function search(event) {
    event.preventDefault();
    location.hash = address('messages', topic, kind.value, text.value.trim());
  }
  return element('form', { role: 'search', onsubmit: search },
    element('label', {}, 'Find by ', kind), text, element('button', {}, 'Find'), action('Send message', () => sendMessage(topic)));
}

function actionsOf(topic, message) {
  if (!topic.startsWith(DEAD_LETTER_PREFIX)) return '';
  return resender(topic.slice(DEAD_LETTER_PREFIX.length), { queue: queueOf(message), offset: message.offset });
}

const pausedNote = () => element('p', { class: 'faint' }, 'New messages are not shown while you browse older ones. ',
  button('Follow the topic', () => dispatchEvent(new Event('hashchange'))));

export function messages(topic = '', by = 'key', wanted = '') {
  const isSearch = wanted !== '' && searches.has(by);
  const source = isSearch ? searches.get(by)(topic, wanted) : newest(topic);
  return {
    title: `Messages in ${topic}`,
    tools: searchForm(topic, by, wanted),
    everyMs: isSearch ? null : 1000,
    async load() {
      const { rows, more, isPaused } = await source();
      return [
        table(isSearch ? `Found by ${by}` : 'Newest messages', rows, {
          'Stored': message => opener(message, () => actionsOf(topic, message)),
          'Queue': message => queueOf(message) ?? String(message.queue),
          'Offset': message => message.offset,
          'Tag': message => message.tag,
          'Keys': message => message.keys,
          'Body': preview,
        }, { more, empty: 'No messages.' }),
        ...isPaused ? [pausedNote()] : [],
      ];
    },
  };
}
