import { CHUNK_BYTES, type FileStore } from './store.js';

/** Returns the store of a database in memory. It needs no records, because it is never loaded again. */
export function filesInMemory(): FileStore {
  const files = new Map<string, Blob[]>();
  return {
    load: () => Promise.resolve({ files: [], records: new Map() }),
    sizeOf: (name) => Promise.resolve(files.get(name)?.reduce((sum, { size }) => sum + size, 0)),
    write(name, offset, chunk) {
      files.set(name, [...(files.get(name) ?? []).slice(0, offset / CHUNK_BYTES), new Blob([chunk])]);
      return Promise.resolve();
    },
    rename(from, to) {
      const chunks = files.get(from);
      if (chunks) files.set(to, chunks);
      return Promise.resolve(files.delete(from));
    },
    read(name, offset, size) {
      const chunks = files
        .get(name)
        ?.slice(Math.floor(offset / CHUNK_BYTES), Math.ceil((offset + size) / CHUNK_BYTES));
      return Promise.resolve(new Blob(chunks).slice(offset % CHUNK_BYTES, (offset % CHUNK_BYTES) + size));
    },
    remove: (name) => Promise.resolve(void files.delete(name)),
    setRecord: () => Promise.resolve(),
  };
}
