// The workloads, for each library. Each prepares its data, and returns the work to measure and a check of its result.
import { LoroDoc } from 'loro-crdt';
import * as Y from 'yjs';

import { instantiate } from '../dist/core/load.js';
import { openInMemory } from '../dist/core/replica.js';
import { Keyspace } from '../dist/data/keyspace.js';
import { fieldCount, fields, hasFields, values } from './fields.mjs';
import { opening } from './opening.mjs';

// Gives the three libraries one interface. A write outside of change() is a change of its own.
const editors = {
  async Syncline(module) {
    const keyspace = new Keyspace(openInMemory(await instantiate(module)), 'bench');
    const [map, text] = [keyspace.map('map'), keyspace.text('text')];
    return {
      change: (write) => keyspace.update(write),
      setAlone: (field, value) => map.set(field, value),
      set: (field, value) => map.set(field, value),
      get: (field) => map.get(field),
      splice: (at, erased, inserted) => text.splice(at, erased, inserted),
      length: () => text.length,
      watch: (notify) => keyspace.watch('', notify),
    };
  },
  Yjs() {
    const doc = new Y.Doc();
    const [map, text] = [doc.getMap('map'), doc.getText('text')];
    return {
      change: (write) => doc.transact(write),
      setAlone: (field, value) => map.set(field, value),
      set: (field, value) => map.set(field, value),
      get: (field) => map.get(field),
      splice: (at, erased, inserted) => (erased ? text.delete(at, erased) : text.insert(at, inserted)),
      length: () => text.length,
      // These events lack the edits, because Yjs would walk the whole text to find them.
      watch: (notify) => [map, text].forEach((each) => each.observe(notify)),
    };
  },
  Loro() {
    const doc = new LoroDoc();
    const [map, text] = [doc.getMap('map'), doc.getText('text')];
    return {
      change: (write) => (write(), doc.commit()),
      setAlone: (field, value) => (map.set(field, value), doc.commit()),
      set: (field, value) => map.set(field, value),
      get: (field) => map.get(field),
      splice: (at, erased, inserted) => (
        erased ? text.delete(at, erased) : text.insert(at, inserted),
        doc.commit()
      ),
      length: () => text.length,
      watch: (notify) => doc.subscribe(notify),
      free: () => [map, text, doc].forEach((each) => each.free()),
    };
  },
};

function editing(count, isWatched, edit, isRight) {
  return {
    count,
    async prepare(library, module) {
      const editor = await editors[library](module);
      let batches = 0;
      if (isWatched) editor.watch(() => ++batches);
      const check = () => {
        const isDone = isRight(editor) && batches === (isWatched ? count : 0);
        editor.free?.();
        return isDone;
      };
      return { work: () => edit(editor), check };
    },
  };
}

function setAlone(editor) {
  for (let i = 0; i < fieldCount; ++i) editor.setAlone(fields[i], values[i]);
}

function setInThousands(editor) {
  for (let first = 0; first < fieldCount; first += 1000) {
    editor.change(() => {
      for (let i = first; i < first + 1000; ++i) editor.set(fields[i], values[i]);
    });
  }
}

const hasMap = (editor) => hasFields(editor.get);

export function cases(keystrokes) {
  const length = keystrokes.reduce((sum, [, erased, inserted]) => sum + inserted.length - erased, 0);
  const type = (editor) =>
    keystrokes.forEach(([at, erased, inserted]) => editor.splice(at, erased, inserted));
  const hasText = (editor) => editor.length() === length;
  return {
    'single sets': editing(fieldCount, false, setAlone, hasMap),
    'single sets, watched': editing(fieldCount, true, setAlone, hasMap),
    keystrokes: editing(keystrokes.length, false, type, hasText),
    'keystrokes, watched': editing(keystrokes.length, true, type, hasText),
    '1,000 sets in a change': editing(fieldCount, false, setInThousands, hasMap),
    'opening 100,000 fields': opening(false),
    'opening them in a tab': opening(true),
  };
}
