// The file that `syncline import` reads, a part at a time.
#pragma once

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

#include "service/data/refusal.h"

namespace syncline::service {

class ImportFile {
 public:
  // "-" means standard input. Throws a Refusal.
  explicit ImportFile(const std::string& path)
      : name_(path == "-" ? "standard input" : path),
        descriptor_(path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC)) {
    if (descriptor_ < 0) throw unreadable();
    if (::isatty(descriptor_) != 0)
      fmt::print(stderr, "syncline: reading JSON from the terminal; Ctrl-D ends it\n");
    struct stat facts {};
    if (::fstat(descriptor_, &facts) == 0 && S_ISREG(facts.st_mode))
      size_ = static_cast<std::size_t>(facts.st_size);
  }
  ~ImportFile() { ::close(descriptor_); }
  ImportFile(const ImportFile&) = delete;
  ImportFile& operator=(const ImportFile&) = delete;

  // Returns the next bytes, or none at the end. They are valid until the next call. Throws a Refusal.
  std::string_view read() {
    ssize_t size = 0;
    while ((size = ::read(descriptor_, part_.data(), part_.size())) < 0)
      if (errno != EINTR) throw unreadable();
    taken_ += static_cast<std::size_t>(size);
    return {part_.data(), static_cast<std::size_t>(size)};
  }
  // Returns nothing for a pipe.
  std::optional<std::size_t> percent_read() const {
    return size_ == 0 ? std::nullopt : std::optional(100 * std::min(taken_, size_) / size_);
  }

 private:
  Refusal unreadable() const {
    return invalid(fmt::format("{} can't be read: {}", name_, std::generic_category().message(errno)));
  }

  std::string name_;
  int descriptor_;
  std::size_t size_ = 0;
  std::size_t taken_ = 0;
  std::string part_ = std::string(std::size_t{64} * 1024, '\0');
};

}  // namespace syncline::service
