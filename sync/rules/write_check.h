// Decides whether one writer may make a change in one keyspace. docs/users/rules.md has the rules.
//
// The verdict depends only on the rows, the writer's id and its role. So a device reaches its hub's verdict
// offline. A WriteCheck never changes, and any thread may use it.
//
// Internal to Syncline.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/export.h"
#include "sync/rules/rules_file.h"
#include "sync/rules/schema.h"
#include "sync/rules/write_terms.h"
#include "wire/message.h"

namespace syncline {
struct EditRow;
}

namespace syncline::rules {

class DocumentRows;

// Why a change is forbidden.
struct Breach {
  static constexpr std::size_t sentence_bytes_max = 2'048;

  std::string sentence;        // Names the key, the place and the rule.
  bool is_incomplete = false;  // A long value lacks its marker or pieces.
};

// What only the writer of a change can tell, because it needs the document.
class Outcome {
 public:
  // Returns whether the member with this leaf is absent after the change, while its object is there.
  virtual bool lacks_member(std::string_view leaf) = 0;

 protected:
  ~Outcome() = default;
};

class SYNCLINE_EXPORT WriteCheck {
 public:
  // Returns null if the terms have no "keys" or "sealed" there. With `takes_edits`, the keyspace is judged:
  // then the rules also apply to the rows of edit records (edit_rows.cc).
  static std::shared_ptr<const WriteCheck> of(const WriteTerms& terms, std::string_view keyspace,
                                              bool takes_edits = false);
  // Returns the check for a judged keyspace without "keys". It guards only edit records and rejections.
  static std::shared_ptr<const WriteCheck> of_edits_alone();

  // Returns why the first forbidden row is so. Checks `required` only with an `outcome`. O(bytes · rules).
  std::optional<Breach> check(std::span<const RowView> rows, Outcome* outcome = nullptr) const;

  // Returns the writer's role, or "none".
  const std::string& role() const { return role_; }
  // Both are false for a sealed key, which can only be created.
  bool may_write(std::string_view key) const { return match(key).right_to_edit() == Right::write; }
  bool may_remove(std::string_view key) const { return match(key).right_to_edit() >= Right::remove; }
  // Take a leaf instead of its key. A sealed key may be written, if check() accepts the rows.
  bool may_write_at(std::string_view leaf) const { return match_at(leaf).right == Right::write; }
  bool may_remove_at(std::string_view leaf) const { return match_at(leaf).right_to_edit() >= Right::remove; }
  bool is_sealed_at(std::string_view leaf) const { return match_at(leaf).seal != nullptr; }
  // Returns whether the leaf belongs to an edit record, which a writer may add but never change.
  bool is_edit_record_at(std::string_view leaf) const;
  // Returns whether check() needs all rows of this leaf's key at once.
  bool checks_whole_key_at(std::string_view leaf) const {
    return is_edit_record_at(leaf) || match_at(leaf).schemas > 0;
  }
  // Returns false if the hub would refuse a note of crdt/document/record_notes.h at this leaf.
  bool takes_record_note_at(std::string_view leaf) const {
    return takes_notes_ || match_at(leaf).schemas == 0;
  }
  // Returns the sentence for a key that the writer may not write, or not remove.
  std::string refusal_of(std::string_view key, bool removes) const;

 private:
  enum class Right : std::uint8_t { none, remove, write };
  struct Entry {
    const KeyRule* rule = nullptr;
    Right right = Right::none;  // What the rule gives the writer's role.
    bool is_personal = false;   // It gives that only where {user} is the writer.
  };
  struct Matches {
    const Entry* first_schema = nullptr;
    std::uint32_t schemas = 0;
    Right right = Right::none;
    const NamePattern* seal = nullptr;  // A pattern of "sealed" that matches.
    bool is_sealed_for_other = false;   // Its {user} isn't the writer.

    Right right_to_edit() const { return seal == nullptr ? right : Right::none; }
  };

  Matches match(std::string_view key) const;
  Matches match_at(std::string_view leaf) const;
  std::optional<Breach> check_schemas(std::string_view key, Matches matches, std::span<const RowView> of_key,
                                      std::size_t path_size, DocumentRows& documents) const;
  std::optional<Breach> check_reserved(std::string_view key, std::span<const RowView> of_key,
                                       std::size_t path_size) const;
  std::optional<Breach> check_edited(const EditRow& row) const;

  std::shared_ptr<const RulesFile> file_;
  std::vector<Entry> entries_;
  std::vector<const NamePattern*> sealed_;
  std::string user_;
  std::string role_;
  bool lists_keys_ = false;  // Otherwise each ordinary key is allowed.
  bool takes_edits_ = false;
  bool takes_notes_ = true;
};

// Returns why a writer may not touch an edit record that exists.
Breach breach_of_edit_record(std::string_view key);
// Returns how many bytes of a leaf name its key.
std::size_t key_path_size(std::string_view leaf);
// Returns a sentence like: issue/4 at /title must be a string (rule "issue/*")
SYNCLINE_EXPORT std::string sentence_about(std::string_view key, const Misfit& misfit, const KeyRule* rule);
// Returns the beginning of a writer's text, as UTF-8 without control characters.
SYNCLINE_EXPORT std::string shown_text(std::string_view text, std::size_t bytes_max = 256);

}  // namespace syncline::rules
