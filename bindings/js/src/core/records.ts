// The results of calls. `make calls` writes this from calls/features/.

/** What a replica may do in a keyspace. */
export type Access = 'none' | 'read' | 'write' | 'carry';

/** Why a hub doesn't take changes, or doesn't serve a keyspace. Later releases may add values. */
export type Cause = 'not_accepted' | 'read_only' | 'no_access' | 'not_held' | 'hub_lost_data' | 'log_lost' | 'quota' | 'foreign_actor' | 'hub_cannot_write' | 'hub_too_old' | 'forbidden' | 'needs_judged' | 'store_stopped' | 'needs_login' | 'damaged' | 'stalled';

/** How a keyspace stands with its hubs. The first that applies counts. */
export type DeliveryState = 'refused' | 'unavailable' | 'offline' | 'loading' | 'sending' | 'synced';

/** Why a transfer doesn't go on. Later releases may add values. */
export type FileObstacle = 'wrong_hash' | 'disk_full' | 'too_large' | 'keyspace_quota' | 'daily_quota' | 'storage' | 'no_access' | 'busy' | 'no_hub' | 'older_hub';

/** Where the bytes of a file are. */
export type FileState = 'unsent' | 'here' | 'fetching' | 'elsewhere' | 'missing' | 'refused';

/** The kind of a finding. Later releases may add values. */
export type FindingCode = 'disk_full' | 'disk_failed' | 'disk_hangs' | 'disk_low' | 'store_removed' | 'store_overwritten' | 'commits_lost' | 'pages_damaged' | 'values_damaged' | 'scrub_failed' | 'restored' | 'past_fault' | 'joining' | 'seed_missing' | 'hub_away' | 'hub_indirect' | 'hubs_vanished' | 'cut_off' | 'stranger_refused' | 'store_cloned' | 'peer_stalled' | 'peer_differs' | 'changes_lost' | 'work_refused' | 'work_undelivered' | 'sync_hindered' | 'pass_failed' | 'data_stale' | 'keyspace_unheld' | 'keyspaces_declined' | 'voters_missing' | 'voters_silent' | 'voters_undecided' | 'vote_lost' | 'votes_stranded' | 'founded_twice' | 'grants_undecidable' | 'grants_few_voters' | 'grants_missing' | 'grants_behind' | 'grants_outdated' | 'role_ignored' | 'eviction_stuck' | 'deletion_held' | 'deletion_failed' | 'files_no_room' | 'files_storage_failed' | 'files_held_up' | 'files_damaged' | 'files_lost' | 'files_awaited' | 'clock_wrong' | 'peer_clock_wrong' | 'member_unknown' | 'member_away' | 'members_missing' | 'credentials_expire' | 'writers_many' | 'expiry_needs_members' | 'expiry_failed' | 'expiry_late' | 'cluster_begun' | 'ids_growing' | 'ids_near_quota' | 'rights_stranded';

/** How a finding bears on health. A replica with only notices is healthy. */
export type FindingLevel = 'notice' | 'warning' | 'error';

/** Why no other replica is proven to keep some data. Later releases may add values. */
export type LastCopyCause = 'unsent' | 'unconfirmed' | 'unheld' | 'refused' | 'damaged' | 'files' | 'set_aside';

/** What has happened to a node. Later releases may add values. */
export type NodeEventKind = 'appeared' | 'moved' | 'left' | 'tags_changed';

/** What happens to the data that is arriving. */
export type Stage = 'receiving' | 'merging' | 'moving' | 'interrupted' | 'paused';

/** What a problem concerns. Later releases may add values. */
export type SyncProblemKind = 'storage' | 'login' | 'delivery' | 'files' | 'set_aside';

/** How one keyspace stands with its hubs. */
export interface Delivery {
  readonly keyspace: string;
  /** `refused` and `unavailable` have a `cause`. */
  readonly state: DeliveryState;
  /** Whether the first sync has come. It stays true offline. */
  readonly loaded: boolean;
  readonly connected: boolean;
  /** What a hub allowed last, if one has answered. */
  readonly access: Access | null;
  readonly progress: Progress | null;
  /** The own changes that no hub is known to have, or that a hub lost. */
  readonly waiting: number;
  readonly cause: Cause | null;
  /** The cause in words. For `forbidden`, it names the key and the rule. */
  readonly reason: string | null;
  /** What the user or the operator can do. */
  readonly remedy: string | null;
}

/** What one update did to one document. Each side has only the members that changed. */
export interface EditRow {
  readonly key: string;
  /** There is none for an insert. */
  readonly old: Readonly<Record<string, unknown>> | null;
  /** There is none for a delete. An erased member is null. */
  readonly new: Readonly<Record<string, unknown>> | null;
}

/** How one file stands. */
export interface FileStatus {
  readonly keyspace: string;
  readonly reference: string;
  readonly state: FileState;
  readonly obstacle: FileObstacle | null;
  /** The obstacle in words, with its remedy. */
  readonly message: string | null;
  readonly size: number;
  /** How far the upload or the download is, up to `size`. */
  readonly bytes_done: number;
  /** How many hubs are known to have a file that is here. */
  readonly copies: number;
  /** Whether the bytes are here. */
  readonly readable: boolean;
  readonly pinned: boolean;
}

/** Something that is wrong with a replica, or worth knowing. */
export interface Finding {
  readonly code: FindingCode;
  readonly level: FindingLevel;
  /** A peer, a member or a keyspace. It is empty for this replica as a whole. */
  readonly subject: string;
  /** What is wrong, for people. It may change. */
  readonly what: string;
  /** What to do, for people. It may change. */
  readonly remedy: string;
  /** Of several, this is the first. */
  readonly keyspace: string | null;
  /** The id of the peer's store. */
  readonly store: string | null;
  /** Tells apart the findings of some codes. */
  readonly cause: string | null;
}

/** A role of this device's user. */
export interface Grant {
  readonly keyspace: string;
  readonly role: string;
  readonly access: Access;
  /** Whether the role may invite, and change the roles of others. */
  readonly manages: boolean;
}

/** A user who has or had a role in a keyspace. */
export interface Grantee {
  readonly user: string;
  /** There is none after a removal. */
  readonly role: string | null;
  /** Begins the user's `writer` in events, conflicts and writes. */
  readonly writes_as: string;
}

/** The users of a keyspace, sorted by name. */
export interface Grantees {
  readonly members: readonly Grantee[];
  /** Removed users, and writers without a role. */
  readonly former: readonly Grantee[];
}

/** A new invitation. */
export interface Invitation {
  /** Hubs keep only its hash, so they can't show it again. */
  readonly code: string;
  /** In milliseconds since 1970. */
  readonly expires_ms: number;
}

/** Data of one keyspace that no other replica is proven to keep. */
export interface LastCopy {
  readonly keyspace: string;
  readonly cause: LastCopyCause;
  /** What would be lost, for people. It may change. */
  readonly reason: string;
  /** What to do, for people. It may change. */
  readonly remedy: string;
}

/** A change of another node. */
export interface NodeEvent {
  readonly kind: NodeEventKind;
  readonly node: NodeInfo;
}

/** A node that is connected to the cluster. */
export interface NodeInfo {
  /** The id of its store. */
  readonly store: string;
  /** The name that it has proved, or an empty text. */
  readonly name: string;
  /** Where peers can dial it, or an empty text. */
  readonly address: string;
  /** The store of a device's hub. It is empty for a hub. */
  readonly hub: string;
  /** What it announces, as strings by their names. */
  readonly tags: Readonly<Record<string, unknown>>;
}

/** What a node knows about one peer. */
export interface NodePeer {
  readonly address: string;
  /** The name that the peer has proved, or an empty text. */
  readonly name: string;
  readonly connected: boolean;
  readonly encrypted: boolean;
  readonly in_sync: boolean;
  /** How many changes the peer isn't known to have. */
  readonly lacks_changes: number;
  /** Why the last attempt or link ended, or an empty text. */
  readonly last_error: string;
}

/** The peers of a node. */
export interface NodePeers {
  /** Where peers can dial this node, or an empty text. */
  readonly address: string;
  readonly peers: readonly NodePeer[];
}

/** An invitation that can still be accepted. */
export interface OpenInvitation {
  /** Can revoke the invitation, but not accept it. */
  readonly id: string;
  readonly role: string;
  /** The inviting user. There is none for an operator. */
  readonly maker: string | null;
  /** In milliseconds since 1970. */
  readonly expires_ms: number;
}

/** The open invitations of a keyspace, sorted by their end. */
export interface OpenInvitations {
  readonly invitations: readonly OpenInvitation[];
}

/** How much of a hub's state has arrived. */
export interface Progress {
  readonly stage: Stage;
  readonly bytes: number;
  /** Runs from 0 to 1, if it is known. */
  readonly share: number | null;
  readonly problem: string | null;
}

/** Changes of a device that this hub doesn't take. */
export interface RefusedWork {
  readonly device: string;
  readonly store: string;
  /** There is none if the hub doesn't let the device in at all. */
  readonly keyspace: string | null;
  readonly cause: Cause;
  readonly reason: string;
  readonly remedy: string;
}

/** An update that the judge has refused, and undone. */
export interface Rejection {
  /** Dismisses the rejection. */
  readonly id: string;
  /** A SQLSTATE, or `denied`, `gone`, `changed`, `invalid` or `timeout`. */
  readonly code: string;
  readonly reason: string;
  /** When it was rejected, in ISO 8601. */
  readonly at: string;
  /** Identifies the edit. */
  readonly key: string;
  /** What the wait for the verdict takes. */
  readonly version: string;
  /** The name that the writer claims, such as `user:ada`, or an empty text. */
  readonly by: string;
  readonly rows: readonly EditRow[];
}

/** A user's role after a change. */
export interface RoleChange {
  readonly keyspace: string;
  readonly user: string;
  /** There is none after a removal. */
  readonly role: string | null;
}

/** Unsent changes that rules forbid, or that waited when the device gave up a keyspace. */
export interface SetAside {
  readonly id: number;
  readonly keyspace: string;
  /** When it was set aside. In milliseconds since 1970. */
  readonly time: number;
  /** There is none if no hub had refused the changes. */
  readonly cause: Cause | null;
  readonly reason: string;
  /** The keys that the changes touched, with their values. A removed key has none. */
  readonly values: Readonly<Record<string, unknown>>;
  /** Whether a restore can repeat the changes. Else there are only values. */
  readonly restorable: boolean;
  /** Whether some changes were sent, and may still take effect. */
  readonly uncertain: boolean;
  /** Whether the changes that were sent have taken effect. */
  readonly arrived: boolean;
  /** The references of the files that no hub had. */
  readonly files?: readonly string[];
  /** True if this is no unsent work, but what a restored hub has lost. */
  readonly lost_by_hub?: boolean | null;
}

/** Something that won't get better unless the user or an operator acts. */
export interface SyncProblem {
  readonly kind: SyncProblemKind;
  /** There is none if it concerns the whole device. */
  readonly keyspace: string | null;
  /** There is none for `files` and `set_aside`. */
  readonly cause: Cause | null;
  /** What is wrong, for people. It may change. */
  readonly reason: string;
  /** What to do, for people. It may change. */
  readonly remedy: string;
}

/** What an app shows about all keyspaces of a device. */
export interface SyncSummary {
  /** Whether hubs have all changes and files, and nothing is set aside. */
  readonly safe: boolean;
  /** Whether the device is connected, and has its hubs' data and its roles. */
  readonly current: boolean;
  /** When it was last current, if ever. In milliseconds since 1970. */
  readonly current_at: number | null;
  /** It is empty if nobody must act. */
  readonly problems: readonly SyncProblem[];
}

/** What the deletion of a user does to the user's keyspaces. */
export interface UserDeletion {
  /** No other user has a role or changes in these. */
  readonly deleted: readonly string[];
  /** The other users keep these. */
  readonly left: readonly string[];
  /** Other users have roles in these, but none may manage. */
  readonly needs_owner: readonly string[];
}

/** An update of any writer that the judge hasn't answered yet. */
export interface WaitingEdit {
  /** Identifies the edit. */
  readonly key: string;
  /** What the wait for the verdict takes. */
  readonly version: string;
  /** The name that the writer claims, such as `user:ada`, or an empty text. */
  readonly by: string;
  readonly rows: readonly EditRow[];
}
