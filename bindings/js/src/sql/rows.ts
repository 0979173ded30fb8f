// Compares results, by the same rules as query/rows.cc. It doesn't load SQLite, so the React hooks can use it.
import type { Row, RowChanges, Rows, SqlValue } from './types.js';

export const noRows: Rows = Object.freeze({ columns: Object.freeze([]), rows: Object.freeze([]) });

const objects = new WeakMap<Row, object>();

/**
 * Returns each row as a frozen object with a member for each column. A row that a live query has kept gives the
 * same object again.
 */
export function toObjects<T extends object = Record<string, SqlValue>>({
  columns,
  rows,
}: Rows): Readonly<T>[] {
  return rows.map((row) => {
    const object =
      objects.get(row) ?? Object.freeze(Object.fromEntries(columns.map((name, at) => [name, row[at]])));
    objects.set(row, object);
    return object as T;
  });
}

/** Returns a primitive that is equal for equal values, and only for these. */
export function identityOf(value: unknown): unknown {
  if (value instanceof Uint8Array) return `b${value.join()}`;
  return typeof value === 'string' ? `t${value}` : value;
}

function areEqual(a: Row | undefined, b: Row): boolean {
  const isEqualAt = (value: SqlValue, at: number) =>
    value === b[at] || (value instanceof Uint8Array && identityOf(value) === identityOf(b[at]));
  return a?.length === b.length && a.every(isEqualAt);
}

/** Returns the earlier position of each later row. Rows with equal first columns are paired in their order. */
function pair(before: readonly Row[], after: readonly Row[]): (number | undefined)[] {
  const unpaired = new Map<unknown, number[]>();
  for (let from = before.length - 1; from >= 0; from--) {
    const id = identityOf(before[from]?.[0]);
    const positions = unpaired.get(id);
    if (positions) positions.push(from);
    else unpaired.set(id, [from]);
  }
  return after.map((row) => unpaired.get(identityOf(row[0]))?.pop());
}

interface Kept {
  readonly from: number;
  readonly to: number;
  /** The row before it in the longest sequence that ends with it. */
  previous?: Kept | undefined;
}

/** Returns the later positions of the largest set of rows that have kept their order among each other. */
function steady(kept: readonly Kept[]): Set<number> {
  // For each length, the last row of the sequence that ends earliest.
  const ends: Kept[] = [];
  for (const row of kept) {
    let low = 0;
    for (let high = ends.length; low < high;) {
      const middle = (low + high) >>> 1;
      if ((ends[middle]?.from ?? 0) < row.from) low = middle + 1;
      else high = middle;
    }
    row.previous = low > 0 ? ends[low - 1] : undefined;
    ends[low] = row;
  }
  const positions = new Set<number>();
  for (let row = ends.at(-1); row; row = row.previous) positions.add(row.to);
  return positions;
}

/** Returns what turns `before` into `after`, with as few moved rows as possible. O(rows · log rows). */
export function changesBetween(before: Rows, after: Rows): Omit<RowChanges, 'isFirst'> {
  const origins = pair(before.rows, after.rows);
  const kept: Kept[] = [];
  const rows = after.rows.map((row, to) => {
    const from = origins[to];
    if (from === undefined || !areEqual(before.rows[from], row)) return row;
    kept.push({ from, to });
    return before.rows[from] ?? row;
  });
  const unmoved = steady(kept);
  const paired = new Set(origins);
  return {
    removed: before.rows.flatMap((values, from) => (paired.has(from) ? [] : [{ from, values }])),
    added: rows.flatMap((values, to) => (origins[to] === undefined ? [{ to, values }] : [])),
    changed: rows.flatMap((values, to) => {
      const from = origins[to];
      return from === undefined || unmoved.has(to) ? [] : [{ from, to, values }];
    }),
    result: Object.freeze({ columns: after.columns, rows: Object.freeze(rows) }),
  };
}

export function isEmpty({ removed, added, changed }: Omit<RowChanges, 'isFirst'>): boolean {
  return removed.length + added.length + changed.length === 0;
}
