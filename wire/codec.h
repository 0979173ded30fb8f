// Converts messages to frames and back.
//
// A frame has a header of eight bytes (length, type, checksum) and a body. The body is a Cap'n Proto message
// of one segment; most of it is columns in a `Data` field. A message that is too long for one frame is split
// over several. wire/README.md describes the bytes.
//
// An Encoder and the Decoder at the other end keep the same state for one direction of one connection. For
// example, a push is coded as the difference to the previous push of its keyspace. So decode all frames, in
// the order in which they were encoded.
//
// Not thread-safe. Throws no exceptions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/error.h"
#include "crdt/export.h"
#include "wire/message.h"

namespace syncline {

// Limits of what a codec reads and writes. An encoder's limits must not exceed those of the decoder at the
// other end. The defaults are the protocol's.
struct WireLimits {
  std::size_t frame_bytes_max = 256 * 1024;          // Including the header.
  std::size_t message_bytes_max = 32 * 1024 * 1024;  // For all its frames. Above change_bytes_max.
  std::size_t leaf_key_bytes_max = 64 * 1024;        // For one leaf key, escaped.
  std::size_t text_bytes_max = 4 * 1024;             // For each name, address or reason.
  std::size_t list_entries_max = 1 << 16;            // Addresses in a message.
  std::size_t keyspaces_max = 1 << 20;               // For all Keyspaces messages of one side together.
  std::size_t actors_max = 1 << 20;  // For definitions and for the entries of a version, each.
  // How much one byte of a body may expand to, so that run-length and front coding can't demand unbounded
  // memory. Elements are rows, changes, leaves and dots together. Bytes of leaf keys also stay below
  // message_bytes_max.
  std::size_t elements_per_byte_max = 1;
  std::size_t key_bytes_per_byte_max = 64;
  // How many bytes one byte of a compressed body may expand to. It may also expand to four times as many
  // elements as above, and to as many bytes of keys.
  std::size_t body_bytes_per_byte_max = 64;
  std::size_t sketch_cells_max = 1 << 19;  // For all messages of one digest pass together.
};

// Splits a byte stream into frames. Feed the bytes that arrived, then call next() until it returns nothing.
class SYNCLINE_EXPORT FrameSplitter {
 public:
  explicit FrameSplitter(WireLimits limits = {}) : limits_(limits) {}

  // Appends bytes from the stream. Buffers at most one frame plus the bytes of one call.
  void feed(std::string_view bytes);
  // Returns the next whole frame, or nothing if more bytes are needed. Fails with `malformed` if the frame's
  // length is out of range; the stream can't be used any more then. The view is valid until the next call.
  Result<std::optional<std::string_view>> next();

 private:
  WireLimits limits_;
  std::string buffer_;
  std::size_t taken_ = 0;
};

class SYNCLINE_EXPORT Encoder {
 public:
  explicit Encoder(WireLimits limits = {});
  ~Encoder();
  Encoder(Encoder&&) noexcept;
  Encoder& operator=(Encoder&&) noexcept;

  // Returns the frames of one message, in order. Send all of them, in this order, before those of the next
  // message. They decode to an equal message.
  //
  // The message must be well-formed and within the limits:
  // - Lists, texts and leaf keys are within WireLimits.
  // - The whole message has at most message_bytes_max bytes. Callers limit pushes and chunks
  //   with encoded_bytes_estimate().
  // - Leaf keys come from leaf_key().
  // - A change has at least one row, and `has_runs` if it needs to. The leaves of a chunk are in strict
  // order.
  // - Counters are from 1 to 2^64 - 2, also those of a change's last row. A row without payload has no
  // stamp.
  //
  // Returns no frames for a message that it can't write; see error(). The decoder refuses other mistakes.
  //
  // Takes O(bytes), and O(dots log dots) for chunks.
  std::vector<std::string> encode(const Message& message);
  // Like encode(), for the message of an optional feature.
  std::vector<std::string> encode_feature(const FeatureMessage& message);

  // Returns why a message gave no frames: `too_large`, or `invalid_argument` for a malformed message, for
  // unusable limits and after a move. From then on, only a Bye is encoded. Send it, and close the connection.
  std::optional<Error> error() const;

  // Compresses chunks from now on if that saves at least an eighth.
  void compress_chunks();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// A decoded message, and the storage that its views point into. Copies share the storage.
struct Decoded {
  Message message;
  std::shared_ptr<const void> storage;
  // If this is set, `message` is an empty list of addresses, which has no effect.
  std::optional<FeatureMessage> feature{};
};

class SYNCLINE_EXPORT Decoder {
 public:
  explicit Decoder(WireLimits limits = {});
  ~Decoder();
  Decoder(Decoder&&) noexcept;
  Decoder& operator=(Decoder&&) noexcept;

  // Decodes one frame, header included. Returns a message if the frame completes one. Copies what it needs of
  // the frame.
  //
  // The message is well-formed as encode() requires it. The session must check whether it makes sense:
  // whether its actors are defined and its keyspaces exist. Memory is bounded by a multiple of the bytes
  // received (see WireLimits). Time is nearly linear in them.
  //
  // Fails with `malformed`, with `limit` if something exceeds WireLimits, or with `unsupported` if the type
  // of message is unknown, as from a newer peer. After an error, close the connection and drop the decoder.
  Result<std::optional<Decoded>> decode(std::string_view frame);

  // Accepts all messages from now on. Before this call, only a Hello in one frame of at most 4 KiB is
  // accepted.
  void accept_all();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// Returns an upper bound for the bytes that this part adds to a message's body. The real size is usually much
// smaller. Callers use it to limit pushes and chunks. It doesn't include definitions, the version, and up to
// 256 bytes that each message has once. O(rows), O(dots).
SYNCLINE_EXPORT std::size_t encoded_bytes_estimate(const LeafView& leaf);
SYNCLINE_EXPORT std::size_t encoded_bytes_estimate(const RowName& row);
SYNCLINE_EXPORT std::size_t encoded_bytes_estimate(const ChangeView& change);

}  // namespace syncline
