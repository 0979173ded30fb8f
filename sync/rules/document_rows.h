// Checks the rows of one change against the schemas of their documents.
//
// Each payload must fit its place, whether it wins or loses, because a removal can uncover a loser.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "sync/rules/leaf_place.h"
#include "sync/rules/write_check.h"

namespace syncline::rules {

class DocumentRows {
 public:
  // `outcome` may be null; see WriteCheck::check().
  DocumentRows(std::span<const RowView> change, Outcome* outcome) : change_(change), outcome_(outcome) {}

  // Checks adjacent rows of the change, whose first `key_size` bytes name one key. Skips rows of other types.
  bool fit(std::span<const RowView> rows, std::size_t key_size, const Schema& root);
  // Say why fit() has returned false.
  const Misfit& misfit() const { return *misfit_; }
  bool is_incomplete() const { return is_incomplete_; }

 private:
  // A place, or with `is_array` some element of it.
  struct Where {
    std::string_view path;
    const Schema& schema;
    bool is_array = false;
  };

  bool fits_register(std::span<const RowView> from, const Schema& schema, std::span<const RowView>& pieces);
  bool fits_pieces(std::span<const RowView> from, const Where& where, std::span<const RowView>& pieces);
  bool fits_position(const RowView& row, const Where& where);
  bool fits_value(std::string_view json, const Where& where);
  bool has_required(std::string_view path, const Schema& schema);
  bool keeps_required(std::string_view leaf, const LeafPlace& place, std::string_view& gone);
  bool has_payload_at(std::string_view path, std::string_view step);

  bool accept(Flaw flaw, const Where& where) { return flaw == Flaw::none || refuse(flaw, where); }
  // Note the misfit, and return false.
  bool refuse(Flaw flaw, const Where& where);
  bool refuse(Misfit inside, const Where& where);

  const std::span<const RowView> change_;
  Outcome* const outcome_;
  std::span<const RowView>
      sorted_;           // The end of the change, where writers put all registers. Found on demand.
  std::string element_;  // A buffer for the path of an element.
  std::unique_ptr<Misfit> misfit_;
  bool is_incomplete_ = false;
};

}  // namespace syncline::rules
