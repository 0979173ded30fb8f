#include <algorithm>

#include "crdt/bytes.h"
#include "crdt/sequence/order.h"
#include "crdt/sequence/radix_sort.h"

namespace syncline::sequence {
namespace {

// A bunch where it hangs.
struct Hanging {
  Slot slot;
  std::size_t bunch;  // Its place among all bunches.
};

// Sorts children with equal slots by their dots. header_of(child) returns the dot of a child's header.
template <class HeaderOf>
void sort_siblings(std::vector<Hanging>& children, const HeaderOf& header_of) {
  const auto are_siblings = [](const Hanging& a, const Hanging& b) { return a.slot == b.slot; };
  const auto by_dot = [&](const Hanging& a, const Hanging& b) { return header_of(a) < header_of(b); };
  for (auto end = children.begin();;) {
    const auto first = std::adjacent_find(end, children.end(), are_siblings);
    if (first == children.end()) return;
    end = std::find_if(first, children.end(), [&](const Hanging& each) { return each.slot != first->slot; });
    std::sort(first, end, by_dot);
  }
}

}  // namespace

// Reads all bunches from the start. It has a stack of its own, because bunches can nest without limit.
class Order::Builder::Walk {
 public:
  explicit Walk(const Builder& builder) : text_(builder.text_.data()), no_piece_(&builder.pieces_.back()) {
    const Bunches& bunches = builder.order_.bunches_;
    rests_.reserve(bunches.size());
    children_.reserve(bunches.size() + 1);
    bunches.for_each([&](const Bunch& bunch) {
      children_.push_back({bunch.parent, rests_.size()});
      rests_.push_back({bunch.header, bunch.end});
    });
    radix_sort(children_, &Hanging::slot);
    sort_siblings(children_,
                  [&](const Hanging& child) { return bunches.dot_of(rests_[child.bunch].header); });
    children_.push_back({~Slot{0}, 0});  // No bunch has this child, so no loop has to look for the end.
    const Piece* piece = builder.pieces_.data();
    const Hanging* child = children_.data();
    for (Rest& rest : rests_) {
      while (piece->id < rest.header) ++piece;
      while (id_at(child->slot) < rest.header) ++child;
      rest.piece = piece, rest.child = child;
    }
  }

  // Returns nothing if some bunches hang in a circle.
  [[gnu::flatten]] std::optional<ItemTree> run() && {
    std::size_t reached = 0;
    Rest start{0, 1, no_piece_, children_.data()};
    for (Rest* rest = &start; rest != nullptr;) {
      if (!rest->has_child()) {
        read_until(*rest, rest->end);
        rest = rest->above;
        continue;
      }
      const Hanging& child = *rest->child++;
      read_until(*rest, id_behind(child.slot));
      Rest& below = rests_[child.bunch];
      below.above = std::exchange(rest, &below);
      const bool is_stored = Bunch{below.header}.is_stored();
      if (is_stored || below.piece->id < below.end || below.has_child()) tree_.add(below.header, 0, {});
      ++reached;
    }
    return reached == rests_.size() ? std::optional(std::move(tree_).finish()) : std::nullopt;
  }

 private:
  // What hasn't been read of a bunch: its next piece and its next child.
  struct Rest {
    Id header;
    Id end;
    const Piece* piece = nullptr;
    const Hanging* child = nullptr;
    Rest* above = nullptr;   // The next one on the stack.
    std::uint32_t read = 0;  // So many characters of the piece were read, and so many bytes.
    std::uint32_t read_bytes = 0;

    bool has_child() const { return id_at(child->slot) < end; }
  };

  void read_until(Rest& rest, Id end) {
    for (; rest.piece->id + rest.read < end; ++rest.piece, rest.read = rest.read_bytes = 0) {
      const Piece& piece = *rest.piece;
      const Id first = piece.id + rest.read;
      std::string_view text(text_ + piece.at + rest.read_bytes, piece.bytes - rest.read_bytes);
      const bool is_cut = end < piece.id + piece.count;
      const std::size_t count = is_cut ? clamped_size(end - first) : piece.count - rest.read;
      if (is_cut) text = {text.data(), piece.bytes == piece.count ? count : units_size(text, count)};
      tree_.add(first, count, text);
      if (!is_cut) continue;
      rest.read += static_cast<std::uint32_t>(count);
      rest.read_bytes += static_cast<std::uint32_t>(text.size());
      return;
    }
  }

  const char* text_;
  const Piece* no_piece_;
  std::vector<Hanging> children_;
  std::vector<Rest> rests_;  // One for each bunch.
  ItemTree::Builder tree_;
};

[[gnu::noinline]] void Order::Builder::add(const Header& header) {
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
  add_piece(*id, text_.size(), characters);
  text_.append(characters.payload.bytes);
}

inline void Order::Builder::add_piece(Id id, std::size_t at, const DotRun& characters) {
  Piece& piece = pieces_.emplace_back();
  piece.id = id;
  piece.at = at;
  piece.count = static_cast<std::uint32_t>(characters.count);
  piece.bytes = static_cast<std::uint32_t>(characters.payload.bytes.size());
}

// Looks the actor up once, and copies all payloads at once.
[[gnu::flatten]] void Order::Builder::add_parts(const DotRun& run) {
  Bunches& bunches = order_.bunches_;
  const auto first = run.has_units() ? bunches.intern(run.dot) : std::nullopt;
  if (!first) return;
  bunches.note_used(*first + run.count - 1);
  const auto id_of = [&](const Dot& dot) { return *first - run.dot.counter + dot.counter; };
  const auto add_header = [&](const Header& header) {
    const bool is_own = header.parent.counter != 0 && header.parent.counter < header.dot.counter &&
                        header.parent.actor == run.dot.actor;
    is_own ? bunches.add(id_of(header.dot), slot_beside(id_of(header.parent), header.side)) : add(header);
  };
  const auto add_characters = [&](const DotRun& part) {
    const auto offset = static_cast<std::size_t>(part.payload.bytes.data() - run.payload.bytes.data());
    add_piece(id_of(part.dot), text_.size() + offset, part);
  };
  for_each_part(Type::text, run, add_header, add_characters);
  text_.append(run.payload.bytes);
}

void Order::Builder::add_text(std::string_view object, const PageScan& scan, BaseCopies copies) {
  const auto add_part = [this](const auto& part) { this->add(part); };
  copies.empty()
      ? for_each_run(scan, object, LeafKind::content, [this](const DotRun& run) { add_parts(run); })
      : copies.read(object, scan, add_part, add_part);
  order_.copies_ = std::move(copies);
}

Order Order::Builder::finish() && {
  const auto by_id = [](const Piece& a, const Piece& b) { return a.id < b.id; };
  if (!std::is_sorted(pieces_.begin(), pieces_.end(), by_id))
    std::stable_sort(pieces_.begin(), pieces_.end(), by_id);
  pieces_.push_back({~Id{0}, 0, 0, 0});  // No bunch has this piece, so no loop has to look for the end.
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
