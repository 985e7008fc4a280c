// SPDX-License-Identifier: Apache-2.0
// The list of topics, and one topic.
import { ask } from './api.js';
import { element, link, queueName, table, time } from './elements.js';

const list = {
  title: 'Topics',
  everyMs: 5000,
  load: async () => [table('All topics', (await ask('topics')).topics, {
    'Topic': row => link('topics', row.topic),
    'Type': row => row.type,
    'Queues': row => row.brokers.reduce((total, broker) => total + broker.readQueues, 0),
    'Broker sets': row => row.brokers.map(({ broker, permission }) => `${broker} (${permission})`).join(', '),
  })],
};

const one = topic => ({
  title: `Topic ${topic}`,
  tools: element('p', {}, link('messages', topic, 'Browse its messages')),
  async load() {
    const { queues, groups } = await ask('topic', { topic });
    return [
      table('Queues', queues, {
        'Queue': queueName,
        'First offset': queue => queue.minOffset,
        'Messages': queue => queue.maxOffset - queue.minOffset,
        'Newest': queue => time(queue.lastStoredMs),
      }),
      table('Consumer groups', groups, { 'Group': name => link('groups', name) }),
    ];
  },
});

export const topics = name => name ? one(name) : list;
