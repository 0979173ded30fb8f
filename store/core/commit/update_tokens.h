// The tokens of updates that were done, so that a retry doesn't do them again: see Keyspace::update().
//
// Remembers the last Record::tokens_max tokens, oldest first. The store keeps them, too: the next record
// takes those that aren't stored yet.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sync/record.h"

namespace syncline {

class UpdateTokens {
 public:
  // A keyspace from its creation until it is dropped. Its tokens mean nothing to a later keyspace of this
  // name.
  using Life = std::uint64_t;

  Life begin_life() { return ++lives_; }
  // Returns the print that a token of this name had, which may be empty; see PrintedToken.
  std::optional<std::string> print_of(Life life, std::string_view name) const;
  // Remembers a token. May forget the oldest one.
  void remember(Life life, std::string_view token);
  // Makes the next record store a token that is remembered.
  void store_later(Life life, std::string keyspace, std::string token) {
    unsaved_.push_back({life, {std::move(keyspace), std::move(token)}});
  }

  // Returns the tokens for the next record.
  std::vector<TokenRecord> unsaved() const;
  // The record with unsaved() is on disk.
  void note_saved() { unsaved_.clear(); }
  // A record with the first `count` of unsaved() is on disk.
  void note_saved(std::size_t count) {
    unsaved_.erase(unsaved_.begin(), unsaved_.begin() + static_cast<std::ptrdiff_t>(count));
  }
  // The updates with the tokens in unsaved() were undone: forgets these tokens.
  void undo_unsaved();
  // The keyspace was dropped: stores none of its tokens. No record may be on its way.
  void drop_unsaved(std::string_view keyspace);

  // Calls `visit` for each token, the oldest first. Includes tokens of dropped keyspaces.
  void for_each(absl::FunctionRef<void(Life life, const std::string& token)> visit) const;

 private:
  using Tokens = std::set<std::pair<Life, std::string>>;

  Tokens all_;
  std::deque<Tokens::const_iterator> in_order_;
  std::vector<std::pair<Life, TokenRecord>> unsaved_;
  Life lives_ = 0;
};

}  // namespace syncline
