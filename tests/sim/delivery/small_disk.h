// A simulated disk with little room.
#pragma once

#include <cstdint>
#include <iterator>
#include <optional>

#include "sim/disk.h"

namespace syncline::sim {

class SmallDisk : public Disk {
 public:
  // Lets the leaves and the staged chunks grow by only so many bytes from now on.
  void leave_room(std::uint64_t bytes) { room_ = static_cast<std::int64_t>(bytes); }
  void make_room() { room_.reset(); }
  bool is_small() const { return room_.has_value(); }

  // Sets the store's id for the next start. Without one, the system would draw it, and no run would repeat.
  void set_store_id(std::uint64_t id) { store_id_ = id; }

  Result<Head> load() override {
    Result<Head> head = Disk::load();
    if (head) head->store_id = store_id_;
    if (head) head->notices_copies = true;  // Each start has its own id.
    return head;
  }
  Result<void> commit(const Record& record) override {
    if (!room_) return Disk::commit(record);
    std::int64_t left = *room_;
    for (const KeyspaceRecord& part : record.keyspaces) left -= growth_by(part);
    if (left < 0) return failure(Errc::disk_full, "the simulated disk is too small");
    room_ = left;
    return Disk::commit(record);
  }

 private:
  std::int64_t growth_by(const KeyspaceRecord& part) {
    std::int64_t bytes = 0;
    for (const auto& [key, value] : part.leaves)
      bytes += std::ssize(value) - std::ssize(leaf(part.name, key).value_or(""));
    for (const std::string& row : part.staged) bytes += std::ssize(row);
    const KeyspaceHead* const stored = keyspace(part.name);
    if (stored != nullptr && (part.staged_cleared || part.dropped))
      for (const std::string& row : stored->staged) bytes -= std::ssize(row);
    const auto release = [&](std::string_view, std::string_view value) {
      bytes -= std::ssize(value);
      return true;
    };
    if (part.dropped) static_cast<void>(scan(part.name, "", release));
    return bytes;
  }

  std::optional<std::int64_t> room_;
  std::uint64_t store_id_ = 0;
};

}  // namespace syncline::sim
