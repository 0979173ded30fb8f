// Builds the page's elements and words. Data always becomes text nodes and never HTML, because any writer can
// choose keys and values.

// ---- elements ----

/** @type {(id: string) => HTMLElement} */
export const $ = (id) => document.getElementById(id);

// Control characters other than tabs and line feeds, and the marks that reorder the text around them.
// eslint-disable-next-line no-control-regex
const UNSEEN = /[\0-\x08\x0b-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

// Replaces them by escapes. JSON means the same afterwards.
export const visible = (text) =>
    text.replace(UNSEEN, (mark) => `\\u${mark.charCodeAt(0).toString(16).padStart(4, '0')}`);

export function element(tag, attributes, ...children) {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, value);
  made.append(...children.flat().map((child) => (typeof child === 'string' ? visible(child) : child)));
  return made;
}

// Replaces only the children that differ. So the focus, a selection and a screen reader keep their places.
export function fill(parent, children) {
  const fresh = [...element('div', {}, children).childNodes];
  fresh.forEach((child, i) => {
    const old = parent.childNodes[i];
    if (!old) parent.append(child);
    else if (old.cloneNode().isEqualNode(child.cloneNode())) fill(old, [...child.childNodes]);
    else old.replaceWith(child);
  });
  while (parent.childNodes.length > fresh.length) parent.lastChild.remove();
}

export function fillTable(id, heading, rows, whenEmpty) {
  if (rows.length === 0) return fill($(id), element('caption', {}, whenEmpty));
  const rowOf = ([first, ...rest]) => element(
      'tr', {}, element('th', {scope: 'row'}, first),
      rest.map(
          (cell, i) => element('td', {'data-heading': visible(heading[i + 1])}, element('div', {}, cell))));
  fill($(id), [
    element('thead', {}, element('tr', {}, heading.map((name) => element('th', { scope: 'col' }, name)))),
    element('tbody', {}, rows.map(rowOf)),
  ]);
}

// ---- words ----

export const count = (number, thing) => `${number.toLocaleString('en')} ${thing}${number === 1 ? '' : 's'}`;
export const clock = (ms) => (ms ? element('time', {}, new Date(ms).toLocaleTimeString('en-GB')) : 'unknown');
export const moment = (ms) => (ms ? [`${new Date(ms).toLocaleDateString('sv')} `, clock(ms)] : 'unknown');

function scaled(number, units) {
  const [size, unit] = units.findLast(([least]) => number >= least) ?? units[0];
  return `${Number((number / size).toFixed(1))} ${unit}`;
}
export const duration = (ms) => scaled(ms, [[1e3, 's'], [6e4, 'min'], [36e5, 'h'], [864e5, 'd']]);
export const bytes = (number) => scaled(number, [[1, 'B'], [1e3, 'kB'], [1e6, 'MB'], [1e9, 'GB']]);

export function preview(value) {
  const text = JSON.stringify(value);
  return element('code', {}, text.length > 80 ? `${text.slice(0, 80)}…` : text);
}

// ---- links ----

// The fragment of the URL says what the page shows: #cluster, #cluster?keyspace=shop, #query, or
// #data?keyspace=shop&key=cart/42.
export function chosenPlace() {
  const [view, query] = location.hash.slice(1).split(/\?(.*)/s);
  return {
    ...Object.fromEntries(new URLSearchParams(query)),
    view: ['data', 'query'].includes(view) ? view : 'cluster'
  };
}

export function dataLink({ keyspace, prefix, after, key }) {
  const parts = Object.entries({ keyspace, prefix: prefix || undefined, after, key });
  return `#data?${new URLSearchParams(parts.filter(([, value]) => value !== undefined))}`.replaceAll('%2F', '/');
}
