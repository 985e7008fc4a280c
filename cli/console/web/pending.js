// SPDX-License-Identifier: Apache-2.0
// The messages that consumers cannot see: timers, and open or discarded transactions.
import { asResult, ask, orElse } from './api.js';
import { ageCell, count, link, messageLink, note, timeCell } from './elements.js';
import { t } from './language.js';
import { newest } from './message_sources.js';
import { table } from './table.js';

function timerTables({ waitingByTopic = {}, next = [], complete = true, error }) {
  const options = { error, pageSize: 10, empty: t`No timer is pending.` };
  return [
    table(t`Timers by topic`, Object.entries(waitingByTopic), {
      [t`Topic`]: ([topic]) => link('topics', topic),
      [t`Messages`]: ([, waiting]) => waiting,
    }, options),
    table(t`Timers due next`, next, {
      [t`Due`]: timer => timeCell(timer.dueMs),
      [t`Topic`]: timer => link('topics', timer.topic),
      [t`Message`]: timer => messageLink(timer),
      [t`Keys`]: timer => timer.keys,
      [t`Broker set`]: timer => timer.broker,
    }, options),
    note(complete ? '' : t`Not all timers were scanned, so others may be due earlier. gantry timer list --scan reads more.`),
  ];
}

const transactionTable = ({ total = 0, transactions = [], error }) => [
  table(t`Open transactions`, transactions, {
    [t`Open for`]: row => ageCell(row.storedMs),
    [t`Topic`]: row => link('topics', row.topic),
    [t`Producer group`]: row => row.producerGroup,
    [t`Checks`]: row => row.checks,
    [t`Broker set`]: row => row.broker,
    [t`Message`]: row => messageLink(row),
  }, { error, pageSize: 10, empty: t`No transaction is open.` }),
  note(total > transactions.length ? t`These are the oldest of ${count(total)} open transactions.` : ''),
];

const discardedTable = ({ rows = [], more, error }) => table(t`Discarded transactions`, rows, {
  [t`Discarded`]: row => timeCell(row.storedMs),
  [t`Topic`]: row => link('topics', row.properties.REAL_TOPIC),
  [t`Producer group`]: row => row.properties.PGROUP,
  [t`Keys`]: row => row.keys,
  [t`Message`]: row => messageLink({ id: row.id, topic: row.properties.REAL_TOPIC }),
}, { error, more, empty: t`No transaction was discarded.` });

export function pending() {
  // A broker creates this topic when it first discards a transaction.
  const readDiscarded = newest('TRANS_CHECK_MAX_TIME_TOPIC');
  async function load() {
    const [timers, open, discarded] = await Promise.all(
      [ask('timers'), ask('transactions'), readDiscarded().catch(orElse({}))]
        .map(response => response.catch(asResult)));
    return [...transactionTable(open), discardedTable(discarded), ...timerTables(timers)];
  }
  return { title: t`Timers and transactions`, everyMs: 10_000, load };
}
