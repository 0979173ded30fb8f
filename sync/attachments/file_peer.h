// What a FileExchange knows about the other ends of its links. A Session has these facts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "wire/file_message.h"

namespace syncline {

using FileLinkId = std::uint64_t;  // Never 0.

struct FilePeer {
  std::string name{};       // The name that it has proved, if any.
  std::uint64_t store = 0;  // The id of its store, by its own claim.
  bool is_hub = false;
  bool reads_files = true;     // It has announced the feature.
  bool takes_uploads = true;   // False for a device's reserve hub.
  bool serves_device = false;  // This replica is a device, and the peer is one of its hubs.

  bool is_user() const { return name.starts_with("user:"); }
};

// What the peer of a link may do with the files of a keyspace. `none` unless both ends serve the keyspace.
enum class FileRight : std::uint8_t { none, read, write };

// These functions must not call the exchange.
class FileSurroundings {
 public:
  virtual FileRight right_of(FileLinkId link, std::string_view keyspace) const = 0;
  // Returns whether no other hub, connected or not, may hold the keyspace.
  virtual bool is_only_hub(std::string_view keyspace) const = 0;
  // Returns whether the hubs give this device no access to the keyspace.
  virtual bool is_shut_out(std::string_view /*keyspace*/) const { return false; }
  // Returns whether this device has changes in the keyspace that its hubs may lack, or that they refuse.
  virtual bool has_waiting_work(std::string_view /*keyspace*/) const { return false; }
  virtual bool has_refused_work(std::string_view /*keyspace*/) const { return false; }

 protected:
  ~FileSurroundings() = default;
};

}  // namespace syncline
