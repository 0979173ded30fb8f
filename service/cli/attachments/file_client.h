// Moves files between a command and its daemon, and shows the progress on a terminal.
#pragma once

#include "service/cli/client.h"
#include "sync/attachment.h"

namespace syncline::service {

// Each function throws a Failure or a Refusal.
class FileClient {
 public:
  explicit FileClient(const CommandLine& line) : client_(line) {}

  // Sends a file, or standard input for "-". Returns its reference.
  std::string attach(const std::string& keyspace, const std::string& path, const std::string& type);
  // Waits until a hub has the file. Gives up after `patience` without progress.
  void await_upload(const FileId& file, milliseconds patience);
  // Makes the daemon fetch the file, and waits like await_upload(). Returns the status of the file.
  Json fetch(const FileId& file, milliseconds patience);
  // Gives the bytes to `take`, and then checks their hash. The daemon must have them.
  void read(const FileId& file, absl::FunctionRef<void(std::string_view)> take);

 private:
  Json await(const FileId& file, const char* activity, milliseconds patience,
             bool (*is_done)(const Json& status));

  Client client_;
};

}  // namespace syncline::service
