// SPDX-License-Identifier: Apache-2.0
// Shows the page that the address names, and keeps it up to date.
//
// A page is a function of the parts of the address. It returns its `title`, a function `load` that gives its elements,
// and optionally `tools` that stand above them and `everyMs`, the time between two loads (null: it is loaded once).
import { NotLoggedIn, isLoggedIn, logIn, logOut } from './api.js';
import { brokers, doctor, overview } from './cluster.js';
import { element, update } from './elements.js';
import { groups } from './groups.js';
import { login } from './login.js';
import { messages } from './messages.js';
import { topics } from './topics.js';

const pages = new Map(Object.entries({ overview, brokers, topics, groups, doctor, messages, login }));

function say(id, text) {
  const place = document.getElementById(id);
  if (place.textContent !== text) place.textContent = text;
}

async function refresh(page, content) {
  let trouble = '';
  try {
    update(content, await page.load());
  } catch (error) {
    if (error instanceof NotLoggedIn) return location.replace('#login');
    trouble = error.message;
  }
  if (!content.isConnected) return;
  say('trouble', trouble);
  say('access', isLoggedIn() ? 'Logged in' : 'Read-only');
  say('door', isLoggedIn() ? 'Log out' : 'Log in');
}

// Rows do not move while somebody is about to choose one of them.
const isWanted = content => document.getElementById('live').checked && !document.hidden &&
  !document.querySelector('dialog') && !content.querySelector('button:hover, button:focus-visible');

async function show() {
  const [name, ...parts] = location.hash.slice(1).split('/').map(decodeURIComponent);
  if (name === 'login' && parts.length > 0) {
    logIn(`Bearer ${parts[0]}`);
    return location.replace('#overview');
  }
  if (!pages.has(name)) return location.replace('#overview');
  const page = { everyMs: 1000, tools: '', ...pages.get(name)(...parts) };
  const heading = element('h1', { tabindex: -1 }, page.title);
  const content = element('div', {}, 'Loading…');
  document.querySelector('main').replaceChildren(heading, page.tools, content);
  document.title = `${page.title} · Gantry`;
  for (const entry of document.querySelectorAll('nav a')) entry.setAttribute('aria-current', entry.hash === `#${name}` && 'page');
  heading.focus();
  await refresh(page, content);
  while (page.everyMs !== null) {
    await new Promise(resolve => setTimeout(resolve, page.everyMs));
    if (!content.isConnected) return;
    if (isWanted(content)) await refresh(page, content);
  }
}

document.getElementById('door').onclick = logOut;
addEventListener('hashchange', show);
show();
