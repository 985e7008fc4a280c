// SPDX-License-Identifier: Apache-2.0
// Requests to the console's server. Each response is what a command of `gantry` prints with --json.
import { reload } from './elements.js';
import { t, translated } from './language.js';
import { currentProof, forgetProof, isLoggedIn } from './session.js';

const TIMEOUT_S = 30;
const REQUEST_BYTES_MAX = 1 << 20;  // the limit of the HTTP server

export class NotFound extends Error {}
export class NotLoggedIn extends Error {}

// Hints about command-line options do not help in a browser, except for the one that resumes a change.
function explanation(status, text) {
  const [first, ...hints] = (text.match(/^\{"error":"(.*)"\}$/)?.[1] ?? text).trim().split('\n');
  const lines = [first, ...hints.filter(hint => /^\s*(gantry|Resume with): /.test(hint) || !hint.includes(' --'))];
  const groupPage = `${location.origin}${location.pathname}#groups/NAME`;
  const ownGroup = hints.some(hint => hint.endsWith('gantry doctor --group NAME'))
    ? [t`You may not see the whole cluster. Open your own group at ${groupPage}, or run: gantry doctor --group NAME`] : [];
  return [...lines.map(line => translated(line.replace(/^gantry: /, ''))), ...ownGroup].join('\n').slice(0, 2000) || t`The request failed with HTTP status ${status}.`;
}

async function request(path, options = {}, ifUnanswered = '') {
  const proof = currentProof();
  const signal = AbortSignal.timeout(TIMEOUT_S * 1000);
  let response, text;
  try {
    response = await fetch(`api/${path}`, { ...options, headers: proof ? { Authorization: proof } : {}, cache: 'no-store', signal });
    text = await response.text();
  } catch {
    throw new Error((signal.aborted ? t`The request timed out after ${TIMEOUT_S} seconds.` : t`The console’s server is unreachable.`) + ifUnanswered);
  }
  if (response.ok) return text;
  // Another tab may have passed on its login meanwhile.
  if (response.status === 401 && proof === null && isLoggedIn()) return request(path, options, ifUnanswered);
  if (response.status === 401 && proof === currentProof()) forgetProof();
  throw new ({ 401: NotLoggedIn, 404: NotFound }[response.status] ?? Error)(explanation(response.status, text));
}

// Empty fields of a form are left out.
const given = parameters => Object.entries(parameters).filter(([, value]) => value !== undefined && value !== '');
const pairs = parameters => given(parameters).flatMap(([name, values]) => [values].flat().map(value => [name, value]));
const get = (route, parameters = {}) => request(`${route}?${new URLSearchParams(pairs(parameters))}`);

export const ask = async (route, parameters) => JSON.parse(await get(route, parameters));

// For responses with one document per line.
export const askLines = async (route, parameters) => (await get(route, parameters)).split('\n').filter(Boolean).map(line => JSON.parse(line));

// For changes. Their parameters go into the body, because proxies log URLs.
export async function tell(route, parameters = {}) {
  const body = JSON.stringify(Object.fromEntries(given(parameters).map(([name, value]) => [name, [value].flat().map(String)])));
  if (new Blob([body]).size > REQUEST_BYTES_MAX) throw new Error(t`The request exceeds the console’s limit of 1 MiB.`);
  const warning = route === 'login' ? '' : ' ' + t`The change may still have been applied.`;
  return JSON.parse(await request(route, { method: 'POST', body }, warning));
}

// For catch(), where the rest of the page is useful without this response.
export function asResult(error) {
  if (error instanceof NotLoggedIn) throw error;
  return { error };
}

// For costly data that the page does not wait for. The returned function gives the last result of `load`, `{ error }`,
// or `{}` at first, and loads again in the background when that is older than `everyMs`.
export function occasionally(everyMs, load) {
  let result, dueAt, isAwaited = false;
  async function renew() {
    const began = performance.now(), page = location.hash;
    dueAt = Infinity;
    result = await load().catch(error => ({ error }));
    dueAt = performance.now() + Math.max(everyMs, 4 * (performance.now() - began));
    if (isAwaited && page === location.hash) reload();
    isAwaited = false;
  }
  renew();
  return () => {
    if (performance.now() >= dueAt) renew();
    isAwaited = !result;
    return result ?? {};
  };
}

// For catch(): what is not found has this value.
export const orElse = value => error => {
  if (error instanceof NotFound) return value;
  throw error;
};
