// What a strict wait adds to a SyncPoint: the own changes and the files that waited at the call must reach a
// peer, also in a keyspace that no link shares.
//
// Internal to the library. Look at it under the replica's lock. It may be destroyed anywhere.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/attachments/file_connector.h"
#include "store/core/access/read_access.h"
#include "store/core/commit/aside_list.h"
#include "store/core/links/links.h"

namespace syncline {

class UnsentWork {
 public:
  // Without `keyspaces`, all count.
  explicit UnsentWork(std::vector<std::string> keyspaces = {}) : keyspaces_(std::move(keyspaces)) {}

  // Returns nothing once the work has arrived, `denied` if the hubs refuse some, and otherwise `timeout`. The
  // first look notes the work. Wake the links afterwards.
  std::optional<Error> why_not(const WriteAccess& access, const Links& links, const AsideList& aside,
                               FileConnector& files);

 private:
  void note_files(const WriteAccess& access, FileConnector& files, const std::vector<std::string>& names);
  std::optional<Error> why_not_files(const WriteAccess& access, const Links& links,
                                     const FileConnector& files);

  std::vector<std::string> keyspaces_;
  std::optional<std::map<std::string, Version>> goals_;
  std::vector<FileId> files_;
  std::size_t set_aside_ = 0;  // The number of items at the first look.
};

}  // namespace syncline
