// SPDX-License-Identifier: Apache-2.0
// The history of a message: where it stands for each group, and a timeline of its events.
import { age, badge, element, link, prose } from './elements.js';
import { locale, t, translated } from './language.js';
import { table } from './table.js';

const TONES = Object.entries({
  good: ['committed', 'acknowledged', 'consumed', 'transaction-committed'],
  problem: ['failed', 'dead-lettered', 'timed-out', 'discarded', 'blocked', 'no-consumer',
    'disabled', 'subscriptions-differ'],
  warning: ['filtered-out', 'retried', 'retrying', 'throttled', 'skipped', 'gap', 'leader-change',
    'rolled-back', 'open-transaction'],
});
const toneOf = kind => TONES.find(([, kinds]) => kinds.includes(kind))?.[0];
const day = ms => new Date(ms).toLocaleDateString(locale, { dateStyle: 'medium' });
const clock = ms => new Date(ms).toLocaleTimeString(locale,
  { hour: '2-digit', minute: '2-digit', second: '2-digit', fractionalSecondDigits: 3, hourCycle: 'h23' });

function entry({ timeMs, kind, event, group, client, detail, source }, index, events) {
  const isNewDay = index === 0 || day(timeMs) !== day(events[index - 1].timeMs);
  const isProducer = ['sent', 'prepared', 'transaction-ended'].includes(kind);
  const details = [translated(detail), client, source === 'client' && t`reported by the client`].filter(Boolean);
  return element('li', { 'data-tone': toneOf(kind) },
    element('time', {}, clock(timeMs), ' ', element('small', { class: 'faint' }, isNewDay ? day(timeMs) : `+${age(timeMs - events[0].timeMs)}`)),
    element('div', {},
      element('strong', { class: toneOf(kind) }, translated(event)), ' ',
      group && (isProducer ? group : link('groups', group)), ' ',
      element('span', { class: 'faint' }, details.join(' · '))));
}

export const historyOf = ({ events, groups }) => [
  table(t`Where it is now`, groups, {
    [t`Consumer group`]: row => row.group ? link('groups', row.group) : t`All`,
    [t`State`]: row => badge(translated(row.state), toneOf(row.kind)),
    [t`Detail`]: row => prose(translated(row.detail)),
  }, { pageSize: 10, empty: t`No consumer group that you can see reads this topic.` }),
  element('h2', {}, t`Timeline`),
  element('ol', { class: 'timeline' }, events.map(entry)),
];
