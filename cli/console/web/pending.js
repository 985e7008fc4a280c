// SPDX-License-Identifier: Apache-2.0
// The messages that consumers cannot see yet: timers and open transactions.
import { asResult, ask } from './api.js';
import { ageCell, count, link, messageLink, note, timeCell } from './elements.js';
import { t } from './language.js';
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

export const pending = () => ({
  title: t`Timers and transactions`,
  everyMs: 10_000,
  async load() {
    const [timers, transactions] = await Promise.all(['timers', 'transactions'].map(route => ask(route).catch(asResult)));
    return [...transactionTable(transactions), ...timerTables(timers)];
  },
});
