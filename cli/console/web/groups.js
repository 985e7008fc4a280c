// SPDX-License-Identifier: Apache-2.0
// The list of consumer groups, and one group with the reasons for its lag.
import { asResult, ask, occasionally, orElse } from './api.js';
import { LetterSelection, deadLetterTopic } from './dead_letters.js';
import {
  age, count, element, link, note, prose, queueName, timeCell, toggle, toolbar,
} from './elements.js';
import { exportButtons } from './export.js';
import { action } from './forms.js';
import { causes, commonSubscriptions } from './group_causes.js';
import { createGroup, deleteGroup, editGroup } from './group_forms.js';
import { t, translated } from './language.js';
import { opener, preview } from './message.js';
import { Plots } from './plot.js';
import { limitsText } from './quotas.js';
import { resetOffsets } from './reset_form.js';
import { isLoggedIn } from './session.js';
import { table } from './table.js';

function list() {
  const all = toggle(t`Show system groups`);
  return {
    title: t`Consumer groups`,
    everyMs: 3000,
    tools: toolbar(action(t`Create group`, createGroup, 'primary'), all),
    load: async () => [table(t`All groups`, (await ask('groups', { all: all.control.checked || undefined })).groups, {
      [t`Group`]: row => link('groups', row.group),
      [t`Consumers`]: row => row.members,
      [t`Out per second`]: row => row.tps,
      [t`Consumer lag`]: row => row.lag,
    }, { empty: t`No consumer groups yet.` })],
  };
}

const summary = ({ oldestWaitingMs, members, throttledBy }, { total }) => element('dl', { class: 'card' }, [
  [t`Oldest waiting message`, oldestWaitingMs > 0 ? age(Date.now() - oldestWaitingMs) : '–'],
  [t`Consumers online`, count(members.length)],
  [t`Dead letters`, total === undefined ? '–' : count(total)],
  [t`Held by a quota`, throttledBy ? element('a', { href: '#quotas' }, translated(throttledBy)) : t`no`],
].map(([name, value]) => element('div', {}, element('dt', {}, name), element('dd', {}, value))));

// A false `consumeOrderly` does not mean concurrent: remoting consumers ignore that setting.
const settingsNote = ({ ordered, config: { consumeOrderly, retryMaxTimes } }) => note([
  consumeOrderly ? t`Delivery: fifo.` : ordered && t`The group consumes in order.`,
  t`Maximum redeliveries: ${retryMaxTimes}.`, t`A consumer can set its own limit.`,
].filter(Boolean).join(' '));

// The quotas that cover the group or its topics, and the one that holds it back.
function quotaTable({ group, lagByTopic, throttledBy }, { quotas = [] }) {
  const names = { group: [group], topic: Object.keys(lagByTopic), user: [] };
  const covers = (pattern, name) => pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern;
  const rows = quotas.filter(({ kind, name }) => `${kind} ${name}` === throttledBy || names[kind].some(own => covers(name, own)));
  return rows.length === 0 ? element('div') : table(t`Quotas`, rows, {
    [t`Subject`]: row => translated(`${row.kind} ${row.name}`),
    [t`Broker set`]: row => row.broker,
    [t`Limits`]: row => prose(limitsText(row)),
  });
}

function deadLetters(selection, { letters = [], total, error }) {
  const topic = deadLetterTopic(selection.group);
  const rows = letters.map(letter => ({ ...letter.message, broker: letter.queue.replace(/:\d+$/, '') }));
  return [
    table(t`Newest dead-letter messages`, rows, {
      [t`Select`]: row => selection.checkbox(row),
      [t`Stored`]: opener,
      [t`Topic`]: row => letters[rows.indexOf(row)].fromTopic,
      [t`Delivery attempts`]: row => row.reconsumeTimes,
      [t`Body`]: preview,
    }, { error, tools: listed => [...selection.buttons(listed), ...exportButtons(topic, listed)] }),
    element('p', {}, total > 0 && link('messages', topic, t`Browse the dead-letter topic (${count(total)})`)),
  ];
}

function one(group) {
  const plots = new Plots({ lag: t`Consumer lag`, delivered: t`Messages out per second` }, { group });
  const selection = new LetterSelection(group);
  const limits = occasionally(10_000, async () => isLoggedIn() ? ask('quotas') : {});
  return {
    title: t`Consumer group ${group}`,
    tools: toolbar(
      action(t`Reset offsets`, () => resetOffsets(group)),
      action(t`Edit group`, () => editGroup(group)),
      action(t`Delete group`, () => deleteGroup(group), 'danger')),
    async load() {
      // A user who may not read the dead-letter messages still sees the rest of the page.
      const [found, letters] = await Promise.all([ask('group', { group }), ask('letters', { group }).catch(orElse({ total: 0 })).catch(asResult)]);
      const { lag, tps, queues, members } = found;
      return [
        summary(found, letters),
        ...causes(found),
        quotaTable(found, limits()),
        plots.draw({ lag, delivered: tps }),
        commonSubscriptions(found),
        settingsNote(found),
        table(t`Queues`, queues, {
          [t`Topic`]: queue => link('topics', queue.topic),
          [t`Queue`]: queueName,
          [t`Consumer lag`]: queue => queue.lag,
          [t`Group offset`]: queue => queue.consumerOffset,
          [t`End offset`]: queue => queue.brokerOffset,
          [t`Difference`]: queue => queue.offsetDifference,
          [t`Assigned to`]: queue => queue.owner,
          [t`Last pull`]: queue => timeCell(queue.lastPullMs),
        }, { empty: t`The group has no offsets yet.` }),
        table(t`Consumers`, members, {
          [t`Client`]: member => member.clientId,
          [t`Address`]: member => member.address,
          [t`Language`]: member => member.language,
        }, { empty: t`No consumer is online.` }),
        ...deadLetters(selection, letters),
      ];
    },
  };
}

export const groups = name => name ? one(name) : list();
