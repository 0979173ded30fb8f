// Keeps a hub's attached files in S3-compatible storage. See docs/operate/file-storage.md.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "../../crdt/error.h"
#include "../../crdt/export.h"
#include "../../store/file_storage.h"

namespace syncline {

struct S3Options {
  static constexpr std::uint64_t file_bytes_max = std::uint64_t{5} << 30;  // The limit of one PUT.

  std::string url{};     // Of the bucket: "https://HOST/BUCKET" or "https://BUCKET.HOST".
  std::string prefix{};  // Where this hub's files are, such as "shop/hub-1". No other hub may use it.
  // Names this hub, and must stay the same across restarts. The first hub writes it into the object
  // PREFIX/owner. A hub with another name can't store, list or delete files there.
  std::string owner{};
  // A file with two or three lines: the id of the access key, its secret, and perhaps a session token. Each
  // request reads it again.
  std::string credentials_file{};
  std::string region = "us-east-1";
  std::string authority_file{};  // Certificates to trust for https, instead of the system's.
  std::chrono::milliseconds patience = std::chrono::seconds(30);  // For a request that makes no progress.
  // Allows "http://" beyond loopback. Otherwise each request to such a bucket fails before it is sent.
  bool insecure_plaintext = false;
};

// Returns a storage for FileOptions::storage of one replica. Sends no request, so a hub also starts while the
// bucket can't be reached. Fails with `invalid_argument` if an option or a file is wrong.
SYNCLINE_EXPORT Result<std::shared_ptr<FileStorage>> open_s3_storage(S3Options options);

}  // namespace syncline
