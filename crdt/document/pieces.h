// Puts the pieces of a long value together.
//
// One change writes all pieces, so they have consecutive dots. A modified client could remove some, or mix
// those of two values, and so get a value past a schema. Such a value reads as absent.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "crdt/document/leaves.h"

namespace syncline::document {

// Returns whether the leaf is the piece with this number. The first `content_size` bytes name the value.
SYNCLINE_EXPORT bool is_piece(std::string_view leaf, std::size_t content_size, std::size_t number);

// Follows the leaves below one marker, in their order.
class PieceChain {
 public:
  explicit PieceChain(std::size_t content_size) : content_size_(content_size) {}

  // Returns whether this is the next piece.
  bool follow(std::string_view leaf, const LiveDotView& piece);
  // Returns whether the last piece is so short that no other can follow.
  bool is_closed() const;

 private:
  std::size_t content_size_;
  std::size_t count_ = 0;
  std::size_t bytes_ = 0;
  Dot last_;
};

// Returns whether the value below the path `content` has all its pieces.
bool has_all_pieces(Source& source, std::string_view content);

}  // namespace syncline::document
