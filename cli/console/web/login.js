// SPDX-License-Identifier: Apache-2.0
// The page on which people log in.
import { ask, basicProof, logIn, logOut, tell } from './api.js';
import { element, note } from './elements.js';

const field = (label, name, type, autocomplete) =>
  element('label', {}, `${label} `, element('input', { name, type, autocomplete, required: true }));

// `proofOf` makes the header Authorization from the fields.
function form(explanation, proofOf, ...fields) {
  const status = element('p', { role: 'alert', class: 'problem' });
  async function submit(event) {
    event.preventDefault();
    logIn(proofOf(Object.fromEntries(new FormData(event.target))));
    try {
      await tell('login');
      location.replace('#overview');
    } catch (error) {
      logOut();
      status.textContent = error.message;
    }
  }
  return [note(explanation), element('form', { method: 'post', onsubmit: submit }, fields, element('button', {}, 'Log in')), status];
}

const ways = {
  nothing: () => [note('This console is read-only. To allow changes, start it with --users or --token-file.')],
  address: () => [note('To log in, open the address that gantry printed when it started.')],
  token: () => form('Enter the token of this console to make changes.',
    ({ token }) => `Bearer ${token.trim()}`, field('Token', 'token', 'password', 'current-password')),
  user: () => form('Log in as a broker user. The console acts with that user’s permissions.',
    ({ user, password }) => basicProof(user, password),
    field('User', 'user', 'text', 'username'), field('Password', 'password', 'password', 'current-password')),
};

export const login = () => ({ title: 'Log in', everyMs: null, load: async () => ways[(await ask('login')).with]() });
