// Writes the result of a command to a file. Each function throws a Refusal if that fails.
#pragma once

#include <fmt/core.h>
#include <unistd.h>

#include <csignal>
#include <string>
#include <string_view>

#include "service/data/refusal.h"
#include "store/system/publishing.h"

namespace syncline::service {

// A file that gets its name only when it is complete and on disk. Only its owner can read it.
class NewFile {
 public:
  explicit NewFile(std::string path) : path_(std::move(path)), file_(os::File::open_unnamed(path_, 0600)) {
    if (::access(path_.c_str(), F_OK) == 0) throw invalid(path_ + " exists already: choose another name");
    if (!file_) check(file_.error());
  }

  void write(std::string_view bytes) {
    check(file_->write_at(size_, bytes));
    size_ += std::ssize(bytes);
  }
  // Signals wait meanwhile, because some file systems need a copy under another name.
  void finish() {
    sigset_t all, before;
    sigfillset(&all);
    ::pthread_sigmask(SIG_BLOCK, &all, &before);
    const std::error_code error = os::publish(*file_, path_);
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    check(error);
  }

 private:
  void check(std::error_code error) const {
    if (!error) return;
    const char* const remedy =
        error == std::errc::no_space_on_device ? ": make room, or choose another disk" : "";
    throw Refusal(Errc::storage, fmt::format("{} can't be written: {}{}", path_, error.message(), remedy));
  }

  const std::string path_;
  const os::OrError<os::File> file_;
  std::int64_t size_ = 0;
};

}  // namespace syncline::service
