// Remembers that a hub was restored, until its operator has finished the procedure.
//
// The note consists of empty files in the data folder, so it survives restarts, and no backup has it.
#pragma once

#include <chrono>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <utility>

namespace syncline::service {

class RestoreNote {
 public:
  // What may be older than it was. Grants aren't, if their voters have brought them up to date.
  enum class Subject { data, grants };

  // Without a folder, nothing is noted.
  explicit RestoreNote(std::string folder) : folder_(std::move(folder)) {}

  void write(Subject subject) const { std::ofstream(path_of(subject)).flush(); }
  // Returns when the note was written, on the wall clock.
  std::optional<std::chrono::milliseconds> time_of(Subject subject) const {
    std::error_code error;
    const auto time = std::filesystem::last_write_time(path_of(subject), error);
    if (error) return std::nullopt;
    return std::chrono::duration_cast<std::chrono::milliseconds>(
        std::chrono::file_clock::to_sys(time).time_since_epoch());
  }
  // Returns whether the note is gone.
  bool remove(Subject subject) const {
    return std::remove(path_of(subject).c_str()) == 0 || !time_of(subject);
  }

 private:
  std::string path_of(Subject subject) const {
    return folder_.empty() ? "" : folder_ + (subject == Subject::data ? "/restored" : "/restored-grants");
  }

  std::string folder_;
};

}  // namespace syncline::service
