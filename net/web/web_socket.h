// The frames of a WebSocket (RFC 6455), as its client reads and writes them. It has no socket.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "crdt/error.h"

namespace syncline {

enum class WebOpcode : std::uint8_t {
  continuation = 0,
  text = 1,
  binary = 2,
  close = 8,
  ping = 9,
  pong = 10
};

// Appends a whole message. `mask` must be random.
void append_web_message(std::string& out, WebOpcode opcode, std::string_view payload,
                        std::array<char, 4> mask);

class WebSocketReader {
 public:
  static constexpr std::size_t text_bytes_max = std::size_t{16} * 1024;

  // A whole message, or any part of a binary one. Valid until the next call, and while the caller's bytes
  // are.
  struct Piece {
    WebOpcode opcode = WebOpcode::binary;
    std::string_view bytes;
  };

  // Reads up to the end of a frame, and removes the bytes that it used. Returns an empty binary piece if
  // there is nothing yet. Fails with `malformed`.
  Result<Piece> read(std::string_view& bytes);

 private:
  std::size_t head_size() const;
  Result<void> begin_frame();

  std::string head_;                  // What has arrived of the frame's header.
  std::uint64_t left_ = 0;            // Bytes of the frame that haven't arrived.
  std::optional<WebOpcode> message_;  // The kind of the message that has begun.
  std::string text_;                  // What has arrived of a text message.
  std::string control_;               // What has arrived of a frame that may stand inside a message.
};

}  // namespace syncline
