// The view for developers: the keys of a keyspace, one key in detail, and live changes.

import { ask, askJson, escapedKey, eventsOf, parseExact, pause, plainName } from './daemon.js';
import { DocumentEditor } from './document_editor.js';
import { DocumentTree } from './document_tree.js';
import { $, clock, count, dataLink, element, fill, fillTable, moment, preview } from './page.js';
import { fillRecords } from './record_table.js';

const KEYS_PER_PAGE = 50;
const CHANGES_SHOWN = 20;

const tree = new DocumentTree($('tree'));
const editor = new DocumentEditor();

// Shows the keys under one prefix, and follows their changes until close().
export class Browser {
  #closed = new AbortController();
  #changes = [];
  #isStale = false;
  #refreshes = 0;
  #query;
  #place; // The keyspace and the prefix, the last key before this page, and the chosen key.
  #next = null;
  #focus = null; // Selects what gets the focus after the next refresh.

  constructor({ keyspace, prefix }) {
    this.#query = new URLSearchParams({ keyspace, prefix });
    this.#place = { keyspace, prefix };
    this.#follow();
    this.#keepFresh();
  }

  close() {
    this.#closed.abort();
    $('detail').hidden = true;
    editor.choose(null);
  }

  covers({ keyspace, prefix }) { return keyspace === this.#place.keyspace && prefix === this.#place.prefix; }

  pageLink(isNext) { return dataLink({ ...this.#place, after: isNext ? this.#next : undefined }); }

  async show({ after, key }) {
    const before = this.#place;
    if (this.#refreshes > 0 && after === before.after && key === before.key) return;
    this.#place = { ...before, after, key };
    if (key !== before.key) {
      $('detail').hidden = true; // No button may act on one key while the page shows another.
      tree.reset();
    }
    if (key !== before.key && key !== undefined) this.#focus = '#detail';
    else if (after !== before.after) this.#focus = '#keys a';
    await this.#refresh();
  }

  async #follow() {
    const { signal } = this.#closed;
    for (let cursor = 'now'; !signal.aborted; await pause(1000)) {
      try {
        let isSnapshot = false;
        const response = await ask(`v1/events?${this.#query}&from=${cursor}`, { signal });
        for await (const { event, id, data } of eventsOf(response)) {
          const change = parseExact(data);
          isSnapshot ||= event === 'snapshot';
          if (event === 'change' && !isSnapshot) this.#note(change);
          isSnapshot &&= change.more;
          this.#isStale = true;
          cursor = id;
        }
      } catch { /* The summary says why. The loop connects again. */ }
    }
  }

  #note({ keys, time }) {
    const fresh = Object.entries(keys).map(([key, form]) => ({ key, form, time: time ?? Date.now() }));
    this.#changes = [...fresh, ...this.#changes].slice(0, CHANGES_SHOWN);
  }

  async #keepFresh() {
    for (; !this.#closed.signal.aborted; await pause(250)) {
      if (this.#isStale && !$('pause').checked) await this.#refresh();
    }
  }

  // Returns the form of a key with its writes, and with the conflicts of a document, which may be erased.
  async #readKey(key) {
    const query = `keyspace=${encodeURIComponent(this.#place.keyspace)}&key=${escapedKey(key)}`;
    const askConflicts = () => askJson(`v1/documents?${query}&conflicts`);
    const orErased = (absent) => askConflicts().catch(() => Promise.reject(absent));
    const form = await askJson(`v1/data?${query}&writes`).catch(orErased);
    const more = form.type === 'document' ? await askConflicts() : {};
    return { ...form, ...more, query };
  }

  async #refresh() {
    this.#isStale = false;
    const turn = ++this.#refreshes;
    const { after, key } = this.#place;
    const asError = (error) => ({ error: error.message });
    const rest = after === undefined ? '' : `&after=${encodeURIComponent(after)}`;
    const page = await askJson(`v1/data?${this.#query}&limit=${KEYS_PER_PAGE}${rest}`).catch(asError);
    const form = key === undefined ? null : await this.#readKey(key).catch(asError);
    if (this.#closed.signal.aborted || turn !== this.#refreshes) return;
    this.#next = page.next ?? null;
    $('first-page').hidden = after === undefined;
    $('next-page').hidden = this.#next === null;
    showKeys(page, this.#place);
    showChanges(this.#changes, this.#place);
    $('detail').hidden = form === null;
    editor.choose(form && JSON.stringify([this.#place.keyspace, key]), form?.type === 'document' ? form.query : null);
    if (form) showKey(key, form);
    if (this.#focus) document.querySelector(this.#focus)?.focus();
    this.#focus = null;
  }
}

const keyLink = (key, place) => element('a', { href: dataLink({ ...place, key }) }, plainName(key) || '(empty key)');

function showKeys({ keys = {}, error }, place) {
  const rows = Object.entries(keys).map(([key, form]) => [keyLink(key, place), form]);
  fillRecords('keys', rows, error ?? 'No key begins like this.');
}

function showChanges(changes, place) {
  const rows = changes.map(({ key, form, time }) => [keyLink(key, place), clock(time), form ? preview(form.value) : 'removed']);
  fillTable('changes', ['Key', 'Time', 'New value'], rows, 'Nothing has changed yet.');
}

function showKey(key, form) {
  const isDocument = form.conflicts !== undefined;
  fill($('key'), plainName(key));
  $('document').hidden = !isDocument;
  $('other-type').hidden = isDocument;
  showWrites(form);
  if (!isDocument) return;
  $('edit').disabled = !form.type;
  if (form.type) tree.show(form.value);
  else fill($('tree'), 'This document is erased.');
  const rowOf = ({ pointer, value, writer, time }) => [pointer || '(whole)', preview(value), writer.slice(0, 8), moment(time)];
  fillTable('conflicts', ['Place', 'Lost value', 'Writer', 'Time'], (form.conflicts ?? []).map(rowOf),
    'No value has lost against a concurrent write.');
}

function showWrites({ value, writes = [], writes_total: total = 0, error }) {
  const outcome = (word) => element('strong', { class: word }, word);
  const rowOf = (write) => [
    `/${write.path.map(plainName).join('/')}`,
    write.values.length ? write.values.map(preview) : write.type,
    write.local ? 'this daemon' : write.name ?? write.writer.slice(0, 8),
    moment(write.time),
    write.concurrent ? outcome(write.lost ? 'lost' : 'won') : 'no',
  ];
  fill($('value'), error ?? JSON.stringify(value, null, 2));
  fillTable('writes', ['Part', 'Value', 'Writer', 'Time', 'Concurrent'], writes.map(rowOf), '');
  fill($('writes-rest'), total > writes.length ? `This shows ${writes.length} of ${count(total, 'write')}.` : '');
}
