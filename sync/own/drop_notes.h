// What a store remembers of the keyspaces that it dropped: what they had, where that is now, and their update
// tokens. The notes lie in a local keyspace, and have only hashes of names and tokens.
// store/disk/file/format.md has the format. A note that can't be read counts as missing.
//
// Internal to sync/ and store/.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "sync/engine.h"

namespace syncline {

struct SYNCLINE_EXPORT DropNote {
  // What became of the data. `awaited` or `copied` -> `given_up`, when no peer has the data any more.
  enum class Fate : char {
    awaited = 'a',   // A peer has the data, and updates that depend on it fail until it is back.
    copied = 'c',    // A peer has the data, and updates don't wait for it.
    given_up = 'g',  // No peer is known to have the data.
  };
  // A pass brings a whole state at once, so the entries of a few actors show that it has come.
  static constexpr std::size_t actors_max = 64;

  Fate fate = Fate::given_up;
  std::string heir{};  // The id of the store that had the data, or empty.
  Version version{};   // What the keyspace had.

  std::string to_bytes() const;
  static std::optional<DropNote> from_bytes(std::string_view bytes);
};

// Writes are changes of the engine, which the caller commits.
class SYNCLINE_EXPORT DropNotes {
 public:
  explicit DropNotes(Engine& engine) : engine_(engine) {}

  bool empty() const { return engine_.find_keyspace(dropped_keyspace) == nullptr; }
  std::optional<DropNote> find(std::string_view keyspace) const;
  // Returns the print that a token of this name had, which may be empty; see PrintedToken.
  std::optional<std::string> print_of_token(std::string_view keyspace, std::string_view name) const;
  // Returns whether a prefix of this name was handed over. O(such prefixes).
  bool is_handed_over(std::string_view keyspace) const;

  Result<void> put(std::string_view keyspace, const DropNote& note, Time now);
  Result<void> add_prefix(std::string_view prefix, Time now);
  Result<void> add_tokens(std::string_view keyspace, std::span<const std::string> tokens, Time now);
  Result<void> remove_tokens(std::string_view keyspace, Time now);
  // Removes the oldest tokens beyond Record::tokens_max.
  Result<void> trim_tokens(Time now);

 private:
  std::optional<std::string> read(std::string_view leaf) const;
  void scan(std::string_view prefix, absl::FunctionRef<void(std::string_view, const LiveDotView&)> see) const;
  // Gives each leaf the payload. Without one, removes the leaves.
  Result<void> write(std::span<const std::string> leaves, std::optional<std::string_view> payload, Time now);

  Engine& engine_;
};

}  // namespace syncline
