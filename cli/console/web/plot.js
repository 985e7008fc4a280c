// SPDX-License-Identifier: Apache-2.0
// Plots of the last hour. They start from the brokers' samples, and continue with the values that the page loads.
import { ask, occasionally } from './api.js';
import { count, element } from './elements.js';
import { locale } from './language.js';

const SPAN_MS_MAX = 3_600_000;
const SPAN_MS_MIN = 60_000;

// A round number of at least `peak`, whose half is a whole number.
function axisTop(peak) {
  const unit = 10 ** Math.floor(Math.log10(Math.max(peak, 1)));
  return unit * [2, 4, 6, 8, 10].find(factor => factor * unit >= peak);
}

function figure(title, samples, now) {
  const spanMs = Math.max(SPAN_MS_MIN, now - (samples[0]?.at ?? now));
  const top = axisTop(Math.max(0, ...samples.map(sample => sample.value)));
  const x = sample => (1 - (now - sample.at) / spanMs).toFixed(4);
  const points = samples.map(sample => `${x(sample)},${(1 - sample.value / top).toFixed(3)}`).join(' ');
  const clock = ms => new Date(ms).toLocaleTimeString(locale, { timeStyle: spanMs < 600_000 ? 'medium' : 'short', hourCycle: 'h23' });
  const axis = (name, label) => element('div', { class: name }, [1, 0.5, 0].map(share => element('span', {}, label(share))));
  return element('figure', {},
    element('figcaption', {}, title, element('strong', {}, samples.length > 0 ? count(samples.at(-1).value) : '–')),
    axis('y-axis', share => (share * top).toLocaleString(locale, { notation: 'compact' })),
    element('svg', { viewBox: '0 0 1 1', preserveAspectRatio: 'none', 'aria-hidden': true },
      element('path', { d: 'M0 0H1M0 .5H1M0 0V1H1' }),
      samples.length > 0 && [
        element('polygon', { points: `${x(samples[0])},1 ${points} ${x(samples.at(-1))},1` }), element('polyline', { points })]),
    axis('x-axis', share => clock(now - share * spanMs)));
}

export class Plots {
  // `titles` has the title for each field of a point. `subject` names a topic or a group, or nothing for the cluster.
  constructor(titles, subject = {}) {
    this.titles = titles;
    this.trends = occasionally(10_000, () => ask('trends', subject));
    this.live = [];
  }

  // `current` is a point without a time.
  draw(current = {}) {
    const now = Date.now();
    const isShown = point => point.timeMs <= now && now - point.timeMs <= SPAN_MS_MAX;
    const stored = (this.trends().points ?? []).filter(isShown);
    this.live = [...this.live.filter(isShown), { ...current, timeMs: now }];
    return element('div', { class: 'plots' }, Object.entries(this.titles).map(([field, title]) => {
      const samples = points => points.map(point => ({ at: point.timeMs, value: point[field] })).filter(({ value }) => Number.isFinite(value));
      const live = samples(this.live);
      // The brokers' samples also fill the time during which the page was hidden or paused.
      const isMissed = ({ at }) => !live.some(sample => Math.abs(sample.at - at) < 3000);
      return figure(title, [...samples(stored).filter(isMissed), ...live].sort((a, b) => a.at - b.at), now);
    }));
  }
}
