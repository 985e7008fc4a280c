// SPDX-License-Identifier: Apache-2.0
// The findings of the doctor, in one row for each kind. Each links to the page with its cause.
import { ask } from './api.js';
import { CHECKS } from './checks.js';
import { address, badge, count, element, prose } from './elements.js';
import { t, translated } from './language.js';
import { table } from './table.js';

// Of one kind, the overview shows so many sentences, or else names so many subjects.
const SENTENCES_MAX = 2, SUBJECTS_MAX = 12;

// The lists of the items that have the same key, in the order of their first items.
function merged(items, keyOf) {
  const lists = new Map(items.map(item => [keyOf(item), []]));
  for (const item of items) lists.get(keyOf(item)).push(item);
  return [...lists.values()];
}

const byKind = findings => merged(findings, ({ severity, check }) => `${severity} ${check}`);
const titleOf = ([{ check }]) => CHECKS.get(check)?.title ?? check;
const joined = nodes => nodes.flatMap(node => [t`, `, node]).slice(1);

function causeAddress({ check, subjectKind, subjectName }) {
  const page = CHECKS.get(check)?.page, own = { group: 'groups', topic: 'topics' }[subjectKind];
  // A topic's settings are on its own page.
  return own && (!page || page === 'settings') ? address(own, subjectName)
    : address(page || 'brokers');
}

const subjectLink = finding =>
  element('a', { href: causeAddress(finding) }, translated(finding.subject));
const bySubject = findings => merged(findings, finding => finding.subject).map(([first]) => first);
const sentence = findings =>
  element('div', {}, joined(bySubject(findings).map(subjectLink)), t`: `,
    translated(findings[0].what));

function inBrief(findings) {
  const sentences = merged(findings, finding => finding.what), subjects = bySubject(findings);
  if (sentences.length <= SENTENCES_MAX && subjects.length <= SUBJECTS_MAX) {
    return prose(sentences.map(sentence));
  }
  const all = element('a', { href: '#doctor' }, t`Show all ${count(findings.length)}`);
  return prose(joined(subjects.slice(0, SUBJECTS_MAX).map(subjectLink)), ' · ', all);
}

// Remedies that end in a command for their subject are merged too.
const generalRemedy = ({ remedy, subjectName }) =>
  remedy.endsWith(` ${subjectName}`) ? `${remedy.slice(0, -subjectName.length)}NAME` : remedy;

const inFull = findings => prose(merged(findings, generalRemedy).flatMap(alike => [
  ...merged(alike, finding => finding.what).map(sentence),
  element('div', { class: 'faint' },
    translated(bySubject(alike).length > 1 ? generalRemedy(alike[0]) : alike[0].remedy)),
]));

const findingsTable = (kinds, detail, options) => table(t`Findings`, kinds, {
  [t`Severity`]: ([{ severity }]) => badge(translated(severity), severity),
  [t`Kind`]: kind =>
    element('strong', {}, titleOf(kind), kind.length > 1 && ` (${count(kind.length)})`),
  [t`Detail`]: detail,
}, { pageSize: Number.MAX_SAFE_INTEGER, empty: t`No problems found.`, ...options });

// For the overview, which only names the kinds of advice.
export function findingsSummary({ findings, error }) {
  const kinds = byKind(findings ?? []), isAdvice = ([{ severity }]) => severity === 'advice';
  const advice = kinds.filter(isAdvice)
    .map(kind => element('a', { href: '#doctor' }, titleOf(kind)));
  return [
    findingsTable(kinds.filter(kind => !isAdvice(kind)), inBrief,
      findings ? {} : { error, empty: t`The doctor is examining the cluster…` }),
    element('p', { class: 'faint' }, advice.length > 0 && [t`Advice`, t`: `, ...joined(advice)]),
  ];
}

export const doctor = () => ({
  title: t`Doctor`,
  everyMs: 15_000,
  load: async () => [findingsTable(byKind((await ask('doctor')).findings), inFull)],
});
