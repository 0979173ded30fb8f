// The token by which this device logs in as a user. It comes from a file or from Node::log_in().
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "crdt/error.h"

namespace syncline {

// Returns the one word of a file, if it can be the token of a user. Takes the encodings of decode_saved().
std::optional<std::string> login_token_in(std::string_view file_bytes);
// Fails with `invalid_argument` if the token is malformed, or a JWT of another user than the one with this
// name. A token that has expired passes, because only the hub's clock counts.
Result<void> check_own_token(std::string_view token, std::string_view name);

// Decides when the device of a user asks its application for a new token.
class LoginNeed {
 public:
  using Moment = std::chrono::system_clock::time_point;

  void handle_token(std::string_view token, Moment now);
  void handle_refused() { due_ = Moment::min(); }
  void handle_admitted() { due_ = renewal_; }
  // Returns true if the token is missing, was refused, or is in the last tenth or minute of its time.
  bool is_due(Moment now) const { return now >= due_; }

 private:
  Moment due_ = Moment::min();
  Moment renewal_ = Moment::max();  // When a token that hubs accept is due.
};

// Notices when the application or a script puts a new token into the file.
class TokenFile {
 public:
  // `file` is empty if there is none. `name` is that of this device.
  TokenFile(std::string file, std::string name) : file_(std::move(file)), name_(std::move(name)) {}

  // Returns the file's token, or an empty text if the file is as it was at the last call. Fails once for
  // each unusable state of the file.
  Result<std::string> poll();

 private:
  std::string file_;
  std::string name_;
  std::string seen_;  // The bytes of the file, or why it couldn't be read.
};

}  // namespace syncline
