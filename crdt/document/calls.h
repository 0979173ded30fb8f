// The calls of Document, for any home. crdt/document.h describes each.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "../value.h"
#include "leaves.h"
#include "parts.h"

namespace syncline::document {

// Reads one place of a document. It borrows its arguments. An invalid pointer leads nowhere.
class SYNCLINE_EXPORT Reading {
 public:
  Reading(Source& source, Place document, std::string_view pointer = {})
      : source_(source), document_(document), pointer_(pointer) {}

  std::optional<std::string> json() const;
  std::optional<Value> value() const;
  bool exists() const;
  std::size_t size() const;
  std::vector<Write> writes() const;
  std::vector<DocumentConflict> conflicts() const;
  // Returns a dot for each edit that can never show. That of an edit which grows may change. A value that has
  // lost in a register isn't among them, because it may still win.
  std::vector<Dot> hidden_edits() const;
  std::vector<TypedPlace> typed_places() const;
  std::optional<std::string> pinned() const;
  std::optional<std::size_t> position() const;
  std::vector<PinnedArray> arrays() const;
  // Returns the path of a text's leaves, or nothing if the place isn't a text.
  std::optional<std::string> text_path() const;

 private:
  Source& source_;
  Place document_;
  std::string_view pointer_;
};

// Converts JSON to a caller's struct, and back. Fails if the JSON doesn't fit.
using Reread = std::function<Result<std::string>(std::string_view json)>;

// Writes one place of a document. It borrows its arguments.
class SYNCLINE_EXPORT Writing {
 public:
  Writing(Sink& sink, Place document, std::string_view pointer = {}, std::string_view id_member = {},
          Integers integers = Integers::maybe_rounded)
      : sink_(sink), document_(document), pointer_(pointer), hints_{id_member, {}, integers} {}

  Writing with_whole(std::span<const std::string> pointers) const {
    Writing same = *this;
    same.hints_.whole = pointers;
    return same;
  }
  // Returns a Writing that adds the difference to a counter, instead of assigning its number.
  Writing adding() const {
    Writing same = *this;
    same.hints_.adds = true;
    return same;
  }

  void put(std::string_view json) const;
  void put(std::string_view json, std::string_view base) const;
  bool put_if_absent(std::string_view json) const;
  bool save(std::string_view json, std::optional<std::string_view> base) const;
  // Like save(), for two states of a struct.
  bool save_struct(std::string_view json, std::optional<std::string_view> base, const Reread& reread) const;
  // Writes what differs between two states of a struct, which was read from `stored`. `reread` converts
  // JSON to the struct and back.
  void edit_struct(std::string_view stored, std::string_view before, std::string_view after,
                   Result<std::string> (*reread)(std::string_view json)) const;
  void set(const Value& value) const;
  void set_json(std::string_view json) const;
  void merge(std::string_view patch) const;
  void merge_existing(std::string_view patch) const;
  void patch(std::string_view operations) const;
  bool erase() const;
  // Appends without a position.
  void insert(std::optional<std::size_t> position, std::string_view json) const;
  void move(std::size_t from, std::size_t to) const;
  // Return the path of the leaves.
  std::string make_text() const;
  std::string make_counter() const;
  void declare_text() const;
  void declare_counter() const;

  // Removes those of hidden_edits() that are due. O(leaves of the document).
  void remove_hidden(std::span<const Dot> due) const;
  // Removes all hidden edits, and the overwritten values that the positions of elements carry. Writes
  // nothing if there is nothing to remove.
  void purge() const;

 private:
  template <class Fn>
  void edit(std::string_view operation, const Fn& fn) const;

  Sink& sink_;
  Place document_;
  std::string_view pointer_;
  Hints hints_;
};

// Returns the error with the operation and the place in front of its detail.
SYNCLINE_EXPORT Error error_at(std::string_view operation, Place document, std::string_view pointer,
                               const Error& error);
// Returns whether the error is that of a merge into an absent document.
SYNCLINE_EXPORT bool lacks_document(const Error& error);

}  // namespace syncline::document
