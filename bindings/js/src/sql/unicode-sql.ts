// Gives SQL the tokenizer, the collation and the functions of query/unicode_sql.cc.
import { SynclineError } from '../core/errors.js';
import { type Connection, transient, Type } from './connection.js';
import { Code, type Sqlite } from './sqlite.js';
import { TextSource } from './unicode.js';

// Flags of sqlite3.h.
const utf8 = 1;
const deterministic = 0x800;
const tokenizesQuery = 1;
/** FTS5 cuts longer tokens. */
const tokenBytesMax = 32_768;

/** C pointers, which all connections of a module share. */
type Callbacks = Readonly<Record<'compare' | 'fold' | 'all_words' | 'tokenizer', number>>;
const installed = new WeakMap<Sqlite, Callbacks>();

function installFunction(sqlite: Sqlite, name: 'fold' | 'all_words'): number {
  const { calls, unicode } = sqlite;
  return sqlite.addProcedure(3, (call, _, values) => {
    const value = sqlite.wordAt(values);
    if (name === 'fold' && calls.sqlite3_value_type(value) === Type.null) return;
    const result = unicode.convert(
      name,
      sqlite.viewAt(calls.sqlite3_value_text(value), calls.sqlite3_value_bytes(value)),
    );
    try {
      sqlite.withCopy(result, (text) => calls.sqlite3_result_text(call, text, result.length, transient));
    } catch (thrown) {
      if (!(thrown instanceof SynclineError)) throw thrown;
      calls.sqlite3_result_error_nomem(call);
    }
  });
}

/** Returns the address of an `fts5_tokenizer`. The handle of each tokenizer is its TextSource. */
function installTokenizer(sqlite: Sqlite): number {
  const room = sqlite.copy(new Uint8Array(tokenBytesMax));
  const create = sqlite.addFunction(4, (_context, _arguments, count, made) => {
    sqlite.setWordAt(made, count > 0 ? TextSource.jsonColumns : TextSource.columns);
    return Code.ok;
  });
  const tokenize = sqlite.addFunction(6, (handle, context, flags, text, size, callback) => {
    const take = sqlite.functionAt(callback);
    const source = flags & tokenizesQuery ? TextSource.query : handle;
    let status: number = Code.ok;
    sqlite.unicode.split(sqlite.viewAt(text, size), source, (whole, begin, end) => {
      const token = whole.length > tokenBytesMax ? whole.subarray(0, tokenBytesMax) : whole;
      sqlite.viewAt(room, token.length).set(token);
      status = take(context, 0, room, token.length, begin, end);
      return status === Code.ok;
    });
    return status === Code.done ? Code.ok : status;
  });
  const release = sqlite.addProcedure(1, () => undefined);
  return sqlite.copy(new Uint8Array(Uint32Array.of(create, release, tokenize).buffer));
}

function install(sqlite: Sqlite): Callbacks {
  const callbacks = {
    compare: sqlite.addFunction(5, (_, sizeA, a, sizeB, b) =>
      sqlite.unicode.compare(sqlite.viewAt(a, sizeA), sqlite.viewAt(b, sizeB)),
    ),
    fold: installFunction(sqlite, 'fold'),
    all_words: installFunction(sqlite, 'all_words'),
    tokenizer: installTokenizer(sqlite),
  };
  installed.set(sqlite, callbacks);
  return callbacks;
}

/** Returns the address of the connection's `fts5_api`. */
function searchApiOf(connection: Connection): number {
  const { sqlite } = connection;
  return sqlite.withCopy('fts5_api_ptr', (type) => {
    const statement = connection.prepare('SELECT fts5(?)');
    connection.check(sqlite.calls.sqlite3_bind_pointer(statement.handle, 1, sqlite.results, type, 0));
    statement.step();
    connection.release(statement);
    return sqlite.wordAt(sqlite.results);
  });
}

export function addUnicodeTo(connection: Connection): void {
  const { sqlite, handle } = connection;
  const { calls } = sqlite;
  const callbacks = installed.get(sqlite) ?? install(sqlite);
  const add = (name: string, call: (name: number) => number) => connection.check(sqlite.withCopy(name, call));
  add('unicode', (name) => calls.sqlite3_create_collation(handle, name, utf8, 0, callbacks.compare));
  for (const each of ['fold', 'all_words'] as const)
    add(each, (name) =>
      calls.sqlite3_create_function(handle, name, 1, utf8 | deterministic, 0, callbacks[each], 0, 0),
    );
  const api = searchApiOf(connection);
  const createTokenizer = sqlite.functionAt(sqlite.wordAt(api + 4));
  add('syncline', (name) => createTokenizer(api, name, 0, callbacks.tokenizer, 0));
}
