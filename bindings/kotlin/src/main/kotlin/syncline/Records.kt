// The results of calls. `make calls` writes this from calls/features/.

package syncline

import kotlinx.serialization.SerialName
import kotlinx.serialization.Serializable
import kotlinx.serialization.json.JsonObject

/** What a replica may do in a keyspace. */
@Serializable
enum class Access {
    @SerialName("none")
    NONE,

    @SerialName("read")
    READ,

    @SerialName("write")
    WRITE,

    @SerialName("carry")
    CARRY,
}

/** Why a hub doesn't take changes, or doesn't serve a keyspace. docs/calls.md lists the values. */
typealias Cause = String

/** How a keyspace stands with its hubs. The first that applies counts. */
@Serializable
enum class DeliveryState {
    @SerialName("refused")
    REFUSED,

    @SerialName("unavailable")
    UNAVAILABLE,

    @SerialName("offline")
    OFFLINE,

    @SerialName("loading")
    LOADING,

    @SerialName("sending")
    SENDING,

    @SerialName("synced")
    SYNCED,
}

/** Why a transfer doesn't go on. docs/calls.md lists the values. */
typealias FileObstacle = String

/** Where the bytes of a file are. */
@Serializable
enum class FileState {
    @SerialName("unsent")
    UNSENT,

    @SerialName("here")
    HERE,

    @SerialName("fetching")
    FETCHING,

    @SerialName("elsewhere")
    ELSEWHERE,

    @SerialName("missing")
    MISSING,

    @SerialName("refused")
    REFUSED,
}

/** The kind of a finding. docs/calls.md lists the values. */
typealias FindingCode = String

/** How a finding bears on health. A replica with only notices is healthy. */
@Serializable
enum class FindingLevel {
    @SerialName("notice")
    NOTICE,

    @SerialName("warning")
    WARNING,

    @SerialName("error")
    ERROR,
}

/** Why no other replica is proven to keep some data. docs/calls.md lists the values. */
typealias LastCopyCause = String

/** What has happened to a node. docs/calls.md lists the values. */
typealias NodeEventKind = String

/** What happens to the data that is arriving. */
@Serializable
enum class Stage {
    @SerialName("receiving")
    RECEIVING,

    @SerialName("merging")
    MERGING,

    @SerialName("moving")
    MOVING,

    @SerialName("interrupted")
    INTERRUPTED,

    @SerialName("paused")
    PAUSED,
}

/** What a problem concerns. docs/calls.md lists the values. */
typealias SyncProblemKind = String

/** How much of a hub's state has arrived. */
@Serializable
data class Progress(
    val stage: Stage,
    val bytes: Long,
    /** Runs from 0 to 1, if it is known. */
    val share: Double?,
    val problem: String?,
)

/** How one keyspace stands with its hubs. */
@Serializable
data class Delivery(
    val keyspace: String,
    /** `refused` and `unavailable` have a `cause`. */
    val state: DeliveryState,
    /** Whether the first sync has come. It stays true offline. */
    val loaded: Boolean,
    val connected: Boolean,
    /** What a hub allowed last, if one has answered. */
    val access: Access?,
    val progress: Progress?,
    /** The own changes that no hub is known to have, or that a hub lost. */
    val waiting: Long,
    val cause: Cause?,
    /** The cause in words. For `forbidden`, it names the key and the rule. */
    val reason: String?,
    /** What the user or the operator can do. */
    val remedy: String?,
)

/** What one update did to one document. Each side has only the members that changed. */
@Serializable
data class EditRow(
    val key: String,
    /** There is none for an insert. */
    val old: JsonObject?,
    /** There is none for a delete. An erased member is null. */
    val new: JsonObject?,
)

/** How one file stands. */
@Serializable
data class FileStatus(
    val keyspace: String,
    val reference: String,
    val state: FileState,
    val obstacle: FileObstacle?,
    /** The obstacle in words, with its remedy. */
    val message: String?,
    val size: Long,
    /** How far the upload or the download is, up to `size`. */
    @SerialName("bytes_done") val bytesDone: Long,
    /** How many hubs are known to have a file that is here. */
    val copies: Long,
    /** Whether the bytes are here. */
    val readable: Boolean,
    val pinned: Boolean,
)

/** Something that is wrong with a replica, or worth knowing. */
@Serializable
data class Finding(
    val code: FindingCode,
    val level: FindingLevel,
    /** A peer, a member or a keyspace. It is empty for this replica as a whole. */
    val subject: String,
    /** What is wrong, for people. It may change. */
    val what: String,
    /** What to do, for people. It may change. */
    val remedy: String,
    /** Of several, this is the first. */
    val keyspace: String?,
    /** The id of the peer's store. */
    val store: String?,
    /** Tells apart the findings of some codes. */
    val cause: String?,
)

/** A role of this device's user. */
@Serializable
data class Grant(
    val keyspace: String,
    val role: String,
    val access: Access,
    /** Whether the role may invite, and change the roles of others. */
    val manages: Boolean,
)

/** A user who has or had a role in a keyspace. */
@Serializable
data class Grantee(
    val user: String,
    /** There is none after a removal. */
    val role: String?,
    /** Begins the user's `writer` in events, conflicts and writes. */
    @SerialName("writes_as") val writesAs: String,
)

/** The users of a keyspace, sorted by name. */
@Serializable
data class Grantees(
    val members: List<Grantee>,
    /** Removed users, and writers without a role. */
    val former: List<Grantee>,
)

/** A new invitation. */
@Serializable
data class Invitation(
    /** Hubs keep only its hash, so they can't show it again. */
    val code: String,
    /** In milliseconds since 1970. */
    @SerialName("expires_ms") val expiresMs: Long,
)

/** Data of one keyspace that no other replica is proven to keep. */
@Serializable
data class LastCopy(
    val keyspace: String,
    val cause: LastCopyCause,
    /** What would be lost, for people. It may change. */
    val reason: String,
    /** What to do, for people. It may change. */
    val remedy: String,
)

/** A node that is connected to the cluster. */
@Serializable
data class NodeInfo(
    /** The id of its store. */
    val store: String,
    /** The name that it has proved, or an empty text. */
    val name: String,
    /** Where peers can dial it, or an empty text. */
    val address: String,
    /** The store of a device's hub. It is empty for a hub. */
    val hub: String,
    /** What it announces, as strings by their names. */
    val tags: JsonObject,
)

/** A change of another node. */
@Serializable
data class NodeEvent(
    val kind: NodeEventKind,
    val node: NodeInfo,
)

/** What a node knows about one peer. */
@Serializable
data class NodePeer(
    val address: String,
    /** The name that the peer has proved, or an empty text. */
    val name: String,
    val connected: Boolean,
    val encrypted: Boolean,
    @SerialName("in_sync") val inSync: Boolean,
    /** How many changes the peer isn't known to have. */
    @SerialName("lacks_changes") val lacksChanges: Long,
    /** Why the last attempt or link ended, or an empty text. */
    @SerialName("last_error") val lastError: String,
)

/** The peers of a node. */
@Serializable
data class NodePeers(
    /** Where peers can dial this node, or an empty text. */
    val address: String,
    val peers: List<NodePeer>,
)

/** An invitation that can still be accepted. */
@Serializable
data class OpenInvitation(
    /** Can revoke the invitation, but not accept it. */
    val id: String,
    val role: String,
    /** The inviting user. There is none for an operator. */
    val maker: String?,
    /** In milliseconds since 1970. */
    @SerialName("expires_ms") val expiresMs: Long,
)

/** The open invitations of a keyspace, sorted by their end. */
@Serializable
data class OpenInvitations(
    val invitations: List<OpenInvitation>,
)

/** Changes of a device that this hub doesn't take. */
@Serializable
data class RefusedWork(
    val device: String,
    val store: String,
    /** There is none if the hub doesn't let the device in at all. */
    val keyspace: String?,
    val cause: Cause,
    val reason: String,
    val remedy: String,
)

/** An update that the judge has refused, and undone. */
@Serializable
data class Rejection(
    /** Dismisses the rejection. */
    val id: String,
    /** A SQLSTATE, or `denied`, `gone`, `changed`, `invalid` or `timeout`. */
    val code: String,
    val reason: String,
    /** When it was rejected, in ISO 8601. */
    val at: String,
    /** Identifies the edit. */
    val key: String,
    /** What the wait for the verdict takes. */
    val version: String,
    /** The name that the writer claims, such as `user:ada`, or an empty text. */
    val by: String,
    val rows: List<EditRow>,
)

/** A user's role after a change. */
@Serializable
data class RoleChange(
    val keyspace: String,
    val user: String,
    /** There is none after a removal. */
    val role: String?,
)

/** Unsent changes that rules forbid, or that waited when the device gave up a keyspace. */
@Serializable
data class SetAside(
    val id: Long,
    val keyspace: String,
    /** When it was set aside. In milliseconds since 1970. */
    val time: Long,
    /** There is none if no hub had refused the changes. */
    val cause: Cause?,
    val reason: String,
    /** The keys that the changes touched, with their values. A removed key has none. */
    val values: JsonObject,
    /** Whether a restore can repeat the changes. Else there are only values. */
    val restorable: Boolean,
    /** Whether some changes were sent, and may still take effect. */
    val uncertain: Boolean,
    /** Whether the changes that were sent have taken effect. */
    val arrived: Boolean,
    /** The references of the files that no hub had. */
    val files: List<String> = emptyList(),
    /** True if this is no unsent work, but what a restored hub has lost. */
    @SerialName("lost_by_hub") val lostByHub: Boolean? = null,
)

/** Something that won't get better unless the user or an operator acts. */
@Serializable
data class SyncProblem(
    val kind: SyncProblemKind,
    /** There is none if it concerns the whole device. */
    val keyspace: String?,
    /** There is none for `files` and `set_aside`. */
    val cause: Cause?,
    /** What is wrong, for people. It may change. */
    val reason: String,
    /** What to do, for people. It may change. */
    val remedy: String,
)

/** What an app shows about all keyspaces of a device. */
@Serializable
data class SyncSummary(
    /** Whether hubs have all changes and files, and nothing is set aside. */
    val safe: Boolean,
    /** Whether the device is connected, and has its hubs' data and its roles. */
    val current: Boolean,
    /** When it was last current, if ever. In milliseconds since 1970. */
    @SerialName("current_at") val currentAt: Long?,
    /** It is empty if nobody must act. */
    val problems: List<SyncProblem>,
)

/** What the deletion of a user does to the user's keyspaces. */
@Serializable
data class UserDeletion(
    /** No other user has a role or changes in these. */
    val deleted: List<String>,
    /** The other users keep these. */
    val left: List<String>,
    /** Other users have roles in these, but none may manage. */
    @SerialName("needs_owner") val needsOwner: List<String>,
)

/** An update of any writer that the judge hasn't answered yet. */
@Serializable
data class WaitingEdit(
    /** Identifies the edit. */
    val key: String,
    /** What the wait for the verdict takes. */
    val version: String,
    /** The name that the writer claims, such as `user:ada`, or an empty text. */
    val by: String,
    val rows: List<EditRow>,
)
