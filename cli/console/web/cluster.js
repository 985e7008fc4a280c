// SPDX-License-Identifier: Apache-2.0
// The pages about the whole cluster.
import { ask } from './api.js';
import { Plot, element, link, note, table, time } from './elements.js';

const plots = { sent: new Plot('Messages in per second'), consumed: new Plot('Messages out per second'), lag: new Plot('Lag of all groups') };
const sum = (rows, field) => rows.reduce((total, row) => total + (row[field] ?? 0), 0);
const largest = (rows, field) => rows.toSorted((a, b) => b[field] - a[field]).slice(0, 10);
const percent = ratio => ratio === undefined ? undefined : `${Math.round(100 * ratio)} %`;
const problem = text => element('span', { class: 'problem' }, text);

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
        'Disk': set => percent(set.diskRatio),
      }),
      table('Busiest topics', largest(topics, 'inPerS'), {
        'Topic': row => link('topics', row.topic),
        'In per second': row => row.inPerS,
        'Messages': row => row.messages,
      }, 'There are none. Create one with: gantry topic create orders'),
      table('Groups with the most lag', largest(groups, 'lag'), {
        'Group': row => link('groups', row.group),
        'Out per second': row => row.outPerS,
        'Lag': row => row.lag,
      }),
    ];
  },
});

async function raftMembers(broker) {
  try {
    const set = await ask('members', { broker });
    return table(`Raft members of ${broker} in term ${set.term}`, set.members, {
      'Address': member => member.address,
      'Role': member => member.role,
      'State': member => member.state,
      'Bytes behind': member => member.lagBytes,
      'Id': member => member.uuid,
    });
  } catch (error) {
    return table(`Raft members of ${broker}`, [], {}, error.message);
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
        'Role': row => row.reachable ? (row.id === 0 ? 'leader' : 'follower') : problem('no answer'),
        'In per second': row => row.inTps,
        'Out per second': row => row.outTps,
        'Disk': row => percent(row.diskRatio),
        'Started': row => time(row.bootMs),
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
    if (findings.length === 0) return [note('The doctor has found nothing.')];
    return findings.map(({ severity, subject, what, remedy }) => element('article', {},
      element('h2', { class: severity }, `${severity}: ${subject}`), element('p', {}, what), note(`Next: ${remedy}`)));
  },
});
