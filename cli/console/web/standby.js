// SPDX-License-Identifier: Apache-2.0
// The role of each broker set at this site, and the standby's lag.
import { ask } from './api.js';
import { age, badge, element, memberCount, note, prose, sizeCell } from './elements.js';
import { t, translated } from './language.js';
import { table } from './table.js';

const STATES = new Map(Object.entries({
  primary: [t`primary`, 'good'], drill: [t`drill`], joining: [t`joining`], empty: [t`no copy yet`, 'warning'],
  copying: [t`copying`, 'warning'], following: [t`following`, 'good'], disconnected: [t`disconnected`, 'problem'],
  switching: [t`switching`, 'warning'], outdated: [t`needs an upgrade`, 'problem'], fenced: [t`fenced`, 'problem'],
  rejoining: [t`rejoining`, 'warning'], '': [t`unreachable`, 'problem'],
}));
const stateBadge = state => badge(...STATES.get(state) ?? [state]);

function problemsOf({ sets, members, onlyHere, onlyThere }) {
  const rows = [
    ...members.filter(member => member.problem).map(({ set, problem }) => [set, translated(problem)]),
    ...members.filter(member => !sets.some(({ set }) => set === member.set)).map(({ set }) => [set, t`No member leads this broker set.`]),
    ...sets.flatMap(({ set, differences }) => differences.map(({ text }) => [set, t`The standby is not ready to take over: ${translated(text)}.`])),
    ...onlyHere.map(set => [set, t`The other site does not run this broker set.`]),
    ...onlyThere.map(set => [set, t`Only the other site runs this broker set.`]),
  ];
  return [...new Map(rows.map(row => [row.join(), row])).values()];
}

export const standby = () => ({
  title: t`Standby`,
  async load() {
    const status = await ask('standby');
    if (status.members.length === 0) return [note(t`This cluster has no standby. The broker settings siteName and sitePeer connect two sites.`)];
    return [
      note(t`This is site ${status.members[0].site}. To change the roles, use gantry standby.`),
      table(t`Broker sets`, status.sets, {
        [t`Broker set`]: front => front.set,
        [t`State`]: front => stateBadge(front.state),
        [t`Standby lag`]: ({ lagMs }) => lagMs < 0 ? undefined : element('span', { 'data-sort': lagMs }, age(lagMs)),
        [t`Not copied yet`]: ({ lagBytes, peerState }) => lagBytes < 0 || !peerState ? undefined : sizeCell(lagBytes),
        [t`Members`]: front => memberCount(front.members, front.membersExpected),
        [t`Primary site`]: front => front.primarySite,
        [t`Other site`]: ({ peerSite, peerState }) => peerSite ? element('span', {}, `${peerSite} `, stateBadge(peerState)) : undefined,
      }),
      table(t`Findings`, problemsOf(status), {
        [t`Broker set`]: ([set]) => set,
        [t`Detail`]: ([, text]) => prose(text),
      }, { empty: t`No problems found.` }),
      table(t`Members at this site`, status.members, {
        [t`Broker set`]: member => member.set,
        [t`State`]: member => stateBadge(member.state),
        [t`Address`]: member => member.address,
        [t`End of the log`]: member => member.end,
      }),
    ];
  },
});
