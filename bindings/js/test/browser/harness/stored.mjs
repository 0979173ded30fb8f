/** Returns which of a user's `journal`, `tables` and `files` in IndexedDB have this ASCII text. */
export function placesWith(page, key, text) {
  const search = async ([key, text]) => {
    const resultOf = (request) => new Promise((done) => (request.onsuccess = () => done(request.result)));
    const places = new Set();
    for (const { name } of await indexedDB.databases()) {
      if (name !== key && name !== `${key}/files`) continue;
      const database = await resultOf(indexedDB.open(name));
      for (const value of await resultOf(database.transaction('journal').objectStore('journal').getAll()))
        if ((await new Blob([value.pages ?? value]).text()).includes(text))
          places.add(name !== key ? 'files' : value.pages ? 'tables' : 'journal');
      database.close();
    }
    return [...places].sort();
  };
  return page.evaluate(search, [key, text]);
}

/** Deletes the stored tables of a database. The next page builds them anew, and stores them at once. */
export function forgetTables(page, key) {
  return page.evaluate(async (key) => {
    const resultOf = (request) => new Promise((done) => (request.onsuccess = () => done(request.result)));
    const database = await resultOf(indexedDB.open(key));
    const store = database.transaction('journal', 'readwrite').objectStore('journal');
    const [keys, values] = await Promise.all([resultOf(store.getAllKeys()), resultOf(store.getAll())]);
    await Promise.all(keys.filter((_, at) => values[at].pages).map((each) => resultOf(store.delete(each))));
    database.close();
  }, key);
}
