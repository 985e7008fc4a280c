// SPDX-License-Identifier: Apache-2.0
// Questions to the program that serves the console. Each answer is what a command of `gantry` prints with --json.

// The proof is the header Authorization. The browser forgets it when the tab is closed.
export const isLoggedIn = () => sessionStorage.getItem('proof') !== null;
export const logIn = proof => sessionStorage.setItem('proof', proof);
export const logOut = () => sessionStorage.removeItem('proof');

export class NotFound extends Error {}
export class NotLoggedIn extends Error {}

async function askText(question, parameters, method = 'GET') {
  const headers = isLoggedIn() ? { Authorization: sessionStorage.getItem('proof') } : {};
  const response = await fetch(`api/${question}?${new URLSearchParams(parameters)}`, { method, headers, cache: 'no-store' })
    .catch(() => { throw new Error('The program that serves this console does not answer.'); });
  const text = await response.text();
  if (response.ok) return text;
  if (response.status === 401) logOut();
  throw new ({ 401: NotLoggedIn, 404: NotFound }[response.status] ?? Error)(text.replace(/^gantry: /, ''));
}

export const ask = async (question, parameters) => JSON.parse(await askText(question, parameters));

// For what changes something.
export const tell = async (order, parameters) => JSON.parse(await askText(order, parameters, 'POST'));

// For answers with one document per line.
export const askLines = async (question, parameters) =>
  (await askText(question, parameters)).split('\n').filter(Boolean).map(line => JSON.parse(line));

// For catch(): what is not found has this value.
export const orElse = value => error => {
  if (error instanceof NotFound) return value;
  throw error;
};
