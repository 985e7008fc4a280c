// SPDX-License-Identifier: Apache-2.0
// Lists with search, sorting and pages. Only the rows of the current page are in the document.
import { button, count, element, note, problem, toolbar, update } from './elements.js';
import { t } from './language.js';

const ACTIONS = t`Actions`;  // the title of a column that is neither searched nor sorted
const SHORT_ROWS_MAX = 15;  // so few rows need no search
const collator = new Intl.Collator(undefined, { numeric: true });
const textOf = cell => cell instanceof Node ? cell.textContent : String(cell ?? '');
const keyOf = cell => typeof cell === 'number' ? cell : cell?.dataset?.sort ? Number(cell.dataset.sort) : textOf(cell);
const compare = (a, b) => typeof a === 'number' && typeof b === 'number' ? a - b : collator.compare(a, b);

// The element holds the search, order and page, so they outlive a refresh of the data.
class DataTable extends HTMLElement {
  page = 0;
  sortedBy = null;
  direction = 1;
  failure = '';

  connectedCallback() {
    if (this.search) return;
    const title = this.getAttribute('name');
    this.search = element('input', { type: 'search', placeholder: t`Search`, 'aria-label': t`Search in ${title}`, oninput: () => this.turnTo(0) });
    this.content = element('div');
    this.append(element('div', { class: 'caption' }, element('h2', {}, title), this.search), this.content);
    this.render();
  }

  // Called by update().
  takeDataOf(other) {
    this.data = other.data;
    this.render();
  }

  turnTo(page) {
    this.page = page;
    this.render();
  }

  sortBy(title) {
    this.direction = this.sortedBy === title ? -this.direction : 1;
    this.sortedBy = title;
    this.turnTo(0);
  }

  async loadMore() {
    if (this.isLoading) return;
    this.isLoading = true;
    const page = this.page + 1;
    try {
      const more = await this.data.more();
      this.data = { ...this.data, ...more };
      this.failure = '';
    } catch (error) {
      this.failure = error.message;
    }
    this.isLoading = false;
    this.turnTo(page);
  }

  matchingRows() {
    const { rows, columns } = this.data;
    const words = this.search.value.toLowerCase().split(/\s+/).filter(Boolean);
    const searched = Object.entries(columns).filter(([title]) => title !== ACTIONS);
    const found = words.length === 0 ? rows : rows.filter(row => {
      const text = searched.map(([, cell]) => textOf(cell(row))).join('\n').toLowerCase();
      return words.every(word => text.includes(word));
    });
    const cell = columns[this.sortedBy];
    if (!cell) return found;
    return found.map(row => [keyOf(cell(row)), row]).sort(([a], [b]) => this.direction * compare(a, b)).map(([, row]) => row);
  }

  grid(rows) {
    const { columns } = this.data;
    const cells = rows.map(row => Object.values(columns).map(cell => cell(row) ?? '–'));
    const kinds = cells[0].map((_, i) => ({ class: cells.some(row => typeof row[i] === 'number') && 'number' }));
    const head = Object.keys(columns).map((title, i) => {
      if (title === ACTIONS) return element('th', { scope: 'col', class: 'number' }, title);
      return element('th', { scope: 'col', ...kinds[i] }, button(title, () => this.sortBy(title)));
    });
    const body = cells.map(row => element('tr', {},
      row.map((cell, i) => element('td', kinds[i], typeof cell === 'number' ? count(cell) : cell))));
    return element('div', { class: 'table', role: 'region', 'aria-label': this.getAttribute('name'), tabindex: 0 },
      element('table', {}, element('thead', {}, element('tr', {}, head)), element('tbody', {}, body)));
  }

  pager(total, last) {
    const { pageSize, more } = this.data;
    if (last === 0 && !more) return element('div');
    const turn = (text, page) => button(text, () => this.turnTo(page), { disabled: page === this.page || page < 0 || page > last });
    const end = Math.min(total, (this.page + 1) * pageSize);
    const [from, to, all] = [Math.min(end, this.page * pageSize + 1), end, total].map(count);
    const range = more ? t`${from}–${to} of ${all} loaded` : t`${from}–${to} of ${all}`;
    return element('div', { class: 'pager' },
      element('span', { class: 'faint' }, range),
      turn(t`First`, 0), turn(t`Previous`, this.page - 1),
      more && this.page === last ? button(t`Next`, () => this.loadMore()) : turn(t`Next`, this.page + 1), turn(t`Last`, last));
  }

  render() {
    const { pageSize, empty, error, tools } = this.data;
    const rows = this.matchingRows();
    const last = Math.max(0, Math.ceil(rows.length / pageSize) - 1);
    this.page = Math.min(this.page, last);
    this.search.hidden = this.data.rows.length <= SHORT_ROWS_MAX && this.search.value === '';
    const ifEmpty = () => error ? problem(error.message) : note(this.data.rows.length === 0 ? empty : t`No rows match the search.`);
    // While they are written into the document, the headings carry no order: they would be replaced and lose the focus.
    for (const heading of this.querySelectorAll('th')) heading.removeAttribute('aria-sort');
    update(this.content, [
      rows.length === 0 ? ifEmpty() : this.grid(rows.slice(this.page * pageSize, (this.page + 1) * pageSize)),
      this.pager(rows.length, last),
      problem(this.failure),
      ...tools && rows.length > 0 ? [toolbar(...tools(rows))] : [],
    ]);
    [...this.querySelectorAll('th')].find(heading => heading.textContent === this.sortedBy)
      ?.setAttribute('aria-sort', this.direction > 0 ? 'ascending' : 'descending');
  }
}
customElements.define('data-table', DataTable);

// `columns` maps each title to a function that gives the cell of a row. The options are `empty` (the text without rows),
// `error` (why there are no rows), `pageSize`, `more`, which loads further rows and returns the new `{ rows, more }`, and
// `tools`, which gives the buttons that act on the rows that match the search.
export function table(title, rows, columns, options = {}) {
  const node = element('data-table', { name: title });
  node.data = { rows, columns, empty: t`None.`, pageSize: 25, ...options };
  return node;
}
