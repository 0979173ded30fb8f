#include "crdt/compact_counter.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <map>
#include <set>
#include <tuple>
#include <vector>

#include "crdt/alone_format.h"
#include "crdt/scratch_bytes.h"

namespace syncline::counter {
namespace {

using detail::Interval;
using detail::StoredDot;

// Returns true for most ids. It calls no function, unlike write_escaped().
bool needs_no_escapes(const ActorId& actor) {
  return find_zero(actor.view().substr(0, 8)) == 8 && find_zero(actor.view().substr(8)) == 8;
}

// The key of a share or floor leaf.
class PartKey {
 public:
  static constexpr std::size_t prefix_bytes = 3;
  static constexpr std::size_t bytes_max = prefix_bytes + escaped_bytes_max(element_bytes);

  PartKey(Type type, char mark, const ActorId& owner) {
    ByteWriter out(bytes_);
    Place().write_to(out);
    out.byte(static_cast<char>(type));
    out.byte(mark);
    if (needs_no_escapes(owner)) {
      out.raw(owner.view());
      write_escaped(out, {});
    } else {
      write_escaped(out, owner.view());
    }
    size_ = out.view().size();
  }
  std::string_view view() const { return {bytes_, size_}; }

 private:
  char bytes_[bytes_max];
  std::size_t size_;
};

[[gnu::noinline]] bool is_key_of(std::string_view key, Type type, char mark, const ActorId& owner) {
  return key == PartKey(type, mark, owner).view();
}

// Like is_key_of(), but usually builds no key.
bool is_share_key(std::string_view key, Type type, const ActorId& owner) {
  constexpr std::size_t owner_at = PartKey::prefix_bytes + 1;
  constexpr std::size_t end_at = owner_at + ActorId::size_bytes;
  if (key.size() != end_at + 2) return is_key_of(key, type, share_mark, owner);
  return key[0] == 0 && key[1] == 1 && key[2] == static_cast<char>(type) && key[3] == share_mark &&
         ActorId::from(key.substr(owner_at, ActorId::size_bytes)) == owner && needs_no_escapes(owner) &&
         key[end_at] == 0 && key[end_at + 1] == 1;
}

void write_entry(ByteWriter& out, std::uint64_t place, std::uint64_t counter, const Totals& totals) {
  char payload[payload_bytes_max];
  // substr() cuts nothing. It tells g++ 16 the bound, which would otherwise warn of a read beyond it.
  const std::string_view bytes = write_payload(ByteWriter(payload), totals).substr(0, sizeof payload);
  detail::write_dot(out, {place, counter, {0, bytes}});
}

// A floor, and the position of its actor in the context.
struct PlacedFloor {
  std::uint64_t place;
  const Entry* entry;
};

// Takes floors in the order of their dots, and sorts them by their leaves. Returns the number of leaves.
[[gnu::noinline]] std::size_t sort_into_leaves(std::vector<PlacedFloor>& floors) {
  std::stable_sort(floors.begin(), floors.end(), [](const PlacedFloor& a, const PlacedFloor& b) {
    return a.entry->owner < b.entry->owner;
  });
  std::size_t leaves = 0;
  for (std::size_t at = 0; at < floors.size(); ++at)
    leaves += at == 0 || floors[at].entry->owner != floors[at - 1].entry->owner ? 1U : 0U;
  return leaves;
}

void write_floors(ByteWriter& out, Type type, std::span<const PlacedFloor> floors) {
  while (!floors.empty()) {
    const ActorId& owner = floors.front().entry->owner;
    std::size_t count = 1;
    while (count < floors.size() && floors[count].entry->owner == owner) ++count;
    detail::write_leaf_start(out, PartKey(type, floor_mark, owner).view(), count);
    for (const auto& [place, entry] : floors.first(count))
      write_entry(out, place, entry->counter, entry->totals);
    floors = floors.subspan(count);
  }
}

void write_shares(ByteWriter& out, Type type, std::uint64_t place, const ActorId& actor,
                  const ActorDots& dots) {
  if (dots.share_counter() == 0) return;
  std::size_t count = 1;
  for (const Entry& entry : dots.others()) count += entry.owner == actor ? 1U : 0U;
  detail::write_leaf_start(out, PartKey(type, share_mark, actor).view(), count);
  for (const Entry& entry : dots.others())
    if (entry.owner == actor) write_entry(out, place, entry.counter, entry.totals);
  write_entry(out, place, dots.share_counter(), dots.share_payload());
}

// Collects new rows of one actor, which remove dots or write floors.
class Rows {
 public:
  Rows(const ActorId& self, const ActorDots& own) : last_{self, own.newest_seen().last} {}

  void remove(const Dot& dot) { seen_.insert(dot); }
  void end_row() {
    ++last_.counter;
    seen_.insert(last_);
  }
  void end_row_with_floor(const ActorId& owner, const Totals& totals) {
    end_row();
    floors_.push_back({last_.counter, owner, totals});
  }

  // The merge can't fail, because the only live dots are new.
  template <class Target>
  void merge_into(Target& target) const {
    for (const auto& [actor, counters] : seen_.actors())
      target.merge(actor, ActorDots(actor, counters, actor == last_.actor ? floors_ : std::vector<Entry>()));
  }

 private:
  Dot last_;
  CausalContext seen_;
  std::vector<Entry> floors_;
};

}  // namespace

// ---- several actors ----

// Keeps the sum up to date while dots change.
class CompactCounter::Crowd {
 public:
  struct Member {
    Sum sum() const { return Sum::of({{}, dots.share(), floor}); }

    ActorDots dots;
    Totals floor;  // The newest floor that others wrote for its share. `at` is 0 if there is none.
  };
  using Members = std::map<ActorId, Member>;

  Crowd() = default;
  Crowd(const Crowd& other) : members_(other.members_), floors_(other.floors_), sum_(other.sum_) {}
  Crowd& operator=(const Crowd&) = delete;
  ~Crowd() = default;

  const Members& members() const { return members_; }
  const Sum& sum() const { return sum_; }

  bool add(CompactCounter& delta, const ActorId& actor, std::int64_t by) {
    Member* const member = find(actor);
    if (member == nullptr) return add_first(delta.lone_dots_, actor, by);
    const Share share = member->dots.share();
    if (const Totals& floor = member->floor; floor.at != 0) {
      if (floor.at < share.totals.at || covers(floor, share)) return add_after_reset(delta, actor, by);
      if (floor.plus > share.totals.plus || floor.minus > share.totals.minus) return false;  // It lies.
    }
    if (!member->dots.add(delta.lone_dots_, by)) return false;
    sum_.replace({}, {detail::Wide{by}, share.live == 0 ? 1 : 0});
    return true;
  }

  // Makes the rows of reset_shares(), in the same order.
  bool reset(const ActorId& self) {
    const Member* const own = find(self);
    if (own == nullptr && newest_floor(self).at != 0) return false;
    if (own != nullptr && !own->dots.is_regular()) return false;
    Rows rows(self, own != nullptr ? own->dots : ActorDots());
    for (const auto& [owner, member] : members_) {
      const Share share = member.dots.share();
      if (owner == self) {
        if (share.live != 0) rows.remove({self, share.live}), rows.end_row();
        if (member.floor.at != 0) remove_floors(rows, self), rows.end_row();
      } else if (member.sum().shares > 0) {
        remove_floors(rows, owner);
        rows.end_row_with_floor(owner, {share.live, share.totals.plus, share.totals.minus});
      }
    }
    rows.merge_into(*this);
    return true;
  }

  bool merge(const ActorId& actor, const ActorDots& dots) {
    Member* const member = find(actor);
    if (member == nullptr) return insert(actor, dots), true;
    return member->dots.is_plain() && dots.is_plain() ? merge_shares(*member, actor, dots)
                                                      : merge_with_floors(*member, actor, dots);
  }

  // Adds an actor. That takes constant time if it is the greatest.
  [[gnu::noinline]] void insert(const ActorId& actor, ActorDots dots) {
    recent_ = members_.emplace_hint(members_.end(), actor, Member{std::move(dots), newest_floor(actor)});
    sum_.replace({}, recent_->second.sum());
    if (!recent_->second.dots.is_plain()) follow_floors(actor, {}, recent_->second.dots.others());
  }

 private:
  // The first floor of an owner is its newest, as see_floor() chooses it.
  struct Floor {
    ActorId owner;
    Totals totals;
    Dot dot;

    friend bool operator<(const Floor& a, const Floor& b) {
      return std::tie(a.owner, b.totals.at, b.totals.plus, b.totals.minus, a.dot) <
             std::tie(b.owner, a.totals.at, a.totals.plus, a.totals.minus, b.dot);
    }
    friend bool operator<(const Floor& floor, const ActorId& actor) { return floor.owner < actor; }
  };

  Member* find(const ActorId& actor) {
    if (recent_ == members_.end() || recent_->first != actor) recent_ = members_.find(actor);
    return recent_ != members_.end() ? &recent_->second : nullptr;
  }

  bool merge_shares(Member& member, const ActorId& actor, const ActorDots& dots) {
    const Sum counted = member.sum();
    if (!member.dots.merge(actor, dots)) return false;
    sum_.replace(counted, member.sum());
    return true;
  }

  [[gnu::noinline]] bool merge_with_floors(Member& member, const ActorId& actor, const ActorDots& dots) {
    const ActorDots before = member.dots;
    if (!merge_shares(member, actor, dots)) return false;
    follow_floors(actor, before.others(), member.dots.others());
    return true;
  }

  // Like counter_add(), it first removes the outdated floor, and the share if that floor covers it.
  [[gnu::noinline]] bool add_after_reset(CompactCounter& delta, const ActorId& actor, std::int64_t by) {
    Member& member = *find(actor);
    const Share share = member.dots.share();
    const bool is_gone = covers(member.floor, share);
    if (!member.dots.is_regular() || (!is_gone && !Totals(share.totals).add(by))) return false;
    Rows rows(actor, member.dots);
    remove_floors(rows, actor);
    if (is_gone && share.live != 0) rows.remove({actor, share.live});
    rows.end_row();
    rows.merge_into(*this);
    const bool has_added = add(delta, actor, by);
    SYNCLINE_ASSERT(has_added);
    rows.merge_into(delta);
    return true;
  }

  [[gnu::noinline]] bool add_first(ActorDots& delta, const ActorId& actor, std::int64_t by) {
    ActorDots dots;
    if (newest_floor(actor).at != 0 || !dots.add(delta, by)) return false;
    insert(actor, std::move(dots));
    return true;
  }

  Totals newest_floor(const ActorId& owner) const {
    const auto first = floors_.lower_bound(owner);
    return first != floors_.end() && first->owner == owner ? first->totals : Totals();
  }

  void remove_floors(Rows& rows, const ActorId& owner) const {
    for (auto it = floors_.lower_bound(owner); it != floors_.end() && it->owner == owner; ++it)
      rows.remove(it->dot);
  }

  // Takes the others() of an actor before and after a change.
  [[gnu::noinline]] void follow_floors(const ActorId& actor, std::span<const Entry> before,
                                       std::span<const Entry> now) {
    for (auto a = before.begin(), b = now.begin(); a != before.end() || b != now.end();) {
      if (b == now.end() || (a != before.end() && a->counter < b->counter)) {
        note_floor(actor, *a++, false);
      } else if (a == before.end() || b->counter < a->counter) {
        note_floor(actor, *b++, true);
      } else {
        ++a, ++b;
      }
    }
  }

  void note_floor(const ActorId& actor, const Entry& entry, bool is_live) {
    if (entry.owner == actor) return;
    const Floor floor{entry.owner, entry.totals, {actor, entry.counter}};
    is_live ? void(floors_.insert(floor)) : void(floors_.erase(floor));
    const auto owner = members_.find(entry.owner);
    if (owner == members_.end()) return;
    const Sum counted = owner->second.sum();
    owner->second.floor = newest_floor(entry.owner);
    sum_.replace(counted, owner->second.sum());
  }

  Members members_;
  Members::iterator recent_ = members_.end();  // Saves a writer the search for itself.
  std::set<Floor, std::less<>> floors_;
  Sum sum_;
};

void CompactCounter::Free::operator()(Crowd* crowd) const { delete crowd; }

[[gnu::noinline]] CompactCounter::Crowd& CompactCounter::crowd() {
  if (!crowd_) {
    crowd_.reset(new Crowd());
    if (!lone_dots_.empty()) crowd_->insert(lone_actor_, std::exchange(lone_dots_, {}));
  }
  return *crowd_;
}

// ---- the counter ----

CompactCounter& CompactCounter::operator=(const CompactCounter& other) {
  if (this == &other) return *this;
  crowd_.reset(other.crowd_ ? new Crowd(*other.crowd_) : nullptr);
  lone_actor_ = other.lone_actor_;
  lone_dots_ = other.lone_dots_;
  return *this;
}

template <class Visit>
void CompactCounter::for_each(const Visit& visit) const {
  if (crowd_) {
    for (const auto& [actor, member] : crowd_->members()) visit(actor, member.dots);
  } else if (!lone_dots_.empty()) {
    visit(lone_actor_, lone_dots_);
  }
}

CounterTotal CompactCounter::total() const {
  using detail::Wide;
  using Limits = std::numeric_limits<std::int64_t>;
  const Sum sum = crowd_ ? crowd_->sum() : Sum::of({lone_actor_, lone_dots_.share(), {}});
  return {static_cast<std::int64_t>(std::clamp(sum.total, Wide{Limits::min()}, Wide{Limits::max()})),
          sum.shares > 0};
}

[[gnu::flatten]] bool CompactCounter::add(CompactCounter& delta, const ActorId& actor, std::int64_t by) {
  delta.lone_actor_ = actor;
  if (crowd_) return crowd_->add(delta, actor, by);
  if (lone_dots_.empty()) lone_actor_ = actor;
  return lone_actor_ == actor ? lone_dots_.add(delta.lone_dots_, by) : crowd().add(delta, actor, by);
}

bool CompactCounter::reset(const ActorId& actor) { return crowd().reset(actor); }

bool CompactCounter::merge(const ActorId& actor, const ActorDots& dots) {
  if (crowd_) return crowd_->merge(actor, dots);
  if (!lone_dots_.empty())
    return lone_actor_ == actor ? lone_dots_.merge(actor, dots) : crowd().merge(actor, dots);
  lone_actor_ = actor;
  lone_dots_ = dots;
  return true;
}

[[gnu::flatten]] bool CompactCounter::merge(const CompactCounter& other) {
  bool is_whole = true;
  other.for_each(
      [&](const ActorId& actor, const ActorDots& dots) { is_whole = is_whole && merge(actor, dots); });
  return is_whole;
}

// ---- bytes ----

LeafMap CompactCounter::to_leaves(Type type) const {
  std::string bytes;
  append_bytes(type, bytes);
  return *LeafMap::from_bytes(bytes);
}

[[gnu::flatten]] void CompactCounter::append_bytes(Type type, std::string& out) const {
  constexpr std::size_t entry_bytes_max =
      detail::leaf_bytes_max(PartKey::bytes_max) + detail::dot_bytes_max(payload_bytes_max);
  std::size_t actors = 0;
  std::size_t leaves = 0;
  std::size_t size_max = 2 * varint_bytes_max;
  std::vector<PlacedFloor> floors;
  std::vector<std::vector<Interval>> seen;  // Only of the dots that aren't plain.
  for_each([&](const ActorId& actor, const ActorDots& dots) {
    size_max +=
        detail::actor_bytes_max(dots.is_plain() ? 1 : seen.emplace_back(dots.seen().intervals()).size());
    size_max += (1 + dots.others().size()) * entry_bytes_max;
    for (const Entry& entry : dots.others())
      if (entry.owner != actor) floors.push_back({actors, &entry});
    leaves += dots.share_counter() != 0 ? 1U : 0U;
    ++actors;
  });
  if (!floors.empty()) leaves += sort_into_leaves(floors);

  detail::ScratchBytes bytes(size_max);
  ByteWriter to = bytes.out();
  to.varint(actors);
  auto next_seen = seen.begin();
  for_each([&](const ActorId& actor, const ActorDots& dots) {
    const Interval newest = dots.newest_seen();
    detail::write_actor(to, actor, dots.is_plain() ? std::span(&newest, 1) : *next_seen++);
  });
  to.varint(leaves);
  if (!floors.empty()) write_floors(to, type, floors);
  std::uint64_t place = 0;
  for_each(
      [&](const ActorId& actor, const ActorDots& dots) { write_shares(to, type, place++, actor, dots); });
  out.append(to.view());
}

// Accepts only bytes that Standalone::from_bytes() accepts for leaves, too.
class CompactCounter::Decoder {
 public:
  explicit Decoder(Type type) : type_(type) {}

  bool read_into(CompactCounter& counter, std::string_view bytes) {
    detail::StateReader in(bytes);
    if (!in.context(
            [this](const ActorId& actor, const Interval& seen) { return take_interval(actor, seen); }))
      return false;
    std::string_view before;
    for (std::uint64_t leaves = in.number(); leaves > 0; --leaves) {
      const std::string_view key = in.sized();
      if ((!before.empty() && key <= before) || !read_leaf(in, key)) return false;
      before = key;
    }
    if (!in.is_done()) return false;
    if (actors_ == 1) {
      counter.lone_actor_ = first_.actor;
      return first_.finish(counter.lone_dots_);
    }
    for (std::size_t place = 0; place < actors_; ++place) {
      ActorDots dots;
      if (!draft(place).finish(dots)) return false;
      counter.crowd().insert(draft(place).actor, std::move(dots));
    }
    return true;
  }

 private:
  // The dots of one actor that were read so far.
  struct Draft {
    bool has_seen(std::uint64_t counter) const {
      return counter >= newest.first ? counter <= newest.last : older.contains(counter);
    }
    // Returns false if a dot is live at two leaves.
    bool finish(ActorDots& dots) {
      if (!older.empty() || !others.empty()) return finish_any(dots);
      dots = ActorDots(newest, share);
      return true;
    }
    [[gnu::noinline]] bool finish_any(ActorDots& dots) {
      if (share.counter != 0) others.push_back(share);
      std::sort(others.begin(), others.end(),
                [](const Entry& a, const Entry& b) { return a.counter < b.counter; });
      for (std::size_t at = 1; at < others.size(); ++at)
        if (others[at].counter == others[at - 1].counter) return false;
      older.insert(newest.first, newest.last);
      dots = ActorDots(actor, older, std::move(others));
      return true;
    }

    ActorId actor;
    Interval newest{};
    IntervalSet older;
    Entry share;  // The first one. Its counter is 0 if there is none.
    std::vector<Entry> others;
  };

  Draft& draft(std::size_t place) { return place == 0 ? first_ : later_[place - 1]; }

  bool take_interval(const ActorId& actor, const Interval& seen) {
    if (actors_ > 0 && draft(actors_ - 1).actor == actor) {
      Draft& last = draft(actors_ - 1);
      last.older.insert(last.newest.first, last.newest.last);
    } else if (actors_++ > 0) {
      add_draft();
    }
    draft(actors_ - 1).actor = actor;
    draft(actors_ - 1).newest = seen;
    return true;
  }
  [[gnu::noinline]] void add_draft() { later_.emplace_back(); }

  bool read_leaf(detail::StateReader& in, std::string_view key) {
    std::uint64_t dots = in.number();
    if (dots == 0) return false;
    for (StoredDot before{}; dots > 0; --dots) {
      const StoredDot dot = in.dot();
      const std::optional<Totals> totals = from_bytes(dot.payload.bytes);
      if (!totals || dot.payload.stamp != 0 || (type_ == Type::g_counter && totals->minus != 0)) return false;
      if (dot.place >= actors_ ||
          std::pair(dot.place, dot.counter) <= std::pair(before.place, before.counter))
        return false;
      Draft& writer = draft(static_cast<std::size_t>(dot.place));
      if (!writer.has_seen(dot.counter) || !take_dot(writer, key, {dot.counter, writer.actor, *totals}))
        return false;
      before = dot;
    }
    return true;
  }

  bool take_dot(Draft& writer, std::string_view key, const Entry& entry) const {
    if (!is_share_key(key, type_, writer.actor)) return take_floor(writer, key, entry);
    if (writer.share.counter == 0) {
      writer.share = entry;
    } else {
      writer.others.push_back(entry);
    }
    return entry.totals.at < entry.counter;
  }

  [[gnu::noinline]] bool take_floor(Draft& writer, std::string_view key, Entry entry) const {
    std::string buffer;
    std::string_view element;
    if (key.size() < PartKey::prefix_bytes || !flat_element(key, PartKey::prefix_bytes, buffer, element) ||
        element.size() != element_bytes)
      return false;
    entry.owner = *ActorId::from(element.substr(1));
    writer.others.push_back(entry);
    return is_key_of(key, type_, floor_mark, entry.owner) && entry.owner != writer.actor &&
           entry.totals.at != 0;
  }

  Type type_;
  std::size_t actors_ = 0;
  Draft first_;  // A delta needs no other.
  std::vector<Draft> later_;
};

[[gnu::flatten]] bool CompactCounter::read(Type type, std::string_view bytes) {
  return Decoder(type).read_into(*this, bytes);
}

}  // namespace syncline::counter
