// node --expose-gc document_peers.mjs FOLDER DATA LIBRARY VARIANT: repeats document_bench with another library.
//
// FOLDER has the npm packages, and DATA is the output of `document_bench data`. LIBRARY is automerge, loro or
// yjs. VARIANT is records or geo. All JSON goes into one document of the library, whose objects and arrays
// merge. Strings are plain values. So are points, such as [151.2,-33.9], where the library allows that.
import { deepStrictEqual } from 'node:assert';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';

const isPlain = (value) =>
  value === null || typeof value !== 'object' || (value.length === 2 && typeof value[0] === 'number');

// `open` returns a replica. It begins with the bytes of another's save(), if they are given.
const libraries = {
  automerge: {
    name: '@automerge/automerge',
    recordsMax: 1_000, // Each change copies the map of all records.
    editsMax: 1_000,
    open(Automerge, saved) {
      let doc = saved ? Automerge.load(saved) : Automerge.init();
      const plainStrings = (_, value) => (typeof value === 'string' ? new Automerge.ImmutableString(value) : value);
      const change = (write) => void (doc = Automerge.change(doc, write));
      return {
        put: (key, json) => change((root) => void (root[key] = JSON.parse(json, plainStrings))),
        edit: (path, name, json) =>
          change((root) => void (path.reduce((at, step) => at[step], root)[name] = JSON.parse(json))),
        read: (key) => JSON.stringify(doc[key]),
        save: () => Automerge.save(doc),
      };
    },
  },
  loro: {
    name: 'loro-crdt',
    recordsMax: 20_000,
    editsMax: 20_000,
    open({ LoroDoc, LoroList, LoroMap }, saved) {
      const doc = new LoroDoc();
      if (saved) doc.import(saved);
      const root = doc.getMap('documents');
      const set = (map, name, value) => {
        if (isPlain(value)) return map.set(name, value);
        fill(Array.isArray(value) ? map.ensureMergeableList(name) : map.ensureMergeableMap(name), value);
      };
      const push = (list, value) => {
        if (isPlain(value)) return list.push(value);
        fill(list.pushContainer(Array.isArray(value) ? new LoroList() : new LoroMap()), value);
      };
      const fill = (container, value) => {
        if (Array.isArray(value)) for (const element of value) push(container, element);
        else for (const name in value) set(container, name, value[name]);
      };
      return {
        put(key, json) {
          set(root, key, JSON.parse(json));
          doc.commit();
        },
        edit(path, name, json) {
          path.reduce((at, step) => at.get(step), root).set(name, JSON.parse(json));
          doc.commit();
        },
        read: (key) => JSON.stringify(root.get(key).toJSON()),
        save: () => doc.export({ mode: 'snapshot' }),
      };
    },
  },
  yjs: {
    name: 'yjs',
    recordsMax: Infinity,
    editsMax: 20_000,
    open(Y, saved) {
      const doc = new Y.Doc();
      if (saved) Y.applyUpdateV2(doc, saved);
      const root = doc.getMap('documents');
      const shared = (value) => {
        if (isPlain(value)) return value;
        if (Array.isArray(value)) return Y.Array.from(value.map(shared));
        const map = new Y.Map();
        for (const name in value) map.set(name, shared(value[name]));
        return map;
      };
      return {
        put: (key, json) => root.set(key, shared(JSON.parse(json))),
        edit: (path, name, json) => path.reduce((at, step) => at.get(step), root).set(name, JSON.parse(json)),
        read: (key) => JSON.stringify(root.get(key).toJSON()),
        save: () => Y.encodeStateAsUpdateV2(doc),
      };
    },
  },
};

const [folder, dataPath, peer, variant] = process.argv.slice(2);
if (!Object.hasOwn(libraries, peer) || !['records', 'geo'].includes(variant) || !globalThis.gc) {
  console.error('usage: node --expose-gc document_peers.mjs FOLDER DATA automerge|loro|yjs records|geo');
  process.exit(2);
}
const { name, recordsMax, editsMax, open } = libraries[peer];
const library = createRequire(resolve(folder, 'package.json'))(name);
const [geo, ...records] = readFileSync(dataPath, 'utf8').trimEnd().split('\n');
const texts = variant === 'geo' ? [geo] : records.slice(0, recordsMax);
const keys = texts.map((_, i) => `order-${100_000 + i}`);
const expected = Object.fromEntries(keys.map((key, i) => [key, JSON.parse(texts[i])]));
const jsonBytes = texts.reduce((sum, text) => sum + Buffer.byteLength(text), 0);
const [field, paths] =
  variant === 'geo'
    ? ['population', expected[keys[0]].features.map((_, i) => [keys[0], 'features', i, 'properties'])]
    : ['items', keys.map((key) => [key])];
const stride = 7_919; // As in document_bench.cc.

function print(phase, figures) {
  const line = { peer, wl: 'document', variant, n: texts.length, phase, json_bytes: jsonBytes };
  console.log(JSON.stringify({ ...line, ...figures }));
}

function measure(phase, ops, work) {
  globalThis.gc();
  const start = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(start);
  print(phase, { cpu_ms: (user + system) / 1000, ops });
}

// Counts the heap of JavaScript and the memory of WebAssembly, which never shrinks.
function memory() {
  globalThis.gc();
  globalThis.gc(); // The first only marks buffers as free.
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

const readAll = (replica) => keys.forEach((_, i) => replica.read(keys[(i * stride) % keys.length]));
const check = (replica) => keys.forEach((key) => deepStrictEqual(JSON.parse(replica.read(key)), expected[key]));

// Lets the engine compile the library before the clock runs. Returns the replicas that it used.
function warmUp() {
  const replica = open(library);
  records.slice(0, Math.min(recordsMax / 5, 2_000)).forEach((json, i) => {
    replica.put(`${i}`, json);
    replica.edit([`${i}`], 'items', '0');
    replica.read(`${i}`);
  });
  return [replica, open(library, replica.save())];
}

globalThis.warmReplicas = warmUp(); // If they were freed later, that would lower the measured memory.
const before = memory();
const writer = open(library);
measure('put', texts.length, () => texts.forEach((json, i) => writer.put(keys[i], json)));
print('memory', { bytes: memory() - before });

const rounds = variant === 'geo' ? 10 : Math.ceil(20_000 / texts.length);
measure('read', rounds * texts.length, () => {
  for (let round = 0; round < rounds; ++round) readAll(writer);
});
check(writer);

let saved;
let receiver;
measure('sync', texts.length, () => {
  saved = writer.save();
  receiver = open(library, saved);
  readAll(receiver);
});
print('wire', { bytes: saved.length });
check(receiver);

const edits = Array.from({ length: editsMax }, (_, i) => [paths[(i * stride) % paths.length], 100_000 + i]);
measure('edit', edits.length, () => edits.forEach(([path, value]) => writer.edit(path, field, `${value}`)));
for (const [path, value] of edits) path.reduce((at, step) => at[step], expected)[field] = value;
check(writer);
