#include <algorithm>

#include "crdt/sequence/order.h"

namespace syncline::sequence {

// Reads all bunches from the start. It has a stack of its own, because bunches can nest without limit.
class Order::Builder::Walk {
 public:
  explicit Walk(const Builder& builder) : text_(builder.text_), pieces_(builder.pieces_) {
    const Bunches& bunches = builder.order_.bunches_;
    const std::vector<Bunch> all = bunches.all();
    children_.reserve(all.size());
    for (const Bunch& bunch : all) children_.push_back({bunch.parent, children_.size() + 1});
    sort_children([&](const Hanging& child) { return bunches.dot_of(all[child.bunch - 1].header); });
    Rest rest;
    rests_.reserve(all.size() + 1);
    rests_.push_back(rest);
    for (const Bunch& bunch : all) {
      while (has_piece(rest)) ++rest.piece;
      while (has_child(rest)) ++rest.child;
      rest.bunch = bunch;
      Rest& added = rests_.emplace_back();
      added.bunch = bunch, added.piece = rest.piece, added.child = rest.child;
    }
  }

  // Returns nothing if some bunches hang in a circle.
  std::optional<ItemTree> run() && {
    std::size_t reached = 0;
    for (std::vector<Rest*> stack{&rests_.front()}; !stack.empty();) {
      Rest& rest = *stack.back();
      if (!has_child(rest)) {
        read_until(rest, rest.bunch.end);
        stack.pop_back();
        continue;
      }
      const Hanging child = children_[rest.child++];
      read_until(rest, id_behind(child.slot));
      const Rest& below = *stack.emplace_back(&rests_[child.bunch]);
      if (below.bunch.is_stored() || has_piece(below) || has_child(below))
        tree_.add(below.bunch.header, 0, {});
      ++reached;
    }
    return reached == children_.size() ? std::optional(std::move(tree_).finish()) : std::nullopt;
  }

 private:
  struct Hanging {
    Slot slot;
    std::size_t bunch;  // A place in `rests_`.
  };
  // What hasn't been read of a bunch: the places of its next piece and its next child.
  struct Rest {
    Bunch bunch;
    std::size_t piece = 0;
    std::size_t child = 0;
  };

  // Sorts by slot first, because few children have siblings.
  template <class DotOf>
  void sort_children(const DotOf& dot_of) {
    const auto by_slot = [](const Hanging& a, const Hanging& b) { return a.slot < b.slot; };
    const auto by_dot = [&](const Hanging& a, const Hanging& b) { return dot_of(a) < dot_of(b); };
    std::stable_sort(children_.begin(), children_.end(), by_slot);
    for (auto first = children_.begin(), end = first; first != children_.end(); first = end) {
      while (end != children_.end() && end->slot == first->slot) ++end;
      if (end - first > 1) std::sort(first, end, by_dot);
    }
  }
  bool has_piece(const Rest& rest) const {
    return rest.piece < pieces_.size() && rest.bunch.has(pieces_[rest.piece].id);
  }
  bool has_child(const Rest& rest) const {
    return rest.child < children_.size() && rest.bunch.has(id_at(children_[rest.child].slot));
  }
  void read_until(Rest& rest, Id end) {
    for (; has_piece(rest) && pieces_[rest.piece].id < end; ++rest.piece) {
      Piece& piece = pieces_[rest.piece];
      const std::string_view text = text_.substr(piece.at, piece.bytes);
      if (end - piece.id < piece.count) {
        const auto count = static_cast<std::uint32_t>(end - piece.id);
        const auto bytes =
            piece.bytes == piece.count ? count : static_cast<std::uint32_t>(units_size(text, count));
        tree_.add(piece.id, count, text.substr(0, bytes));
        piece = {end, piece.at + bytes, piece.count - count, piece.bytes - bytes};
        return;
      }
      tree_.add(piece.id, piece.count, text);
    }
  }

  std::string_view text_;
  std::vector<Piece> pieces_;
  std::vector<Hanging> children_;  // In the order of slots and dots.
  std::vector<Rest> rests_;        // The start, and then all bunches.
  ItemTree::Builder tree_;
};

void Order::Builder::add(const Header& header) {
  Bunches& bunches = order_.bunches_;
  const auto id = bunches.intern(header.dot);
  const auto parent = intern_parent(bunches, header);
  if (!id || !parent) return;
  bunches.add(*id, *parent);
  bunches.note_used(*id);
  bunches.note_used(id_at(*parent));
}

void Order::Builder::add(const DotRun& characters) {
  const auto id = order_.bunches_.intern(characters.dot);
  if (!id) return;
  order_.bunches_.note_used(*id + characters.count - 1);
  Piece& piece = pieces_.emplace_back();
  piece.id = *id;
  piece.at = text_.size();
  piece.count = static_cast<std::uint32_t>(characters.count);
  piece.bytes = static_cast<std::uint32_t>(characters.payload.bytes.size());
  text_.append(characters.payload.bytes);
}

Order Order::Builder::finish() && {
  const auto by_id = [](const Piece& a, const Piece& b) { return a.id < b.id; };
  if (!std::is_sorted(pieces_.begin(), pieces_.end(), by_id))
    std::stable_sort(pieces_.begin(), pieces_.end(), by_id);
  std::optional<ItemTree> tree = Walk(*this).run();
  if (!tree) {
    order_.bunches_.break_circles();
    tree = Walk(*this).run();
  }
  SYNCLINE_ASSERT(tree.has_value());
  order_.tree_ = std::move(*tree);
  order_.bunches_.shrink();
  return std::move(order_);
}

}  // namespace syncline::sequence
