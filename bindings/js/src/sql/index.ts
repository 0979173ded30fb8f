// syncline/sql: SQL and live queries over the data of a database, on SQLite's own WebAssembly build.
export { toObjects } from './rows.js';
export { openTables, type Tables } from './tables.js';
export type * from './types.js';
