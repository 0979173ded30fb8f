// What a query may read and call. The lists and the messages are those of query/guard.cc, and a test compares them.
const words = (list: string) => new Set(list.trim().split(/\s+/));

export const steadyFunctions = words(`
  -> ->> abs acos acosh all_words asin asinh atan atan2 atanh avg bm25 ceil ceiling char coalesce concat concat_ws
  cos cosh count cume_dist degrees dense_rank exp first_value floor fold format glob group_concat hex highlight if
  ifnull iif instr json json_array json_array_length json_error_position json_extract json_group_array
  json_group_object json_insert json_object json_patch json_pretty json_quote json_remove json_replace
  json_set json_type json_valid lag last_value lead length like likelihood likely ln log log10 log2 lower
  ltrim match max min mod nth_value ntile nullif octet_length percent_rank pi pow power printf quote radians
  rank replace round row_number rtrim sign sin sinh snippet sqrt string_agg substr substring sum tan tanh
  total trim trunc typeof unhex unicode unlikely upper zeroblob`);
export const dateFunctions = words('date datetime julianday strftime time timediff unixepoch');
export const volatileFunctions = words('current_date current_time current_timestamp random randomblob');
/** One call of these may take the product of the sizes of its arguments, or looks up each character. */
const slowFunctions = words('all_words fold glob instr json_patch like ltrim replace rtrim snippet trim');

export const onlySelect = 'a query must be one SELECT statement';

/** The actions of sqlite3_set_authorizer() that a query needs. */
const Action = { pragma: 19, read: 20, select: 21, call: 31, recursive: 33 } as const;

/** Returns a name as SQL compares it, with ASCII letters in lower case. */
export function folded(name: string): string {
  return name.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
}

const reservedTable = /^(sqlite(_|$)|syncline(_|$)|pragma_)/;

/** Judges the actions of one statement, and remembers what it has seen. */
export class Authorizer {
  readonly #tables: ReadonlySet<string>;
  #refusal: string | undefined;
  #isVolatile = false;
  #hasDates = false;
  #hasSlowCalls = false;

  /** `tables` has the folded names of those that the query may read. */
  constructor(tables: ReadonlySet<string>) {
    this.#tables = tables;
  }

  /** Why the first action was refused. */
  get refusal(): string | undefined {
    return this.#refusal;
  }

  get hasSlowCalls(): boolean {
    return this.#hasSlowCalls;
  }

  /** Returns whether the statement visibly uses chance or the current time. */
  isVolatile(sql: string): boolean {
    return this.#isVolatile || (this.#hasDates && folded(sql).includes("'now'"));
  }

  allows(action: number, first: string, second: string, isRunning: boolean): boolean {
    const refusal = this.#judge(action, first, second, isRunning);
    this.#refusal ??= refusal;
    return refusal === undefined;
  }

  #judge(action: number, first: string, second: string, isRunning: boolean): string | undefined {
    if (action === Action.select || action === Action.recursive) return undefined;
    if (action === Action.read) {
      const table = folded(first);
      // Without a column, the name may be that of a WITH clause.
      const isAllowed = this.#tables.has(table) || (second === '' && !reservedTable.test(table));
      return isAllowed ? undefined : `a query can't read the table ${first}`;
    }
    if (action === Action.call) {
      const name = folded(second);
      this.#isVolatile ||= volatileFunctions.has(name);
      this.#hasDates ||= dateFunctions.has(name);
      this.#hasSlowCalls ||= slowFunctions.has(name);
      const isListed = steadyFunctions.has(name) || dateFunctions.has(name) || volatileFunctions.has(name);
      return isListed ? undefined : `a query can't call the function ${second}`;
    }
    // A search asks for this one.
    return action === Action.pragma && isRunning && first === 'data_version' ? undefined : onlySelect;
  }
}
