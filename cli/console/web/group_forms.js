// SPDX-License-Identifier: Apache-2.0
// Creates, edits and deletes consumer groups.
import { ask, tell } from './api.js';
import { address } from './elements.js';
import { confirmByName, edited, input, lines, openForm, select, textarea } from './forms.js';
import { t, translated } from './language.js';

const deliveryOf = config => config.consumeOrderly ? 'fifo' : 'concurrent';

const settingsFields = config => [
  input(t`Maximum redeliveries`, 'retries', {
    type: 'number', min: 0, required: true, value: config.retryMaxTimes,
    hint: t`After these, a message moves to the dead-letter topic. A consumer can set its own limit.`,
  }),
  select(t`Delivery to gRPC consumers`, 'delivery',
    ['concurrent', 'fifo'].map(name => [name, translated(name)]),
    { value: deliveryOf(config), hint: t`Remoting consumers choose their own order.` }),
  textarea(t`Attributes to set`, 'attribute', { hint: t`One key=value per line. Other attributes keep their values.` }),
];

export const createGroup = () => openForm({
  title: t`Create consumer group`,
  fields: [input(t`Name`, 'group', { required: true }), ...settingsFields({ retryMaxTimes: 16 })],
  submit: t`Create`,
  async run(values) {
    const { group, changedBrokers } = await tell('create_group', { ...values, attribute: lines(values.attribute) });
    if (changedBrokers.length === 0) throw new Error(t`Consumer group ${group} already exists.`);
    return { notice: t`Created consumer group ${group}.`, next: address('groups', group) };
  },
});

export async function editGroup(group) {
  const { config } = await ask('group', { group });
  openForm({
    title: t`Edit consumer group ${group}`,
    fields: settingsFields(config),
    submit: t`Save`,
    async run(values) {
      const changes = edited(values, { retries: config.retryMaxTimes, delivery: deliveryOf(config) });
      await tell('update_group', { ...changes, group, attribute: lines(values.attribute) });
      return { notice: t`Updated consumer group ${group}.` };
    },
  });
}

export const deleteGroup = group => confirmByName(group, {
  title: t`Delete consumer group ${group}?`,
  intro: t`This deletes its offsets and pending redeliveries, and cannot be undone. Stop its consumers first.`,
  submit: t`Delete`,
  async run(confirm) {
    await tell('delete_group', { group, confirm });
    return { notice: t`Deleted consumer group ${group}.`, next: '#groups' };
  },
});
