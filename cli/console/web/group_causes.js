// SPDX-License-Identifier: Apache-2.0
// Why messages do not reach a consumer group: the brokers' reasons, and its subscriptions.
import { badge, element, link, messageLink, prose, queueName, serverNotes } from './elements.js';
import { t, translated } from './language.js';
import { table } from './table.js';

const TONES = { backlog: '', retrying: '', 'subscriptions-differ': 'problem' };

const reasonTable = ({ reasons, upToDate }) => table(t`Why messages do not arrive`, reasons, {
  [t`Reason`]: ({ reason, kind }) =>
    badge(kind === 'stuck' ? t`slow or stuck` : translated(reason), TONES[kind] ?? 'warning'),
  [t`Where`]: row =>
    [row.topic, row.queue < 0 ? row.broker : queueName(row)].filter(Boolean).join(', '),
  [t`Detail`]: ({ detail, messageId, topic }) => prose(translated(detail), ' ',
    messageId && messageLink({ id: messageId, topic }, t`Show the message`)),
}, {
  pageSize: 10,
  empty: upToDate ? t`The group is up to date.` : t`The brokers report no reason.`,
});

// One row for each topic and member, so that a missing subscription shows too.
function memberSubscriptions({ members }) {
  const known = members.filter(member => member.subscriptions);
  const topics = new Set(known.flatMap(member => member.subscriptions.map(({ topic }) => topic)));
  const rows = [...topics].filter(topic => !topic.startsWith('%RETRY%')).sort().flatMap(topic =>
    known.map(({ clientId, subscriptions }) =>
      ({ topic, clientId, ...subscriptions.find(one => one.topic === topic) })));
  return table(t`Subscriptions of each consumer`, rows, {
    [t`Topic`]: row => link('topics', row.topic),
    [t`Client`]: row => row.clientId,
    [t`Type`]: row => row.type,
    [t`Filter`]: row => prose(row.expression ?? badge(t`not subscribed`, 'problem')),
  });
}

export const causes = group => [
  reasonTable(group),
  element('div', {}, serverNotes(group.notes)),
  group.subscriptionsDiffer ? memberSubscriptions(group) : element('div'),
];

// If the members differ, the brokers keep only one member's, which would mislead.
export const commonSubscriptions = ({ subscriptions, subscriptionsDiffer }) =>
  subscriptionsDiffer ? element('div') : table(t`Subscriptions`, subscriptions, {
    [t`Topic`]: row => link('topics', row.topic),
    [t`Type`]: row => row.type,
    [t`Filter`]: row => prose(row.expression),
  });
