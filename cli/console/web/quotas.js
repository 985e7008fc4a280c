// SPDX-License-Identifier: Apache-2.0
// The quotas of the broker sets, and the groups that wait for one.
import { ask, tell } from './api.js';
import { link, prose, toolbar } from './elements.js';
import { action, confirmChange, edited, input, openForm, select } from './forms.js';
import { t, translated } from './language.js';
import { table } from './table.js';

// The name in JSON, the parameter, and the label.
const LIMITS = [
  ['sendRate', 'send-rate', t`Messages sent per second`],
  ['sendBytes', 'send-bytes', t`Bytes sent per second`],
  ['receiveRate', 'receive-rate', t`Messages received per second`],
  ['receiveBytes', 'receive-bytes', t`Bytes received per second`],
  ['coldReadBytes', 'cold-read-bytes', t`Bytes of old messages per second`],
  ['connections', 'connections', t`Connections per broker`],
  ['topics', 'topics', t`Number of topics`],
  ['groups', 'groups', t`Number of groups`],
];

export const limitsText = ({ limits }) => LIMITS.filter(([name]) => name in limits).map(([name, , label]) => `${label}: ${limits[name]}`).join(', ');

const editQuota = known => openForm({
  title: known ? t`Quota of ${known.kind} ${known.name} on ${known.broker}` : t`Set quota`,
  intro: known ? t`An empty field removes that limit.` : t`The limits apply to each broker set.`,
  fields: [
    ...known ? [] : [
      select(t`Kind`, 'kind', ['topic', 'group', 'user'].map(kind => [kind, translated(kind)])),
      input(t`Name`, 'name', { required: true, hint: t`A name, a prefix with a final *, or * for the default` }),
    ],
    ...LIMITS.map(([name, parameter, label]) => input(label, parameter, { value: known?.limits[name] ?? '' })),
  ],
  submit: t`Save`,
  async run(values) {
    const { kind, name } = known ?? values;
    const shown = Object.fromEntries(LIMITS.map(([limit, parameter]) => [parameter, known?.limits[limit] ?? '']));
    const limits = Object.entries(edited(values, shown)).map(([parameter, value]) => [parameter, value.trim() || (known ? 'none' : '')]);
    if (known && limits.length === 0) return { notice: t`Nothing was changed.` };
    await tell('set_quota', { [kind]: name, broker: known?.broker, ...Object.fromEntries(limits) });
    return { notice: t`Set the quota of ${kind} ${name}.` };
  },
});

const deleteQuota = ({ kind, name, broker }) => confirmChange({
  title: t`Delete the quota of ${kind} ${name} on ${broker}?`,
  intro: t`A quota for a prefix, or the default, applies instead if there is one.`,
  submit: t`Delete`,
  async run() {
    await tell('delete_quota', { [kind]: name, broker });
    return { notice: t`Deleted the quota of ${kind} ${name}.` };
  },
});

export const quotas = () => ({
  title: t`Quotas`,
  everyMs: 5000,
  tools: toolbar(action(t`Set quota`, () => editQuota(), 'primary')),
  async load() {
    const { quotas, throttled } = await ask('quotas');
    return [
      table(t`Quotas`, quotas, {
        [t`Kind`]: row => translated(row.kind),
        [t`Name`]: row => row.name,
        [t`Broker set`]: row => row.broker,
        [t`Limits`]: row => prose(limitsText(row)),
        [t`Actions`]: row => toolbar(action(t`Edit`, () => editQuota(row)), action(t`Delete`, () => deleteQuota(row), 'danger')),
      }, { empty: t`No quotas yet.` }),
      table(t`Throttled groups`, throttled, {
        [t`Group`]: row => link('groups', row.group),
        [t`Broker set`]: row => row.broker,
        [t`Quota`]: row => translated(row.quota),
      }, { empty: t`No group waits for a quota.` }),
    ];
  },
});
