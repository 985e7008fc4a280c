// SPDX-License-Identifier: Apache-2.0
// The pages about the whole cluster.
import { ask } from './api.js';
import { Plot, element, link, problem, timeCell } from './elements.js';
import { table } from './table.js';

const plots = { sent: new Plot('Messages in per second'), consumed: new Plot('Messages out per second'), lag: new Plot('Total consumer lag') };
const sum = (rows, field) => rows.reduce((total, row) => total + (row[field] ?? 0), 0);
const largest = (rows, field) => rows.toSorted((a, b) => b[field] - a[field]);
const percent = ratio => ratio === undefined ? undefined : `${Math.round(100 * ratio)} %`;
const STATES = new Map([['leads', 'leading'], ['silent', 'unreachable']]);

export const overview = () => ({
  title: 'Overview',
  async load() {
    const { brokerSets, topics, groups } = await ask('top');
    return [
      element('div', { class: 'plots' },
        plots.sent.add(sum(topics, 'inPerS')), plots.consumed.add(sum(brokerSets, 'outPerS')), plots.lag.add(sum(groups, 'lag'))),
      table('Broker sets', brokerSets, {
        'Name': set => set.broker,
        'Leader': set => set.error ? problem(set.error) : set.leader || problem('none'),
        'Members': set => set.members,
        'Disk usage': set => percent(set.diskRatio),
      }, { pageSize: 10, empty: 'No broker is registered.' }),
      table('Busiest topics', largest(topics, 'inPerS'), {
        'Topic': row => link('topics', row.topic),
        'In per second': row => row.inPerS,
        'Messages': row => row.messages,
      }, { pageSize: 10, empty: 'No topics yet. Create one on the Topics page.' }),
      table('Consumer groups with the most lag', largest(groups, 'lag'), {
        'Group': row => link('groups', row.group),
        'Out per second': row => row.outPerS,
        'Consumer lag': row => row.lag,
      }, { pageSize: 10, empty: 'No consumer groups yet.' }),
    ];
  },
});

async function raftMembers(broker) {
  try {
    const set = await ask('members', { broker });
    return table(`Raft members of ${broker} in term ${set.term}`, set.members, {
      'Address': member => member.address,
      'Role': member => member.role,
      'State': member => STATES.get(member.state) ?? member.state,
      'Replication lag (bytes)': member => member.lagBytes,
      'ID': member => member.uuid,
    });
  } catch (error) {
    return table(`Raft members of ${broker}`, [], {}, { error });
  }
}

export const brokers = () => ({
  title: 'Brokers',
  async load() {
    const { brokers } = await ask('brokers');
    const sets = new Set(brokers.map(row => row.broker));
    return [
      table('Registered brokers', brokers, {
        'Broker set': row => row.broker,
        'Address': row => row.address,
        'Role': row => row.reachable ? (row.id === 0 ? 'leader' : 'follower') : problem('unreachable'),
        'In per second': row => row.inTps,
        'Out per second': row => row.outTps,
        'Disk usage': row => percent(row.diskRatio),
        'Started': row => timeCell(row.bootMs),
      }),
      ...await Promise.all([...sets].map(raftMembers)),
    ];
  },
});

export const doctor = () => ({
  title: 'Doctor',
  everyMs: 15_000,
  async load() {
    const { findings } = await ask('doctor');
    return [table('Findings', findings, {
      'Severity': ({ severity }) => element('span', { class: severity }, severity),
      'Subject': finding => finding.subject,
      'Finding': finding => element('div', { class: 'prose' }, finding.what),
      'Remedy': finding => element('div', { class: 'prose' }, finding.remedy),
    }, { empty: 'No problems found.' })];
  },
});
