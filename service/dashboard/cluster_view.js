// The view for operators. Trouble comes first, and no part grows with the number of keyspaces or devices.

import {showChart} from './charts.js';
import {askJson, plainName} from './daemon.js';
import {showFiles} from './files_view.js';
import {showGrants} from './grants_view.js';
import { $, bytes, count, dataLink, duration, element, fill, fillTable, moment } from './page.js';
import {PagedTable} from './paged_table.js';

const NOTICES_SHOWN = 8;
const LATE_MS = 2000;  // The daemon counts a younger lag as a change on its way.

const hint = (...words) => element('div', {class: 'hint'}, words);
const badge = (word, kind = word) => element('span', {class: `badge ${kind}`}, word);

function lackWords({state, role, lacks, since_ms: since}) {
  if (!lacks) return '';
  const verb = {away: 'may lack', refused: role?.endsWith('hub') ? 'refuses' : 'lacks'}[state] ?? 'lacks';
  return `${verb} ${count(lacks, 'change')}${since === undefined ? '' : ` since ${duration(since)}`}`;
}

// ---- keyspaces ----

function troubleCell(trouble) {
  if (!trouble) return element('span', {class: 'hint'}, 'none');
  const who = trouble.peers > 1 ? `${count(trouble.peers, 'peer')}; the worst` : 'a peer';
  const kind = trouble.state === 'stalled' ? 'error' : trouble.state;
  return [badge(trouble.state, kind), trouble.lacks ? hint(`${who} ${lackWords(trouble)}`) : ''];
}

function keyspaceRow({name, keys = 0, more_keys: hasMore, trouble}) {
  const keyspace = plainName(name);
  const copies = `#cluster?${new URLSearchParams({keyspace})}`;
  return [
    element('a', {href: dataLink({keyspace})}, keyspace),
    troubleCell(trouble),
    `${hasMore ? 'at least ' : ''}${count(keys, 'key')}`,
    element('a', {href: copies}, 'copies', element('span', {class: 'unseen'}, ` of ${keyspace}`)),
  ];
}

const keyspaces = new PagedTable('grid', (answer, isSearch) => {
  if (!isSearch) {
    const troubled = `${answer.troubled.toLocaleString('en')} with trouble`;
    fill($('keyspaces-troubled'), answer.troubled ? badge(troubled, 'warning') : hint('none with trouble'));
  }
  return {
    heading: ['Keyspace', 'Trouble', 'Size', 'Peers'],
    rows: answer.keyspaces.map(keyspaceRow),
    whenEmpty: isSearch ? 'No keyspace has this in its name.' :
                          `There is no data yet. Try: syncline put shop cart/42 '["apples"]'`,
  };
});

// ---- peers ----

// `known` has the digests so far, this daemon's first. Each new one gets a hue that is far from the others.
function digestChip(digest, known) {
  if (!digest) return '';
  if (!known.includes(digest)) known.push(digest);
  const chip = element('code', { class: 'digest' }, digest.slice(0, 8));
  chip.style.setProperty('--hue', 135 - 100 * known.indexOf(digest));
  return chip;
}

function standingCell(peer) {
  if (peer.stalled) return [badge('stalled', 'error'), hint(peer.stalled)];
  const isOnItsWay = peer.state === 'comparing' || (peer.state === 'behind' && peer.since_ms < LATE_MS);
  if (isOnItsWay) return badge('syncing', 'quiet');
  if (peer.state === 'absent') return badge('doesn\'t hold it', 'quiet');
  const queued = peer.queued_bytes ? `${bytes(peer.queued_bytes)} queued` : '';
  const error = peer.last_error && peer.state !== 'equal' ? `last error: ${peer.last_error}` : '';
  const details = [lackWords(peer), queued, error];
  return [badge(peer.state), ...details.filter(Boolean).map((words) => hint(words))];
}

function lastEqual({state, synced_ms: age}) {
  if (state === 'equal') return 'now';
  return age === undefined ? 'not yet' : `${duration(age)} ago`;
}

// A proxy may end TLS before a WebSocket, so the node can't tell whether that is encrypted.
function transportOf(peer) {
  if (peer.by_websocket) return element('small', {}, ' WebSocket');
  return peer.encrypted ? element('small', {}, ' TLS') : '';
}

const peers = new PagedTable('links', (answer, isSearch) => {
  const digests = [answer.digest];
  if (answer.digest) fill($('own-digest'), digestChip(answer.digest, digests));
  const rowOf = (peer) =>
      [peer.peer,
       standingCell(peer),
       [peer.role, transportOf(peer)],
       answer.digest ? digestChip(peer.digest, digests) : lastEqual(peer),
  ];
  const none = answer.digest ? 'No connected peer holds this keyspace.' :
                               'There are no peers. To connect one: syncline join ADDRESS';
  return {
    heading: ['Peer', 'State', 'Role', answer.digest ? 'Digest' : 'Last equal'],
    rows: answer.peers.map(rowOf),
    whenEmpty: isSearch ? 'No peer has this in its name.' : none,
  };
});

async function showPeers(keyspace) {
  fill($('links-title'), keyspace ? ['Copies of ', element('bdi', {}, keyspace)] : 'Peers');
  $('copies').hidden = !keyspace;
  try {
    await peers.show(`v1/peers?${new URLSearchParams(keyspace ? {keyspace} : {})}`);
  } catch (error) {
    if (error.status !== 404) throw error;
    fillTable('links', [], [], 'This keyspace is not here.');
    fill($('own-digest'), 'none');
    $('links-pager').hidden = true;
  }
}

// ---- the other parts ----

function showFigures({keyspaces_total: allKeyspaces, peers_total: allPeers, devices_total: devices, trends}) {
  fill($('keyspaces-total'), allKeyspaces.toLocaleString('en'));
  fill($('peers-total'), allPeers.toLocaleString('en'));
  fill($('peers-kinds'), `${count(allPeers - devices, 'hub')}, ${count(devices, 'device')}`);
  const interval = trends.interval_ms;
  const perSecond = (rate) => `${rate.toLocaleString('en')}/s`;
  showChart($('writes-chart'), {values: trends.writes_per_second, interval, topMin: 5, words: perSecond});
  showChart($('lag-chart'), {values: trends.lag_ms, interval, topMin: LATE_MS, words: duration});
}

function showRelays(fleet) {
  $('relays').hidden = !fleet;
  if (!fleet) return;
  const role = fleet.is_relay ? 'is a relay' : 'follows a relay';
  const relays = fleet.relays.join(', ') || 'being chosen';
  fill($('relays'), `This daemon ${role}. The relays of ${count(fleet.hubs, 'hub')} are: ${relays}.`);
}

function showRules(rules) {
  $('rules-part').hidden = !rules;
  if (!rules) return;
  const roles = (names) => (names.includes('*') ? 'each writer' : names.join(', ') || 'no role');
  const rowOf = ({keyspaces: pattern, keys, write, remove, schema}) =>
      [keys, pattern, roles(write), roles([...new Set([...write, ...remove])]), schema ? 'yes' : 'no'];
  fillTable('rules', ['Keys', 'Keyspaces', 'Write', 'Remove', 'Schema'], rules.keys.map(rowOf), 'No key is allowed.');
  const refused = `${count(rules.refused_changes, 'change')} of devices, ${count(rules.refused_requests, 'request')}`;
  fill($('rules-refused'), `Refused since the start: ${refused}.`);
}

function showBridges(bridges = []) {
  const kinds =
      {failing: 'error', waiting: 'warning', unfounded: 'warning', starting: 'quiet', running: 'equal'};
  const rank = ({state}) => Object.keys(kinds).indexOf(state);
  const rowOf = ({name, kind, keyspace, state, text, error, age_ms: age, counts, levels}) =>
      [name,
       [badge(state, kinds[state] ?? 'quiet'), hint(text), error && !text.includes(error) ? hint(error) : ''],
       kind,
       kind === 'postgres' ? `${keyspace}…` : element('a', {href: dataLink({keyspace})}, keyspace),
       [
         age === undefined ? '' : hint(`current ${duration(age)} ago`),
         hint(Object.entries({...levels, ...counts})
                  .map(([what, number]) => `${what.replaceAll('_', ' ')}: ${number}`)
                  .join(', '))
       ],
  ];
  $('bridges-part').hidden = bridges.length === 0;
  const rows = [...bridges].sort((a, b) => rank(a) - rank(b)).map(rowOf);
  fillTable('bridges', ['Bridge', 'State', 'Kind', 'Keyspace', 'Work'], rows, '');
}

function showStore(store) {
  if (!('bytes' in store)) {  // A user learns nothing about the disk.
    fill($('store'), [element('dt', {}, 'Id'), element('dd', {}, store.id)]);
    return;
  }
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

function showChecks(checks) {
  const rowOf = ({claim, ok, checked_ms: age}) => [
    claim,
    ok ? badge(age === undefined ? 'pending' : 'yes', age === undefined ? 'quiet' : 'equal') : badge('no', 'error'),
    age === undefined ? 'not yet' : `${duration(age)} ago`,
  ];
  fillTable('checks', ['Claim', 'Holds', 'Checked'], checks.map(rowOf), '');
}

function findingItem({ level, what, advice, time, keyspace }) {
  return element(
      'li', {}, time ? [...moment(time), ' ', element('bdi', {}, keyspace), ' '] : [],
      element('strong', {class: level}, `${level}: `), `${what}. `, hint(advice));
}

function passItem({ text, share }) {
  // 0.0 and 1.0 are raw JSON.
  const bar = share === undefined ? [] : element('progress', {value: JSON.stringify(share), 'aria-label': 'Done'});
  return element('li', {}, `${text}. `, bar);
}

function showFindings({findings, findings_total: allFindings, passes, passes_total: allPasses}) {
  const rest = (more, thing, command) =>
      (more > 0 ?
           [element('li', {class: 'hint'}, `And ${count(more, `more ${thing}`)}: see syncline ${command}`)] :
           []);
  const codes = [...new Set(findings.map(({code}) => code))].sort().join(', ');
  fill($('findings'), [
    ...findings.map(findingItem),
    ...rest(allFindings - findings.length, 'finding', 'doctor'),
    ...(codes ? [element('li', {class: 'hint'}, `The manual's page docs/operate/findings.md explains: ${codes}`)] : []),
    ...passes.map(passItem),
    ...rest(allPasses - passes.length, 'transfer', 'status'),
  ]);
}

async function showNotices() {
  const {notices} = await askJson(`v1/notices?limit=${NOTICES_SHOWN}`);
  fill($('notices'), notices.length ? notices.map(findingItem) : element('li', { class: 'hint' }, 'Nothing unusual has happened.'));
}

// Shows a brief status, and asks for the lists. With a keyspace, the list of peers shows their copies of it.
export async function showCluster(status, keyspace) {
  showFindings(status);
  showFigures(status);
  showRelays(status.fleet);
  showRules(status.rules);
  showBridges(status.bridges);
  showGrants(status.grants);
  showStore(status.store);
  showChecks(status.checks);
  showFiles(status.files);
  await Promise.all([keyspaces.show('v1/keyspaces?trouble_first'), showPeers(keyspace), showNotices()]);
}
