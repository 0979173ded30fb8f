// Sends signed requests to one bucket.
//
// Internal to bridges/s3/.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "bridges/first_user.h"
#include "bridges/http.h"
#include "bridges/s3/s3.h"

namespace syncline::bridges {

// Returns the lines of S3Options::credentials_file. Fails with `invalid_argument`, which quotes none of them.
Result<std::vector<std::string>> read_s3_credentials(const std::string& file);

// Any thread may call it. Each running request has its own connection.
class S3Client {
 public:
  struct Ask {
    Http::Method method = Http::Method::get;
    std::string target{};  // What follows the bucket's URL. Older libcurls sign it as it is.
    std::string range{};   // Such as "0-9".
    Http::Source body{};
    std::string body_hash{};
    std::size_t answer_bytes_max = 0;  // A longer answer is truncated, but never below the size of an error.
  };
  struct Reply {
    long status = 0;
    std::string body{};
    std::string content_length{}, content_range{};
    std::string code{}, message{};  // Of an error. The message has no credentials.

    bool is_success() const { return status / 100 == 2; }
  };

  S3Client(S3Options options, std::string authority_pem);
  ~S3Client();

  // Tries up to three times if the server is overloaded. Fails with `storage` if no answer comes.
  Result<Reply> send(const Ask& ask);
  // Makes all running and later requests fail.
  void interrupt() { is_interrupted_ = true; }

  // Returns an error that begins with the bucket's name.
  tl::unexpected<Error> trouble(const std::string& what, Errc code = Errc::storage) const;
  // Returns the error for a reply that is no success, with the way out.
  tl::unexpected<Error> refusal(const Reply& reply) const;

 private:
  struct Line;

  Result<Reply> send_over(Line& line, const Ask& ask) const;

  const S3Options options_;
  const std::string authority_pem_;
  std::atomic<bool> is_interrupted_{false};
  std::atomic<bool> sends_checksums_{false};  // Some servers refuse them, so the bucket has to ask first.
  FirstUser user_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<Line>> idle_;
};

}  // namespace syncline::bridges
