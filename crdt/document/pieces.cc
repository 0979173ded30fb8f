#include "crdt/document/pieces.h"

#include "crdt/document/layout.h"

namespace syncline::document {

bool is_piece(std::string_view leaf, std::size_t content_size, std::size_t number) {
  std::string step;
  append_member(step, sequence::element_name(number));
  return leaf.substr(content_size) == step;
}

bool PieceChain::follow(std::string_view leaf, const LiveDotView& piece) {
  const std::uint64_t next = last_.counter == pending_counter ? pending_counter : last_.counter + 1;
  if (is_closed() || !is_piece(leaf, content_size_, count_) ||
      (count_ > 0 && piece.dot != Dot{last_.actor, next}))
    return false;
  ++count_;
  bytes_ += piece.bytes.size();
  last_ = piece.dot;
  return true;
}

bool PieceChain::is_closed() const { return bytes_ != count_ * piece_bytes_max; }

bool has_all_pieces(Source& source, std::string_view content) {
  PieceChain chain(content.size());
  bool is_chain = true;
  source.scan(content, [&](std::string_view leaf, std::span<const LiveDotView> live) {
    is_chain = chain.follow(leaf, live.back());
    return is_chain;
  });
  if (!is_chain || chain.is_closed()) return is_chain;
  std::string json;
  source.scan(content, [&](std::string_view, std::span<const LiveDotView> live) {
    json.append(live.back().bytes);
    return true;
  });
  return is_canonical(json);
}

}  // namespace syncline::document
