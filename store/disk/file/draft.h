// A database in a file without a name, so that no error, signal or kill can leave it behind.
//
// Internal to store/.
#pragma once

#include <sqlite3.h>

#include <memory>
#include <string>
#include <string_view>

#include "crdt/error.h"

namespace syncline {

class Draft {
 public:
  // Makes an empty draft in the folder of `path`. Fails with `disk_full` or `storage`.
  static Result<std::unique_ptr<Draft>> beside(const std::string& path, unsigned rights);
  ~Draft();
  Draft(const Draft&) = delete;
  Draft& operator=(const Draft&) = delete;

  // Returns the name by which connections with CheckedFiles open it, one at a time. A log or journal ends
  // with its connection.
  const std::string& name() const { return name_; }
  // Waits until the file is on disk, and gives it the path that beside() got. Fails like beside().
  Result<void> publish() const;

  // ---- for CheckedFiles ----
  static constexpr int file_bytes = 2 * sizeof(void*);  // What open() needs at `file`.
  // Returns whether this names a draft, or its log or journal. `name` may be null.
  static bool owns(const char* name);
  // Like sqlite3_vfs::xOpen(), for such a name.
  static int open(std::string_view name, sqlite3_file* file);

 private:
  Draft() = default;

  std::string name_;
};

}  // namespace syncline
