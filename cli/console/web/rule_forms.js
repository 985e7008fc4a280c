// SPDX-License-Identifier: Apache-2.0
// Adds, edits and deletes ACL rules. A user has one rule per resource.
import { ask, tell } from './api.js';
import { checkboxes, confirmChange, input, openForm, select, words } from './forms.js';

const OPERATIONS = ['Pub', 'Sub', 'Get', 'List', 'Create', 'Update', 'Delete', 'All'];
const describe = rule => `${rule.decision} ${rule.actions.join(', ')} on ${rule.resource}`;

async function saveRule(user, { decision, actions, resource, from }) {
  await tell(decision.toLowerCase(), { user, actions: actions.join(','), resource, from: words(from) });
  return { notice: `Saved the rule of ${user} for ${resource}.` };
}

// Without `resource`, it adds a rule.
export const editRule = ({ user, resource, decision, actions, from = [] }) => openForm({
  title: `${resource ? 'Edit a' : 'Add a'} rule for ${user}`,
  fields: [
    input('Resource', 'resource', {
      required: true, value: resource, readonly: resource !== undefined,
      hint: 'Topic:NAME, Group:NAME or Cluster:NAME. A trailing * matches any suffix.',
    }),
    select('Decision', 'decision', ['Allow', 'Deny'], { value: decision }),
    checkboxes('Operations', 'actions', OPERATIONS, actions),
    input('Source addresses', 'from', { value: from.join(' '), hint: 'Addresses or networks, separated by spaces. Empty means any.' }),
  ],
  submit: 'Save',
  async run(values) {
    if (values.actions.length === 0) throw new Error('Choose at least one operation.');
    const run = () => saveRule(user, values);
    const isReplaced = rule => rule.user === user && rule.resource === values.resource && rule.policy !== 'Default';
    const replaced = !resource && (await ask('rules')).rules.find(isReplaced);
    if (!replaced) return run();
    return confirmChange({ title: `Replace a rule of ${user}?`, intro: `This replaces: ${describe(replaced)}.`, submit: 'Replace', run });
  },
});

export const deleteRule = rule => confirmChange({
  title: `Delete a rule of ${rule.user}?`,
  intro: `${describe(rule)}.`,
  submit: 'Delete',
  async run() {
    await tell('delete_rule', { user: rule.user, resource: rule.resource, confirm: rule.user });
    return { notice: `Deleted the rule of ${rule.user} for ${rule.resource}.` };
  },
});
