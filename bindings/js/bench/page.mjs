// The page of the benchmark. run.mjs calls these functions, and measures work().
import loadLoro from 'loro-crdt/web';

import { compile } from '../dist/core/load.js';
import { cases } from './cases.mjs';

await loadLoro();
const module = await compile();
let all;
let prepared;

window.bench = {
  /** Returns the number of operations of each case. */
  begin(keystrokes) {
    all = cases(keystrokes);
    return Object.entries(all).map(([name, { count }]) => [name, count]);
  },
  async prepare(name, library) {
    prepared = await all[name].prepare(library, module);
    window.gc();
  },
  work: () => void prepared.work(),
  check: () => prepared.check(),
};
