// A simulated disk with little room.
#pragma once

#include <cstddef>
#include <optional>

#include "sim/disk.h"

namespace syncline::sim {

class SmallDisk : public Disk {
 public:
  // Refuses each record that would let the content grow by more than this from now on.
  void leave_room(std::size_t bytes) { capacity_ = bytes_of(*this) + bytes; }
  void make_room() { capacity_.reset(); }
  bool is_small() const { return capacity_.has_value(); }

  Result<void> commit(const Record& record) override {
    if (capacity_) {
      Disk trial = static_cast<const Disk&>(*this);
      if (trial.commit(record) && bytes_of(trial) > *capacity_)
        return failure(Errc::disk_full, "the simulated disk is too small");
    }
    return Disk::commit(record);
  }

 private:
  static std::size_t bytes_of(Disk& disk) {
    std::size_t bytes = 0;
    for (const KeyspaceHead& keyspace : disk.head().keyspaces) {
      for (const LogRecord& entry : keyspace.log) bytes += entry.bytes.size();
      for (const std::string& row : keyspace.staged) bytes += row.size();
      static_cast<void>(disk.scan(keyspace.name, "", [&](std::string_view leaf, std::string_view value) {
        bytes += leaf.size() + value.size();
        return true;
      }));
    }
    return bytes;
  }

  std::optional<std::size_t> capacity_;
};

}  // namespace syncline::sim
