// The columnar bodies of messages. Private to the codec.
//
// Each put_*() appends a body. Each take_*() reads an untrusted body and fails with `malformed` or `limit`.
// It checks counts against the size of the body before it allocates memory.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/bytes.h"
#include "crdt/error.h"
#include "crdt/leaf_key.h"
#include "crdt/row.h"
#include "wire/codec.h"
#include "wire/column.h"
#include "wire/message.h"

namespace syncline {

// The state from which the next push of a keyspace is coded, for one direction of one connection. Both ends
// update it in the same way.
struct PushStream {
  std::string leaf;                 // The last row's leaf key.
  std::uint64_t hlc = 0;            // The last change's timestamp.
  std::uint64_t stamp = 0;          // The last stamp that was neither 0 nor equal to its change's hlc.
  std::vector<std::uint64_t> last;  // For each defined actor: the last counter pushed, or 0.

  // Counters of undefined actors aren't remembered. So memory stays below the number of bytes received.
  std::uint64_t last_of(std::uint32_t actor) const { return actor < last.size() ? last[actor] : 0; }
  void set_last(std::uint32_t actor, std::uint64_t counter) {
    if (actor < last.size()) last[actor] = counter;
  }
};

// The coding state of a keyspace for all messages. The part for pushes is created on first use, because most
// keyspaces of a connection never see a push.
class KeyspaceStream {
 public:
  // Adds this many actors to the dictionary.
  void define(std::size_t actors) {
    defined_ += static_cast<std::uint32_t>(actors);
    if (pushes_ != nullptr) pushes_->last.resize(defined_);
  }
  PushStream& pushes() {
    if (pushes_ == nullptr) {
      pushes_ = std::make_unique<PushStream>();
      pushes_->last.resize(defined_);
    }
    return *pushes_;
  }

 private:
  std::uint32_t defined_ = 0;
  std::unique_ptr<PushStream> pushes_;
};

// The streams of all keyspaces by index, in pages that are created on first use.
class KeyspaceStreams {
 public:
  KeyspaceStream& operator[](std::uint32_t keyspace) {
    return pages_[keyspace / page_size][keyspace % page_size];
  }
  // Frees the state of an index that the sender has withdrawn.
  void forget(std::uint32_t keyspace) {
    if (const auto page = pages_.find(keyspace / page_size); page != pages_.end())
      page->second[keyspace % page_size] = {};
  }

 private:
  static constexpr std::size_t page_size = 64;
  // A map, because a peer may send a single large index; the pages below it then take no memory.
  std::map<std::size_t, std::array<KeyspaceStream, page_size>> pages_;
};

// Returns the stream of a keyspace that a peer named. Fails with `limit` if the index is out of range.
Result<KeyspaceStream*> stream_of(std::uint64_t keyspace, KeyspaceStreams& streams, const WireLimits& limits);

// The storage behind the views of a decoded message.
struct MessageStorage {
  std::vector<std::uint64_t> words;  // The joined frames after a segment table.
  std::string body;                  // The decompressed body, if it came compressed.
  std::string payloads;              // The runs of a chunk whose headers came apart.
  std::string keys;
  std::string dead_keys;
  std::vector<IndexedDot> dots;
  std::vector<IndexedRange> removed;
  std::vector<RowView> rows;
  std::vector<IndexedLiveDot> live;

  // Keeps the memory for the next message.
  void clear() {
    for (std::string* const each : {&body, &payloads, &keys, &dead_keys}) each->clear();
    words.clear();
    dots.clear();
    removed.clear();
    rows.clear();
    live.clear();
  }
};

// What a body expands to.
struct BodyContent {
  std::size_t elements = 0;
  std::size_t key_bytes = 0;
  // If some payloads are runs: the places in the body where another kind of content begins. Otherwise empty.
  std::vector<std::size_t> text_parts;
};

// Counts down how many elements and key bytes a body may still expand to. If less is left than asked for, a
// take function returns false and takes nothing.
class Budget {
 public:
  Budget(std::size_t body_bytes, const WireLimits& limits)
      : elements_(clamped_size(std::uint64_t{body_bytes} * limits.elements_per_byte_max)),
        key_bytes_(key_bytes_max(body_bytes, limits)) {}
  // Returns the budget of a body that came compressed in `bytes` bytes. It allows four elements for each
  // byte. An element of a chunk needs a hundred bytes of memory, so this is still less than a push may
  // demand.
  static Budget of_compressed(std::size_t bytes, const WireLimits& limits) {
    Budget budget(bytes, limits);
    budget.elements_ = clamped_size(std::uint64_t{budget.elements_} * 4);
    return budget;
  }

  [[nodiscard]] bool take_elements(std::uint64_t count) { return take(elements_, count); }
  [[nodiscard]] bool take_key_bytes(std::uint64_t count) { return take(key_bytes_, count); }
  [[nodiscard]] bool take(const BodyContent& content) {
    return take_elements(content.elements) && take_key_bytes(content.key_bytes);
  }

 private:
  static std::size_t key_bytes_max(std::size_t body_bytes, const WireLimits& limits) {
    return std::min(
        clamped_size(std::uint64_t{body_bytes} * limits.key_bytes_per_byte_max + limits.leaf_key_bytes_max),
        limits.message_bytes_max);
  }
  static bool take(std::size_t& left, std::uint64_t count) {
    if (count > left) return false;
    left -= static_cast<std::size_t>(count);
    return true;
  }

  std::size_t elements_;
  std::size_t key_bytes_;
};

// Begins the last part of a push or a chunk, which has the lengths of runs. A body without runs lacks it.
inline constexpr std::string_view runs_mark = "R";
// Stands for `runs_mark` in a chunk whose headers are apart (header_bytes.h).
inline constexpr std::string_view headers_mark = "H";

// Fills the body with zeros if it has too many elements for its size.
void put_push(std::string& out, const Push& push, KeyspaceStreams& streams, const WireLimits& limits);
Result<void> take_push(std::string_view body, Push& push, MessageStorage& storage, KeyspaceStreams& streams,
                       const WireLimits& limits);

// Writes a chunk without the fields of its Cap'n Proto struct: keyspace, pass, number, flags and coding.
// Writes the headers of texts apart.
BodyContent put_chunk(std::string& out, const Chunk& chunk, KeyspaceStreams& streams,
                      const WireLimits& limits);
// Write and read Chunk::erasures, which stand beside the body.
std::string erasures_to_bytes(std::span<const IndexedRange> erasures);
Result<std::vector<IndexedRange>> erasures_from_bytes(std::string_view bytes);
// `budget` is that of the body as it was received, compressed or not.
Result<void> take_chunk(std::string_view body, const Budget& budget, bool has_frontier, Chunk& chunk,
                        MessageStorage& storage, KeyspaceStreams& streams, const WireLimits& limits);

void put_status(std::string& out, const Status& status, KeyspaceStreams& streams);
Result<void> take_status(std::string_view body, Status& status, KeyspaceStreams& streams,
                         const WireLimits& limits);

void put_cut(std::string& out, const Cut& cut, KeyspaceStreams& streams);
Result<void> take_cut(std::string_view body, Cut& cut, KeyspaceStreams& streams, const WireLimits& limits);

void put_ask(std::string& out, const Ask& ask);
Result<void> take_ask(std::string_view body, Ask& ask, const WireLimits& limits);

void put_ask_prints(std::string& out, const AskPrints& ask);
Result<void> take_ask_prints(std::string_view body, AskPrints& ask, const WireLimits& limits);

void put_prints(std::string& out, const Prints& prints);
Result<void> take_prints(std::string_view body, Prints& prints, const WireLimits& limits);

void put_node_list(std::string& out, const NodeList& list);
Result<void> take_node_list(std::string_view body, NodeList& list);
// Returns nothing if the message has no tags.
std::string node_list_tags(const NodeList& list);
// Call it after take_node_list().
Result<void> take_node_list_tags(std::string_view bytes, NodeList& list);

void put_beacon(std::string& out, const Beacon& beacon);
Result<void> take_beacon(std::string_view body, Beacon& beacon, const WireLimits& limits);

void put_ask_count(std::string& out, const AskCount& ask);
Result<void> take_ask_count(std::string_view body, AskCount& ask, const WireLimits& limits);

// Writes definitions and version and, if there is a resume point, its base and start.
void put_want(std::string& out, const Want& want, KeyspaceStreams& streams);
Result<void> take_want(std::string_view body, Want& want, KeyspaceStreams& streams, const WireLimits& limits);

// Writes the fields of a Want that only digest passes need.
void put_request(std::string& out, const Want& want);
Result<void> take_request(std::string_view body, Want& want, MessageStorage& storage,
                          const WireLimits& limits);

void put_ranges(std::string& out, const Ranges& ranges);
Result<void> take_ranges(std::string_view body, Ranges& ranges);

void put_sketch(std::string& out, const Sketch& sketch);
Result<void> take_sketch(std::string_view body, Sketch& sketch, const WireLimits& limits);

// Parts that several bodies share.

// Writes ascending numbers.
void put_symbols(std::string& out, const std::vector<std::uint64_t>& symbols);
Result<void> take_symbols(ByteReader& in, std::vector<std::uint64_t>& symbols, const WireLimits& limits);

void put_definitions(std::string& out, const std::vector<ActorId>& definitions, KeyspaceStream& stream);
Result<void> take_definitions(ByteReader& in, std::vector<ActorId>& definitions, KeyspaceStream& stream,
                              const WireLimits& limits);

void put_version(std::string& out, const std::vector<IndexedDot>& version);
Result<void> take_version(ByteReader& in, std::vector<IndexedDot>& version, const WireLimits& limits);

// Writes 16 bytes, low half first.
void put_digest(std::string& out, const Digest& digest);
// Reads the 16 bytes at `at`, which must exist.
Digest digest_at(std::string_view bytes, std::size_t at);
void put_digests(std::string& out, const DigestPair& digests);
Result<void> take_digests(ByteReader& in, DigestPair& digests);

// Writes numbers as they are or as differences to the previous one, whichever is shorter. Differences are
// short if leaves were written in the order of their keys.
void put_sequence(std::string& out, std::span<const std::uint64_t> values, ColumnForm form);
[[nodiscard]] bool take_sequence(ByteReader& in, std::span<std::uint64_t> values);

// Writes HLC timestamps: milliseconds as differences, logical counters as a sequence. The first difference is
// to `before`.
void put_times(std::string& out, std::span<const std::uint64_t> times, std::uint64_t before, ColumnForm form);
[[nodiscard]] bool take_times(ByteReader& in, std::span<std::uint64_t> times, std::uint64_t before);

// Upper bounds for estimates.
inline constexpr std::size_t time_bytes_max = 7 + 3;  // Milliseconds and logical counter.
// A key, its two lengths, and its share of the block headers of all columns.
inline std::size_t leaf_key_bytes_estimate(std::string_view leaf) { return leaf.size() + 7; }

// Checks that an index which was read as a varint has at most 32 bits.
Result<std::uint32_t> to_index(std::uint64_t value, const char* what);

// Writes front-coded leaf keys. For each key it writes how many bytes it shares with the previous key, and
// its length. Then follow the other bytes of all keys. The last two bytes of a key are left out because they
// are always the same.
class LeafWriter {
 public:
  LeafWriter(std::string_view previous, ColumnForm form) : previous_(previous), form_(form) {}

  // Returns whether add() can write this key.
  static bool takes(std::string_view leaf);
  // `leaf` and the previous key must outlive the writer.
  void add(std::string_view leaf);
  void put(std::string& out) const;
  std::size_t key_bytes() const { return key_bytes_; }

 private:
  std::string_view previous_;
  ColumnForm form_;
  Column shared_;
  Column lengths_;
  absl::InlinedVector<std::string_view, 1> rests_;
  std::size_t key_bytes_ = 0;
};

// Reads `count` keys into `arena` and calls `each(view)` for each of them, in order. `arena` must be empty,
// and must not change while the views are in use.
template <class Each>
Result<void> take_leaves(ByteReader& in, std::size_t count, std::string_view previous, Budget& budget,
                         const WireLimits& limits, std::string& arena, const Each& each) {
  Column shared(count);
  Column lengths(count);
  if (!take_column(in, shared) || !take_column(in, lengths)) {
    return failure(Errc::malformed, "leaf keys: bad column");
  }
  std::uint64_t arena_bytes = 0;  // The sum may exceed 32 bits until the budget has limited it.
  for (const std::uint64_t length : lengths) {
    if (length + 2 > limits.leaf_key_bytes_max) return failure(Errc::limit, "leaf key: too long");
    arena_bytes += length + 2;
  }
  if (!budget.take_key_bytes(arena_bytes)) return failure(Errc::limit, "leaf keys: too many bytes");
  arena.resize(static_cast<std::size_t>(arena_bytes));
  std::size_t at = 0;
  for (std::size_t i = 0; i < count; ++i) {
    if (shared[i] > previous.size() || shared[i] > lengths[i]) {
      return failure(Errc::malformed, "leaf key: shares more bytes than the previous key has");
    }
    const auto kept = static_cast<std::size_t>(shared[i]);
    const auto rest = in.take(lengths[i] - shared[i]);
    if (!rest) return failure(Errc::malformed, "leaf key: cut short");
    char* const key = arena.data() + at;
    std::memcpy(key, previous.data(), kept);
    std::memcpy(key + kept, rest->data(), rest->size());
    key[kept + rest->size()] = '\x00';
    key[kept + rest->size() + 1] = '\x01';
    previous = {key, kept + rest->size() + 2};
    at += previous.size();
    if (!is_leaf_key(previous)) return failure(Errc::malformed, "leaf key: not a valid key");
    each(previous);
  }
  return {};
}

}  // namespace syncline
