// Decides which formats an undo writes. crdt/text_history.h reads the text and writes them.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "parts.h"

namespace syncline::sequence {

// The formats of erased characters, which their copies get back.
class SYNCLINE_EXPORT ErasedFormats {
 public:
  // The formats of the character before the erased ones, and of the character behind them. At an end of the
  // text, the only neighbour counts twice. Not set if there is none, or if one is gone.
  using Neighbours = std::optional<std::pair<std::vector<TextFormat>, std::vector<TextFormat>>>;

  ErasedFormats() = default;
  // Takes the formats of the characters from position `at` on.
  ErasedFormats(std::vector<TextFormat> formats, std::size_t at, Neighbours neighbours)
      : formats_(std::move(formats)), at_(at), neighbours_(std::move(neighbours)) {}

  // Returns the marks for the `copies` of the erased characters from number `first` on. The copies have the
  // formats `inherited` from their place. They keep such a format if both neighbours have got it meanwhile,
  // because then a writer has formatted across the erased characters.
  std::vector<TextFormat> to_restore(std::size_t first, TextRange copies,
                                     const std::vector<TextFormat>& inherited,
                                     const Neighbours& neighbours) const;

 private:
  std::vector<TextFormat> formats_;
  std::size_t at_ = 0;
  Neighbours neighbours_;
};

// Returns the attribute's values for all characters of the range, from left to right. Characters that have
// none of the `formats` get null, with `expand`. The formats must be sorted and within the range.
SYNCLINE_EXPORT std::vector<TextFormat> values_over(TextRange range, std::string_view attribute,
                                                    const std::vector<TextFormat>& formats, Expand expand);

}  // namespace syncline::sequence
