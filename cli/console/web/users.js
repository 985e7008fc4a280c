// SPDX-License-Identifier: Apache-2.0
// The users of the brokers, and their ACL rules.
import { ask } from './api.js';
import { toolbar } from './elements.js';
import { action } from './forms.js';
import { deleteRule, editRule } from './rule_forms.js';
import { table } from './table.js';
import { createUser, deleteUser, disableUser, enableUser, setPassword } from './user_forms.js';

const userActions = ({ user, status }) => toolbar(
  action('Add rule', () => editRule({ user })),
  action('Set password', () => setPassword(user)),
  status === 'enabled' ? action('Disable', () => disableUser(user)) : action('Enable', () => enableUser(user)),
  action('Delete', () => deleteUser(user), 'danger'));

// `gantry acl` changes only the rules of the policy Custom.
const ruleActions = rule => rule.policy === 'Default' ? 'Default policy' : toolbar(
  action('Edit', () => editRule(rule)),
  action('Delete', () => deleteRule(rule), 'danger'));

export const users = () => ({
  title: 'Users and ACL rules',
  everyMs: 5000,
  tools: toolbar(action('Create user', createUser, 'primary')),
  async load() {
    const [{ users }, { rules }] = await Promise.all([ask('users'), ask('rules')]);
    return [
      table('Users', users, {
        'User': row => row.user,
        'Type': row => row.type,
        'Status': row => row.status,
        'Broker sets': row => row.brokers,
        'Actions': userActions,
      }, { empty: 'No users yet.' }),
      table('ACL rules', rules, {
        'User': rule => rule.user,
        'Decision': rule => rule.decision,
        'Operations': rule => rule.actions.join(', '),
        'Resource': rule => rule.resource,
        'Source addresses': rule => rule.from.join(', ') || 'any',
        'Actions': ruleActions,
      }, { empty: 'No rules yet.' }),
    ];
  },
});
