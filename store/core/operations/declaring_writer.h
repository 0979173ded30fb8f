// Writes JSON whose caller has declared texts, counters and whole values in it. The packages' text(),
// counter() and whole() all end here.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/document/calls.h"
#include "crdt/document/json_tree.h"

namespace syncline::operations {

// Makes one call on a place in a document. It borrows its arguments.
class SYNCLINE_EXPORT DeclaringWriter {
 public:
  struct Options {
    std::string_view pointer{};
    std::string_view id_member{};
    document::Integers integers{};
  };
  using Write = absl::FunctionRef<void(const document::Writing&)>;

  // `declared` is empty, or JSON like [["/likes","counter"],["/geo","whole"]], whose pointers lead into the
  // JSON of the call. A third element `true` says that the part has its kind from a copied value. Anything
  // else fails the change with `invalid_argument`.
  DeclaringWriter(document::Sink& sink, Place document, Options options, std::string_view declared);

  void put(std::string_view json);
  void set(std::string_view json);
  bool put_if_absent(std::string_view json);
  // Appends without a position.
  void insert(std::optional<std::size_t> position, std::string_view json);
  void merge(std::string_view patch, bool needs_existing);
  // Applies a JSON Patch, in which nothing can be declared.
  void patch(std::string_view operations) const { writing(options_.pointer).patch(operations); }
  // Calls `write`, which must save `json` with this base. A part that equals its base isn't converted, so a
  // form may declare it at each save.
  void save(std::string_view json, std::optional<std::string_view> base, Write write);

 private:
  // A part that becomes a text or a counter.
  struct Typed {
    std::string pointer;
    std::vector<std::string> steps;
    bool is_text = false;
    bool is_copied = false;  // It stays a plain value where it can't have leaves.
  };

  bool add_declaration(const document::JsonNode& pair);
  document::Reading reading(std::string_view pointer) const;
  document::Writing writing(std::string_view pointer) const;
  void write_all(Write write);
  void write_over(std::string_view json, Write write);
  void declare_all(const std::string& pointer) const;
  void prepare(const document::JsonNode& json, const document::JsonNode* base, bool is_save) const;
  void declare(std::string_view pointer, const Typed& part) const;

  document::Sink& sink_;
  Place document_;
  Options options_;
  std::vector<std::string> whole_;
  std::vector<Typed> typed_;  // In the caller's order, on which the id of a seed depends.
  std::string written_;       // The pointer of what write_all() has written.
};

}  // namespace syncline::operations
