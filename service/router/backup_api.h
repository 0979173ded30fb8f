// Answers the reading requests of the HTTP API from a backup. It has no node and no server, so it opens no
// connection, whatever peers the backup knows.
#pragma once

#include <memory>
#include <string>

#include "service/http/message.h"

namespace syncline::service {

class BackupApi {
 public:
  using Warn = void (*)(const std::string& text);

  // Opens the file like open_backup(), which never changes it. If damage prevents that, warns and reads the
  // intact rows. With `skips_damage`, their damaged keys then count as absent. Throws a Refusal.
  BackupApi(const std::string& path, bool skips_damage, Warn warn);
  BackupApi(const BackupApi&) = delete;
  BackupApi& operator=(const BackupApi&) = delete;
  ~BackupApi();

  // Returns what a daemon with this data would answer, with the whole body. Throws a Refusal for a request
  // that writes, follows changes, or needs peers.
  Response answer(Request request);

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace syncline::service
