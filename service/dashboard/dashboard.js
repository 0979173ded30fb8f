// The dashboard uses only the HTTP API of docs/http.md. Data always becomes text nodes and never HTML, because
// any writer can choose keys and values.

const KEYS_PER_PAGE = 50;
const CHANGES_SHOWN = 20;

// ---- elements ----

const $ = (id) => document.getElementById(id);

function element(tag, attributes, ...children) {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, value);
  made.append(...children.flat());
  return made;
}

// Replaces only the children that differ. So the focus, a selection and a screen reader keep their places.
function fill(parent, children) {
  const fresh = [...element('div', {}, children).childNodes];
  fresh.forEach((child, i) => {
    const old = parent.childNodes[i];
    if (!old) parent.append(child);
    else if (old.cloneNode().isEqualNode(child.cloneNode())) fill(old, [...child.childNodes]);
    else old.replaceWith(child);
  });
  while (parent.childNodes.length > fresh.length) parent.lastChild.remove();
}

function fillTable(id, heading, rows, whenEmpty) {
  if (rows.length === 0) return fill($(id), element('caption', {}, whenEmpty));
  const rowOf = ([first, ...rest]) =>
    element('tr', {}, element('th', { scope: 'row' }, first),
      rest.map((cell, i) => element('td', { 'data-heading': heading[i + 1] }, element('div', {}, cell))));
  fill($(id), [
    element('thead', {}, element('tr', {}, heading.map((name) => element('th', { scope: 'col' }, name)))),
    element('tbody', {}, rows.map(rowOf)),
  ]);
}

// ---- words ----

const count = (number, thing) => `${number.toLocaleString('en')} ${thing}${number === 1 ? '' : 's'}`;
const clock = (ms) => (ms ? element('time', {}, new Date(ms).toLocaleTimeString('en-GB')) : 'unknown');
const moment = (ms) => (ms ? [`${new Date(ms).toLocaleDateString('sv')} `, clock(ms)] : 'unknown');

function scaled(number, units) {
  const [size, unit] = units.findLast(([least]) => number >= least) ?? units[0];
  return `${Number((number / size).toFixed(1))} ${unit}`;
}
const duration = (ms) => scaled(ms, [[1e3, 's'], [6e4, 'min'], [36e5, 'h'], [864e5, 'd']]);
const bytes = (number) => scaled(number, [[1, 'B'], [1e3, 'kB'], [1e6, 'MB'], [1e9, 'GB']]);

function preview(value) {
  const text = JSON.stringify(value);
  return element('code', {}, text.length > 80 ? `${text.slice(0, 80)}…` : text);
}

// ---- the daemon ----

async function ask(path, options = {}) {
  const headers = sessionStorage.token ? { Authorization: `Bearer ${sessionStorage.token}` } : {};
  const response = await fetch(path, { headers, signal: AbortSignal.timeout(10_000), ...options });
  if (response.ok) return response;
  throw Object.assign(new Error((await response.json()).detail), { status: response.status });
}
const askJson = async (path) => (await ask(path)).json();
const pause = (ms) => new Promise((resume) => setTimeout(resume, ms));

// Returns a key for a query. JSON has another name for a key that begins with $ or isn't UTF-8.
function escapedKey(name) {
  if (!name.startsWith('$base64:')) return encodeURIComponent(name.replace(/^\$/, ''));
  return [...atob(name.slice(8))].map((byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`).join('');
}

// Yields the events of a response. EventSource would do that, but it can't send a token.
async function* eventsOf(response) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = '', read; !(read = await reader.read()).done;) {
    const events = (rest + read.value).split('\n\n');
    rest = events.pop();
    for (const text of events) yield Object.fromEntries(text.split('\n').map((line) => line.split(/: (.*)/s, 2)));
  }
}

// ---- the view for operators ----

// `known` has the digests of this keyspace so far. Each new one gets a hue that is far from the others.
function digestChip(digest, known) {
  if (!known.includes(digest)) known.push(digest);
  const chip = element('code', { class: 'digest' }, digest.slice(0, 8));
  chip.style.setProperty('--hue', 135 - 100 * known.indexOf(digest));
  return element('span', {}, chip, ' ');
}

function standingWords({ state, lacks, since_ms: since }) {
  let words = state === 'absent' ? "doesn't hold it" : state;
  if (lacks) words = `${{away: 'away, may lack', refused: 'refuses'}[state] ?? 'lacks'} ${count(lacks, 'change')}`;
  return element('span', { class: state }, since === undefined ? words : `${words} since ${duration(since)}`);
}

function showGrid({ keyspaces, peers, keyspaces_total: allKeyspaces, peers_total: allPeers }) {
  const digests = keyspaces.map(() => []);
  const own = keyspaces.map((each, i) =>
    [digestChip(each.digest, digests[i]), each.more_keys ? 'at least ' : '', count(each.keys, 'key')]);
  const cell = (standing, i) =>
    [standing.digest ? digestChip(standing.digest, digests[i]) : '', standingWords(standing)];
  const rows = [['this daemon', ...own], ...peers.map((peer) => [peer.peer, ...peer.keyspaces.map(cell)])];
  fillTable('grid', ['Replica', ...keyspaces.map((each) => each.name)], keyspaces.length ? rows : [],
    `There is no data yet. Try: syncline put shop cart/42 '["apples"]'`);
  const isWhole = keyspaces.length === allKeyspaces && peers.length === allPeers;
  fill($('grid-rest'), isWhole ? '' : `This shows ${keyspaces.length} of ${allKeyspaces} keyspaces and ${peers.length} of ${allPeers} peers.`);
}

function showLinks(peers) {
  const rowOf = (peer) => [
    peer.peer, standingWords(peer), peer.role + (peer.encrypted ? ', encrypted' : ''),
    peer.state === 'equal' ? 'now' : 'synced_ms' in peer ? `${duration(peer.synced_ms)} ago` : 'not yet',
    bytes(peer.queued_bytes), peer.last_error || 'none',
  ];
  fillTable('links', ['Peer', 'State', 'Role', 'Last equal', 'Queued', 'Last error'], peers.map(rowOf),
    'There are no peers. To connect one: syncline join ADDRESS');
}

function showStore(store) {
  const damage = `${count(store.damaged_pages, 'page')} lost, ${count(store.quarantined, 'value')} in quarantine`;
  const facts = {
    Id: store.id,
    Size: store.bytes ? bytes(store.bytes) : 'in memory',
    'Free on disk': 'free_bytes' in store ? bytes(store.free_bytes) : 'unknown',
    'Full checks': `${store.scrubs} since the start`,
    Damage: store.damaged_pages + store.quarantined ? damage : 'none found',
  };
  fill($('store'), Object.entries(facts).flatMap(([name, fact]) => [element('dt', {}, name), element('dd', {}, fact)]));
}

function findingItem({ level, what, advice, time, keyspace }) {
  return element('li', {}, time ? [...moment(time), ` ${keyspace} `] : [],
    element('strong', { class: level }, `${level}: `), `${what}. `, element('div', { class: 'hint' }, advice));
}

function passItem({text, share}) {
  return element(
      'li', {}, `${text}. `,
      share === undefined ? [] : element('progress', {value: share, 'aria-label': 'Done'}));
}

// A screen reader only hears when the verdict changes, because the numbers change every second.
function showSummary(sentence, verdict) {
  if ($('summary').className !== verdict) fill($('announcement'), sentence);
  $('summary').className = verdict;
  fill($('summary'), sentence);
}

async function refreshStatus() {
  try {
    const [status, { notices }] = await Promise.all([askJson('v1/status'), askJson('v1/notices')]);
    showSummary(`${status.summary}.`, status.equal ? 'equal' : 'behind');
    fill($('node'), `${status.cluster} · ${status.address || 'device'}`);
    fill($('findings'), [...status.passes.map(passItem), ...status.findings.map(findingItem)]);
    fill($('notices'), notices.length ? notices.map(findingItem) : element('li', { class: 'hint' }, 'Nothing unusual has happened.'));
    fill($('keyspaces'), status.keyspaces.map(({ name }) => element('option', { value: name })));
    showGrid(status);
    showLinks(status.peers);
    showStore(status.store);
    $('keyspace').defaultValue ||= status.keyspaces[0]?.name ?? '';
    $('login').hidden = true;
  } catch (error) {
    const needsToken = error.status === 401 || error.status === 403;
    if (needsToken) $('login').hidden = false;
    const refusal = needsToken && !sessionStorage.token ? 'Sign in with your token.' : `Refused: ${error.message}.`;
    showSummary(error.status ? refusal : "The daemon doesn't answer. This page shows what it said last.", 'error');
  }
  showView();
}

// ---- the view for developers ----

// Shows the keys under one prefix, and follows their changes until close().
class Browser {
  #closed = new AbortController();
  #changes = [];
  #isStale = true;
  #refreshes = 0;
  #after = null; // The last key before this page.
  #next = null;
  #key = null;

  constructor(keyspace, prefix) {
    this.query = new URLSearchParams({ keyspace, prefix });
    this.#follow();
    this.#keepFresh();
  }

  close() { this.#closed.abort(); }

  async turnPage(isNext) {
    this.#after = isNext ? this.#next : null;
    await this.#refresh();
    $('keys').querySelector('button')?.focus();
  }

  async choose(key) {
    this.#key = key;
    await this.#refresh();
    $('detail').focus();
  }

  async #follow() {
    const { signal } = this.#closed;
    for (let cursor = 'now'; !signal.aborted; await pause(1000)) {
      try {
        let isSnapshot = false;
        const response = await ask(`v1/events?${this.query}&from=${cursor}`, { signal });
        for await (const { event, id, data } of eventsOf(response)) {
          const change = JSON.parse(data);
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

  async #refresh() {
    this.#isStale = false;
    const turn = ++this.#refreshes;
    const read = (rest) => askJson(`v1/data?${this.query}&${rest}`).catch((error) => ({ error: error.message }));
    const after = this.#after === null ? '' : `&after=${encodeURIComponent(this.#after)}`;
    const page = await read(`limit=${KEYS_PER_PAGE}${after}`);
    const form = this.#key === null ? null : await read(`writes&key=${escapedKey(this.#key)}`);
    if (this.#closed.signal.aborted || turn !== this.#refreshes) return;
    this.#next = page.next ?? null;
    $('first-page').hidden = this.#after === null;
    $('next-page').hidden = this.#next === null;
    showKeys(page);
    showChanges(this.#changes);
    if (form) showKey(this.#key, form);
  }
}

const keyButton = (key) => element('button', { 'data-key': key }, key || '(empty key)');

function showKeys({ keys = {}, error }) {
  const rows = Object.entries(keys).map(([key, form]) => [keyButton(key), form.type, preview(form.value)]);
  fillTable('keys', ['Key', 'Type', 'Value'], rows, error ?? 'No key begins like this.');
}

function showChanges(changes) {
  const rows = changes.map(({ key, form, time }) => [keyButton(key), clock(time), form ? preview(form.value) : 'removed']);
  fillTable('changes', ['Key', 'Time', 'New value'], rows, 'Nothing has changed yet.');
}

function showKey(key, { value, writes = [], writes_total: total = 0, error }) {
  const outcome = (word) => element('strong', { class: word }, word);
  const rowOf = (write) => [
    `/${write.path.join('/')}`,
    write.values.length ? write.values.map(preview) : write.type,
    write.local ? 'this daemon' : write.name ?? write.writer.slice(0, 8),
    moment(write.time),
    write.concurrent ? outcome(write.lost ? 'lost' : 'won') : 'no',
  ];
  fill($('key'), key);
  fill($('value'), error ?? JSON.stringify(value, null, 2));
  fillTable('writes', ['Part', 'Value', 'Writer', 'Time', 'Concurrent'], writes.map(rowOf), '');
  fill($('writes-rest'), total > writes.length ? `This shows ${writes.length} of ${count(total, 'write')}.` : '');
}

// ---- what people do ----

let browser = null;

function closeBrowser() {
  browser?.close();
  browser = null;
  $('detail').hidden = true;
}

function showView() {
  const chosen = location.hash === '#data' ? 'data' : 'cluster';
  for (const link of document.querySelectorAll('nav a')) {
    const view = link.hash.slice(1);
    link.setAttribute('aria-current', view === chosen ? 'page' : 'false');
    $(`${view}-view`).hidden = view !== chosen || !$('login').hidden;
  }
  if ($('data-view').hidden) closeBrowser();
  else if ($('keyspace').value) browser ??= new Browser($('keyspace').value, $('prefix').value);
}

window.onhashchange = showView;
$('first-page').onclick = () => browser.turnPage(false);
$('next-page').onclick = () => browser.turnPage(true);
$('data-view').onclick = ({ target }) => {
  if (!('key' in target.dataset)) return;
  $('detail').hidden = false;
  browser.choose(target.dataset.key);
};
$('choice').onsubmit = (event) => {
  event.preventDefault();
  $('pause').checked = false;
  closeBrowser();
  showView();
};
$('login').onsubmit = (event) => {
  event.preventDefault();
  [sessionStorage.token] = $('token').value.trim().split(' ');
  $('login').reset();
  refreshStatus();
};

for (;; await pause(1000)) await refreshStatus();
