// SPDX-License-Identifier: Apache-2.0
// Reads the messages of a topic for the message browser, a page at a time.
//
// A source is a function that gives `{ rows, more }`. If further messages may exist, `more` loads them and gives the same.
import { ask, askLines, orElse } from './api.js';
import { queueName } from './elements.js';

const PAGE = 25;  // as many as the route "read" returns
const oldestFirst = (a, b) => a.storedMs - b.storedMs || a.position - b.position;
const newestFirst = (a, b) => oldestFirst(b, a);
const ofQueue = (messages, queue) => messages.filter(message => queueName(message) === queueName(queue));
const read = (topic, queue, from) => askLines('read', { topic, queue: queueName(queue), from });
const readEach = async (queues, reader) => (await Promise.all(queues.map(reader))).flat();

// Follows the newest messages and reads only those that it has not seen, until older ones are requested.
export function newest(topic) {
  const next = new Map();
  const start = queue => Math.max(queue.minOffset, queue.maxOffset - PAGE, next.get(queueName(queue)) ?? 0);
  const end = queue => ofQueue(rows, queue).at(-1)?.offset ?? queue.maxOffset;  // of the messages older than `rows`
  const withOlder = () => queues.filter(queue => end(queue) > queue.minOffset);
  const result = () => ({ rows, isPaused, more: rows.length >= PAGE && withOlder().length > 0 ? more : undefined });
  let rows = [], queues = [], isPaused = false;

  async function more() {
    isPaused = true;
    const older = await readEach(withOlder(), async queue =>
      (await read(topic, queue, `offset:${Math.max(queue.minOffset, end(queue) - PAGE)}`)).filter(message => message.offset < end(queue)));
    rows = [...rows, ...older.sort(newestFirst).slice(0, PAGE)];
    if (older.length === 0) queues = [];  // retention has deleted them
    return result();
  }

  return async () => {
    if (isPaused) return result();
    const now = (await ask('topic', { topic })).queues.sort((a, b) => b.lastStoredMs - a.lastStoredMs);
    const changed = now.slice(0, PAGE).filter(queue => start(queue) < queue.maxOffset);
    const fresh = await readEach(changed, queue => read(topic, queue, `offset:${start(queue)}`));
    if (isPaused) return result();
    const unseen = fresh.filter(message => message.offset >= (next.get(queueName(message)) ?? 0));  // loads can overlap
    for (const message of unseen) next.set(queueName(message), message.offset + 1);
    rows = [...rows, ...unseen].sort(newestFirst).slice(0, PAGE);
    queues = now;
    return result();
  };
}

function since(topic, time) {
  let rows = [], last;
  async function more() {
    const found = await readEach((await ask('topic', { topic })).queues, queue => {
      const seen = ofQueue(rows, queue).at(-1);
      if (!seen) return read(topic, queue, time);
      return seen.offset + 1 < queue.maxOffset ? read(topic, queue, `offset:${seen.offset + 1}`) : [];
    });
    rows = [...rows, ...found.sort(oldestFirst).slice(0, PAGE)];
    return last = { rows, more: found.length >= PAGE ? more : undefined };
  }
  return async () => last ?? more();
}

const query = parameters => async () => ({ rows: (await ask('query', parameters).catch(orElse({ messages: [] }))).messages.sort(newestFirst) });

export const searches = new Map(Object.entries({
  key: (topic, key) => query({ topic, key }),
  tag: (topic, tag) => query({ topic, tag }),
  id: (topic, id) => async () => ({ rows: [await ask('message', { topic, id }).catch(orElse([]))].flat() }),
  time: since,
}));
