// Remembers that a hub was restored, until its operator has finished the procedure.
//
// The note consists of files in the data folder, so it survives restarts, and no backup has it.
#pragma once

#include <chrono>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <utility>

#include "store/file_health.h"

namespace syncline::service {

class RestoreNote {
 public:
  enum class Subject {
    data,     // It may be older than it was.
    grants,   // They may be, too, because no voter has brought them up to date.
    emptied,  // The folder's store was missing or had no bytes.
    devices,  // Its text lists the copies on devices that have more.
    ahead,    // Its text lists the roles and invitations whose serials are later than the restore.
  };

  // Without a folder, nothing is noted.
  explicit RestoreNote(std::string folder) : folder_(std::move(folder)) {}

  void write(Subject subject) const { std::ofstream(path_of(subject)).flush(); }
  // Notes that the grants may be old from now on.
  void doubt_grants() const {
    remove(Subject::ahead);
    write(Subject::grants);
  }
  bool is_open() const { return time_of(Subject::data) || time_of(Subject::grants); }
  // Begins a restore. Its text is the name of the store's verdict.
  void begin(const StoreOrigin& origin) const {
    std::ofstream(path_of(Subject::data)) << to_string(origin.verdict);
    if (time_of(Subject::grants)) doubt_grants();  // A snapshot may have an unfinished restore.
    remove(Subject::emptied);
    if (origin.evidence == StoreOrigin::Evidence::emptied) write(Subject::emptied);
  }
  // Returns an empty text if there is no such note.
  std::string text_of(Subject subject) const {
    std::ostringstream text;
    text << std::ifstream(path_of(subject)).rdbuf();
    return text.str();
  }
  // On error, the former text stays.
  void set_text(Subject subject, const std::string& text) const {
    const std::string path = path_of(subject);
    if (!path.empty() && (std::ofstream(path + ".new") << text).flush())
      static_cast<void>(std::rename((path + ".new").c_str(), path.c_str()));
  }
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
    constexpr const char* names[] = {"/restored", "/restored-grants", "/restored-empty", "/restored-devices",
                                     "/restored-ahead"};
    return folder_.empty() ? "" : folder_ + names[static_cast<int>(subject)];
  }

  std::string folder_;
};

}  // namespace syncline::service
