import { useMemo, useSyncExternalStore } from 'react';
import { SynclineError } from '../core/errors.js';
import { changesBetween, identityOf, isEmpty, noRows, toObjects } from '../sql/rows.js';
import type { Tables } from '../sql/tables.js';
import type { Query, QueryParameters, Rows, SqlValue } from '../sql/types.js';

export interface QueryState<Row> {
  /** An object for each row, with a member for each column. Unchanged rows stay the same objects. */
  readonly rows: readonly Readonly<Row>[];
  readonly columns: readonly string[];
  /** Why the query has failed. `rows` then has its last result, or is empty. */
  readonly error: SynclineError | undefined;
}

/** The result of one query. Reading has no lasting effect, so React may throw a render away. */
class QueryStore<Row extends object> {
  readonly #tables: Tables;
  readonly #query: Query;
  readonly #parameters: QueryParameters;
  #result = noRows;
  #state: QueryState<Row> | undefined;

  constructor(tables: Tables, query: Query, parameters: QueryParameters) {
    this.#tables = tables;
    this.#query = query;
    this.#parameters = parameters;
  }

  readonly read = (): QueryState<Row> => {
    try {
      return this.#state ?? this.#take(this.#tables.query(this.#query, this.#parameters));
    } catch (thrown) {
      return this.#fail(thrown);
    }
  };

  readonly subscribe = (notify: () => void): (() => void) => {
    try {
      return this.#tables.watch(this.#query, this.#parameters, ({ result, error }) => {
        this.#take(result, error);
        notify();
      });
    } catch (thrown) {
      this.#fail(thrown);
      notify();
      return () => undefined;
    }
  };

  #fail(thrown: unknown): QueryState<Row> {
    if (!(thrown instanceof SynclineError)) throw thrown;
    return this.#take(this.#result, thrown);
  }

  /** Compares again, because the first result of a live query shares no row with that of the render before it. */
  #take(result: Rows, error?: SynclineError): QueryState<Row> {
    const changes = changesBetween(this.#result, result);
    if (this.#state && isEmpty(changes) && error?.message === this.#state.error?.message) return this.#state;
    this.#result = changes.result;
    const rows = Object.freeze(toObjects<Row>(changes.result));
    return (this.#state = Object.freeze({ rows, columns: result.columns, error }));
  }
}

/** Returns a text that is equal for equal queries and parameters. */
function fingerprintOf(query: Query, parameters: QueryParameters): string {
  const values = Object.entries(parameters).map(([name, value]) => [
    name,
    typeof value,
    String(identityOf(value)),
  ]);
  return JSON.stringify([query, Array.isArray(parameters), values]);
}

/**
 * Returns the result of a live query, from the first render on. The query and its parameters are compared by
 * value, so you can write them in place. Nothing checks that the rows have the type `Row`.
 */
export function useQuery<Row extends object = Record<string, SqlValue>>(
  tables: Tables,
  query: Query,
  parameters: QueryParameters = [],
): QueryState<Row> {
  const store = useMemo(
    () => new QueryStore<Row>(tables, query, parameters),
    [tables, fingerprintOf(query, parameters)],
  );
  return useSyncExternalStore(store.subscribe, store.read, store.read);
}
