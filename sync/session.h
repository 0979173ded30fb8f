// One conversation between this replica and a peer, which brings both to the same state.
//
// A Session decides what to send and when, but does no I/O, reads no clock and starts no thread. Equal inputs
// give equal outputs. Pass events in with `handle_*()`, then call poll_frame(), poll_event() and the engine's
// `poll_*()` until they return nothing.
//
// The transport must deliver all frames in order, or drop the connection. A new session then continues where
// the last one stopped.
//
// wire/README.md describes the messages. Internal to the library. Not thread-safe: use a session and its
// Engine under one lock.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "crdt/error.h"
#include "crdt/export.h"
#include "crdt/version.h"
#include "sync/access_rules.h"
#include "sync/attachments/file_peer.h"
#include "sync/count_talk.h"
#include "sync/engine.h"
#include "sync/link_pace.h"
#include "sync/peer_gap.h"
#include "sync/reports.h"
#include "sync/time.h"
#include "sync/tuning.h"
#include "wire/codec.h"

namespace syncline {

class HealthExchange;
class IdExchange;
class RelayLink;

// What the silence of a peer means.
enum class Pace : std::uint8_t {
  steady,  // The peer ticks all the time, so a long silence means that the link is dead.
  busy,    // Like `steady`, but only the silence since the link was last quiet counts.
  quiet,   // The peer owes nothing. The session's next tick makes the link busy.
};

// The peer has greeted this replica. Its id and address are the peer's own claim.
struct PeerGreeted {
  std::array<std::uint8_t, 16> node;
  std::string address;
  bool attached;           // It is a device, and takes this replica for one of its hubs.
  bool ephemeral = false;  // It ends with its process.
};
// The peer sent addresses of other nodes.
struct PeersLearned {
  std::vector<std::string> addresses;
  HeldPrefixes prefixes{};  // What each of these nodes holds, as far as this replica may know it.
};
// Both sides have equal versions of a keyspace. `equal` says whether their states are equal, too.
struct KeyspaceCompared {
  std::string keyspace;
  bool equal;
};
// This replica has all that the peer had in a keyspace. Answers Session::adopt().
struct PeerAdopted {
  std::string keyspace;
  bool took_pass;  // If false, the peer had nothing new.
};
// The peer's node leaves the cluster for good. The conversation ends.
struct PeerLeft {};
// The peer has ended the conversation for another reason. handle_frame() fails as `closed`, with its text.
struct PeerClosed {
  std::uint16_t code = 0;  // The peer's Errc. A later release may send one that this release lacks.
};
// Returns the changes of a keyspace that are on disk and that `version` lacks.
SYNCLINE_EXPORT PeerLag lag_behind(const KeyspaceState& keyspace, const Version& version);
// What a peer has sent in some period.
struct Arrivals {
  bool any = false;           // Bytes came, or the link is quiet.
  std::uint64_t changes = 0;  // Changes in pushes.
  bool stood_in = false;      // The peer is a reserve hub, and brought changes that the active hub didn't.
};
// What a peer's frames have brought.
struct Arrived {
  bool has_changes = false;           // The engine has applied changes of peers.
  bool has_pass = false;              // It has merged a pass.
  bool has_equal_tick = false;        // A tick has shown equal data.
  bool has_only_equal_ticks = false;  // There was no other frame.
  bool answers_probe = false;
};
// What a peer has found when it read its stored copy of a keyspace again.
enum class Reread : std::uint8_t {
  unsupported,  // The peer is a device, has no file, or doesn't serve rereads to this replica.
  awaited,
  sound,    // The data fits its digest.
  damaged,  // It doesn't, or it can't be read.
};
// A keyspace that this replica must read again for the peer.
struct OwedReread {
  std::string keyspace;
  bool is_new = false;  // What was read before doesn't count.
};
// A Feed says which changes the peer wants, and a NodeList which nodes it sees.
using SessionEvent = std::variant<PeerGreeted, PeersLearned, KeyspaceCompared, PeerAdopted, Feed, NodeList,
                                  PeerLeft, PeerClosed>;

class SYNCLINE_EXPORT Session {
 public:
  // Starts a conversation for `engine`, which must outlive the session.
  Session(Engine& engine, SessionSetup options, Time now);
  ~Session();
  // After a move, only assign to the old session or destroy it.
  Session(Session&&) noexcept;
  Session& operator=(Session&&) noexcept;

  // Takes one frame from the peer. On error, send what poll_frame() still returns, because it tells the peer
  // the reason. Then close the connection and drop the session. The engine stays valid; it keeps changes that
  // it applied before the error.
  [[nodiscard]] Result<void> handle_frame(Time now, std::string_view frame);

  // Notes that bytes have arrived from the peer, which may not complete a frame yet. Call it before
  // handle_frame(). Without it, another link may take over a pass whose frames take longer than
  // `pass_timeout`.
  void handle_arrival(Time now, std::size_t bytes);

  // Returns what has arrived since the last handle_arrival() or handle_timeout() began. Call it before any
  // other session works.
  Arrived arrived() const;
  // Returns how many frames the peer has sent. While that grows, the peer is alive.
  std::uint64_t frames_heard() const;

  // Does what is due at `now`. Calling it early or late is harmless.
  void handle_timeout(Time now);

  // Returns the next frame to send, or nothing. Call it after every event, including changes in the engine.
  // Call it only while the transport has room: frames are made on demand, so they don't queue up here.
  [[nodiscard]] std::optional<std::string> poll_frame(Time now);

  // Returns when handle_timeout() is due next, in monotonic time.
  [[nodiscard]] std::chrono::milliseconds poll_deadline() const;

  // Returns the next event, or nothing.
  [[nodiscard]] std::optional<SessionEvent> poll_event();

  // Returns the caller's mistake that has ended the session: a message didn't fit SessionSetup::limits, or
  // limit_peer() or name_peer() came too late. handle_frame() fails with it, too.
  [[nodiscard]] std::optional<Error> mistake() const;

  // Limits what the peer may do. Call it before the peer's greeting arrives. Without it, the peer may do
  // everything. If the rules change later, end the session; the next one begins with the new rules. Has no
  // effect on an inner link.
  void limit_peer(AccessRules rules);
  // Notes the name that the peer has proved, which its presence gets (Keyspace::set_presence()). Call it
  // before the peer's greeting arrives. A peer whose name has more than 512 bytes shows no presence.
  void name_peer(std::string name);
  // Returns keyspaces for which the application must say what the peer may do; see AccessRules::answered().
  // Until set_access(), the peer doesn't learn of them. A name may come twice.
  std::vector<std::string> take_questions();
  void set_access(std::string_view keyspace, Access access, Time now);
  // Takes one pass from a peer that may only write in this keyspace, with all that others wrote there. A
  // PeerAdopted event reports the end. Does nothing if the peer has another access, or hasn't greeted yet.
  void adopt(std::string_view keyspace, Time now);
  // Opens a keyspace, serves it on this inner link, and returns the loan for the front. Commit the next
  // record before the loan leaves (I4). Fails as `invalid_argument` on another link or for a system keyspace,
  // as `limit` for a slot from Loan::slots_max on, and as `closed` after the session's end.
  Result<Loan> lend(std::string_view keyspace);
  // Returns whether this inner link has ended, because its slot has a newer one or lent actors were retired.
  bool has_lost_slot() const;
  // Chooses which changes are pushed on this link from now on. Call it after the peer has greeted this
  // replica.
  void choose_feed(Feed::Kind kind);
  // Returns what the peer has sent since the last call.
  Arrivals take_arrivals();
  // Returns whether this replica is a device with a name, and the peer is a hub that doesn't serve it. Either
  // both share no keyspace, or the hub doesn't accept a change that no hub has. O(keyspaces + actors).
  bool is_refused() const;
  // Returns why this replica, a hub, doesn't take the changes that the peer has in a keyspace. Returns
  // nothing if it takes them, or if the peer has none.
  std::optional<Obstacle> refuses(std::string_view keyspace) const;
  // Returns all keyspaces for which refuses() has an answer, sorted.
  std::vector<RefusedWork> refused_work() const;
  // Returns whether the peer follows another order of this agreed keyspace, because it was founded twice.
  bool has_rival_order(std::string_view keyspace) const;
  // Sends the peer addresses of other nodes.
  void send_addresses(std::vector<std::string> addresses);
  // Like send_addresses(), for hubs that hold these prefixes. Leaves out those under which the peer may read
  // nothing. `prefixes` must be within held_prefixes_max and held_prefix_bytes_max.
  void send_group(std::vector<std::string> addresses, const std::vector<std::string>& prefixes);
  // Sends the peer which nodes are connected.
  void send_node_list(const NodeList& list);
  // Tells the peer that this node leaves the cluster for good, and ends the conversation. Send the frames
  // that poll_frame() still returns.
  void leave();
  // Compares all keyspaces with the peer now, instead of at the next tick.
  void tick_now(Time now);
  // Asks the peer whether it is still there, and has equal data. Returns false, and does nothing, unless
  // `number` is greater than all before.
  bool probe(std::uint64_t number);
  // Returns the number of the last probe after which the peer was found equal, or 0.
  std::uint64_t confirmed_probe() const;
  // Like probe(), with a number that is greater than all before. Returns that number.
  std::uint64_t begin_probe();
  // Returns the last probe that the peer has answered, whether or not both sides were equal.
  std::uint64_t answered_probe() const;
  // Returns the pace, which may change with each call that takes a time.
  Pace pace() const;
  // Sets the number by which Engine::audiences() names this session.
  void set_tag(std::uint64_t tag);

  // Asks the peer for a change that only the peer can make to an object. `leaf` is the object's leaf key with
  // an empty element. `request` has at most 64 bytes, which the object's type defines. The peer's engine
  // reports it as an `Asked` event.
  //
  // The request may get lost without notice. A newer request about the same object replaces one that wasn't
  // sent yet. If this replica has no actor in the keyspace, it gets one.
  //
  // Returns false if the peer doesn't share the keyspace, the request is too long, or 64 others are waiting.
  bool ask(std::string_view keyspace, std::string_view leaf, std::string_view request);

  // Asks the peer which version of a keyspace it has on disk, after everything that was pushed before.
  // Returns the number of the question for answer(), or nothing if the peer doesn't share the keyspace.
  std::optional<std::uint64_t> ask_version(std::string_view keyspace);
  // Returns what the peer had on disk when it answered this question, or later. Returns nothing until then,
  // if the peer may not speak for the keyspace, and while the peer is in doubt (sync/doubts.h).
  std::optional<Version> answer(std::string_view keyspace, std::uint64_t question) const;
  // Like answer(), but also returns the version of a peer that may lack what it once acknowledged.
  std::optional<Version> answer_even_in_doubt(std::string_view keyspace, std::uint64_t question) const;
  // Answers the peer's last question again if the answer was in doubt. Call it when that doubt has ended.
  void answer_again(std::string_view keyspace);
  // Asks the peer to read its stored copy of a shared keyspace again. Returns false, and sends nothing, while
  // a question is open, if `sound` came at `since` or later, and within a second after `damaged`.
  bool ask_reread(std::string_view keyspace, std::chrono::milliseconds since, Time now);
  // Returns the peer's answer to ask_reread(). `damaged` stays until the next answer.
  Reread reread(std::string_view keyspace) const;
  // Returns whether the peer answers ask_reread().
  bool peer_rereads() const;
  // Returns whether the peer waits for answer_reread().
  bool owes_reread() const;
  // Returns the peer's oldest open question, which the next answer_reread() ends.
  std::optional<OwedReread> next_reread();
  void answer_reread(bool is_sound);
  // Returns whether the peer has listed a keyspace of this name.
  bool peer_lists(std::string_view keyspace) const;
  // Returns 0 until the peer's first list has arrived. Then it grows whenever this replica opens or drops a
  // keyspace, and whenever the peer's list changes.
  std::uint64_t lists_revision() const;
  // Returns whether the peer has greeted this replica, and neither says that it is a device nor has the
  // rights of one.
  bool is_to_hub() const;
  // Returns whether the peer says that it is a device, and that this replica is one of its hubs.
  bool is_attached() const;
  // Returns Hello::ephemeral of the peer.
  bool is_to_ephemeral() const;
  // Returns whether the peer is a hub that has sent its first list, and doesn't await its own first sync.
  bool peer_vouches() const;
  // Returns the peer's DeliveryTracker::joining().
  std::uint8_t peer_joining() const;
  // Returns whether the peer lacks a keyspace that was only just listed here, and may be about to open it.
  bool may_soon_share(std::string_view keyspace) const;
  // Returns null unless both ends may exchange what SessionSetup::tells_health names. Internal.
  HealthExchange* health() const;
  // Returns the prefixes that the peer announced with its first list, if it is a hub.
  HeldPrefixes peer_prefixes() const;
  // Returns whether one of peer_prefixes() covers this name.
  bool peer_holds(std::string_view keyspace) const;
  // Returns whether the peer has announced prefixes, and none covers this name.
  bool peer_excludes(std::string_view keyspace) const;
  // Returns Hello::guards_drops of the peer.
  bool peer_guards_drops() const;
  // Returns whether the peer has asked what this replica has on disk, and wasn't answered yet.
  bool must_answer() const;
  // Returns by how much Engine::news() has grown since the last call, only because the peer, a hub, pushed an
  // app's changes. Such news concerns no session unless it follows_third_hubs().
  std::uint64_t take_news_for_relays();
  bool follows_third_hubs() const;
  // Returns whether the peer waits for the answer to a request about grants.
  bool owes_grant_answer() const;
  // Replaces the rules of limit_peer() by ones that differ only in the entries of their roles. Tells the
  // peer, and lists each keyspace anew in which its rights have changed. Returns these keyspaces. The others
  // go on.
  std::vector<std::string> change_roles(AccessRules rules, Time now);
  // Returns whether this replica is a device, and the peer is a hub to which it pushes its changes.
  bool is_to_active_hub() const;
  // Asks the peer to wait for members or hubs, and returns the number of the question in counts(). Returns
  // nothing unless the peer may speak for the keyspace and knows this kind of question. Also returns nothing
  // while too many questions wait.
  std::optional<std::uint64_t> ask_count(std::string_view keyspace, const AskCount& question);
  // Returns the questions about members that both sides have asked, with their answers.
  CountTalk& counts();

  // Sends a proposal before all that isn't queued yet. Returns false, and sends nothing, if the peer can't
  // use it or the link is busy.
  bool send_proposal(const EarlyVote& proposal);
  // Returns the peer's last proposal once.
  std::optional<EarlyVote> take_proposal();

  // Returns nothing without SessionSetup::files, and until the peer's first list has arrived.
  std::optional<FilePeer> file_peer() const;
  FileRight file_right(std::string_view keyspace) const;
  // Returns how often a keyspace has become shared on this link.
  std::uint32_t shared_count() const;
  // Returns the keyspace for a number below shared_count(), or an empty name if it was withdrawn.
  std::string_view shared_name(std::uint32_t number) const;
  // Returns the peer's last message about a file once. Call it after each frame.
  std::optional<FileMessage> take_file_message();
  // Queues a message for poll_frame(). The peer must have FilePeer::reads_files.
  void send_file(const FileMessage& message);

  // Returns whether the peer has greeted this replica and the session is still usable.
  bool established() const;
  // Returns whether all keyspaces that both sides serve were equal at the last comparison, and neither side
  // is known to have changed since. Keyspaces that only the peer has don't count: see offered().
  //
  // Returns false while the peer doesn't know of a keyspace that was opened here. Also returns false, until
  // the link ends, if there was no room for an offered keyspace that Engine::hold() covers.
  bool in_sync() const;
  // Returns the names of keyspaces that the peer serves and that aren't open here, sorted.
  std::vector<std::string> offered() const;
  // Returns what the peer is known to have on disk. Empty if nothing is known yet.
  Version peer_version(std::string_view keyspace) const;
  // Returns whether the peer is known to have all of `version` on disk. O(entries of `version`).
  bool peer_has(std::string_view keyspace, const Version& version) const;
  // Returns the id that the peer told in its greeting.
  const std::array<std::uint8_t, 16>& peer_node() const;
  // Returns how far the peer is behind, in keyspaces whose versions were compared. O(missing changes).
  PeerLag lag() const;
  // Calls `visit` for each compared keyspace that isn't known to be equal, with the peer's lag there.
  void for_each_unequal(absl::FunctionRef<void(const std::string& keyspace, const PeerLag&)> visit) const;
  // Returns why in_sync() is false, apart from refused work and rival orders. Looks at no equal keyspace.
  std::vector<PeerGap> gaps() const;
  // Returns the name of name_peer().
  const std::string& peer_name() const;
  // Returns where the peer says that it can be dialled, or an empty text.
  const std::string& peer_address() const;
  // Returns what is known about the peer's copy, or nothing unless both sides serve the keyspace.
  std::optional<PeerCopy> peer_copy(std::string_view keyspace) const;
  const SessionMetrics& metrics() const;

  // ---- what the link shares ----
  // Returns whether this link may share a keyspace of this name, as far as this side decides.
  bool syncs(const std::string& keyspace) const;
  // Like syncs(), and the peer lists such a keyspace even if this replica lacks it.
  bool hears_of(const std::string& keyspace) const;
  // Returns whether both ends hold this keyspace, and neither lists it, because it is unused.
  bool agree_on_nothing(std::string_view keyspace) const;
  // Makes all links list a keyspace that this one leaves out as unused. Returns whether it did; wake them
  // then.
  bool note_use(std::string_view keyspace);
  // Returns the peer's keyspaces that this replica should hold, but has no room for. O(offers).
  std::set<std::string> declined() const;
  // Returns whether declined() had any at the last tick, or has got one since.
  bool has_declined() const;
  // Returns false if the peer, a hub, has said that it can't tell the roles of this device's user yet.
  bool knows_roles() const;
  // Returns what the peer may do; see limit_peer().
  const AccessRules& peer_rules() const;

  // ---- the peer's copy ----
  // Returns whether the peer says that it is a hub without a store. Only one with `tells_health` does.
  bool is_to_memory() const;
  // Returns whether the peer says that its drops count no hub that leaves. That needs `tells_health`.
  bool peer_heeds_leaving() const;
  // Returns whether the peer's copy is damaged, or was unlike this one when both last had the same version.
  // Known damage here doesn't count.
  bool peer_differs(std::string_view keyspace) const;
  // Like peer_has(), but false while the peer's copy lacks changes that a merge has skipped.
  bool peer_confirms(std::string_view keyspace, const Version& version) const;
  // Returns once the keyspaces in which one side has rejected a pass, or equal versions had unequal data.
  // Either side may be the damaged one, so call Engine::scrub() for them. Works also after the session's end.
  std::vector<std::string> take_disputed();
  // Forgets the answer `sound`, so that the next ask_reread() sends a question.
  void forget_reread(std::string_view keyspace);

  // ---- writers' ids ----
  // Returns null unless this replica reuses writers' ids.
  IdExchange* spare_ids() const;
  // Returns whether the peer hasn't greeted yet, or is a hub that may still give an id.
  bool may_bring_ids() const;

  // ---- relays ----
  // Makes this end take part in the choice of relays, if the peer is a hub. Call it before the peer greets.
  void announce_relays();
  // Returns null unless both ends take part. That is final once the peer's first list is here.
  RelayLink* relay_link() const;
  // Does nothing without a relay_link().
  void send_relay_message(std::string_view body);
  // The peer must be a hub, but needn't take part.
  void set_pace(const LinkPace& pace);
  LinkPace::Peer role_of_peer() const;
  // Returns whether the peer asks members in this replica's place: as its active hub, or its active relay.
  bool counts_for_us() const;
  // Like ask(), for the request of a third replica.
  bool pass_request(const Asked& asked);

 private:
  friend class LinkPoint;
  friend struct SessionInspector;  // For tests. Looks at all keyspaces.
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace syncline
