// SPDX-License-Identifier: Apache-2.0
// The message browser: it follows a topic or searches in it.
import { ask, askLines, orElse } from './api.js';
import { address, element, queueName, table } from './elements.js';
import { opener, preview } from './message.js';

const PAGE = 25;  // as many as the question "read" returns
const oldestFirst = (a, b) => a.storedMs - b.storedMs || a.position - b.position;
const newestFirst = (a, b) => oldestFirst(b, a);

async function read(topic, queues, from) {
  const pages = queues.map(queue => askLines('read', { topic, queue: queueName(queue), from: from(queue) }));
  return (await Promise.all(pages)).flat();
}

// Returns a function that gives the newest messages, and reads only those that it has not seen.
function follower(topic) {
  const next = new Map();
  const start = queue => Math.max(queue.minOffset, queue.maxOffset - PAGE, next.get(queueName(queue)) ?? 0);
  let newest = [];
  return async () => {
    const { queues } = await ask('topic', { topic });
    const changed = queues.sort((a, b) => b.lastStoredMs - a.lastStoredMs).slice(0, PAGE).filter(queue => start(queue) < queue.maxOffset);
    const fresh = await read(topic, changed, queue => `offset:${start(queue)}`);
    for (const message of fresh) next.set(queueName(message), message.offset + 1);
    newest = [...newest, ...fresh].sort(newestFirst).slice(0, PAGE);
    return newest;
  };
}

const query = async parameters => (await ask('query', parameters)).messages.sort(newestFirst);
const searches = {
  key: (topic, key) => query({ topic, key }),
  tag: (topic, tag) => query({ topic, tag }),
  id: async (topic, id) => [await ask('message', { topic, id })],
  time: async (topic, from) => (await read(topic, (await ask('topic', { topic })).queues, () => from)).sort(oldestFirst).slice(0, PAGE),
};

function searchForm(topic, by, wanted) {
  const kind = element('select', {}, Object.keys(searches).map(name => element('option', { selected: name === by }, name)));
  const text = element('input', { type: 'search', value: wanted, 'aria-label': 'What to search for' });
  kind.onchange = () => { text.placeholder = kind.value === 'time' ? '15m ago' : ''; };
  function search(event) {
    event.preventDefault();
    location.hash = address('messages', topic, kind.value, text.value.trim());
  }
  return element('form', { role: 'search', onsubmit: search }, element('label', {}, 'Search by ', kind), text, element('button', {}, 'Search'));
}

export function messages(topic, by = 'key', wanted = '') {
  const find = wanted ? () => searches[by](topic, wanted).catch(orElse([])) : follower(topic);
  return {
    title: `Messages of ${topic}`,
    tools: searchForm(topic, by, wanted),
    everyMs: wanted ? null : 1000,
    load: async () => [table(wanted ? `Found by ${by}` : 'Newest messages', await find(), {
      'Stored': message => opener(message),
      'Tag': message => message.tag,
      'Keys': message => message.keys,
      'Body': preview,
    })],
  };
}
