#include "service/cli/attachments/file_client.h"

#include <absl/cleanup/cleanup.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <thread>

#include "service/attachments/file_words.h"
#include "sync/state/sha256.h"

namespace syncline::service {
namespace {

// One line on standard error that is overwritten, and erased at the end. Only a terminal gets it.
class ProgressLine {
 public:
  ProgressLine(const char* activity, std::optional<std::uint64_t> size) : activity_(activity), size_(size) {}
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;
  ~ProgressLine() {
    if (!shown_.empty()) std::fprintf(stderr, "%*s\r", width, "");
  }

  void show(std::uint64_t bytes_done) {
    if (!is_terminal_) return;
    std::string text = fmt::format(
        "{}: {}", activity_, size_ ? file_progress_text(bytes_done, *size_) : file_size_text(bytes_done));
    if (text != shown_) std::fprintf(stderr, "%-*s\r", width, text.c_str());
    shown_ = std::move(text);
  }

 private:
  static constexpr int width = 40;

  const bool is_terminal_ = ::isatty(STDERR_FILENO) != 0;
  const char* activity_;
  std::optional<std::uint64_t> size_;
  std::string shown_;
};

Client::Ask ask_about(const FileId& file, const char* part = nullptr) {
  Client::Ask ask{
      .method = Client::Method::get,
      .path = "/v1/files",
      .query = {{"keyspace", file.keyspace}, {"file", FileReference{file.hash, file.size}.text()}},
      .patience = whole_key_patience};
  if (part != nullptr) ask.query[part];
  return ask;
}

}  // namespace

std::string FileClient::attach(const std::string& keyspace, const std::string& path,
                               const std::string& type) {
  const auto unreadable = [&](int error) {
    return invalid(fmt::format("{} can't be read: {}", path, std::generic_category().message(error)));
  };
  const int input = path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (input < 0) throw unreadable(errno);
  const absl::Cleanup closes = [input] { ::close(input); };
  struct stat facts {};
  if (::fstat(input, &facts) != 0) throw unreadable(errno);
  if (S_ISDIR(facts.st_mode)) throw unreadable(EISDIR);
  std::optional<std::uint64_t> size;
  if (path != "-" && S_ISREG(facts.st_mode) && facts.st_size > 0) size = facts.st_size;

  ProgressLine progress("Attaching", size);
  const auto from_input = [&](std::uint64_t offset, std::span<char> out) {
    const ssize_t count = size ? ::pread(input, out.data(), out.size(), static_cast<off_t>(offset))
                               : ::read(input, out.data(), out.size());
    if (count < 0) throw unreadable(errno);
    const std::uint64_t end = offset + static_cast<std::uint64_t>(count);
    if (size && (end > *size || (count == 0 && end < *size)))
      throw invalid(path + " has changed while it was read: try again");
    progress.show(end);
    return std::optional(static_cast<std::size_t>(count));
  };
  const Json answer =
      client_.ask({.method = Client::Method::post,
                   .path = "/v1/files",
                   .query = {{"keyspace", keyspace}, {"type", type}},
                   .patience = std::chrono::hours(1),  // The daemon may pass it on to a bucket.
                   .source = {from_input, size}});
  return answer.at("file");
}

Json FileClient::await(const FileId& file, const char* activity, milliseconds patience,
                       bool (*is_done)(const Json&)) {
  ProgressLine progress(activity, file.size);
  std::uint64_t furthest = 0;
  auto give_up = std::chrono::steady_clock::now() + patience;
  for (milliseconds pause{5};; pause = std::min(2 * pause, milliseconds(200))) {
    Json status = client_.ask(ask_about(file, "status"));
    if (is_done(status)) return status;
    const auto now = std::chrono::steady_clock::now();
    const std::uint64_t bytes_done = status.at("bytes_done");
    if (bytes_done > furthest) give_up = now + patience;
    furthest = std::max(furthest, bytes_done);
    progress.show(bytes_done);
    const bool is_stopped = status.at("state") == "refused" || status.at("obstacle") == "older_hub";
    if (status["state"] == "missing")
      throw Failure(answer_is_no, "not_found",
                    "no connected hub has this file: its writer may not have sent it yet");
    if ((is_stopped || now >= give_up) && status.at("obstacle").is_string())
      throw Failure(failed, status["obstacle"], status.at("message"));
    if (now >= give_up)
      throw Failure(failed, "timeout",
                    fmt::format("the transfer has stalled at {}: see syncline doctor",
                                file_progress_text(bytes_done, file.size)));
    std::this_thread::sleep_for(pause);
  }
}

void FileClient::await_upload(const FileId& file, milliseconds patience) {
  // The cache may have evicted the file since its upload.
  await(file, "Uploading", patience,
        [](const Json& status) { return status.at("state") == "here" || status.at("state") == "elsewhere"; });
}

Json FileClient::fetch(const FileId& file, milliseconds patience) {
  const auto is_readable = [](const Json& status) -> bool { return status.at("readable"); };
  if (Json status = client_.ask(ask_about(file, "fetch")); is_readable(status)) return status;
  return await(file, "Fetching", patience, is_readable);
}

void FileClient::read(const FileId& file, absl::FunctionRef<void(std::string_view)> take) {
  ProgressLine progress("Reading", file.size);
  const auto hash = Sha256::begin();
  std::uint64_t size = 0;
  client_.stream(ask_about(file), [&](std::string_view bytes) {
    hash->add(bytes);
    take(bytes);
    progress.show(size += bytes.size());
  });
  if (hash->finish() != file.hash)
    throw Failure(failed, "damaged", "the daemon's copy doesn't match the hash: run syncline scrub");
}

}  // namespace syncline::service
