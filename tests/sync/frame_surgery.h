// Decodes the frames of one direction of a connection, changes them, and encodes them again.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/error.h"
#include "wire/codec.h"

namespace syncline {

class FrameSurgeon {
 public:
  FrameSurgeon() { decoder_.accept_all(); }

  // Lets `alter` change the message that `frame` completes. Returns the frames to deliver instead, or none if
  // `alter` returns false. All views that `alter` puts into the message must outlive the call.
  std::vector<std::string> operate(std::string_view frame, const std::function<bool(Message&)>& alter) {
    auto decoded = decoder_.decode(frame);
    SYNCLINE_ASSERT(decoded.has_value());
    if (!*decoded) return {};
    if ((**decoded).feature) return encoder_.encode_feature(*(**decoded).feature);
    Message& message = (**decoded).message;
    return alter(message) ? encoder_.encode(message) : std::vector<std::string>();
  }

 private:
  Decoder decoder_;
  Encoder encoder_;
};

}  // namespace syncline
