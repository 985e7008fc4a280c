// SPDX-License-Identifier: Apache-2.0
// The list of consumer groups, and one group with its dead letters.
import { ask, isLoggedIn, orElse, tell } from './api.js';
import { Plot, element, link, note, queueName, table, time } from './elements.js';
import { opener, preview } from './message.js';

const list = {
  title: 'Groups',
  everyMs: 3000,
  load: async () => [table('All groups', (await ask('groups')).groups, {
    'Group': row => link('groups', row.group),
    'Consumers': row => row.members,
    'Out per second': row => row.tps,
    'Lag': row => row.lag,
  })],
};

function resender(group, { queue, offset, fromTopic }) {
  if (!isLoggedIn()) return element('p', { class: 'faint' }, 'To send it again, ', element('a', { href: '#login' }, 'log in'), '.');
  const status = element('p', { role: 'status' }, `Every group that consumes ${fromTopic} will get it again.`);
  async function resend({ target }) {
    target.disabled = true;
    status.textContent = await tell('resend', { group, queue, offset })
      .then(({ sent }) => `It was sent as ${sent[0].id}. The dead letter stays.`, error => error.message);
  }
  return element('div', {}, status, element('button', { onclick: resend }, 'Send again'));
}

function one(group) {
  const plot = new Plot('Lag');
  return {
    title: `Group ${group}`,
    async load() {
      const [{ lag, queues, members }, { letters }] =
        await Promise.all([ask('group', { group }), ask('letters', { group }).catch(orElse({ letters: [] }))]);
      return [
        plot.add(lag),
        table('Queues', queues, {
          'Topic': queue => link('topics', queue.topic),
          'Queue': queueName,
          'Lag': queue => queue.lag,
          'Owner': queue => queue.owner,
          'Last pull': queue => time(queue.lastPullMs),
        }),
        table('Consumers', members, {
          'Client': member => member.clientId,
          'Address': member => member.address,
          'Language': member => member.language,
        }, 'None is online.'),
        table('Newest dead letters', letters, {
          'Stored': letter => opener(letter.message, () => resender(group, letter)),
          'Topic': letter => letter.fromTopic,
          'Deliveries': letter => letter.deliveries,
          'Body': letter => preview(letter.message),
        }),
      ];
    },
  };
}

export const groups = name => name ? one(name) : list;
