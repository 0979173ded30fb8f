// Applies one person's keys to the shared text.
//
// The keyspace has the Text "text", and the maps "cursors" and "names" with one field for each pad.
#pragma once

#include <syncline/store.h>

#include <optional>
#include <set>
#include <span>
#include <string>

#include "demos/pad/keys.h"
#include "demos/pad/screen.h"

namespace pad {

class Editor {
 public:
  // `id` must differ from the ids of all other pads.
  Editor(syncline::Keyspace keyspace, std::string id);

  // Publishes the user's name, and puts the cursor where the user left it.
  [[nodiscard]] syncline::Result<void> start(const std::string& name);
  // Applies the keys as one change. On error the text is unchanged, and earlier edits can't be undone.
  [[nodiscard]] syncline::Result<void> handle_keys(std::span<const Key> keys, Size size);
  // Returns the text, with the cursors of the pads that have these ids.
  [[nodiscard]] syncline::Result<Scene> scene(const std::set<std::string>& ids) const;

 private:
  // Applies a key at position `at`, and returns the cursor's new position.
  std::size_t apply(const Key& key, syncline::TextWriter& text, std::size_t at, Size size);
  // Returns the position up to which a key moves or erases.
  std::size_t reach(Key::Kind kind, const Layout& layout, std::size_t at, Size size);

  syncline::Keyspace keyspace_;
  std::string id_;
  syncline::Anchor cursor_;  // A position would be wrong as soon as a peer's edit arrives.
  syncline::TextHistory history_;
  Key::Kind last_key_ = Key::Kind::type;
  std::optional<std::size_t> column_;  // The column that the cursor keeps while it moves up and down.
};

}  // namespace pad
