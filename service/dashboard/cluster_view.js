// The view for operators: who has what, the links, and the store.

import { $, bytes, count, dataLink, duration, element, fill, fillTable, moment } from './page.js';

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

const keyspaceLink = ({ name }) => element('a', { href: dataLink({ keyspace: name }) }, name);

function showGrid({ keyspaces, peers, keyspaces_total: allKeyspaces, peers_total: allPeers }) {
  const digests = keyspaces.map(() => []);
  const own = keyspaces.map((each, i) =>
    [digestChip(each.digest, digests[i]), each.more_keys ? 'at least ' : '', count(each.keys, 'key')]);
  const cell = (standing, i) =>
    [standing.digest ? digestChip(standing.digest, digests[i]) : '', standingWords(standing)];
  const rows = [['this daemon', ...own], ...peers.map((peer) => [peer.peer, ...peer.keyspaces.map(cell)])];
  fillTable('grid', ['Replica', ...keyspaces.map(keyspaceLink)], keyspaces.length ? rows : [],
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

function passItem({ text, share }) {
  return element('li', {}, `${text}. `, share === undefined ? [] : element('progress', { value: share, 'aria-label': 'Done' }));
}

export function showCluster(status, notices) {
  fill($('findings'), [...status.passes.map(passItem), ...status.findings.map(findingItem)]);
  fill($('notices'), notices.length ? notices.map(findingItem) : element('li', { class: 'hint' }, 'Nothing unusual has happened.'));
  showGrid(status);
  showLinks(status.peers);
  showStore(status.store);
}
