// One change of a keyspace, encoded once for the readers that need it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "service/events/listeners.h"
#include "store/event.h"
#include "store/reader.h"

namespace syncline::service {

struct JournalEntry {
  struct Key {
    std::string name;
    // What key_member() returned soon after the change. Empty if no reader needed it, or if it didn't fit.
    std::string member{};
    std::string edits{};          // Of its texts, lists and documents, as items of a JSON array.
    std::string elements{};       // The edit of its set or map, if that is all that has changed.
    bool is_edited_only = false;  // The edits turn the key's last value into its new one.
  };

  // Returns the keys that start with `prefix`.
  std::span<const Key> keys_with(std::string_view prefix) const;
  // Returns whether the members show this change, and no later one.
  bool is_exact() const { return dots == change_dots; }

  std::vector<Key> keys{};  // Sorted.
  std::string about{};      // Members of a JSON object that name the writer and the time.
  std::uint64_t dots = 0;   // The size of the version from which the members were read.
  // The size of the version after the change. 0 if the entry only brings values ahead of their changes.
  std::uint64_t change_dots = 0;
  std::size_t bytes = 0;
};

// Returns the entries that bring a reader from the state of `shown` to one with the batch, and moves `shown`
// there. A null entry says that readers must read the keyspace themselves.
std::vector<std::shared_ptr<const JournalEntry>> entries_of(Reader& reader, const EventBatch& batch,
                                                            const Listeners& listeners, Version& shown);

}  // namespace syncline::service
