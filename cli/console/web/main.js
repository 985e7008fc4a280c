// SPDX-License-Identifier: Apache-2.0
// Shows the page that the address names, and keeps it up to date.
//
// A page is a function of the parts of the address. It returns its `title`, a function `load` that gives its elements,
// and optionally `tools` that stand above them and `everyMs`, the time between two loads (null: it is loaded once).
import { NotLoggedIn } from './api.js';
import { brokers, overview } from './cluster.js';
import { button, element, note, shown, update } from './elements.js';
import { doctor } from './findings.js';
import { groups } from './groups.js';
import { isChinese, locale, switchLanguage, t } from './language.js';
import { login } from './login.js';
import { message } from './message_page.js';
import { messages } from './messages.js';
import { navigation } from './navigation.js';
import { pending } from './pending.js';
import { producers } from './producers.js';
import { quotas } from './quotas.js';
import { search } from './search.js';
import { currentUser, isLoggedIn, logOut, offerProof, useProof } from './session.js';
import { settings } from './settings.js';
import { standby } from './standby.js';
import { tier } from './tier.js';
import { topics } from './topics.js';
import { users } from './users.js';

const pages = new Map(Object.entries({
  overview, brokers, topics, groups, producers, message, messages, search, pending, tier, standby, settings, users, quotas, doctor, login,
}));
let afterLogin;      // the address that needed a login
let current;         // the page, its `content`, and the state of its loads
let nextNotice = '';  // for the page that a change leads to
const menu = document.getElementById('menu');

function say(id, text) {
  const place = document.getElementById(id);
  if (place.textContent !== shown(text)) place.textContent = shown(text);
}

function showAccess() {
  say('access', !isLoggedIn() ? t`Read-only` : currentUser() ? t`Logged in as ${currentUser()}` : t`Logged in`);
  say('door', isLoggedIn() ? t`Log out` : t`Log in`);
}

async function refresh(page) {
  const load = ++page.loads;
  const result = await page.load().then(nodes => ({ nodes }), error => ({ error }));
  if (page !== current || load !== page.loads) return;  // a later load has newer data
  if (result.error instanceof NotLoggedIn) {
    afterLogin = page.hash;
    return location.replace('#login');
  }
  if (result.nodes) {
    page.hasData = true;
    update(page.content, result.nodes);
  } else if (!page.hasData) {
    update(page.content, [note(t`This page could not be loaded.`), button(t`Retry`, show)]);
  }
  say('trouble', !result.error ? '' : result.error.message + (page.hasData ? '\n' + t`The data below may be out of date.` : ''));
  showAccess();
}

// Rows do not move while somebody is about to choose one of them.
const isWanted = ({ content }) => document.getElementById('live').checked && !document.hidden &&
  !document.querySelector('dialog') && !content.querySelector('td :is(a, button, input):hover, td button:focus-visible');

async function keepFresh(page) {
  for (let wanted = true; page === current; wanted = isWanted(page)) {
    const began = performance.now();
    if (wanted) await refresh(page);
    if (page.everyMs === null) return;
    // A slow load is costly for the brokers, so it is repeated less often.
    await new Promise(resolve => setTimeout(resolve, Math.max(page.everyMs, performance.now() - began)));
  }
}

function addressParts() {
  try {
    return location.hash.slice(1).split('/').map(decodeURIComponent);
  } catch {
    return [];
  }
}

function show() {
  const [name, ...parts] = addressParts();
  if (name === 'login' && parts.length > 0) {
    useProof(`Bearer ${parts[0]}`);
    offerProof();
    return location.replace('#overview');
  }
  if (!pages.has(name)) return location.replace('#overview');
  current = { everyMs: 1000, tools: '', ...pages.get(name)(...parts), content: element('div', {}, t`Loading…`), loads: 0, hash: location.hash };
  const heading = element('h1', { tabindex: -1 }, current.title);
  document.querySelector('main').replaceChildren(heading, current.tools, current.content);
  document.title = shown(`${current.title} · Gantry`);
  document.querySelector('nav').replaceChildren(...navigation(name));
  menu.ariaExpanded = 'false';
  say('trouble', '');
  showNotice(nextNotice);
  nextNotice = '';
  showAccess();
  heading.focus();
  keepFresh(current);
}

function showNotice(text, failed = false) {
  say('notice', text);
  document.getElementById('notice').classList.toggle('problem', failed);
}

addEventListener('announce', ({ detail: { notice, failed, next } }) => {
  if (next && next !== location.hash) {
    nextNotice = notice;
    return location.assign(next);
  }
  showNotice(notice, failed);
  scrollTo(0, 0);
  refresh(current);
});
addEventListener('refresh', () => refresh(current));
addEventListener('hashchange', show);
addEventListener('session', () => {
  if (location.hash === '#login' && isLoggedIn()) location.replace(afterLogin ?? '#overview');
  else show();
  afterLogin = undefined;
});
document.getElementById('door').onclick = () => {
  if (isLoggedIn()) logOut();
  showAccess();
};
document.getElementById('language').onclick = switchLanguage;
menu.onclick = () => { menu.ariaExpanded = String(menu.ariaExpanded !== 'true'); };
document.documentElement.lang = locale;
say('menu', t`Menu`);
say('live-label', t`Live`);
say('language', isChinese ? 'English' : '中文');
show();
