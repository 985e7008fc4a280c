// SPDX-License-Identifier: Apache-2.0
// Creates, edits and deletes topics.
import { NotFound, ask, tell } from './api.js';
import { address } from './elements.js';
import { confirmByName, confirmChange, input, lines, openForm, select, textarea } from './forms.js';

const TYPE = 'message.type';
const TYPES = ['NORMAL', 'FIFO', 'DELAY', 'TRANSACTION', 'PRIORITY', 'LITE', 'MIXED'];
const PERMISSIONS = [['RW', 'Read and write'], ['R', 'Read only'], ['W', 'Write only']];

export const typeOf = ({ attributes }) => attributes[TYPE] ?? 'NORMAL';
export const attributeLines = ({ attributes }) => Object.entries(attributes).filter(([key]) => key !== TYPE).map(pair => pair.join('='));

const queuesField = (label, name, value) => input(label, name, { type: 'number', min: 1, max: 65535, required: true, value });
const attributesField = value =>
  textarea('Attributes', 'attribute', { value, hint: 'One key=value per line, for example lite.topic.expiration=60.' });

export async function createTopic() {
  const sets = new Set((await ask('brokers')).brokers.map(row => row.broker));
  openForm({
    title: 'Create topic',
    fields: [
      input('Name', 'topic', { required: true }),
      select('Message type', 'type', TYPES),
      queuesField('Queues per broker set', 'queues', 8),
      select('Permission', 'permission', PERMISSIONS),
      select('Broker sets', 'broker', [['', 'All'], ...sets]),
      attributesField(),
    ],
    submit: 'Create',
    async run(values) {
      const { topic, changedBrokers } = await tell('create_topic', { ...values, attribute: lines(values.attribute) });
      if (changedBrokers.length === 0) throw new Error(`Topic ${topic} already exists.`);
      return { notice: `Created topic ${topic}.`, next: address('topics', topic) };
    },
  });
}

// What clients of one broker set would lose by the change.
const risksOf = (set, values) => [
  values['read-queues'] < set.readQueues && 'Messages in the removed read queues can no longer be consumed.',
  Number(values['write-queues']) > values['read-queues'] && 'Messages in write queues without a read queue cannot be consumed.',
  set.permission.includes('R') && !values.permission.includes('R') && 'Consumers can no longer read the topic.',
  set.permission.includes('W') && !values.permission.includes('W') && 'Producers can no longer write to the topic.',
  values.type !== typeOf(set) && 'Messages of the previous type may be rejected.',
].filter(Boolean);

// One request per broker set: a request for all would also create the topic where it does not exist.
async function updateTopic(topic, sets, values) {
  for (const set of sets) {
    await tell('update_topic', {
      ...values, topic, confirm: topic, broker: set.broker, order: set.order,
      type: values.type === typeOf(set) ? undefined : values.type,
      // Brokers keep the other attributes, and reject immutable ones even if they are unchanged.
      attribute: lines(values.attribute).filter(line => !attributeLines(set).includes(line)),
    });
  }
  return { notice: `Updated topic ${topic}.` };
}

export async function editTopic(topic) {
  const { brokers } = await ask('topic', { topic });
  const [first] = brokers;
  openForm({
    title: `Edit topic ${topic}`,
    intro: brokers.length > 1 && `The form starts with the settings of ${first.broker}.`,
    fields: [
      select('Message type', 'type', [...new Set([...TYPES, typeOf(first)])], { value: typeOf(first) }),
      queuesField('Write queues per broker set', 'write-queues', first.writeQueues),
      queuesField('Read queues per broker set', 'read-queues', first.readQueues),
      select('Permission', 'permission', PERMISSIONS, { value: first.permission.replace('X', '') }),
      select('Broker sets', 'broker', [['', 'All that have the topic'], ...brokers.map(set => set.broker)]),
      attributesField(attributeLines(first).join('\n')),
    ],
    submit: 'Save',
    run(values) {
      const keys = text => text.map(line => line.split('=')[0]);
      const removed = keys(attributeLines(first)).find(key => !keys(lines(values.attribute)).includes(key));
      if (removed) throw new Error(`The console cannot remove the attribute ${removed}. Change its value instead.`);
      const sets = brokers.filter(set => [set.broker, ''].includes(values.broker));
      const risks = [...new Set(sets.flatMap(set => risksOf(set, values)))];
      const run = () => updateTopic(topic, sets, values);
      return risks.length === 0 ? run() : confirmChange({ title: `Change topic ${topic}?`, intro: risks.join(' '), submit: 'Change topic', run });
    },
  });
}

const isGone = topic => ask('topic', { topic }).then(() => false, error => error instanceof NotFound);

export const deleteTopic = topic => confirmByName(topic, {
  title: `Delete topic ${topic}?`,
  intro: 'This deletes all its messages on every broker set, and cannot be undone.',
  submit: 'Delete',
  async run(confirm) {
    try {
      await tell('delete_topic', { topic, confirm });
    } catch (error) {
      // Brokers delete it first. A NameServer may then be unreachable, or refuse.
      if (error instanceof NotFound || !await isGone(topic)) throw error;
      return { notice: `Deleted topic ${topic} from the brokers, but its route remains at the NameServers: ${error.message}`, failed: true };
    }
    return { notice: `Deleted topic ${topic}.`, next: '#topics' };
  },
});
