// From stored bytes to the first reads of the large map. The time of the disk is left out.
import { LoroDoc } from 'loro-crdt';
import * as Y from 'yjs';

import { instantiate } from '../dist/core/load.js';
import { Front, Keeper } from '../dist/core/replication.js';
import { Keyspace } from '../dist/data/keyspace.js';
import { fieldCount, fields, hasFields, values } from './fields.mjs';

const fill = (map) => fields.forEach((field, i) => map.set(field, values[i]));

// Moves frames until neither side has any. Returns the number of frames.
function exchange(a, b) {
  const carry = (from, to) => from.takeFrames().map((frame) => to.receive(frame)).length;
  let frames = 0;
  for (let more; (more = carry(a, b) + carry(b, a)) > 0;) frames += more;
  return frames;
}

// In a browser, a worker opens the journal, and sends the data to the replica of the tab. Here, one thread does both.
function loadFront(keeper, core) {
  const front = Front.open(core);
  const [toFront, toKeeper] = [keeper.connectFront(0), front.connect()];
  front.borrow('bench', toFront.lend('bench'));
  keeper.takeEntry();
  while (!front.isLoaded('bench')) {
    if (exchange(toFront, toKeeper) === 0) throw new Error('the tab gets no more data');
  }
  return front;
}

// No hub has the data yet, so the journal also keeps the change that wrote it.
async function journalOf(module) {
  const keeper = Keeper.open(await instantiate(module), []);
  const keyspace = new Keyspace(keeper.replica, 'bench');
  keyspace.update((tx) => fill(tx.map('map')));
  return keeper.takeEntry({ compact: true }).bytes;
}

const stores = {
  Syncline: {
    save: journalOf,
    async opener(module, isInTab) {
      const cores = [await instantiate(module), await instantiate(module)];
      return (bytes) => {
        const keeper = Keeper.open(cores[0], [bytes]);
        return new Keyspace((isInTab ? loadFront(keeper, cores[1]) : keeper).replica, 'bench').map('map');
      };
    },
  },
  Yjs: {
    save() {
      const doc = new Y.Doc();
      doc.transact(() => fill(doc.getMap('map')));
      return Y.encodeStateAsUpdate(doc);
    },
    opener: () => (bytes) => {
      const doc = new Y.Doc();
      Y.applyUpdate(doc, bytes);
      return doc.getMap('map');
    },
  },
  Loro: {
    save() {
      const doc = new LoroDoc();
      fill(doc.getMap('map'));
      return doc.export({ mode: 'snapshot' });
    },
    opener: () => (bytes) => LoroDoc.fromSnapshot(bytes).getMap('map'),
  },
};

const saved = {};

export function opening(isInTab) {
  return {
    count: fieldCount,
    async prepare(library, module) {
      saved[library] ??= await stores[library].save(module);
      const open = await stores[library].opener(module, isInTab);
      let isRight = false;
      const work = () => {
        const map = open(saved[library]);
        isRight = hasFields((field) => map.get(field));
      };
      return { work, check: () => isRight };
    },
  };
}
