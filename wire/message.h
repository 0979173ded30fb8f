// The messages that peers exchange, as values.
//
// Messages refer to actors by small indices into the sender's dictionary. There is one dictionary for each
// keyspace on a connection. A message extends it with its `definitions`: each one gets the next free index.
// An actor is defined at most once, and most actors never are (see Rest). A keyspace is an index into the
// list that the sender's Keyspaces messages build.
//
// The views in a message point into storage that the caller owns or, after decoding, into that of the
// Decoded.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "crdt/dot.h"
#include "wire/values.h"

// X11 has a macro of this name.
#pragma push_macro("Status")
#undef Status

namespace syncline {

// Dots of one actor with consecutive counters.
struct IndexedRange {
  std::uint32_t actor = 0;
  std::uint64_t counter = 0;  // Of the first dot.
  std::uint64_t count = 1;

  std::uint64_t end() const { return counter + count; }
  IndexedDot first() const { return {actor, counter}; }
  IndexedDot last() const { return {actor, end() - 1}; }
  friend auto operator<=>(const IndexedRange&, const IndexedRange&) = default;
};

// A row in a message. Its dots follow those of the row before.
struct RowView {
  static constexpr std::uint64_t count_max = 1'024;

  std::string_view leaf;
  std::span<const IndexedRange> removed;
  bool has_payload = false;  // If false, the row's dots are never live; stamp and payload are empty.
  std::uint64_t stamp = 0;
  std::string_view payload;
  std::uint64_t count = 1;  // How many dots it takes. Their payloads are a run (crdt/run.h).
};

// Returns whether the rows need ChangeView::has_runs.
inline bool need_runs(std::span<const RowView> rows) {
  return std::any_of(rows.begin(), rows.end(), [&](const RowView& row) {
    return row.count > 1 || (&row != rows.data() && row.leaf <= (&row - 1)->leaf) ||
           std::any_of(row.removed.begin(), row.removed.end(),
                       [](const auto& range) { return range.count > 1; });
  });
}

// A change in a message. It has at least one row.
struct ChangeView {
  std::uint32_t actor = 0;
  std::uint64_t first = 0;
  std::uint64_t hlc = 0;
  std::span<const IndexedDot> dependencies;
  std::span<const RowView> rows;
  // If false, each row and each removed range has one dot, and rows are in strict order of their leaves.
  bool has_runs = false;

  // Returns the counter of the last dot.
  std::uint64_t last() const {
    if (!has_runs) return first + rows.size() - 1;
    std::uint64_t end = first;
    for (const RowView& row : rows) end += row.count;
    return end - 1;
  }
};

// A live dot with its payload, or a run that begins with this dot (crdt/run.h).
struct IndexedLiveDot {
  IndexedDot dot;
  std::uint64_t stamp = 0;
  std::string_view payload;
  std::uint64_t count = 1;
  bool is_left_out = false;  // Stamp and payload are empty, because the receiver's version has these dots.
};

// All live dots of one leaf when the chunk was read. No dots mean that the leaf is absent.
struct LeafView {
  std::string_view leaf;
  std::span<const IndexedLiveDot> dots;
};

// Names the leaf that the rows with `count` dots from `dot` on touched.
struct RowName {
  IndexedDot dot;
  std::string_view leaf;
  std::uint64_t count = 1;

  // Cuts off at most `dots` dots at the front, and returns them.
  RowName take(std::uint64_t dots) {
    const RowName front{dot, leaf, std::min(dots, count)};
    dot.counter += front.count;
    count -= front.count;
    return front;
  }
};

// The first message in each direction. The receiver checks the cluster before it parses anything else.
struct Hello {
  // A release of Syncline, such as 0.9.0.
  struct Release {
    std::uint16_t major = 0;
    std::uint16_t minor = 0;
    std::uint16_t patch = 0;
    friend auto operator<=>(const Release&, const Release&) = default;
  };
  // The bits of `reads` that each peer must have. Each stands for a part of the protocol, which release 0.8
  // uses only with a peer that has the bit.
  static constexpr std::uint16_t reads_required = 0x3fff;

  std::uint16_t protocol = 1;
  std::uint16_t reads = reads_required;
  std::string cluster;
  std::array<std::uint8_t, 16> node{};  // Identifies this run of this replica; see SessionSetup.
  std::string address;                  // Where peers can dial the sender; empty if they can't.
  bool attached = false;                // The sender is a device, and the receiver is one of its hubs.
  bool has_waiting = false;             // The device has changes that no hub is known to have.
  bool guards_drops = false;            // The sender asks before a drop relies on the receiver's copy.
  std::uint16_t idle_seconds = 0;       // The device asks for this pause between the ticks of an idle link.
  bool chooses_keyspaces = false;       // The device needs to hear only of the keyspaces that it names.
  bool ephemeral = false;               // The sender ends with its process, and never comes back.
  Release release{0, 8, 0};             // The sender's. A peer that names none counts as 0.8.0.
};

// Chooses which changes are pushed on this connection. Holds until the sender's next Feed.
struct Feed {
  enum class Kind : std::uint8_t {
    below,  // Changes that the pushing side made, or devices that are attached to it.
    all,    // The receiver of this message pushes all changes. The sender pushes as with `below`.
    none,   // Neither side pushes. Passes bring what is missing.
  };
  Kind kind = Kind::below;
};

// The limits of HeldPrefixes.
inline constexpr std::size_t held_prefixes_max = 1'024;
inline constexpr std::size_t held_prefix_bytes_max = std::size_t{64} * 1024;  // Of all together.

// The keyspaces that the sender serves. Each message appends to the list.
struct Keyspaces {
  std::vector<std::string> names;
  // One hash for each name, or none at all: the hash that a Tick for only this keyspace would have.
  std::vector<Digest> hashes;
  // What the receiver may do in each keyspace. Empty if it may do everything.
  std::vector<Access> access;

  struct Withdrawn {
    std::uint32_t index = 0;  // Its place in the sender's list, which is never used again.
    std::string name;
  };
  // Takes a name off the list, before `names` are added.
  std::optional<Withdrawn> withdrawn{};
  // Answers the receiver's oldest message that withdrew a name and was no answer itself.
  bool answers_drop = false;

  // What the sender holds. Counts only in its first message.
  HeldPrefixes prefixes{};

  // Between a device and its hub: why a keyspace on the device's list doesn't sync.
  struct Refusal {
    std::string name;
    std::uint8_t cause = 0;  // An Obstacle (sync/delivery.h). 0 takes the last one back.

    friend bool operator==(const Refusal&, const Refusal&) = default;
  };
  std::vector<Refusal> refusals{};
};

// One hash over the digest pairs of all keyspaces that both peers serve (layer L0).
struct Tick {
  Digest hash;
};

// Summarizes the entries of all actors that the sender hasn't defined on this connection.
//
// Most of very many actors stopped writing long ago, and both sides have the same entries for them. So the
// sender doesn't define them, but sends the sum of their entries. The receiver takes its own entries without
// those of the actors that the sender defined. If their sum is equal, so are the entries, and the receiver
// answers with `knows`. If such an actor writes later, the sender defines it or, if there are many, sends a
// new Rest.
struct Rest {
  Digest sum;
  std::uint32_t statement = 0;  // Counts the Rests of this sender on this connection, from 1.
  std::uint32_t heard = 0;      // How many definitions of the receiver have arrived.
  friend bool operator==(const Rest&, const Rest&) = default;
};

// What the sender has on disk; this also acknowledges changes. `version` holds the entries that changed since
// the last Status of this keyspace on this connection.
struct Status {
  std::uint32_t keyspace = 0;
  std::vector<ActorId> definitions;
  std::vector<IndexedDot> version;
  bool has_digests = false;  // The digests are those of the version that this message completes.
  DigestPair digests;
  bool reply = false;  // Asks the receiver for a Status with digests.
  // Sent only together with digests, like the next two. Empty if all actors are defined, or if the receiver
  // said that it knows the rest.
  std::optional<Rest> rest;
  std::uint32_t knows = 0;  // The sender has all entries of this Rest of the receiver. 0 for none.
  bool more = false;        // The sender lacks entries of that Rest: asks for more definitions.
  // Asks for a Status with digests that has this number as `answer`. Each question on a connection has a
  // greater number than those before. 0 for none.
  std::uint64_t question = 0;
  // The sender answers this question of the receiver, and all earlier ones. Only sent together with digests.
  // 0 for none.
  std::uint64_t answer = 0;
  // Like `answer`, but the sender may have lost changes that it once acknowledged (sync/doubts.h). It sends
  // `answer` with this number once it has caught up.
  std::uint64_t answer_in_doubt = 0;
};

// New changes, in an order in which they can be applied (layer L1).
struct Push {
  std::uint32_t keyspace = 0;
  std::vector<ActorId> definitions;
  std::vector<ChangeView> changes;
};

// Where an interrupted pass stopped, so that the next one can continue there.
struct Resume {
  std::vector<IndexedDot> base;   // The round covers the dots after `base`...
  std::vector<IndexedDot> start;  // ...up to `start`.
  // This is the first round of a full pass: it covers all leaves, and base is empty.
  bool from_nothing = false;
  std::string cursor;  // The last leaf that was staged.
};

// Some of the 2^bits ranges into which leaves are divided by the hash of their key. May have a short digest
// of each range's content. Equal contents have equal digests; unequal contents nearly always have unequal
// ones.
struct RangeList {
  static constexpr unsigned bits_max = 12;

  unsigned bits = 0;
  std::vector<std::uint32_t> ranges;   // Ascending.
  std::vector<std::uint16_t> digests;  // One for each range, or none at all.
};

// Asks for a pass. `version` is the asker's whole version, in its own dictionary. It leaves out the entries
// that the asker's Status summarized as a Rest; so does `resume`.
struct Want {
  std::uint32_t keyspace = 0;
  std::vector<ActorId> definitions;
  std::vector<IndexedDot> version;
  std::uint32_t pass = 0;  // Chosen by the asker. The chunks carry it.
  bool full = false;       // Asks for all leaves, even if the log could name those that differ.
  bool has_resume = false;
  Resume resume;
  // The fields of digest passes.
  bool repair = false;            // Versions can't be trusted. The asker won't remove anything.
  bool by_digests = false;        // Digests are to find the leaves that differ. `ranges` has the asker's.
  std::uint64_t leaves = 0;       // How many leaves the asker has.
  std::uint64_t salt = 0;         // The key for the digests of ranges and for the sketch.
  RangeList ranges;               // With by_digests: all ranges, with digests.
  std::vector<std::string> lost;  // Leaves whose data the asker lost. The answer must include them.
};

// Answers a Want: digests are to find the leaves that differ, and these are the sender's.
struct Ranges {
  std::uint32_t keyspace = 0;
  std::uint32_t pass = 0;
  std::uint64_t leaves = 0;  // How many leaves the sender has.
  RangeList list;            // Ranges that may differ. If they have no digests, all of them do differ.
};

// Coded symbols for the leaves that the asker of a pass has in the differing ranges.
struct Sketch {
  std::uint32_t keyspace = 0;
  std::uint32_t pass = 0;
  RangeList list;           // The differing ranges, without digests. Sent only with the first symbols.
  std::uint64_t first = 0;  // Position of the first symbol in this message.
  std::vector<std::uint64_t> cells;  // See sync/state/sketch.h.
};

// Asks for more symbols because those received so far can't be decoded.
struct MoreSymbols {
  std::uint32_t keyspace = 0;
  std::uint32_t pass = 0;
  std::uint64_t count = 0;  // How many more symbols to send.
};

// A part of a pass: some leaves and the sender's version, read at the same moment.
struct Chunk {
  std::uint32_t keyspace = 0;
  std::uint32_t pass = 0;
  std::uint32_t number = 0;  // Counts from 0. A resumed pass starts at 0 again.
  std::vector<ActorId> definitions;
  // Entries that changed since the previous chunk of this pass. Chunk 0 has those of all actors that the
  // sender defined so far. Entries of other actors are as in the Want.
  std::vector<IndexedDot> version;
  // Starts a round. Its base is the start of the previous round; its start is this version.
  bool new_round = false;
  bool full = false;     // The first round has all leaves, so a leaf that is missing between them is absent.
  bool closing = false;  // The last chunk of the pass. The receiver commits.
  bool by_digests = false;  // The chunk belongs to a digest pass.
  DigestPair digests;  // In the closing chunk: digests of the state that it was read from. Otherwise zero.
  // In the closing chunk: the actors whose last change no other change in that state depends on. Empty if
  // they are too many.
  std::vector<std::uint32_t> frontier;
  std::vector<LeafView> leaves;  // In order of their keys.
  std::vector<RowName> dead;  // Names rows of missing dots that aren't live anywhere. In order of their dots.
  // In chunk 0 of a digest pass: symbols of the receiver that the sender doesn't have. Their leaves are
  // different here, or absent. Ascending, below 2^48.
  std::vector<std::uint64_t> symbols;
  // About how many leaves the round has: the low 11 bits, shifted left by the high 5. It only serves to show
  // progress. 0 says nothing.
  std::uint16_t round_size = 0;
  // In the closing chunk: ranges with all missing dots whose rows only remove. They may have other dots, too.
  // Without the list, any missing dot may be such an erasure.
  std::optional<std::vector<IndexedRange>> erasures{};
  static constexpr std::size_t erasures_max = 65'536;
};

// The sender can't give the requested pass. The receiver should send a new Want without `resume`. The reason
// is meant for people.
struct Refuse {
  std::uint32_t keyspace = 0;
  std::uint32_t pass = 0;
  std::string reason;
};

// Addresses at which other peers of the cluster can be dialled.
struct Addresses {
  std::vector<std::string> addresses;
  HeldPrefixes prefixes{};  // What each of these peers holds.
};

// Says why the sender closes the connection.
struct Bye {
  std::uint16_t code = 0;  // An Errc.
  std::string reason;
  bool leaves = false;  // The sender's node leaves the cluster for good.
};

// Which nodes are connected to the cluster now, and to which hubs. Has only what changed since the sender's
// last NodeList. sync/border/README.md explains who sends it to whom.
struct NodeList {
  using Id = std::array<std::uint8_t, 16>;            // See Hello::node.
  static constexpr std::size_t nodes_max = 1'024;     // In each list.
  static constexpr std::size_t text_bytes_max = 320;  // For each name and address.

  // What one node announces about itself; see Node::set_tags().
  struct Tags {
    static constexpr std::size_t count_max = 16;
    static constexpr std::size_t bytes_max = 512;  // Of all names and values together.

    // Return whether a tag may have this name or value.
    static bool is_name(std::string_view text) {
      return !text.empty() && is_value(text) && text.find_first_of(" =") == std::string_view::npos;
    }
    static bool is_value(std::string_view text) {
      return std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; });
    }

    std::uint64_t revision = 0;  // Grows with each change in the node's run. Tags with 0 aren't sent.
    std::map<std::string, std::string> values{};
    friend bool operator==(const Tags&, const Tags&) = default;
  };

  struct Entry {
    Id node{};
    Id hub{};                  // The hub that sends it all changes. For a hub, its own id.
    std::string name;          // The name in the node's certificate. Empty if it has none.
    std::string address;       // Where the node can be dialled. Empty if it can't.
    std::uint64_t age_ms = 0;  // For how long it has been there.
    Tags tags{};
    friend bool operator==(const Entry&, const Entry&) = default;
  };

  bool asks = false;      // The sender, a device, wants to get these messages from now on.
  bool restarts = false;  // Forget what the sender listed before, unless it lists it again.
  std::vector<Entry> present;
  std::vector<Id> gone;
  std::vector<Id> left;  // Nodes that left the cluster for good, so nobody needs to dial them.
  Tags tags{};           // The sender's own.
};

// What the members are known to have of a keyspace. Peers pass it on unchanged, as gossip. While an epoch is
// open, each member adds what it has on disk. The epoch closes when all members have done so. See
// sync/stability/stability.h.
struct Cut {
  std::uint32_t keyspace = 0;
  std::vector<ActorId> definitions;
  std::uint64_t members = 0;  // Hash of the list of members.
  std::uint64_t epoch = 0;
  // One bit for each member that has added its part, in the order of the list, low bits first. Empty once the
  // epoch is closed.
  std::string acknowledged;
  // What all members have: the entries that grew since the last Cut of this list on this connection.
  std::vector<IndexedDot> stable;
  // What any member had when it added its part; only entries above the stable version.
  std::vector<IndexedDot> stable_heard;
  // In an open epoch: what every member that added its part has; only entries above the stable version.
  std::vector<IndexedDot> met;
  std::vector<IndexedDot> heard;  // In an open epoch: what any of them has; only entries above `met`.
  // If these versions have very many entries, they only list actors that the sender defined. The entries of
  // all other actors are then those of the sender's Status.
  bool stable_as_status = false;
  bool met_as_status = false;
};

// Asks for a change that the receiver can make and the sender can't. Only the code of the data type reads
// `bytes`. Peers don't pass this message on.
struct Ask {
  static constexpr std::size_t bytes_max = 64;

  std::uint32_t keyspace = 0;
  ActorId asker;      // The actor under which the asking replica writes. The change is made for it.
  std::string leaf;   // The leaf key of the object, with an empty element.
  std::string bytes;  // The request, in the data type's own format.
};

// Identifies a change that its actor made while no peer could receive it. Has the counter of the change's
// last row, and a fingerprint that tells the change from others with the same counter.
struct ChangePrint {
  std::uint64_t last = 0;
  std::uint32_t hash = 0;
  friend auto operator<=>(const ChangePrint&, const ChangePrint&) = default;
};

// Asks which changes the receiver has from actors under which the sender writes. Another store may have used
// the same actors. For each actor, it asks for the changes above the counter.
struct AskPrints {
  static constexpr std::size_t actors_max = 64;

  std::uint32_t keyspace = 0;
  std::vector<Dot> above;
};

// Fingerprints of changes that the sender has on disk. Answers AskPrints. Also comes before a Push or a
// closing Chunk, for the changes in it that were made offline.
//
// There, an entry without fingerprints is an offer: the sender wrote under this actor, and no peer has
// acknowledged its changes above the counter.
struct Prints {
  enum class Kind : std::uint8_t {
    ahead,    // Belongs to the next Push or closing Chunk.
    answer,   // Answers AskPrints.
    receipt,  // Answers offers: up to these counters, the sender has applied the receiver's very changes.
  };
  static constexpr std::size_t prints_max = 1'024;  // For one actor.

  struct Known {
    ActorId actor;
    std::uint64_t counter = 0;        // The sender has all changes up to this counter. 0 for none.
    std::vector<ChangePrint> prints;  // Fingerprints of some of these changes, ascending.
    friend bool operator==(const Known&, const Known&) = default;
  };

  std::uint32_t keyspace = 0;
  Kind kind = Kind::ahead;
  std::vector<Known> known;
};

// Asks a hub to wait for members on behalf of a device, which has no links to them. The hub answers with one
// Counted as soon as `needed` of the members count.
struct AskCount {
  static constexpr std::size_t members_max = 1'024;
  static constexpr std::size_t entries_max = 256;  // In `version`.

  // Which members count.
  enum class Kind : std::uint8_t {
    withdrawn,     // None: the device no longer waits for the question with this number.
    have_version,  // Members that have `version` on disk.
    have_all,      // Members that have all that the hub had on disk when the question arrived.
    are_included,  // Members whose data the hub has on disk. The hub asks them after the question arrived.
    // Like `have_version` and `have_all`, but the receiver's other hubs count, and `members` is empty. Only
    // for a peer that serves Feature::hub_counts.
    hubs_have_version,
    hubs_have_all,
  };

  std::uint32_t keyspace = 0;
  std::uint64_t number = 0;  // Each question on a connection has its own.
  Kind kind = Kind::withdrawn;
  std::uint16_t needed = 0;
  std::vector<std::uint64_t> members;  // Their ids, read as hexadecimal numbers.
  std::vector<Dot> version;

  bool counts_hubs() const { return kind >= Kind::hubs_have_version; }
};

// Answers the AskCount with this number.
struct Counted {
  std::uint64_t number = 0;
  std::uint16_t members = 0;  // How many count.
};

// A vote that the sender is still writing to its disk. Other voters may accept what it proposes, but never
// count it. A Push brings the vote later, so this message may get lost. See sync/agreed/vote.h.
struct Proposal {
  static constexpr std::size_t bytes_max = 16 * 1024;

  std::uint32_t keyspace = 0;  // The one with the votes.
  std::string vote;
};

// What one replica shows the others in a keyspace while it is connected, such as a cursor. It replaces the
// earlier beacons of the same sender and name. Peers pass it on, and never store it. See sync/beacons/.
struct Beacon {
  static constexpr std::size_t name_bytes_max = 512;
  static constexpr std::size_t value_bytes_max = 1'024;
  static constexpr std::size_t dots_max = 16;
  static constexpr std::uint8_t hops_max = 8;

  std::uint32_t keyspace = 0;
  ActorId sender{};          // Drawn for one run of the replica that made the beacon. Nobody writes under it.
  std::string name{};        // The name that this replica proved to its peer. Empty if it has none.
  std::uint64_t number = 0;  // Grows with each beacon of the sender. 0 withdraws the sender on this link.
  std::uint8_t hops = 0;     // How many replicas have passed it on.
  std::vector<Dot> after{};  // The receiver shows the beacon once it has these dots.
  std::string value{};
};

using Message = std::variant<Hello, Keyspaces, Tick, Status, Push, Want, Chunk, Refuse, Addresses, Bye, Cut,
                             Ranges, Sketch, MoreSymbols, Ask, AskPrints, Prints, Feed, NodeList, AskCount,
                             Counted, Proposal, Beacon>;

// A message of an optional feature, whose own code reads the body. A peer ignores the types that it doesn't
// know.
struct FeatureMessage {
  static constexpr std::uint8_t type_min = 24;  // Files have 24 to 27.
  static constexpr std::uint8_t list = 28;      // The features that the sender serves.
  static constexpr std::uint8_t grants = 29;
  static constexpr std::uint8_t rules = 30;
  static constexpr std::uint8_t judged = 31;  // The prefixes under which the sender records edits.
  static constexpr std::uint8_t pace = 40;
  static constexpr std::uint8_t chosen = 41;  // The keyspaces that a device syncs, also those that it lacks.
  static constexpr std::uint8_t reread = 42;  // Questions and answers about a stored copy.
  static constexpr std::uint8_t health = 43;  // Clocks, and the peers that a hub misses or reaches.
  static constexpr std::uint8_t spare_ids = 44;   // Questions for writers' ids, and gifts.
  static constexpr std::uint8_t suspension = 45;  // Suspends and resumes the pushes of a keyspace.
  static constexpr std::uint8_t type_max = 63;

  std::uint8_t type = list;
  std::string_view body;
};

}  // namespace syncline

#pragma pop_macro("Status")
