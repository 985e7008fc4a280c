// SPDX-License-Identifier: Apache-2.0
// Sends a new message, or a dead-letter message again.
import { isLoggedIn, tell } from './api.js';
import { button, element, problem, queueName } from './elements.js';
import { input, lines, openForm, textarea, words } from './forms.js';

export const sendMessage = topic => openForm({
  title: `Send a message to ${topic}`,
  fields: [
    textarea('Body', 'body', { rows: 6, required: true }),
    input('Tag', 'tag'),
    input('Keys', 'key', { hint: 'Separated by spaces.' }),
    textarea('Properties', 'property', { hint: 'One name=value per line.' }),
    input('Sharding key', 'sharding-key', { hint: 'Messages with the same sharding key go to the same queue.' }),
    input('Delay', 'deliver-after', { hint: 'For example 30s or 10m.' }),
  ],
  submit: 'Send',
  async run(values) {
    const { messages: [sent] } = await tell('send', { ...values, topic, key: words(values.key), property: lines(values.property) });
    const place = values['deliver-after'] ? `for delivery in ${values['deliver-after']}` : `to queue ${queueName(sent)}, offset ${sent.offset}`;
    return { notice: `Sent message ${sent.id} ${place}${sent.status === 'SUCCESS' ? '' : `, with status ${sent.status}`}.` };
  },
});

// The part of a dead-letter message's dialog that resends it.
export function resender(group, { queue, offset, fromTopic = 'its original topic' }) {
  if (!isLoggedIn()) return element('p', { class: 'faint' }, 'To resend it, ', element('a', { href: '#login' }, 'log in'), '.');
  const status = element('p', { role: 'status' }, element('span', {}, `Every consumer group of ${fromTopic} will receive it again.`));
  async function resend({ target }) {
    target.disabled = true;
    try {
      const { sent } = await tell('resend', { group, queue, offset });
      status.replaceChildren(`Resent as ${sent[0].id}. The original stays in the dead-letter topic.`);
    } catch (error) {
      status.replaceChildren(problem(error.message));
      target.disabled = false;
    }
  }
  return element('div', {}, status, button('Resend', resend));
}
