// What a user's device sends inside TLS: tokens between the bytes of its frames, so that it can renew its
// login on the open link.
//
// A record is a letter, a length of four bytes with the lowest first, and so many bytes. 'T' has the device's
// name, a space and a token. 'F' has bytes of frames. The first record is a 'T'.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

#include "crdt/error.h"
#include "net/names/users.h"

namespace syncline {

class LoginRecords {
 public:
  static constexpr char token_letter = 'T';

  // Bytes of frames, or a whole token. Valid until the next call, and while the caller's bytes are.
  struct Piece {
    std::string_view frames;
    bool has_token = false;
    std::string_view name, token;
  };

  static std::string token_record(const std::string& name, const std::string& token) {
    return head(token_letter, name.size() + 1 + token.size()) + name + ' ' + token;
  }
  // Returns what precedes so many bytes of frames.
  static std::string frames_head(std::size_t bytes) { return head(frames_letter, bytes); }

  // Reads up to the end of a record, and removes the bytes that it used. Fails with `malformed`.
  Result<Piece> read(std::string_view& bytes) {
    if (head_.size() < head_bytes) {
      head_ += take(bytes, head_bytes - head_.size());
      if (head_.size() < head_bytes) return Piece{};
      for (std::size_t i = head_bytes - 1; i > 0; --i)
        left_ = left_ << 8U | static_cast<unsigned char>(head_[i]);
      std::string().swap(login_);
    }
    const bool is_token = head_[0] == token_letter;
    if (is_token ? login_.size() + left_ > login_bytes_max : head_[0] != frames_letter || !had_token_)
      return failure(Errc::malformed, "the peer sent neither a token of at most 16 KiB nor frames");
    const std::string_view part = take(bytes, left_);
    left_ -= part.size();
    if (left_ == 0) head_.clear();
    if (!is_token) return Piece{.frames = part};
    login_ += part;
    if (left_ > 0) return Piece{};
    had_token_ = true;
    std::string_view rest = login_;
    const std::string_view name = take(rest, rest.rfind(' '));  // A name may have spaces.
    take(rest, 1);
    return Piece{.has_token = true, .name = name, .token = rest};
  }

 private:
  static constexpr char frames_letter = 'F';
  static constexpr std::size_t head_bytes = 5;
  static constexpr std::size_t login_bytes_max =
      user_prefix.size() + user_bytes_max + 1 + login_token_bytes_max;

  static std::string head(char letter, std::size_t size) {
    std::string bytes(1, letter);
    for (; bytes.size() < head_bytes; size >>= 8U) bytes += static_cast<char>(size & 0xffU);
    return bytes;
  }
  static std::string_view take(std::string_view& bytes, std::size_t most) {
    const std::string_view part = bytes.substr(0, most);
    bytes.remove_prefix(part.size());
    return part;
  }

  std::string head_;      // What has arrived of the record's letter and length.
  std::size_t left_ = 0;  // Bytes of the record that haven't arrived.
  std::string login_;     // What has arrived of a record with a token.
  bool had_token_ = false;
};

}  // namespace syncline
