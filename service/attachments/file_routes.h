// Handles the requests for attached files. Each function throws a Refusal if the request doesn't fit.
#pragma once

#include "service/api/call.h"

namespace syncline::service {

// Returns the file that the request names.
Attachment file_of(const Call& call, std::string_view keyspace_parameter = "keyspace");
// Returns the bytes of that file, as the headers ask for them.
Response download_file(const Call& call);

Response get_files(Call& call);
Response change_pin(Call& call);
Response post_evict(Call& call);
Response post_copy_file(Call& call);
Response post_deletion_pause(Call& call);

// One POST /v1/files. One thread at a time may call it.
class HttpUpload {
 public:
  explicit HttpUpload(Call call) : call_(std::move(call)) {}

  const Call& call() const { return call_; }
  // Takes a part as a PartHandler gets it, and waits for the disk. Returns the response after the last part.
  std::optional<Response> take(std::string_view part, bool is_last);

 private:
  const Call call_;
  std::optional<AttachmentWriter> writer_;  // Empty before the first part.
};

}  // namespace syncline::service
