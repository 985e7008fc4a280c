// SPDX-License-Identifier: Apache-2.0
// The menu: a row of sections, and below it the pages of the current one.
import { address, element } from './elements.js';
import { t } from './language.js';

const SECTIONS = [
  [t`Health`, { overview: t`Overview`, doctor: t`Doctor` }],
  [t`Topics and messages`,
    { topics: t`Topics`, message: t`Find a message`, pending: t`Timers and transactions` }],
  [t`Clients`, { groups: t`Consumer groups`, producers: t`Producers` }],
  [t`Cluster`,
    { brokers: t`Brokers`, tier: t`Tiered storage`, standby: t`Standby`, settings: t`Settings` }],
  [t`Access`, { users: t`Users`, quotas: t`Quotas` }],
];
// Pages without an entry, and the entry that leads to each.
const PARENTS = { messages: 'topics', search: 'topics' };

export function navigation(page) {
  const current = PARENTS[page] ?? page;
  const entry = ([name, text]) =>
    element('a', { href: address(name), 'aria-current': name === current && 'page' }, text);
  return SECTIONS.flatMap(([title, pages]) => [
    element('a', { href: address(Object.keys(pages)[0]), 'aria-current': current in pages }, title),
    element('div', { role: 'group', 'aria-label': title }, Object.entries(pages).map(entry)),
  ]);
}
