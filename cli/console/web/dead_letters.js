// SPDX-License-Identifier: Apache-2.0
// Resends dead-letter messages to the group that failed them.
import { ask, askLines, tell } from './api.js';
import { button, count, element, problem, queueName } from './elements.js';
import { action, openForm } from './forms.js';
import { t } from './language.js';
import { isLoggedIn } from './session.js';

const PREFIX = '%DLQ%';
export const deadLetterTopic = group => PREFIX + group;
export const groupOfDeadLetters = topic => topic.startsWith(PREFIX) ? topic.slice(PREFIX.length) : undefined;

// A message that was found by key, tag or ID does not name its broker set, so the topic's queues are asked for it.
async function placeOf(letter) {
  const { topic, broker, queue, offset, offsetId } = letter;
  if (broker) return `${broker}:${queue}:${offset}`;
  for (const candidate of (await ask('topic', { topic })).queues) {
    if (candidate.queue !== queue || offset < candidate.minOffset || offset >= candidate.maxOffset) continue;
    const [found] = await askLines('read', { topic, queue: queueName(candidate), from: `offset:${offset}` });
    if (found?.offsetId === offsetId) return placeOf(found);
  }
  throw new Error(t`Message ${letter.id} is no longer in ${topic}.`);
}

function resentNotice(group, { sent }) {
  return t`Messages resent to ${group}: ${count(sent.length)}. The originals stay in the dead-letter topic.`;
}

const resendAll = async group => resentNotice(group, await tell('resend_to_group', { group }));

async function resendOnly(group, letters) {
  // The server resends all if a request names none.
  if (letters.length === 0) throw new Error(t`Select at least one message.`);
  const letter = [];
  for (const one of letters) letter.push(await placeOf(one));
  return resentNotice(group, await tell('resend_to_group', { group, letter }));
}

// The part of a message's view that resends it, if it is a dead-letter message.
export function resender(letter) {
  const group = groupOfDeadLetters(letter.topic);
  if (!group) return '';
  if (!isLoggedIn()) return element('p', {}, element('a', { href: '#login' }, t`To resend it, log in.`));
  const status = element('p', { role: 'status' }, t`Only the group ${group} will receive it again.`);
  async function onclick({ target }) {
    target.disabled = true;
    try {
      status.replaceChildren(await resendOnly(group, [letter]));
    } catch (error) {
      status.replaceChildren(problem(error.message));
      target.disabled = false;
    }
  }
  return element('div', {}, status, button(t`Resend`, onclick));
}

// The checked rows of a table of dead-letter messages. It outlives a refresh of the table.
export class LetterSelection {
  chosen = new Map();

  constructor(group) { this.group = group; }

  checkbox(letter) {
    const onchange = ({ target }) => target.checked ? this.chosen.set(letter.offsetId, letter) : this.chosen.delete(letter.offsetId);
    const box = element('input', { type: 'checkbox', value: letter.offsetId, 'aria-label': t`Select message ${letter.id}`, onchange });
    box.checked = this.chosen.has(letter.offsetId);
    return box;
  }

  choose(letters) {
    this.chosen = new Map(letters.map(letter => [letter.offsetId, letter]));
    for (const box of document.querySelectorAll('td input')) box.checked = this.chosen.has(box.value);
  }

  confirm(intro, resend) {
    openForm({
      title: t`Resend to ${this.group}?`,
      intro: [intro, t`No other group will receive them.`].join(' '),
      submit: t`Resend`,
      run: async () => {
        const notice = await resend();
        this.choose([]);
        return { notice };
      },
    });
  }

  buttons(letters) {
    return [
      button(t`Select listed`, () => this.choose(letters.every(letter => this.chosen.has(letter.offsetId)) ? [] : letters)),
      action(t`Resend selected`, () => {
        const chosen = [...this.chosen.values()];
        if (chosen.length === 0) throw new Error(t`Select at least one message.`);
        this.confirm(t`Selected messages: ${count(chosen.length)}.`,
          () => resendOnly(this.group, chosen));
      }),
      action(t`Resend all`, async () => {
        const { total } = await ask('letters', { group: this.group });
        this.confirm(t`Dead-letter messages, including any that were resent before: ${count(total)}.`,
          () => resendAll(this.group));
      }),
    ];
  }
}
