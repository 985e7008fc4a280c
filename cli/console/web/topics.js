// SPDX-License-Identifier: Apache-2.0
// The list of topics, and one topic.
import { ask } from './api.js';
import { address, button, link, queueName, timeCell, toggle, toolbar } from './elements.js';
import { action } from './forms.js';
import { sendMessage } from './send_form.js';
import { table } from './table.js';
import { attributeLines, createTopic, deleteTopic, editTopic, typeOf } from './topic_forms.js';

function list() {
  const all = toggle('Show system, retry and dead-letter topics');
  return {
    title: 'Topics',
    everyMs: 5000,
    tools: toolbar(action('Create topic', createTopic, 'primary'), all),
    load: async () => [table('All topics', (await ask('topics', { all: all.control.checked || undefined })).topics, {
      'Topic': row => link('topics', row.topic),
      'Type': row => row.type,
      'Queues': row => row.brokers.reduce((total, broker) => total + broker.readQueues, 0),
      'Broker sets': row => row.brokers.map(({ broker, permission }) => `${broker} (${permission})`).join(', '),
    }, { empty: 'No topics yet.' })],
  };
}

const one = topic => ({
  title: `Topic ${topic}`,
  tools: toolbar(
    button('Browse messages', () => location.assign(address('messages', topic))),
    action('Send message', () => sendMessage(topic)),
    action('Edit topic', () => editTopic(topic)),
    action('Delete topic', () => deleteTopic(topic), 'danger')),
  async load() {
    const { brokers, queues, groups } = await ask('topic', { topic });
    return [
      table('Settings', brokers, {
        'Broker set': set => set.broker,
        'Type': typeOf,
        'Write queues': set => set.writeQueues,
        'Read queues': set => set.readQueues,
        'Permission': set => set.permission,
        'Attributes': set => attributeLines(set).join(', ') || undefined,
      }),
      table('Queues', queues, {
        'Queue': queueName,
        'First offset': queue => queue.minOffset,
        'Messages': queue => queue.maxOffset - queue.minOffset,
        'Last stored': queue => timeCell(queue.lastStoredMs),
      }),
      table('Consumer groups', groups, { 'Group': name => link('groups', name) }, { empty: 'No consumer group reads this topic.' }),
    ];
  },
});

export const topics = name => name ? one(name) : list();
