#include "bridges/s3/s3_client.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "bridges/http_environment.h"
#include "bridges/s3/s3_answers.h"
#include "net/text/saved_text.h"
#include "sync/state/sha256.h"

namespace syncline::bridges {
namespace {

using Clock = std::chrono::steady_clock;

constexpr int attempts_max = 3;
constexpr std::chrono::milliseconds retry_pause{100};
constexpr std::size_t error_bytes_max = 16 * 1024;
constexpr std::uint64_t stored_bytes_per_second_min = 10'000'000;  // After the last byte of an upload.

void note_header(S3Client::Reply& reply, std::string_view line) {
  const std::pair<std::string, std::string> field =
      absl::StrSplit(absl::AsciiStrToLower(std::string(line)), absl::MaxSplits(':', 1));
  const std::string value(absl::StripAsciiWhitespace(field.second));
  if (field.first == "content-length") reply.content_length = value;
  if (field.first == "content-range") reply.content_range = value;
}

bool is_passing(const S3Client::Reply& reply) {
  return (reply.status >= 500 && reply.status <= 504) || reply.status == 408 || reply.status == 429 ||
         reply.code == "RequestTimeout";
}

// A bucket with a retention period of Object Lock takes no upload without a checksum.
bool demands_checksum(const S3Client::Reply& reply) {
  return reply.status == 400 &&
         (reply.code == "MissingContentMD5" || absl::StrContains(reply.message, "Content-MD5") ||
          absl::StrContains(reply.message, "x-amz-checksum"));
}

const char* remedy_for(const S3Client::Reply& reply) {
  if (reply.code == "NoSuchBucket") return "create the bucket, or correct its URL";
  if (reply.code == "RequestTimeTooSkewed") return "set the clock of this machine";
  if (reply.code == "InvalidObjectState")
    return "restore the object, and let no rule archive the hub's files";
  if (reply.status == 401 || reply.status == 403 || reply.code == "ExpiredToken")
    return "check the credentials, their rights and the region";
  return reply.status >= 500 || is_passing(reply) ? "check its server" : "check the URL and the region";
}

}  // namespace

Result<std::vector<std::string>> read_s3_credentials(const std::string& file) {
  auto text = read_saved("the file with the bucket's credentials", file);
  if (!text) return tl::unexpected(text.error());
  text = decode_saved(*text);
  if (!text) return failure(Errc::invalid_argument, file + ", " + text.error().detail);
  std::vector<std::string> lines = absl::StrSplit(*text, '\n', absl::SkipWhitespace());
  bool is_good = lines.size() == 2 || lines.size() == 3;
  for (std::string& line : lines) {
    absl::StripAsciiWhitespace(&line);
    is_good = is_good && std::none_of(line.begin(), line.end(), absl::ascii_iscntrl);
  }
  if (is_good && lines.front().find_first_of(" =[") == std::string::npos) return lines;
  return failure(Errc::invalid_argument, file +
                                             " must have only the id of an access key, its secret, and "
                                             "perhaps a session token, each on its own line");
}

struct S3Client::Line {
  explicit Line(const S3Client& client)
      : http({.authority_pem = client.authority_pem_},
             [this, &client] { return client.is_interrupted_ || Clock::now() > give_up; }) {}

  Clock::time_point give_up;
  Http http;
};

S3Client::S3Client(S3Options options, std::string authority_pem)
    : options_(std::move(options)), authority_pem_(std::move(authority_pem)) {}

S3Client::~S3Client() = default;

Result<S3Client::Reply> S3Client::send(const Ask& ask) {
  if (auto ours = user_.check(); !ours) return tl::unexpected(ours.error());
  if (!options_.insecure_plaintext && is_plain_and_remote(options_.url))
    return trouble("isn't on this machine, and isn't encrypted: use https://, or set s3-insecure-plaintext");
  std::unique_lock lock(mutex_);
  if (idle_.empty()) idle_.push_back(std::make_unique<Line>(*this));
  std::unique_ptr<Line> line = std::move(idle_.back());
  idle_.pop_back();
  lock.unlock();
  Result<Reply> reply = send_over(*line, ask);
  if (reply && ask.body.read && demands_checksum(*reply)) {
    sends_checksums_ = true;
    reply = send_over(*line, ask);
  }
  // Each request can be repeated. A connection that broke gets another try, but one that was silent doesn't.
  const auto may_pass = [&] { return reply ? is_passing(*reply) : Clock::now() < line->give_up; };
  for (int done = 1; done < attempts_max && !is_interrupted_ && may_pass(); ++done) {
    std::this_thread::sleep_for(done * retry_pause);
    reply = send_over(*line, ask);
  }
  lock.lock();
  idle_.push_back(std::move(line));
  return reply;
}

Result<S3Client::Reply> S3Client::send_over(Line& line, const Ask& ask) const {
  const auto keys = read_s3_credentials(options_.credentials_file);
  if (!keys) return failure(Errc::storage, keys.error().detail);
  Http::Request request{
      .method = ask.method,
      .url = options_.url + ask.target,
      .header =
          absl::StrCat("x-amz-content-sha256: ", ask.body.read ? ask.body_hash : hash_text(Sha256::of(""))),
      .signer = {absl::StrCat("aws:amz:", options_.region, ":s3"), keys->at(0), keys->at(1)}};
  if (keys->size() == 3) request.more_headers.push_back("x-amz-security-token: " + keys->back());
  if (ask.body.read && sends_checksums_) {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"  // Older Abseils lack the successor.
    const std::string hash = absl::HexStringToBytes(ask.body_hash);
#pragma GCC diagnostic pop
    request.more_headers.push_back("x-amz-checksum-sha256: " + absl::Base64Escape(hash));
  }
  if (!ask.range.empty()) request.more_headers.push_back("Range: bytes=" + ask.range);
  const auto give_body = [&](std::uint64_t offset, std::span<char> out) {
    line.give_up =
        Clock::now() + options_.patience + std::chrono::seconds(offset / stored_bytes_per_second_min);
    return ask.body.read(offset, out);
  };
  if (ask.body.read) request.source = {give_body, ask.body.size};

  Reply reply;
  const auto take_body = [&](std::string_view bytes) {
    line.give_up = Clock::now() + options_.patience;
    return reply.body.append(bytes).size() <= std::max(ask.answer_bytes_max, error_bytes_max);
  };
  line.give_up = Clock::now() + options_.patience;
  const auto answer =
      line.http.send(request, take_body, [&](std::string_view each) { note_header(reply, each); });
  if (!answer || answer->end == Http::End::timeout) {
    const std::string cause = answer || answer.error().code == Errc::closed
                                  ? "it took too long"
                                  : answer.error().detail.substr(answer.error().detail.find(": ") + 2);
    return trouble("can't be reached (" + cause + "): check its URL, its server and the network");
  }
  reply.status = answer->status;
  if (reply.is_success()) return reply;
  Secrets secrets;
  for (const std::string& key : *keys) secrets.add(key);
  reply.code = xml_text(reply.body, "Code");
  reply.message =
      secrets.quote(absl::StrCat(reply.status, " ", reply.code, " ", xml_text(reply.body, "Message")));
  return reply;
}

tl::unexpected<Error> S3Client::trouble(const std::string& what, Errc code) const {
  return failure(code, absl::StrCat("the bucket ", options_.url, " ", what));
}

tl::unexpected<Error> S3Client::refusal(const Reply& reply) const {
  const bool is_full = reply.status == 507 || reply.code.ends_with("QuotaExceeded");
  return trouble(
      absl::StrCat("answers \"", reply.message, "\": ", is_full ? "make room in it" : remedy_for(reply)),
      is_full ? Errc::disk_full : Errc::storage);
}

}  // namespace syncline::bridges
