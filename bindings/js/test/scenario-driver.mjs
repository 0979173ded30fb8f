// node scenario-driver.mjs HUB_URL: makes the calls of tests/scenarios/ with the package.
import { EventEmitter, on } from 'node:events';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';

import { counter, open, SynclineError, text, whole } from 'syncline';
import { openTables } from 'syncline/sql';

import { parseJson } from '../dist/core/json.js';
import { DocumentJson } from '../dist/data/document-json.js';

const patience = { timeout: 30_000 };
const tokenFile = process.env.SCENARIO_TOKEN_FILE;
const token = tokenFile && readFileSync(tokenFile, 'utf8');
const user = token && JSON.parse(Buffer.from(token.split('.')[1], 'base64url')).sub;
const db = await open('scenarios', {
  storage: 'memory',
  hub: process.argv[2],
  user,
  token,
  judged: ['judged/'],
});
const kept = {}; // What a later call of the scenario needs.
let shop;

function at(tx, kind, { key, parent, child, type }) {
  if (parent === 'list') return tx.list(key).objects[kind](tx.list(key).items()[child].id, { type });
  return parent ? tx.objectMap(key, { type: parent })[kind](child, { type }) : tx[kind](key, { type });
}

const doc = (tx, s) =>
  (s.identified_by ? tx.doc(s.key).identifiedBy(s.identified_by) : tx.doc(s.key)).at(s.pointer);

function declared({ value, declared: kinds }) {
  if (!kinds) return value;
  const marked = Object.entries(kinds).map(([name, kind]) => [
    name,
    { counter, text, whole }[kind](value[name]),
  ]);
  return { ...value, ...Object.fromEntries(marked) };
}

// Scenarios count code points, and JavaScript counts UTF-16.
function splice(text, s) {
  const offset = (count) => count + [...text.toString()].slice(0, count).filter((c) => c.length > 1).length;
  text.splice(offset(s.at), offset(s.at + s.erase) - offset(s.at), s.text);
}

const writes = {
  erase: (tx, s) => tx.erase(s.key),
  'counter.add': (tx, s) => at(tx, 'counter', s).add(s.by),
  'register.set': (tx, s) => at(tx, s.type === 'mv_register' ? 'multiRegister' : 'register', s).set(s.value),
  'flag.set': (tx, s) => at(tx, 'flag', s).set(s.value),
  'summary.add': (tx, s) => at(tx, s.type, s).add(s.value),
  'set.add': (tx, s) => at(tx, 'set', s).add(s.value),
  'set.erase': (tx, s) => at(tx, 'set', s).delete(s.value),
  'map.set': (tx, s) => at(tx, 'map', s).set(s.name, s.value),
  'map.erase': (tx, s) => at(tx, s.type === 'lww_map' ? 'map' : 'objectMap', s).delete(s.name),
  'g_map.create': (tx, s) => tx.objectMap(s.key, { type: 'g_map' }).register(s.name).set(s.value),
  'text.splice': (tx, s) => splice(at(tx, 'text', s), s),
  'text.assign': (tx, s) => at(tx, 'text', s).assign(s.text),
  'text.mark': (tx, s) => at(tx, 'text', s).mark(s.begin, s.end, s.name, s.value),
  'list.insert': (tx, s) => at(tx, 'list', s).insert(s.at, s.value),
  'list.insert_text': (tx, s) => at(tx, 'list', s).insertObject(s.at, 'text'),
  'list.set': (tx, s) => at(tx, 'list', s).set(s.at, s.value),
  'list.move': (tx, s) => at(tx, 'list', s).move(s.at, s.to),
  'list.erase': (tx, s) => at(tx, 'list', s).erase(s.at),
  'doc.put': (tx, s) => doc(tx, s).put(declared(s), s.base),
  'doc.set': (tx, s) => doc(tx, s).set(s.value),
  'doc.put_if_absent': (tx, s) => doc(tx, s).putIfAbsent(s.value),
  'doc.put_json': (tx, s) => doc(tx, s).putJson(s.text),
  'doc.merge': (tx, s) => doc(tx, s).merge(s.value),
  'doc.merge_existing': (tx, s) => doc(tx, s).mergeExisting(s.value),
  'doc.patch': (tx, s) => doc(tx, s).patch(s.value),
  'doc.erase': (tx, s) => doc(tx, s).erase(),
  'doc.insert': (tx, s) => doc(tx, s).insert(s.at, s.value),
  'doc.append': (tx, s) => doc(tx, s).push(s.value),
  'doc.move': (tx, s) => doc(tx, s).move(s.at, s.to),
  'doc.add': (tx, s) => doc(tx, s).counter().add(s.by),
  'doc.splice': (tx, s) => splice(doc(tx, s).text(), s),
  'rights.give': (tx, s) => at(tx, 'boundedCounter', s).give(s.actor, s.amount),
  'rights.take_over': (tx, s) => at(tx, 'boundedCounter', s).takeOver(s.actor),
};

const writer = (s) => (tx) => s.writes.forEach((each) => writes[each.call](tx, each));

const calls = {
  open: async (s) => (shop = await db.keyspace(s.keyspace)).loaded(patience),
  update: (s) => void shop.update(writer(s)),
  seed: (s) => void shop.seed(writer(s)),
  agree: (s) => shop.agree(writer(s), patience),
  catch_up: () => shop.catchUp(patience),
  get: (s) => shop.get(s.key),
  keys: (s) => shop.keys(s.prefix),
  'doc.get': (s) => doc(shop, s).get(),
  'doc.json': (s) => doc(shop, s).json(),
  keys_with_conflicts: (s) => shop.keysWithConflicts(s.prefix),
  'doc.conflicts': (s) =>
    doc(shop, s)
      .conflicts()
      .map((lost) => lost.pointer),
  'doc.lost': (s) =>
    doc(shop, s)
      .conflicts()
      .map((lost) => lost.value),
  'doc.save': (s) => doc(shop, s).save(s.value, s.base),
  'summary.median': (s) => Math.round(shop.histogram(s.key).quantile(0.5)),
  'text.spans': (s) => shop.text(s.key).spans(),
  'text.anchor': (s) => (kept.anchor = shop.text(s.key).anchor(s.at)),
  'text.find': (s) => shop.text(s.key).find(kept.anchor),
  'text.type': (s) => void (kept.history = shop.text(s.key).history()).splice(s.at, 0, s.text),
  'text.undo': () => kept.history.undo(),
  actor: () => shop.reserveActor(),
  rights: (s) => at(shop, 'boundedCounter', s).rights(),
  'rights.request': (s) =>
    shop.requestRights(at(shop, 'boundedCounter', s), s.amount, { timeout: s.timeout_ms }),
  watch(s) {
    const batches = new EventEmitter();
    kept.batches = on(batches, 'keys');
    shop.watch(s.prefix, ({ events }) => batches.emit('keys', ...events.map(({ key }) => key)));
  },
  'watch.next': async () => (await kept.batches.next()).value,
  async query(s) {
    const tables = await openTables(db, s.declaration);
    try {
      return tables.query(s.sql, [s.value]).rows;
    } finally {
      tables.close();
    }
  },
  'presence.set': (s) => shop.presence.set(s.value),
  presence: () => shop.presence.others.map(({ value }) => value),
  async start_over(s) {
    const before = db.setAside.list().length;
    await db.startOver(s.keyspace);
    return db.setAside.list()[before]?.values ?? {};
  },
  'grants.set': (s) => db.grants.set(s.keyspace, s.user, s.role),
  'grants.invite': (s) => db.grants.invite(s.keyspace, s.role),
  'grants.accept': async (s) => (await db.grants.accept(s.code)).role,
  'grants.of': async (s) =>
    Object.fromEntries((await db.grants.of(s.keyspace)).map(({ user, role }) => [user, role])),
  'grants.mine': (s) => db.grants.mine().find(({ keyspace }) => keyspace === s.keyspace)?.role,
  'grants.delete': (s) => db.grants.deleteKeyspace(s.keyspace),
  may_write: (s) => shop.mayWrite(s.key),
  may_remove: (s) => shop.mayRemove(s.key),
  seal: (s) => shop.seal(s.prefix, s.value),
  'edits.put': (s) => void (kept.edit = shop.doc(s.key).put(s.value)),
  'edits.judged': async (s) => (await kept.edit.judged({ timeout: s.timeout_ms }))?.code,
  'edits.waiting': () => shop.waitingEdits().map(({ rows }) => rows),
  'edits.rejections': () => shop.rejections().map(({ id }) => id),
  'edits.dismiss': (s) => void shop.dismissRejection(s.name),
  'file.attach': (s) => shop.attach(Buffer.from(s.text), s.type),
  'file.read': async (s) => (await shop.file(s.file).blob(patience)).text(),
  'file.state': (s) => shop.file(s.file).state(),
};
for (const [name, write] of Object.entries(writes)) calls[name] = (s) => void write(shop, s);

console.log(JSON.stringify(Object.keys(calls)));
for await (const line of createInterface({ input: process.stdin })) {
  const step = parseJson(line);
  try {
    const result = (await calls[step.call](step)) ?? null;
    console.log(`{"result":${step.call === 'doc.json' ? result : new DocumentJson(result).text}}`);
  } catch (error) {
    if (!(error instanceof SynclineError)) throw error;
    console.log(JSON.stringify({ error: error.code, detail: error.message }));
  }
}
await db.close({ discard: true });
