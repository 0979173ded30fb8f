// Runs the SQL of callers: one SELECT at a time, on listed tables and functions, and within the limits. It
// follows query/guard.cc.
import { SynclineError } from '../core/errors.js';
import { Authorizer, folded, onlySelect } from './authorizer.js';
import { type Connection, SqliteError, type Statement } from './connection.js';
import type { TableLayout } from './declared.js';
import { nameFailingRows } from './failing-row.js';
import { type Limits, type Request, withRoomForRow, wrongQuery } from './request.js';
import { Code } from './sqlite.js';
import type { QueryShape, Row, Rows } from './types.js';

/** The limits of sqlite3_limit(). */
const Limit = { length: 0, columns: 2, programSteps: 5, attached: 7, likePattern: 8 } as const;
const cachedStatementsMax = 256;
const cachedSqlLengthMax = 256 << 10;
const stepsBetweenChecks = 200;
const parenthesesDepthMax = 100;
const subqueriesMax = 500;
const valueOverheadBytes = 8;
const encoder = new TextEncoder();

interface Prepared {
  readonly statement: Statement;
  readonly shape: QueryShape;
  /** It uses chance or the current time. */
  readonly isVolatile: boolean;
  /** It calls a function that may be slow, so the guard checks the time after each step. */
  readonly hasSlowCalls: boolean;
}

/** One call of the guard. The limits and the authorizer are in force during it. */
interface Turn {
  readonly authorizer: Authorizer;
  readonly deadline: number;
  readonly memoryMax: number;
  phase: 'preparing' | 'running';
  /** The limit for which the guard has stopped the statement. */
  exceeded?: 'time' | 'memory';
}

function beyondLimit(what: string, limit: number, unit: string): SynclineError {
  return new SynclineError('too_large', `${what} exceeds the limit of ${limit} ${unit}`);
}

function volatileQuery(): SynclineError {
  return wrongQuery("a live query can't use chance or the current time: pass the value as a parameter");
}

// Each token is a text, a quoted name, a comment, a word, a parenthesis or a comma.
const tokens = /'[^']*'?|"[^"]*"?|`[^`]*`?|\[[^\]]*\]?|--[^\n]*|\/\*.*?(?:\*\/|$)|[\w$\x80-\uffff]+|[(),]/gs;

/** SQLite doesn't limit the depth of subqueries, and its module has a small stack that nothing protects. */
function checkNesting(sql: string): void {
  // For each open parenthesis, whether the text around it is a FROM clause.
  const outer: boolean[] = [];
  let [isInFrom, subqueries, previous] = [false, 0, ''];
  for (const [token] of folded(sql).matchAll(tokens)) {
    if (token.startsWith('--') || token.startsWith('/*')) continue;
    if (token === '(') {
      outer.push(isInFrom);
      // Tables in parentheses are a subquery, also without a SELECT.
      isInFrom &&= ['from', 'join', ',', '('].includes(previous);
      if (isInFrom) subqueries++;
    } else if (token === 'select' || token === 'values') {
      if (!isInFrom || previous !== '(') subqueries++;
      isInFrom = false;
    } else if (token === ')') isInFrom = outer.pop() ?? false;
    else if (token === 'from') isInFrom = true;
    if (outer.length > parenthesesDepthMax)
      throw beyondLimit('the SQL', parenthesesDepthMax, 'nested parentheses');
    if (subqueries > subqueriesMax) throw beyondLimit('the SQL', subqueriesMax, 'subqueries');
    previous = token;
  }
}

/** Returns the line and the column behind this beginning of the SQL. */
function placeBehind(before: string): string {
  const lines = before.split('\n');
  return `line ${lines.length}, column ${Array.from(lines.at(-1) ?? '').length + 1}: `;
}

function beginningOf(sql: string, bytes: number): string {
  return new TextDecoder('utf-8', { ignoreBOM: true }).decode(encoder.encode(sql).subarray(0, bytes));
}

function placeOfError(sql: string, { offset, reason }: SqliteError): string {
  if (offset >= 0) return placeBehind(beginningOf(sql, offset));
  if (reason === 'incomplete input') return placeBehind(sql);
  // SQLite has no offset for these. The name tells the place if it occurs only once.
  const name = /^no such (?:table|column): (.+)$/s.exec(reason)?.[1];
  const at = name === undefined ? -1 : sql.indexOf(name);
  return name !== undefined && at >= 0 && at === sql.lastIndexOf(name) ? placeBehind(sql.slice(0, at)) : '';
}

export class Guard {
  readonly #connection: Connection;
  readonly #tables: ReadonlySet<string>;
  readonly #tablesWithRows: readonly string[];
  #limits: Limits;
  readonly #callbacks: Readonly<Record<'refuses' | 'mustStop', number>>;
  /** By their SQL, the oldest first. */
  readonly #cache = new Map<string, Prepared>();
  #cachedLength = 0;
  #turn: Turn | undefined;

  /** A query may read the `tables`, which must exist. */
  constructor(connection: Connection, tables: readonly TableLayout[], limits: Limits) {
    const { sqlite, handle } = connection;
    this.#connection = connection;
    this.#tables = new Set(['json_each', 'json_tree', ...tables.flatMap(({ names }) => names.map(folded))]);
    this.#tablesWithRows = tables.flatMap(({ namesWithRows }) => namesWithRows);
    this.#limits = limits;
    // The first use of a virtual table needs rights that a query doesn't have.
    connection.execute("SELECT 1 FROM json_each('[]'), json_tree('[]')");
    sqlite.calls.sqlite3_limit(handle, Limit.likePattern, 1024);
    sqlite.calls.sqlite3_limit(handle, Limit.columns, 1024);
    sqlite.calls.sqlite3_limit(handle, Limit.programSteps, 250_000);
    sqlite.calls.sqlite3_limit(handle, Limit.attached, 0);
    const refuses = sqlite.addFunction(6, (_, action, first, second) =>
      Number(this.#refuses(action, first, second)),
    );
    const mustStop = sqlite.addFunction(1, () => Number(this.#mustStop()));
    sqlite.calls.sqlite3_set_authorizer(handle, refuses, 0);
    this.#callbacks = { refuses, mustStop };
  }

  makeRoomForRow(bytes: number): void {
    this.#limits = withRoomForRow(this.#limits, bytes);
  }

  /** With `isLive`, refuses a result that depends on more than the tables. */
  run(request: Request, isLive: boolean): Rows {
    return this.#inTurn(request.sql, (prepared, turn) => {
      const { sqlite } = this.#connection;
      const { clockReads } = sqlite;
      if (isLive && prepared.isVolatile) throw volatileQuery();
      try {
        const rows = this.#collect(prepared, request, true);
        if (isLive && sqlite.clockReads !== clockReads) throw volatileQuery();
        return rows;
      } catch (thrown) {
        if (!(thrown instanceof SqliteError)) throw thrown;
        const { code, message } = this.#explained(thrown, turn, '');
        throw new SynclineError(code, message + this.#causeOf(thrown, prepared, request));
      }
    });
  }

  describe(sql: string): QueryShape {
    return this.#inTurn(sql, ({ shape }) => shape);
  }

  explain(request: Request): string {
    return this.#inTurn(request.sql, () => {
      const statement = this.#connection.prepare(
        `EXPLAIN QUERY PLAN ${request.sql.replace(/^[ \t\r\n;]+/, '')}`,
      );
      try {
        const indents = new Map<unknown, string>();
        const { rows } = this.#collect({ statement, shape: statement.shape() }, request, false);
        const lines = rows.map(([id, parent, , text]) => {
          const indent = indents.get(parent) ?? '';
          indents.set(id, `${indent}  `);
          return `${indent}${String(text)}\n`;
        });
        return lines.join('');
      } finally {
        this.#connection.release(statement);
      }
    });
  }

  /** Call it before the connection is closed. */
  close(): void {
    const { sqlite, handle } = this.#connection;
    sqlite.calls.sqlite3_set_authorizer(handle, 0, 0);
    for (const callback of Object.values(this.#callbacks)) sqlite.removeFunction(callback);
  }

  #refuses(action: number, first: number, second: number): boolean {
    const turn = this.#turn;
    if (!turn) return false;
    // Nothing else can end the preparation of a statement with very many subqueries.
    if (turn.phase === 'preparing' && this.#mustStop()) return true;
    const { sqlite } = this.#connection;
    return !turn.authorizer.allows(
      action,
      sqlite.textAt(first),
      sqlite.textAt(second),
      turn.phase === 'running',
    );
  }

  /** With 0, SQLite makes no checks. */
  #checkEvery(steps: number): void {
    const { sqlite, handle } = this.#connection;
    sqlite.calls.sqlite3_progress_handler(handle, steps, this.#callbacks.mustStop, 0);
  }

  #mustStop(): boolean {
    const turn = this.#turn;
    if (!turn) return false;
    if (performance.now() > turn.deadline) turn.exceeded = 'time';
    else if (this.#connection.sqlite.memoryUsed > turn.memoryMax) turn.exceeded = 'memory';
    return turn.exceeded !== undefined;
  }

  #inTurn<T>(sql: string, use: (prepared: Prepared, turn: Turn) => T): T {
    const { sqlite, handle } = this.#connection;
    const { timeMax, temporaryBytesMax, valueBytesMax } = this.#limits;
    const turn: Turn = {
      authorizer: new Authorizer(this.#tables),
      deadline: performance.now() + timeMax,
      memoryMax: sqlite.memoryUsed + temporaryBytesMax,
      phase: 'preparing',
    };
    const lengthMax = sqlite.calls.sqlite3_limit(handle, Limit.length, Math.min(valueBytesMax, 2 ** 31 - 1));
    this.#turn = turn;
    this.#checkEvery(stepsBetweenChecks);
    try {
      const prepared = this.#cache.get(sql) ?? this.#remember(sql, this.#prepare(sql, turn.authorizer));
      turn.phase = 'running';
      if (prepared.hasSlowCalls) this.#checkEvery(1);
      return use(prepared, turn);
    } catch (thrown) {
      if (!(thrown instanceof SqliteError))
        throw thrown instanceof SynclineError ? thrown : sqlite.fail(thrown);
      throw this.#explained(thrown, turn, turn.phase === 'preparing' ? placeOfError(sql, thrown) : '');
    } finally {
      this.#turn = undefined;
      if (!sqlite.failure) {
        this.#checkEvery(0);
        sqlite.calls.sqlite3_limit(handle, Limit.length, lengthMax);
      }
    }
  }

  #prepare(sql: string, authorizer: Authorizer): Prepared {
    const { sqlBytesMax } = this.#limits;
    const bytes = sql.length > sqlBytesMax ? undefined : encoder.encode(sql);
    if (!bytes || bytes.length > sqlBytesMax) throw beyondLimit('the SQL', sqlBytesMax, 'bytes');
    if (sql.includes('\0'))
      throw wrongQuery(`${placeBehind(sql.slice(0, sql.indexOf('\0')))}SQL can't have a zero byte`);
    checkNesting(sql);
    const [statement, size] = this.#connection.prepareFirst(bytes);
    if (statement?.isSelect && this.#isBlank(bytes.subarray(size)))
      return {
        statement,
        shape: statement.shape(),
        isVolatile: authorizer.isVolatile(sql),
        hasSlowCalls: authorizer.hasSlowCalls,
      };
    const first = beginningOf(sql, size);
    const gap = /^[ \t\r\n;]*/.exec(sql.slice(first.length))?.[0] ?? '';
    const place = statement?.isSelect ? placeBehind(first + gap) : '';
    this.#connection.release(statement);
    throw wrongQuery(place + onlySelect);
  }

  /** Returns whether the SQL has only blanks, semicolons and comments. */
  #isBlank(sql: Uint8Array): boolean {
    if (sql.length === 0) return true;
    try {
      const [statement] = this.#connection.prepareFirst(sql);
      this.#connection.release(statement);
      return statement === undefined;
    } catch {
      return false;
    }
  }

  #remember(sql: string, prepared: Prepared): Prepared {
    for (const [oldest, { statement }] of this.#cache) {
      if (this.#cache.size < cachedStatementsMax && this.#cachedLength <= cachedSqlLengthMax) break;
      this.#cache.delete(oldest);
      this.#cachedLength -= oldest.length;
      this.#connection.release(statement);
    }
    this.#cache.set(sql, prepared);
    this.#cachedLength += sql.length;
    return prepared;
  }

  #collect(
    { statement, shape }: Pick<Prepared, 'statement' | 'shape'>,
    request: Request,
    needsAll: boolean,
  ): Rows {
    const { rowsMax, resultBytesMax } = this.#limits;
    const rows: Row[] = [];
    let bytes = 0;
    const valueAt = (_: string, at: number) => {
      const value = statement.column(at);
      const hasSize = typeof value === 'string' || value instanceof Uint8Array;
      bytes += valueOverheadBytes + (hasSize ? statement.columnBytes(at) : 0);
      if (bytes > resultBytesMax) throw beyondLimit('the result', resultBytesMax, 'bytes');
      return value;
    };
    try {
      request.valuesFor(shape.parameters, needsAll).forEach((value, at) => statement.bind(at, value));
      while (statement.step()) {
        if (rows.length >= rowsMax) throw beyondLimit('the result', rowsMax, 'rows');
        rows.push(Object.freeze(shape.columns.map(valueAt)));
      }
    } finally {
      statement.reset();
    }
    return Object.freeze({ columns: shape.columns, rows: Object.freeze(rows) });
  }

  /** Names the row that made the statement fail, if the rest of the query's time is enough to find it. */
  #causeOf({ status, reason }: SqliteError, { statement, shape }: Prepared, request: Request): string {
    if (status !== Code.error && status !== Code.tooBig) return '';
    if (/^(fts5: |no such column|unknown special query|unterminated string$)/.test(reason))
      return ': to search for what a person typed, use all_words(?)';
    const failsAlike = (sql: string) => {
      if (this.#mustStop()) return false;
      let trial: Statement | undefined;
      try {
        trial = this.#connection.prepare(sql);
        for (const [at, value] of request.valuesFor(shape.parameters, true).entries()) trial.bind(at, value);
        while (trial.step());
        return false;
      } catch (thrown) {
        if (!(thrown instanceof SqliteError)) throw thrown;
        return thrown.reason === reason;
      } finally {
        this.#connection.release(trial);
      }
    };
    const rows = nameFailingRows(this.#connection, this.#tablesWithRows, statement.sql, failsAlike);
    if (reason !== 'malformed JSON') return rows;
    return `${rows}: if a place may have plain text, read it with -> or declare it with "as": "json"`;
  }

  #explained({ status, reason }: SqliteError, { authorizer, exceeded }: Turn, place: string): SynclineError {
    const { timeMax, temporaryBytesMax, valueBytesMax } = this.#limits;
    if (authorizer.refusal !== undefined) return wrongQuery(place + authorizer.refusal);
    if (exceeded === 'time')
      return new SynclineError(
        'timeout',
        `the query ran for more than ${timeMax} ms: narrow it, or declare an index`,
      );
    if (exceeded === 'memory')
      return beyondLimit("the query's sorting", temporaryBytesMax, 'bytes of memory');
    if (status === Code.tooBig) return beyondLimit('a value', valueBytesMax, 'bytes');
    if (status === Code.noMemory)
      return new SynclineError('too_large', 'the query is too complex, or needs too much memory');
    return wrongQuery(place + reason);
  }
}
