// syncline/yjs: keeps a Y.Doc in a keyspace, for the editors that have a binding to Yjs.
export { restored, stored, type StoredDoc } from './parts.js';
export { SharedDoc, type SharedDocOptions, type SharedDocState, type SharedDocView } from './shared-doc.js';
export type { WordsOptions } from './words.js';
