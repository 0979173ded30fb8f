// Serves the bytes of a file, with conditions and ranges.
#include <algorithm>
#include <future>

#include "service/api/reads.h"
#include "service/attachments/file_routes.h"
#include "service/attachments/media_types.h"
#include "service/http/byte_range.h"
#include "sync/state/sha256.h"

namespace syncline::service {
namespace {

constexpr std::uint64_t download_part_bytes = std::uint64_t{1} << 20;  // One request to a bucket.

// Reads a range in parts. If that is the whole file, it withholds the last part unless the hash is right,
// because a browser would keep damaged bytes under the file's tag for good.
// The replica itself checks a file that is read in one part.
class PartReader {
 public:
  PartReader(Attachment file, ByteRange range) : file_(std::move(file)), rest_(range) {
    const bool is_whole = range.size == file_.reference()->size;
    if (is_whole && range.size <= download_part_bytes) return;
    // A caller puts ranges together, also after a broken download. So no wrong byte should leave at all.
    if (file_.is_verify_due()) {
      or_refuse(file_.verify());
    } else if (is_whole) {
      hash_ = Sha256::begin();
    }
  }

  bool is_done() const { return rest_.size == 0; }
  Result<std::string> next() {
    const auto size = static_cast<std::size_t>(std::min(rest_.size, download_part_bytes));
    Result<std::string> part = file_.read(rest_.offset, size);
    if (!part) return part;
    rest_.offset += size;
    rest_.size -= size;
    if (hash_) hash_->add(*part);
    if (!hash_ || !is_done() || hash_->finish() == file_.reference()->hash) return part;
    const Result<void> verified = file_.verify();  // Marks the file as damaged, so that peers repair it.
    return tl::unexpected<Error>(verified ? file_error(FileObstacle::wrong_hash) : verified.error());
  }

 private:
  const Attachment file_;
  ByteRange rest_;
  std::unique_ptr<Sha256> hash_;
};

// Reads each part on a worker, because a bucket may take seconds.
class DownloadStream final : public Stream {
 public:
  DownloadStream(const Call& call, std::shared_ptr<PartReader> reader, std::string first_part)
      : workers_(call.daemon.file_workers),
        is_allowed_(call.daemon.gate.watch(call.caller)),
        reader_(std::move(reader)) {
    std::promise<Result<std::string>> first;
    next_ = first.get_future();
    first.set_value(std::move(first_part));
  }

  void start(std::function<void()> wake) override { wake_ = std::move(wake); }

  std::optional<std::string> poll() override {
    if (!next_.valid() && reader_->is_done()) return std::nullopt;
    if (!is_allowed_()) throw Refusal(Errc::denied, "the token or its access has changed");
    if (!next_.valid()) read_next();
    if (!next_.valid() || next_.wait_for(milliseconds(0)) != std::future_status::ready) return std::string();
    return or_refuse(next_.get());
  }

 private:
  // If the workers have no room, the next poll() tries again.
  void read_next() {
    const auto part = std::make_shared<std::promise<Result<std::string>>>();
    next_ = part->get_future();
    const bool runs = workers_.run([part, reader = reader_, wake = wake_] {
      part->set_value(reader->next());
      wake();
    });
    if (!runs) next_ = {};
  }

  Workers& workers_;
  const std::function<bool()> is_allowed_;
  const std::shared_ptr<PartReader> reader_;  // A worker has it while `next_` is valid.
  std::future<Result<std::string>> next_;
  std::function<void()> wake_;
};

// Asks peers for the bytes unless they are here. Throws the reason if they don't come in time.
void require_bytes(const Call& call, const Attachment& file) {
  const milliseconds patience = call.has("timeout") ? call.wait_of("timeout") : milliseconds(0);
  const AttachmentStatus before = file.status();
  if (before.is_readable) return;
  const Result<void> fetched = patience.count() > 0 ? file.fetch(patience) : file.fetch();
  if (!call.daemon.gate.watch(call.caller)())
    throw Refusal(Errc::denied, "the token or its access has changed meanwhile: try again");
  if (!fetched && fetched.error().code != Errc::timeout) or_refuse(fetched);
  AttachmentStatus status = file.status();
  if (status.is_readable) return;
  // Each request begins another attempt, which must not hide how the last one ended.
  if (patience.count() == 0 && before.state == AttachmentState::refused) status = before;
  if (status.state == AttachmentState::missing)
    throw not_found("such file in this keyspace on a connected hub: its writer may not have sent it yet");
  if (status.obstacle != FileObstacle::none && status.obstacle != FileObstacle::busy) {
    const Error error = file_error(status.obstacle);
    throw Refusal(503, name(error.code), error.detail);
  }
  throw Refusal(503, "fetching",
                fmt::format("the file is on its way, with {} of {} bytes here: try again", status.bytes_done,
                            status.file.size));
}

Response file_header(const FileReference& reference, const std::string& tag) {
  Response response{.type = inline_type_for(reference.type),
                    .headers = {{"ETag", tag}, {"Accept-Ranges", "bytes"}}};
  if (!response.type.empty()) return response;
  response.type = FileReference::default_type;
  response.headers.emplace_back("Content-Disposition", "attachment");
  return response;
}

Response range_refusal(std::uint64_t size) {
  Response response =
      json_response({{"error", "invalid_argument"},
                     {"detail", fmt::format("the range lies outside the file's {} bytes", size)}});
  response.status = 416;
  response.headers.emplace_back("Content-Range", fmt::format("bytes */{}", size));
  return response;
}

}  // namespace

Response download_file(const Call& call) {
  const Request& request = call.request;
  const Attachment file = file_of(call);
  require_bytes(call, file);
  const FileReference& reference = *file.reference();
  const std::string hash = hash_text(reference.hash);
  const std::string tag = fmt::format("\"{}\"", hash);
  Response response = file_header(reference, tag);
  if (const auto tags = tags_in(call, "if-match"); tags && !tags->matches(hash))
    throw Refusal(412, "changed", "If-Match doesn't name the hash of this file");
  if (const auto tags = tags_in(call, "if-none-match"); tags && tags->matches(hash)) {
    response.status = 304;
    return response;
  }
  const bool may_be_part = !request.headers.contains("if-range") || request.header("if-range") == tag;
  const ByteRange range = ByteRange::of(may_be_part ? request.header("range") : "", reference.size);
  if (range.kind == ByteRange::Kind::unsatisfiable) return range_refusal(reference.size);
  if (range.kind == ByteRange::Kind::part) {
    response.status = 206;
    response.headers.emplace_back(
        "Content-Range",
        fmt::format("bytes {}-{}/{}", range.offset, range.offset + range.size - 1, reference.size));
  }
  response.length = range.size;
  if (request.is_head) return response;
  // The first part is read before the header leaves, so that a failing storage gets its status.
  const auto reader = std::make_shared<PartReader>(file, range);
  response.body = or_refuse(reader->next());
  if (!reader->is_done())
    response.stream = std::make_shared<DownloadStream>(call, reader, std::exchange(response.body, {}));
  return response;
}

}  // namespace syncline::service
