#include "crdt/lone_row.h"

#include <algorithm>
#include <array>
#include <new>
#include <span>

#include "crdt/alone_format.h"
#include "crdt/scratch_bytes.h"

namespace syncline::detail {
namespace {

// The context of a row, which has one or two dots.
class RowContext {
 public:
  RowContext() = default;
  RowContext(const Dot& dot, const Dot& gone) : dots_{dot, gone}, count_(gone.counter != 0 ? 2 : 1) {
    if (count_ == 2 && gone < dot) std::swap(dots_[0], dots_[1]);
  }

  const Dot& low() const { return dots_[0]; }
  const Dot& high() const { return dots_[count_ - 1]; }
  // Returns the dot beside `dot`. Its counter is 0 if there is none.
  const Dot& other_than(const Dot& dot) const { return dots_[dot == low() ? 1 : 0]; }
  std::uint64_t place_of(const ActorId& actor) const { return actor == low().actor ? 0 : 1; }

  void write(ByteWriter& out) const {
    const std::array<Interval, 2> each{{{low().counter, low().counter}, {high().counter, high().counter}}};
    const Interval both{low().counter, high().counter};
    out.varint(1 + place_of(high().actor));
    if (low().actor != high().actor) {
      write_actor(out, low().actor, {&each[0], 1});
      write_actor(out, high().actor, {&each[1], 1});
    } else {
      write_actor(out, low().actor, both.last - both.first <= 1 ? std::span(&both, 1) : std::span(each));
    }
  }

  bool read(StateReader& in) {
    const auto take = [this](const ActorId& actor, const Interval& interval) {
      if (count_ + interval.last - interval.first >= dots_.size()) return false;
      for (std::uint64_t at = interval.first; at <= interval.last; ++at) dots_[count_++] = {actor, at};
      return true;
    };
    return in.context(take) && count_ > 0;
  }

 private:
  std::array<Dot, 2> dots_;  // Sorted.
  std::size_t count_ = 0;
};

}  // namespace

struct LoneRow::Head {
  std::string_view key() const { return {reinterpret_cast<const char*>(this + 1), key_bytes}; }
  std::optional<PayloadView> payload() const {
    if (!has_payload) return std::nullopt;
    return PayloadView{stamp, {reinterpret_cast<const char*>(this + 1) + key_bytes, payload_bytes}};
  }

  Dot dot;
  Dot gone;
  bool has_payload;
  std::uint64_t stamp;
  std::size_t key_bytes;
  std::size_t payload_bytes;
};

LoneRow::LoneRow(std::string_view key, const Dot& dot, const Dot& gone,
                 const std::optional<PayloadView>& payload) {
  if (!payload) key = {};
  const auto [stamp, bytes] = payload.value_or(PayloadView());
  void* const room = ::operator new(sizeof(Head) + key.size() + bytes.size());
  head_.reset(new (room) Head{dot, gone, payload.has_value(), stamp, key.size(), bytes.size()});
  copy_bytes(copy_bytes(static_cast<char*>(room) + sizeof(Head), key), bytes);
}

LoneRow& LoneRow::operator=(const LoneRow& other) {
  if (this == &other) return *this;
  const Head* const head = other.head_.get();
  return *this = head != nullptr ? LoneRow(head->key(), head->dot, head->gone, head->payload()) : LoneRow();
}

std::optional<LiveDotView> LoneRow::live() const {
  const std::optional<PayloadView> payload = head_ ? head_->payload() : std::nullopt;
  if (!payload) return std::nullopt;
  return LiveDotView{head_->dot, payload->stamp, payload->bytes};
}

std::string_view LoneRow::key() const { return head_ ? head_->key() : std::string_view(); }

[[gnu::flatten]] void LoneRow::append_bytes(std::string& out) const {
  if (!head_) return LeafMap().append_bytes(out);
  const RowContext context(head_->dot, head_->gone);
  ScratchBytes bytes(2 + 2 * actor_bytes_max(1) + leaf_bytes_max(head_->key_bytes) +
                     dot_bytes_max(head_->payload_bytes));
  context.write(bytes.out());
  bytes.out().varint(head_->has_payload ? 1 : 0);
  if (const std::optional<PayloadView> payload = head_->payload()) {
    write_leaf_start(bytes.out(), head_->key(), 1);
    write_dot(bytes.out(), {context.place_of(head_->dot.actor), head_->dot.counter, *payload});
  }
  out.append(bytes.view());
}

[[gnu::flatten]] bool LoneRow::read(std::string_view bytes) {
  StateReader in(bytes);
  RowContext context;
  if (!context.read(in)) return false;
  const std::uint64_t leaves = in.number();
  if (leaves == 0 && in.is_done()) {
    *this = LoneRow({}, context.high(), context.other_than(context.high()), std::nullopt);
    return true;
  }
  const std::string_view leaf = in.sized();
  if (leaves != 1 || in.number() != 1) return false;
  const StoredDot stored = in.dot();
  if (!in.is_done()) return false;
  for (const Dot* dot : {&context.low(), &context.high()}) {
    if (context.place_of(dot->actor) != stored.place || dot->counter != stored.counter) continue;
    *this = LoneRow(leaf, *dot, context.other_than(*dot), stored.payload);
    return true;
  }
  return false;
}

void LoneRow::apply_to(LeafMap& state) const {
  std::optional<Payload> payload;
  if (const auto view = head_->payload()) payload.emplace(Payload{view->stamp, std::string(view->bytes)});
  state.apply(head_->key(), head_->dot, {&head_->gone, head_->gone.counter != 0 ? 1U : 0U},
              std::move(payload));
}

LeafMap LoneRow::to_leaves() const {
  LeafMap leaves;
  if (head_) apply_to(leaves);
  return leaves;
}

// A dot that the state has seen may be removed there, or reused. Only the general merge decides that.
void LoneRow::merge_into(LeafMap& state) const {
  if (!head_) return;
  state.context().contains(head_->dot) ? state.merge(to_leaves()) : apply_to(state);
}

}  // namespace syncline::detail
