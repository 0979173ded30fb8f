#include "net/web/web_socket.h"

#include "crdt/bytes.h"

namespace syncline {
namespace {

constexpr unsigned web_final_bit = 0x80;  // In the first byte.
constexpr unsigned web_mask_bit = 0x80;   // In the second byte.
constexpr unsigned web_short_max = 125;   // The longest payload whose length fits into the second byte.
constexpr unsigned web_two_bytes = 126;
constexpr unsigned web_eight_bytes = 127;

unsigned web_byte(const std::string& head, std::size_t at) { return static_cast<unsigned char>(head[at]); }
WebOpcode web_opcode_of(const std::string& head) { return static_cast<WebOpcode>(web_byte(head, 0) & 0x0fU); }

}  // namespace

void append_web_message(std::string& out, WebOpcode opcode, std::string_view payload,
                        std::array<char, 4> mask) {
  const std::uint64_t size = payload.size();
  const unsigned length_bytes = size <= web_short_max ? 0 : size <= 0xffff ? 2 : 8;
  out += static_cast<char>(web_final_bit | static_cast<unsigned>(opcode));
  out += static_cast<char>(web_mask_bit | (length_bytes == 0   ? size
                                           : length_bytes == 2 ? web_two_bytes
                                                               : web_eight_bytes));
  for (unsigned left = length_bytes; left > 0; --left)
    out += static_cast<char>(size >> (8 * (left - 1)) & 0xffU);
  out.append(mask.data(), mask.size());
  const std::size_t begin = out.size();
  out += payload;
  char* const masked = out.data() + begin;
  for (std::size_t i = 0; i < payload.size(); ++i) masked[i] = static_cast<char>(masked[i] ^ mask[i % 4]);
}

std::size_t WebSocketReader::head_size() const {
  const unsigned length = head_.size() < 2 ? 0 : web_byte(head_, 1) & ~web_mask_bit;
  return length == web_two_bytes ? 4 : length == web_eight_bytes ? 10 : 2;
}

Result<void> WebSocketReader::begin_frame() {
  const auto broken = [](const char* what) {
    return failure(Errc::malformed, std::string("the hub's WebSocket sent ") + what);
  };
  if ((web_byte(head_, 0) & 0x70U) != 0 || (web_byte(head_, 1) & web_mask_bit) != 0)
    return broken("a frame with a mask or an extension");
  left_ = head_.size() == 2 ? web_byte(head_, 1) : 0;
  for (std::size_t at = 2; at < head_.size(); ++at) left_ = left_ << 8U | web_byte(head_, at);
  const WebOpcode opcode = web_opcode_of(head_);
  if (opcode >= WebOpcode::close && opcode <= WebOpcode::pong) {
    control_.clear();
    const bool is_whole = (web_byte(head_, 0) & web_final_bit) != 0 && left_ <= web_short_max;
    return is_whole ? Result<void>() : broken("a long control frame");
  }
  if (opcode > WebOpcode::binary || (opcode == WebOpcode::continuation) != message_.has_value())
    return broken("a frame of an unexpected kind");
  if (!message_) {
    message_ = opcode;
    text_.clear();
  }
  if (message_ == WebOpcode::text && left_ > text_bytes_max - text_.size())
    return broken("a text above 16 KiB");
  return {};
}

Result<WebSocketReader::Piece> WebSocketReader::read(std::string_view& bytes) {
  if (head_.size() < head_size()) {
    for (; head_.size() < head_size(); bytes.remove_prefix(1)) {
      if (bytes.empty()) return Piece{};
      head_ += bytes.front();
    }
    if (const auto begun = begin_frame(); !begun) return tl::unexpected(begun.error());
  }
  const std::string_view part = bytes.substr(0, clamped_size(left_));
  bytes.remove_prefix(part.size());
  left_ -= part.size();
  const bool is_control = web_opcode_of(head_) >= WebOpcode::close;
  const WebOpcode opcode = is_control ? web_opcode_of(head_) : *message_;
  const bool ends_message = left_ == 0 && (web_byte(head_, 0) & web_final_bit) != 0;
  if (left_ == 0) head_.clear();
  if (ends_message && !is_control) message_.reset();
  if (opcode == WebOpcode::binary) return Piece{opcode, part};
  std::string& whole = is_control ? control_ : text_;
  whole += part;
  return ends_message ? Piece{opcode, whole} : Piece{};
}

}  // namespace syncline
