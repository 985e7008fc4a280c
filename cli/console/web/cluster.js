// SPDX-License-Identifier: Apache-2.0
// The pages about the whole cluster.
import { ask, occasionally } from './api.js';
import { link, memberCount, problem, timeCell } from './elements.js';
import { findingsSummary } from './findings.js';
import { t, translated } from './language.js';
import { Plots } from './plot.js';
import { table } from './table.js';

const sum = (rows, field) => rows.reduce((total, row) => total + (row[field] ?? 0), 0);
const largest = (rows, field) => rows.toSorted((a, b) => b[field] - a[field]);
const percent = ratio => ratio === undefined ? undefined : `${Math.round(100 * ratio)} %`;
const STATES = new Map([['leads', t`leading`], ['silent', t`unreachable`]]);

const answers = member => !['not connected', 'silent'].includes(member.state);

// The NameServer knows only the members that have registered. `view` has the whole Raft group, or
// an error for Apache's brokers. Only a leader knows which members answer.
function membersCell(set, view) {
  if (!view.members) return view.error ? String(set.members) : t`Loading…`;
  const available = view.leader ? view.members.filter(answers).length : set.members;
  return memberCount(available, view.members.length);
}

export function overview() {
  const plots = new Plots({ sent: t`Messages in per second`, delivered: t`Messages out per second`, lag: t`Total consumer lag` });
  const diagnosis = occasionally(15_000, () => ask('doctor'));
  const views = new Map();
  function viewOf({ broker }) {
    if (!views.has(broker)) views.set(broker, occasionally(5000, () => ask('members', { broker })));
    return views.get(broker)();
  }
  async function load() {
    const { brokerSets, topics, groups } = await ask('top');
    const unknown = brokerSets.some(set => set.error || !set.leader) && t`Unknown, because a broker set gives no data.`;
    return [
      ...findingsSummary(diagnosis()),
      plots.draw({ sent: sum(topics, 'inPerS'), delivered: sum(brokerSets, 'outPerS'), lag: sum(groups, 'lag') }),
      table(t`Broker sets`, brokerSets, {
        [t`Name`]: set => set.broker,
        [t`Members`]: set => membersCell(set, viewOf(set)),
        [t`Leader`]: set => set.error ? problem(set.error) : set.leader || problem(t`none`),
        [t`Disk usage`]: set => percent(set.diskRatio),
      }, { pageSize: 10, empty: t`No broker is registered.` }),
      table(t`Busiest topics`, largest(topics, 'inPerS'), {
        [t`Topic`]: row => link('topics', row.topic),
        [t`In per second`]: row => row.inPerS,
        [t`Messages`]: row => row.messages,
      }, { pageSize: 10, empty: unknown || t`No topics yet. Create one on the Topics page.` }),
      table(t`Consumer groups with the most lag`, largest(groups, 'lag'), {
        [t`Group`]: row => link('groups', row.group),
        [t`Out per second`]: row => row.outPerS,
        [t`Consumer lag`]: row => row.lag,
      }, { pageSize: 10, empty: unknown || t`No consumer groups yet.` }),
    ];
  }
  return { title: t`Overview`, load };
}

async function raftMembers(broker) {
  try {
    const set = await ask('members', { broker });
    return table(t`Raft members of ${broker} in term ${set.term}`, set.members, {
      [t`Address`]: member => member.address,
      [t`Role`]: member => translated(member.role),
      [t`State`]: member => STATES.get(member.state) ?? translated(member.state),
      [t`Replication lag (bytes)`]: member => member.lagBytes,
      [t`ID`]: member => member.uuid,
    });
  } catch (error) {
    return table(t`Raft members of ${broker}`, [], {}, { error });
  }
}

export const brokers = () => ({
  title: t`Brokers`,
  async load() {
    const { brokers } = await ask('brokers');
    const sets = new Set(brokers.map(row => row.broker));
    return [
      table(t`Registered brokers`, brokers, {
        [t`Broker set`]: row => row.broker,
        [t`Address`]: row => row.address,
        [t`Role`]: row => row.reachable ? (row.id === 0 ? t`leader` : t`follower`) : problem(row.error),
        [t`In per second`]: row => row.inTps,
        [t`Out per second`]: row => row.outTps,
        [t`Disk usage`]: row => percent(row.diskRatio),
        [t`Started`]: row => timeCell(row.bootMs),
      }),
      ...await Promise.all([...sets].map(raftMembers)),
    ];
  },
});
