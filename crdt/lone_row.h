// The compact form of a delta with one row.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "dot.h"
#include "export.h"
#include "leaf_map.h"

namespace syncline::detail {

// One row that removes at most one dot, or no row. It needs one allocation, and a LeafMap needs at least
// three. TwoForms has the contract of its functions.
class SYNCLINE_EXPORT LoneRow {
 public:
  static constexpr bool holds_states = false;

  LoneRow() = default;
  // The counter of `gone` is 0 if the row removes nothing. Only a row with a payload keeps its key.
  LoneRow(std::string_view key, const Dot& dot, const Dot& gone, const std::optional<PayloadView>& payload);
  LoneRow(const LoneRow& other) { *this = other; }
  LoneRow(LoneRow&&) noexcept = default;
  LoneRow& operator=(const LoneRow& other);
  LoneRow& operator=(LoneRow&&) noexcept = default;
  ~LoneRow() = default;

  // Returns the dot that the row stores, if any, and the key of its leaf.
  std::optional<LiveDotView> live() const;
  std::string_view key() const;

  void append_bytes(std::string& out) const;
  bool read(std::string_view bytes);
  LeafMap to_leaves() const;
  void merge_into(LeafMap& state) const;

 private:
  struct Head;  // The key and the payload follow it in memory.
  struct Free {
    void operator()(Head* head) const { ::operator delete(head); }
  };

  void apply_to(LeafMap& state) const;

  std::unique_ptr<Head, Free> head_;
};

}  // namespace syncline::detail
