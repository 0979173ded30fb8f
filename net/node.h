// A node connects a replica to other replicas over TCP.
//
// A node is a hub or a device. Each hub connects to every other hub that it learns of (a full mesh), and
// passes on their addresses. So joining one is enough to meet all. A device only connects to two hubs; set
// `NodeOptions::attach` for that. docs/operate/operations.md says which to choose. If hubs hold different
// keyspaces, a device connects to two hubs of each group that it needs; see docs/operate/groups.md.
//
// Each link compares data once per tick and fetches what pushes missed. Ticks also show that a link is alive.
//
// Links are encrypted if `NodeOptions::security` is set; docs/users/security.md explains it. On loopback,
// nothing needs to be set. Any other address needs `security` or `insecure_plaintext`. Without both, a node
// on Linux takes only peers of root, its own user and its group.
//
// Threads: A node runs on its own thread, or on the caller's libuv loop. Any thread may call every function,
// and so may the node's callbacks. If a callback throws, the node logs the exception and goes on.
//
// Lifetime: The node and its replica may move, and end in any order. If the replica ends first, it stops the
// node. Calls on a node that was moved from fail with `closed`, or return nothing.
//
// Time: Only the monotonic clock counts. If the process was stopped or the machine slept, that time doesn't
// count as silence of a peer.
//
// Fork: A node doesn't survive fork(), so start it afterwards. In the child, calls fail with `closed`, and
// the destructor touches nothing. The child keeps the links open until it calls exec or exits.
//
// Signals: A write by libuv can raise SIGPIPE in its thread. The node's own thread blocks signals, so
// handlers run on the application's threads. On the caller's loop, start() blocks SIGPIPE in that thread for
// good. The node installs no handler.
//
// Exit: A node may be a global, or still run in exit(). For that, OpenSSL's cleanup at exit is turned off.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "../crdt/error.h"
#include "../crdt/export.h"
#include "../store/pending.h"
#include "../store/replica.h"
#include "security.h"

struct uv_loop_s;

namespace syncline {

struct NodeTuning;

// What the node knows about one peer.
struct PeerState {
  enum class State {
    dialling,     // The node resolves the name or connects.
    handshaking,  // The connection is open, but the peer's greeting hasn't arrived.
    connected,    // The handshake is complete.
    waiting,      // The node will dial again after a pause, because the last attempt or link failed.
    blocked,      // See Node::block().
    // The peer connected but didn't complete the handshake. Only the last few are kept, to show the reason.
    refused,
  };
  // What the peer is to this node.
  enum class Role {
    hub,          // Both are hubs; or this node is a device, and the peer sends it all changes.
    reserve_hub,  // This node is a device. The peer only brings what the other hub doesn't.
    device,       // The peer is a device, and this node is one of its hubs.
  };
  std::string address;  // What the peer says, else what we dialled. Empty if the peer can't be dialled.
  State state{};
  Role role{};
  bool outbound = false;   // We dialled the peer.
  bool encrypted = false;  // The peer proved that it belongs to the cluster, and the link is encrypted.
  std::string name;        // The name in the peer's certificate. Empty if it has none.
  std::string last_error;  // Why the last attempt or link ended. Empty if none did.
  // When the peer was last found in sync, on the monotonic clock of Replica::now(). -1 if it never was.
  std::chrono::milliseconds last_synced{-1};
  // Both sides had equal data at the last comparison, and neither is known to have changed since.
  bool in_sync = false;
  // How many changes on this replica's disk the peer isn't known to have, and when the oldest was made.
  PeerLag lag;
  std::size_t write_queue_bytes = 0;  // Waiting for the peer to read.
  SessionMetrics traffic;             // Of the current link.
  std::string store;  // The id of the peer's store, as Replica::member_id() returns it. Empty without a link.
  // The peer's copies of the keyspaces that the caller of Node::peers() named, if the peer has them.
  std::map<std::string, PeerCopy> copies;
  // What a hub holds, as it has announced or another hub has said. Nothing for a hub that announces nothing.
  HeldPrefixes prefixes{};
  bool by_websocket = false;          // The peer is a device on a WebSocket of this daemon.
  LinkFault fault = LinkFault::none;  // The kind of `last_error`.
  // See NodeOptions::ephemeral. In a cluster with such hubs, an address that hasn't answered yet counts, too.
  bool ephemeral = false;
};

// What a node announces about itself, as values by their names; see Node::set_tags().
using NodeTags = std::map<std::string, std::string>;

// A node that is connected to the cluster.
struct NodeInfo {
  std::string store;    // The id of its store, as Replica::member_id() returns it there.
  std::string name;     // The name in its certificate. Empty if it has none.
  std::string address;  // Where it can be dialled. Empty if it can't.
  std::string hub;      // For a device: the store of the hub that sends it all changes. Empty for a hub.
  // Since when it has been connected there, on the monotonic clock of Replica::now().
  std::chrono::milliseconds since{0};
  NodeTags tags{};  // Empty until they arrive, which may be a moment after the node has appeared.

  bool is_hub() const { return hub.empty(); }
};

struct NodeEvent {
  enum class Kind {
    appeared,      // The node is connected to the cluster.
    moved,         // The device gets all changes from another hub than before.
    left,          // The node said goodbye, or its last link closed four to five ticks ago, or timed out.
    tags_changed,  // The node has other tags than in its last event.
  };
  Kind kind{};
  NodeInfo node;
};

// ---- metrics; docs/operate/metrics.md explains them ----

struct LinkMetrics {
  std::size_t hubs = 0;         // Connected now. This also counts the hubs of a device.
  std::size_t devices = 0;      // Connected now.
  std::size_t handshakes = 0;   // Links whose peer hasn't greeted yet.
  std::size_t out_of_sync = 0;  // Connected peers that don't have equal data now.
  // Of the connected peer that is furthest behind; see PeerState::lag.
  std::uint64_t changes_behind = 0;
  std::chrono::milliseconds time_behind{0};
  std::size_t write_queue_bytes = 0;  // Waiting for all peers together.
  std::uint64_t lost = 0;             // Links to connected peers that broke.
  // Links that ended because of the peer before the node accepted it. Most are strangers, or peers with
  // another secret or cluster.
  std::uint64_t refused = 0;
};

struct RosterMetrics {
  std::size_t nodes = 0;      // In Node::nodes().
  std::uint64_t ignored = 0;  // Left out there, because 65,536 nodes were listed already.
};

// Counts the addresses that a node knows.
struct AddressMetrics {
  std::size_t known = 0;        // All, including those in NodeOptions::join.
  std::size_t kept = 0;         // Those at which a node of this cluster was met. They survive a restart.
  std::uint64_t forgotten = 0;  // Dropped, because no node was met there.
  // Given up for lack of room although a node was met there. See NodeOptions::peers_max.
  std::uint64_t displaced = 0;
};

// The counts of a node and its replica.
struct NodeMetrics {
  LinkMetrics links;
  RosterMetrics roster;
  AddressMetrics addresses;
  SessionMetrics traffic;  // The sum over all links so far, including closed ones.
  EngineMetrics engine;
  FileHealth store;
};

struct NodeOptions {
  // The name of the cluster, in 1 to 255 bytes. Required. Peers compare it first in each handshake, and the
  // replica belongs to this cluster from then on.
  std::string cluster{};
  // Where to listen: a number or localhost, such as "127.0.0.1:0", "[::1]:7946" or "localhost:0". With port
  // 0, the system chooses a port. If this is empty, the node only dials.
  std::string listen{};
  // The address that peers should dial. If this is empty, they get the listening address. If that is 0.0.0.0
  // or [::], they use the host from which we connected, and our port.
  std::string advertise{};
  // Addresses to dial. The node never gives them up. A name stands for all its records, and is resolved
  // again every 30 ticks.
  std::vector<std::string> join{};
  // Addresses of hubs, instead of `listen`, `advertise` and `join`. Makes this node a device: it connects to
  // two hubs, chosen at random from these and those that they name. If one is lost, it connects to another.
  // If hubs hold different keyspaces, it does so for each group that it needs. A name stands for all its
  // records.
  //
  // If all are URLs of daemons, such as "wss://hub.example", the device connects by WebSocket, and only to
  // these. It checks their certificates against Security::authority, or else against the system's
  // authorities.
  std::vector<std::string> attach{};
  std::vector<std::string> keyspaces{};  // The keyspaces to sync. Empty means all.
  // Encrypts all links, also on this machine. Peers without it are refused.
  Security security{};
  // Allows unencrypted connections with other machines. The node then logs a warning. `security` needs no
  // such switch.
  bool insecure_plaintext = false;

  // The time between comparisons. Each link varies it by up to a fifth. See also `idle_interval`.
  std::chrono::milliseconds tick_interval{1'000};
  // Closes a link after so long without a byte from the peer, or without the peer reading. At least two
  // ticks. If two ticks take longer than this default, the default is 15 s.
  std::chrono::milliseconds dead_after{10'000};
  // For each of: connecting to one address, and a caller's first step. Each round trip of the handshake may
  // take twice as long.
  std::chrono::milliseconds handshake_timeout{5'000};
  std::chrono::milliseconds backoff_min{100};     // The pause after a first failure. It doubles...
  std::chrono::milliseconds backoff_max{15'000};  // ...up to this.

  std::size_t devices_max = 20'000;  // Limits the connected devices.
  // If all devices with one name send more than this and a policy limits them, the node reads more slowly.
  std::size_t device_bytes_per_second = 1024 * 1024;
  std::size_t device_changes_per_second = 100;
  // Limits the connected hubs, and also the addresses in memory. Nodes that are away may take up three
  // quarters of the addresses. Beyond that, the node gives up the address that it met longest ago. The limit
  // applies once more to the hubs of this node's own groups, so that other hubs never crowd them out.
  std::size_t peers_max = 256;
  // Incoming links before their handshake is complete. One host gets half of them.
  std::size_t handshakes_max = 128;

  // The node sets `cluster`, `keyspaces`, `tick_interval` and `attached` itself.
  SessionOptions session{};
  // Called when a peer has connected, and when a connected peer was lost. Runs on ReplicaOptions::executor,
  // or else on the node's thread, where all links wait for it.
  std::function<void(const PeerState&)> on_peer{};
  // Called like on_peer when another node appears, moves, changes its tags or leaves; see Node::nodes().
  std::function<void(const NodeEvent&)> on_node{};
  // A device learns of all nodes, like a hub. That costs some traffic whenever a node comes or goes. Hubs
  // don't tell the device of a user.
  bool watch_nodes = false;
  // Runs the node on this loop, whose thread must call start(). Null gives the node its own thread. Keep
  // the loop until uv_loop_close() succeeds, as with any handle of libuv.
  uv_loop_s* loop = nullptr;
  // An HTTP proxy through which the URLs in `attach` are reached, as "http://[USER:PASSWORD@]HOST:PORT". The
  // node reads no proxy from the environment.
  std::string proxy{};
  // The slowest link. Buffers hide that a slow peer reads, so `dead_after` spares a peer that still sends
  // until it could have read all at this rate. With 0, only `dead_after` counts.
  std::size_t read_bytes_per_second_min = 500;
  // On a device: the time between comparisons while nothing changes, in whole seconds. Changes still travel
  // at once, and `dead_after` counts from the first message that needs an answer. 50 s suit most proxies.
  //
  // With 0, it is `tick_interval`. A device's `tick_interval` that is too long for the default of
  // `dead_after` only sets this.
  std::chrono::milliseconds idle_interval{0};

  // The next two functions concern only the URLs in `attach`. They run on the node's thread, where all links
  // wait for them. If one fails or throws, the node shows that in PeerState::last_error, and dials again
  // later.
  //
  // Decides whether to trust the certificates of a wss:// hub, instead of Security::authority and the
  // system's authorities. `chain_pem` has all that the hub sent, its own first. The node has only checked
  // that this one names `host`, and that the hub has its key. So check the signatures and the dates.
  std::function<Result<void>(std::string_view host, std::string_view chain_pem)> check_hub{};
  // Returns the proxy for one dial of `url`, written like `proxy`, or an empty text to dial directly. Set
  // only one of the two.
  std::function<Result<std::string>(std::string_view url)> choose_proxy{};

  // Says that this replica ends with its process, like an instance of a service; see
  // docs/operate/instances.md. Each stop then leaves, and peers forget the node after a kill. It can be
  // neither a member nor a voter. Once its stop has begun, updates fail with `no_peer` until it has a new
  // node.
  bool ephemeral = false;
  // How long an ephemeral hub may be away before this node forgets it. Among such hubs, expired sessions are
  // erased this much later, so choose more than the longest partition. Give all hubs the same value.
  std::chrono::milliseconds forget_after = std::chrono::hours(1);
  // On a device: lets its hubs gather changes and acknowledgements for this long, and send them together.
  // That trades delay for processor time; see docs/operate/instances.md. At most `tick_interval`.
  //
  // The device's own changes leave at once, and so does the first change after a pause. A hub holds nothing
  // back while either side waits for sync, confirms, reads fresh data or stops.
  std::chrono::milliseconds push_interval{0};
  // How long a new hub looks for its cluster's data, before it begins an empty cluster and becomes ready.
  // Meanwhile, it resolves `join` again at each tick, and takes the data of devices. With `never`, it waits
  // for data or for Node::bootstrap(). Choose at least 30 s more than the devices' `idle_interval`. See
  // docs/operate/bootstrap.md. A device begins no cluster.
  //
  // The default is `never` for a hub with a file and with `security` or `insecure_plaintext`, unless it is
  // ephemeral. Any other hub begins as soon as each address in `join` has answered that it is new, too.
  //
  // With this option, also by default, reads and updates fail with `no_peer` until the hub is ready. A store
  // that took writes before its node started is exempt, and so is a device that isn't ephemeral.
  std::optional<std::chrono::milliseconds> bootstrap_after{};
  static constexpr std::chrono::milliseconds never = std::chrono::milliseconds::max();
  // Limits each lookup of a name. The default outlasts the C library's two rounds over three name servers.
  std::chrono::milliseconds resolve_timeout{35'000};
  // On a device: the longest time between two looks for a better hub. So hubs that were added or
  // restarted get their share of the devices. The old link stays until the new hub has caught up. Ten times
  // `idle_interval` counts instead, if that is longer. With 0, the device stays with hubs that serve it.
  std::chrono::milliseconds rebalance_interval{120'000};
  NodeTags tags{};  // The node's first tags. start() checks them like Node::set_tags().
  // Lets a new instance write under the id of one that has stopped, so that counters and versions don't grow
  // with each deployment; see docs/operate/writer-ids.md. Set it on the instances and on their hubs. Only an
  // ephemeral replica or one in memory takes an id, and only if it first writes when it is ready.
  //
  // Leave it off where running processes are cloned or rolled back. A clone could give an id twice, which
  // loses data.
  bool reuse_ids = false;
  std::shared_ptr<const NodeTuning> tuning{};  // Only the library and its tests can make one.
};

struct LeaveOptions {
  // Leaves although data or a majority is lost with this replica. The log then names what is lost.
  bool force = false;
};

class SYNCLINE_EXPORT Node {
 public:
  // Starts a node for `replica`. Doesn't wait for any peer.
  //
  // Fails with `invalid_argument` for wrong options and files of `security`, `network` if it can't listen on
  // the address, and `wrong_cluster` if the replica belongs to another cluster. Also fails with `closed`.
  // A new replica that would have waited for its cluster's data then isn't ready.
  static Result<Node> start(Replica& replica, NodeOptions options);
  Node(Node&&) noexcept;
  // Stops the node that this object held before.
  Node& operator=(Node&&) noexcept;
  // Calls stop().
  ~Node();
  // Stops the node, and waits for a callback on another thread. No callback begins afterwards. So don't hold
  // a lock that a callback takes, such as that of another replica.
  //
  // A node on its own thread first waits up to a second until a linked hub has this replica's writes. Then it
  // delivers the frames that are ready, for up to a second, and closes all links. On the caller's loop,
  // stop() returns at once and no longer uses the replica. The loop then delivers the queued frames and
  // closes the sockets, unless the caller has closed all its handles.
  //
  // In a callback on the node's thread, and inside an update, the node does this after that function has
  // returned. If another thread stops a node on the caller's loop, the loop does it in its next round.
  //
  // A replica that is in memory or ephemeral logs an error if its linked hubs lack some of its data, or if it
  // is a device with unsent changes. Without ReplicaOptions::log, it prints that error to stderr.
  void stop();
  // Like stop(), but returns that error instead of logging it. The node has stopped even then, and the
  // replica still has its data for a backup or a new node.
  Result<void> checked_stop();
  // Like stop(), but says goodbye for good. So the others take this node off their lists at once and forget
  // its address, unless it is in their NodeOptions::join. Otherwise, they expect it back, and dial it for
  // ever. A replica in memory also ends its membership. The call can't fail, so it is like leave_within()
  // with a second and LeaveOptions::force.
  void leave();
  // Like stop(), but waits up to `timeout`, also for a link. Succeeds if a hub has this replica's writes. A
  // replica in memory also fails if its linked hubs lack other data that it has. An ephemeral node needs the
  // proof of leave_within().
  //
  // Meanwhile, the node dials without its usual pauses. The last ephemeral hub waits for a successor if it
  // joins a name or has `bootstrap_after`.
  //
  // Fails with `timeout`, with `no_peer` if no fit hub holds a keyspace, and with `denied` if the hubs refuse
  // changes. The node has stopped even then, and the replica still has the changes for a new node. Fails with
  // `closed` if it had stopped before. Inside an update, it fails with `invalid_argument`, and stops nothing.
  //
  // The node's thread can't wait, and takes what the hubs said last. On the caller's loop, call this when
  // wait_until_synced_async() or Replica::last_copies() in Replica::in_background() has ended.
  Result<void> stop_within(std::chrono::milliseconds timeout);
  // Like stop_within(), but says goodbye for good if other hubs keep all that this replica has; see
  // Replica::last_copies(). A hub waits for each linked hub that answers. Also fails with `denied` if work is
  // set aside, and with `invalid_argument` if the voters or the members would lose their majority. After a
  // failure, the node has only stopped, and its peers expect it back.
  Result<void> leave_within(std::chrono::milliseconds timeout);
  Result<void> leave_with(std::chrono::milliseconds timeout, LeaveOptions options);

  // Returns the port on which the node listens, or 0 if it doesn't.
  std::uint16_t port() const;
  // Returns the "host:port" that peers should dial, or nothing if they can't.
  std::string address() const;

  // Waits until the replica has its cluster's data, so that Replica::check_ready() succeeds. Fails with
  // `timeout`, which says what is missing and what to do. Fails with `closed` if the node stops, with
  // `invalid_argument` on the node's own thread, and like check_ready() if the store is at fault.
  Result<void> wait_until_ready(std::chrono::milliseconds timeout);
  // Like wait_until_ready(), but returns at once and gives the result to `done`. Works on every thread.
  PendingCall wait_until_ready_async(std::chrono::milliseconds timeout, Completion<void> done);
  // Lets this new hub begin a cluster now, so that it and the new hubs around it become ready. Call it only
  // if no data exists anywhere. Returns false, and changes nothing, if the hub has its cluster's data or is
  // receiving it. Fails with `invalid_argument` on a device, and with `closed` after stop().
  Result<bool> bootstrap();

  // Adds an address to dial, like `NodeOptions::join`. Fails with `invalid_argument` for a malformed address,
  // and with `closed` after stop().
  Result<void> join(std::string address);
  // Forgets the address of a machine that won't come back, also in the replica's file. Doesn't close a link
  // to it. If this node is a hub, all hubs forget the address. Those with it in NodeOptions::join may go on
  // dialling it, but don't miss it. A hub that the policy limits forgets by itself. Fails like join().
  Result<void> forget(std::string_view address);
  // Reads the files of `NodeOptions::security` again. Links whose secret, authority or token is gone end,
  // and so do those of devices whose access changed. The others live on. Fails with `invalid_argument` if the
  // node has no `security` or can't use a file, and if the node would have another name; nothing changes
  // then. Fails with `closed` after stop().
  Result<void> reload();
  // Gives a user's device a new token. Open links renew their login with it, and hubs that refused the old
  // one are dialled at once. Doesn't wait for them; PeerState::last_error shows a refusal.
  //
  // Fails with `invalid_argument` if the node has no Security::user or JWT, and if the token is malformed or
  // a JWT of another user. Fails with `closed` after stop().
  Result<void> log_in(std::string token);
  // Returns what is suspicious about the files of `NodeOptions::security` that are in use, such as a line of
  // the policy with quotes. Each sentence names its file. The log has them, too.
  std::vector<std::string> file_warnings() const;
  // Asks Security::access again about all devices and keyspaces. Links of devices whose access changed end,
  // and begin again with the new access.
  void check_access();
  // Removes what a device or hub of this name wrote in a keyspace, on all replicas, by ordinary changes. Call
  // it after the policy no longer lets the name write. Returns how many values were removed.
  //
  // What the name removed or overwrote doesn't come back. Rights of a BoundedCounter stay. Fails like
  // Keyspace::update(); then some values may be removed already. O(leaves of the keyspace).
  Result<std::size_t> erase_by(std::string_view name, std::string_view keyspace);
  // Lets this hub take back changes of others from devices that may only write. Use it after hubs have lost
  // changes that devices had seen; see docs/operate/recovery.md. `names` and `keyspace` are each a name, or
  // the beginning of names followed by '*'. Each such device may once bring all that it has in each such
  // keyspace, if it is connected at some time within `duration`. It could forge any data then, so name only
  // devices that you trust.
  //
  // Returns at once. The node logs a line for each device, and forgets the call when it stops. Fails with
  // `invalid_argument` on a device, on a hub without `security` or a login, and for a keyspace that isn't
  // here or isn't an ordinary one. Fails with `closed` after stop().
  Result<void> adopt(std::string names, std::string keyspace,
                     std::chrono::milliseconds duration = std::chrono::hours(1));
  // Returns all links, and all addresses without a link. Fills PeerState::copies for `keyspaces`, for all
  // hubs and the first `devices` devices. O(peers + copies).
  std::vector<PeerState> peers(const std::vector<std::string>& keyspaces = {}, std::size_t devices = 0) const;
  // Returns the nodes that are connected to the cluster now, with this one. A hub sees all hubs to which it
  // has a link, and their devices. A device sees itself and its hubs, unless NodeOptions::watch_nodes is set.
  // O(nodes).
  std::vector<NodeInfo> nodes() const;
  // Calls `on_event` like NodeOptions::on_node, until the subscription ends or the node stops. To miss no
  // change, call nodes() afterwards. Fails with `closed` after stop().
  Result<Subscription> watch(std::function<void(const NodeEvent&)> on_event);
  // Replaces the tags of this node, such as its zone and the address of its service. Other nodes show them in
  // nodes() within two ticks, and may skip tags that were replaced meanwhile. Tags are never stored. A user's
  // device neither has nor sees any. See docs/operate/tags.md.
  //
  // A node may have 16 tags, with 512 bytes for all names and values together. Both are printable ASCII, and
  // a name is one word without '='. Fails with `limit` for more, with `invalid_argument` for other
  // characters, with `denied` on a user's device, and with `closed` after stop(). The node then keeps its
  // tags.
  Result<void> set_tags(const NodeTags& tags);
  // Returns whether this device is about to connect to a group of hubs that it needs and has no link to. A
  // group whose hubs have all failed to answer doesn't count; peers() has their errors.
  bool is_attaching() const;
  // Waits until each connected peer has what this replica had at the call, and this replica has what the peer
  // had at its first answer. Later writes don't delay it. It needs at least one peer, and a new replica needs
  // its cluster's data. Each own change and each unsent file must reach a peer, also in a keyspace that the
  // peers lack or deny. docs/operate/health.md has the details.
  //
  // Fails with `timeout`, which names the peer, the keyspace and the cause. Fails with `denied` if the hubs
  // deny a keyspace with own changes or refuse a file, or if work is set aside meanwhile. The hubs' data has
  // arrived then. Fails with `closed` if the node stops, with `storage` if the store is gone, and with
  // `invalid_argument` on the node's own thread.
  //
  // A call right after a timeout on the same thread takes the answers that the peers have given since that
  // call. Any other call without time only looks at the last answers.
  Result<void> wait_until_synced(std::chrono::milliseconds timeout);
  Result<void> wait_until_synced_with(std::chrono::milliseconds timeout, SyncOptions options);
  // Like wait_until_synced(), but returns at once and gives the result to `done`. Works on every thread.
  PendingCall wait_until_synced_async(std::chrono::milliseconds timeout, Completion<void> done);
  PendingCall wait_until_synced_async(std::chrono::milliseconds timeout, SyncOptions options,
                                      Completion<void> done);
  // Compares with all peers now instead of at the next tick.
  void sync_now();
  // Tells a device that its links may be dead, because the network has changed. It probes them, and dials its
  // hubs again meanwhile. The node also notices sleep and new local addresses itself, within five seconds.
  void reconnect();
  // Closes all links. Until resume(), the node dials nobody and refuses incoming links. Writing goes on.
  void pause();
  void resume();
  // Simulates a cut cable, for demonstrations and tests. Closes the links to peers with these addresses, and
  // refuses new ones. Replaces the previous list; an empty list lifts the block. Ignores malformed addresses.
  void block(std::vector<std::string> addresses);
  // Runs `work` on the node's thread, also with an executor. If the node stops first, it drops the work; this
  // also applies to the calls above.
  void post(std::function<void()> work);

  // Returns the metrics of the node and its replica. O(links), and O(changes) for what peers lack.
  NodeMetrics metrics() const;

 private:
  friend struct Entrance;
  struct Impl;
  explicit Node(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace syncline
