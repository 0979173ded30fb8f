// What the package exports both in browsers and in Node, beside open() and erase().
export * from '../data/index.js';
export * from '../linked/index.js';
export type { Database, LogoutOptions } from './database.js';
export type { OpenOptions, TokenSource } from './options.js';
export type { Access, Cause, Delivery, LastCopy, RestoreOptions, SetAsideItem } from '../core/delivery.js';
export type { SetAside } from './set-aside.js';
export type { ConnectionState, Loss, Status, StorageState } from './status.js';
export type { Summary } from './summary.js';
export type { SyncProblem, SyncProblemKind } from '../core/records.js';
export type { Grant, GrantOptions, Grants, Member, OpenInvitation } from '../grants/grants.js';
export type { Attachment } from '../files/attachment.js';
export type { FileObstacle, FileSource, FileState, FileStatus } from '../files/types.js';
