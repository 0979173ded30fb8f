#include "service/cli/spool.h"

#include <fmt/core.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <system_error>
#include <utility>

#include "service/cli/client.h"

namespace syncline::service {
namespace {

constexpr std::size_t spooled_memory_bytes_max = std::size_t{32} << 20;

std::string spool_folder() {
  const char* const named = std::getenv("TMPDIR");
  return named != nullptr && *named != '\0' ? named : "/tmp";
}

Failure spool_failure() {
  const std::string reason = std::generic_category().message(errno);
  return {failed, "storage",
          fmt::format("a temporary file in {} has failed ({}): set TMPDIR to a folder with room",
                      spool_folder(), reason)};
}

}  // namespace

void Spool::add(std::string text) {
  if (memory_bytes_ < spooled_memory_bytes_max) {
    memory_bytes_ += text.size();
    return in_memory_.push_back(std::move(text));
  }
  if (!file_) {
    std::string path = spool_folder() + "/syncline-XXXXXX";
    const int descriptor = ::mkstemp(path.data());
    if (descriptor < 0) throw spool_failure();
    ::unlink(path.c_str());
    file_.reset(::fdopen(descriptor, "w+b"));
  }
  if (!file_ || std::fwrite(text.data(), 1, text.size(), file_.get()) != text.size()) throw spool_failure();
  sizes_in_file_.push_back(text.size());
}

void Spool::read(absl::FunctionRef<void(const std::string&)> take) {
  for (const std::string& text : in_memory_) take(text);
  if (file_ && std::fseek(file_.get(), 0, SEEK_SET) != 0) throw spool_failure();
  std::string text;
  for (const std::size_t size : sizes_in_file_) {
    text.resize(size);
    if (std::fread(text.data(), 1, size, file_.get()) != size) throw spool_failure();
    take(text);
  }
}

}  // namespace syncline::service
