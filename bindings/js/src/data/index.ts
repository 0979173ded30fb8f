// The public names of the data API.
export { type ErrorCode, SynclineError } from '../core/errors.js';
export type { Value } from '../core/items.js';
export type { FieldMap, Register, ValueSet } from './collections.js';
export type { Counter } from './counter.js';
export type { Conflict, Doc } from './doc.js';
export { counter, type NewCounter, type NewText, pointer, text } from './document-json.js';
export type { AnySchema, Keyspace, Transaction } from './keyspace.js';
export type { List, ListItem } from './list.js';
export type { TextHistory } from './text-history.js';
export type { TextChange } from './text-watch.js';
export type { Expand } from './text-writes.js';
export type { Text, TextSpan } from './text.js';
export type {
  At,
  Batch,
  Change,
  Frozen,
  KeyEvent,
  ListEdit,
  MergePatch,
  PatchOperation,
  TextEdit,
  TypeName,
  WatchOptions,
  Written,
} from './types.js';
