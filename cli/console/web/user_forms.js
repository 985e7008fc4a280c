// SPDX-License-Identifier: Apache-2.0
// Creates, changes and deletes users. Passwords only travel to the server, in the body of a request.
import { basicProof, currentUser, logIn, tell } from './api.js';
import { confirmByName, confirmChange, input, openForm, select } from './forms.js';

const passwordFields = () => [['Password', 'password'], ['Repeat the password', 'repeated']]
  .map(([label, name]) => input(label, name, { type: 'password', autocomplete: 'new-password', required: true }));

function passwordOf({ password, repeated }) {
  if (password !== repeated) throw new Error('The passwords do not match.');
  return password;
}

const ifOwn = user => user === currentUser() ? ' You are logged in as this user, and will be locked out.' : '';

export const createUser = () => openForm({
  title: 'Create user',
  fields: [
    input('Name', 'user', { required: true }),
    ...passwordFields(),
    select('Type', 'super', [['false', 'Normal: limited by its ACL rules'], ['true', 'Super: all permissions']]),
  ],
  submit: 'Create',
  async run(values) {
    await tell('create_user', { user: values.user, super: values.super, password: passwordOf(values) });
    return { notice: `Created user ${values.user}.` };
  },
});

export const setPassword = user => confirmChange({
  title: `Set the password of ${user}`,
  intro: 'Brokers will reject clients that still use the old password.',
  fields: passwordFields(),
  submit: 'Set password',
  async run(values) {
    await tell('set_password', { user, confirm: user, password: passwordOf(values) });
    if (user === currentUser()) logIn(basicProof(user, values.password));
    return { notice: `Set the password of ${user}.` };
  },
});

export const enableUser = user => openForm({
  title: `Enable user ${user}?`,
  intro: 'Brokers will accept its requests again.',
  submit: 'Enable',
  async run() {
    await tell('enable_user', { user });
    return { notice: `Enabled user ${user}.` };
  },
});

export const disableUser = user => confirmChange({
  title: `Disable user ${user}?`,
  intro: `Brokers will reject its requests. Its ACL rules are kept.${ifOwn(user)}`,
  submit: 'Disable',
  async run() {
    await tell('disable_user', { user, confirm: user });
    return { notice: `Disabled user ${user}.` };
  },
});

export const deleteUser = user => confirmByName(user, {
  title: `Delete user ${user}?`,
  intro: `This also deletes its ACL rules, and cannot be undone.${ifOwn(user)}`,
  submit: 'Delete',
  async run(confirm) {
    await tell('delete_user', { user, confirm });
    return { notice: `Deleted user ${user}.` };
  },
});
