// The public names of the data API.
export { type ErrorCode, SynclineError } from '../core/errors.js';
export type { Value } from '../core/items.js';
export type { BoundedCounter, Rights } from './bounded-counter.js';
export type { FieldMap, ValueSet } from './collections.js';
export type { Counter } from './counter.js';
export type { Conflict, Doc } from './doc.js';
export {
  counter,
  type NewCounter,
  type NewText,
  type NewWhole,
  pointer,
  text,
  whole,
} from './document-json.js';
export type { Form } from './form.js';
export type { Handles, ObjectMap, RegisterOptions, TypeOption } from './handles.js';
export type { AnySchema, Keyspace, Transaction } from './keyspace.js';
export type { List, ListItem } from './list.js';
export type { Flag, MultiRegister, Register } from './registers.js';
export type { Histogram, Uniques } from './summaries.js';
export type { TextHistory } from './text-history.js';
export type { TextChange } from './text-watch.js';
export type { Expand } from './text-writes.js';
export type { Text, TextSpan } from './text.js';
export type {
  At,
  Batch,
  Change,
  EditRow,
  Frozen,
  KeyEvent,
  KnownType,
  ListEdit,
  MergePatch,
  PatchOperation,
  Read,
  Rejection,
  TextEdit,
  TypeName,
  WaitingEdit,
  WatchOptions,
  Written,
} from './types.js';
