// The public types of syncline/sql.
import type { SynclineError } from '../core/errors.js';
import type { TypeName, Value } from '../data/index.js';

export interface ColumnDeclaration {
  readonly name: string;
  /** A JSON Pointer, or the names and positions that lead from the key to the place. The default is `name`. */
  readonly path?: string | readonly (string | number)[];
  /** Objects of other types at that place don't count. */
  readonly type?: TypeName;
  /** Shows the place always as JSON text, or shows the name of its type. */
  readonly as?: 'value' | 'json' | 'type';
  /** With `unicode`, texts sort by letters, then by accents, then by case. Indexes have that order, too. */
  readonly collate?: 'binary' | 'unicode';
}

export interface TableDeclaration {
  /** Each key with this prefix that has a document or a map is a row. */
  readonly prefix?: string;
  /** Objects of other types under a key don't count. */
  readonly type?: TypeName;
  /** Keys without a document or a map are rows, too. */
  readonly all_keys?: boolean;
  /** They follow the columns `keyspace` and `key`. */
  readonly columns: readonly (string | ColumnDeclaration)[];
  readonly indexes?: readonly (string | readonly string[])[];
  /** The columns of the full-text table `<name>_search`. */
  readonly search?: readonly string[];
  /** Each of these columns gets an indexed table `<name>_<column>`, with a row for each element. */
  readonly elements?: readonly string[];
}

/** Says which keys become rows of which tables. It is the same JSON as for the native library and the daemon. */
export interface Declaration {
  /** Names of keyspaces. A trailing `*` matches any suffix. */
  readonly keyspaces: string | readonly string[];
  readonly tables: Readonly<Record<string, TableDeclaration>>;
  /** The SQL of named queries. */
  readonly queries?: Readonly<Record<string, string>>;
}

/** The limits on a value, a result and a sort grow with the largest row, unless they are below their defaults. */
export interface TablesOptions {
  /** How long one query may run, in milliseconds: 1,000. */
  readonly timeMax?: number;
  /** The rows of one result: 100,000. */
  readonly rowsMax?: number;
  /** The bytes of one result, and 8 for each value: 16 MiB. */
  readonly resultBytesMax?: number;
  /** One value that a query reads or computes: 1 MiB. */
  readonly valueBytesMax?: number;
  /** The text of one query: 64 KiB. */
  readonly sqlBytesMax?: number;
  /** The memory in which one query sorts: 64 MiB. */
  readonly temporaryBytesMax?: number;
  /** Live queries at once: 100. */
  readonly liveMax?: number;
}

/**
 * One SELECT, as SQL or by its `name` in the declaration. With `keyspace`, the query sees only the rows of that
 * keyspace, which is also the value of `:keyspace`.
 */
export type Query =
  | string
  | { readonly sql: string; readonly name?: undefined; readonly keyspace?: string }
  | { readonly name: string; readonly sql?: undefined; readonly keyspace?: string };

/** Values by their position, or by their names: `{ status: 'open' }` is for `:status`. */
export type QueryParameters = readonly Value[] | Readonly<Record<string, Value>>;

/** SQL has 1 and 0 instead of booleans. An integer is a bigint if a number can't hold it exactly. */
export type SqlValue = Exclude<Value, boolean>;
export type Row = readonly SqlValue[];

export interface Rows {
  /** Their names, even if there is no row. */
  readonly columns: readonly string[];
  readonly rows: readonly Row[];
}

export interface QueryShape {
  /** The names of the parameters, in their order. That of a `?` is empty. */
  readonly parameters: readonly string[];
  readonly columns: readonly string[];
}

/**
 * The difference between two results. The first column identifies a row.
 *
 * To update a list, first take out the rows at `from` of `removed` and `changed`, from the last to the first.
 * Then insert those of `added` and `changed` at `to`, from the first to the last.
 */
export interface RowChanges {
  /** Sorted by `from`. */
  readonly removed: readonly { readonly from: number; readonly values: Row }[];
  /** Sorted by `to`. */
  readonly added: readonly { readonly to: number; readonly values: Row }[];
  /** Rows that have other values, or that moved past others. Sorted by `to`. */
  readonly changed: readonly { readonly from: number; readonly to: number; readonly values: Row }[];
  /** The whole later result. Rows with the same values as before are the same arrays. */
  readonly result: Rows;
  /** This is the first call, so all rows are in `added`. */
  readonly isFirst: boolean;
  /** Why the live query has ended. `result` is its last one then. */
  readonly error?: SynclineError;
}
