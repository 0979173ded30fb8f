// The rules of the bounded counter, whose value never goes below zero.
//
// Adding creates as many rights to subtract. They belong to the actor that added. An actor spends only rights
// that it holds, and it can give rights to others. Only gifts to an actor are written by others. So an actor
// never holds fewer rights than it sees, whatever has yet to arrive. This technique is called escrow: Balegas
// et al., "Extending Eventually Consistent Cloud Databases for Enforcing Numeric Invariants" (2015).
//
// Leaves under (place, bounded_counter). Each has one live dot with running totals as varints. Only the actor
// in brackets writes it.
//   'o' + actor        [actor] added, spent, given
//   'g' + to + from    [from]  given to `to`
//   't' + to + lost    [to]    taken over from `lost`, by an operator
// None is ever removed: a removal would take away rights and leave what was spent.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bytes.h"
#include "leaf_access.h"
#include "operation.h"
#include "wide.h"

namespace syncline {

// An actor and the rights that it holds.
struct Holding {
  ActorId actor;
  std::int64_t rights = 0;  // Negative only if its rights were taken over while its store was still in use.

  friend bool operator==(const Holding&, const Holding&) = default;
};

namespace bounded {

using Wide = detail::Wide;

inline constexpr char own_mark = 'o';
inline constexpr char gift_mark = 'g';
inline constexpr char takeover_mark = 't';

// The content of an actor's own leaf.
struct Own {
  std::uint64_t added = 0;
  std::uint64_t spent = 0;
  std::uint64_t given = 0;
};

inline std::optional<Own> own_from(std::string_view bytes) {
  ByteReader in(bytes);
  const auto added = in.varint();
  const auto spent = in.varint();
  const auto given = in.varint();
  if (!added || !spent || !given || in.left() != 0) return std::nullopt;
  return Own{*added, *spent, *given};
}
inline std::optional<std::uint64_t> total_from(std::string_view bytes) {
  ByteReader in(bytes);
  const auto total = in.varint();
  return in.left() == 0 ? total : std::nullopt;
}

inline std::string element(char mark, const ActorId& first, const ActorId* second = nullptr) {
  std::string out(1, mark);
  out += first.view();
  if (second != nullptr) out += second->view();
  return out;
}

// The greatest dot that the leaf's owner wrote there. Dots of other actors don't count.
struct Newest {
  ActorId owner;
  std::uint64_t counter = 0;
  std::string_view bytes;

  void see(const LiveDotView& dot) {
    if (dot.dot.actor != owner || dot.dot.counter < counter) return;
    counter = dot.dot.counter;
    bytes = dot.bytes;
  }
};

// The whole counter, read from its leaves.
struct Reading {
  Wide total = 0;
  std::map<ActorId, Wide> held;  // All actors that ever held or gave rights.
  bool exists = false;

  SYNCLINE_EXPORT void see(std::string_view at, std::span<const LiveDotView> live);

 private:
  SYNCLINE_EXPORT void take(const ActorId& actor, const Own& own);
};

template <LeafReader R>
Reading read(R& reader, Place place) {
  const std::string prefix = leaf_prefix(place, Type::bounded_counter);
  std::string buffer;
  Reading reading;
  reader.scan(std::string_view(prefix),
              [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
                std::string_view at;
                if (flat_element(leaf, prefix.size(), buffer, at) && !at.empty()) reading.see(at, live);
                return true;
              });
  return reading;
}

inline std::int64_t clamp(Wide wide) {
  using Limits = std::numeric_limits<std::int64_t>;
  return static_cast<std::int64_t>(std::clamp(wide, Wide{Limits::min()}, Wide{Limits::max()}));
}

// Returns the error of a spend or gift without enough rights. Names the actors that hold some, most rights
// first.
SYNCLINE_EXPORT Error lacking(const char* operation, Place place, const Reading& reading, const ActorId& self,
                              std::int64_t by);

// Adds to a total. Fails the change and returns false if the total would exceed 64 bits.
template <LeafAccess A>
bool raise(A& access, const char* operation, Place place, std::uint64_t& total, std::uint64_t by) {
  if (total > ~std::uint64_t{0} - by) {
    access.fail(refused(Errc::overflow, operation, Type::bounded_counter, place,
                        "a bounded counter's total would pass 64 bits"));
    return false;
  }
  total += by;
  return true;
}

// Reads and writes the writing actor's own leaf.
template <LeafAccess A>
class OwnLeaf {
 public:
  OwnLeaf(A& access, Place place)
      : access_(access),
        slot_(access.open(write_leaf_key(access.key_buffer(), place, Type::bounded_counter,
                                         element(own_mark, access.self())))) {
    Newest newest{access.self(), 0, {}};
    access.for_each_live(slot_, [&newest](const LiveDotView& dot) { newest.see(dot); });
    if (const auto own = own_from(newest.bytes)) totals = *own;
    is_pending_ = newest.counter == pending_counter;
  }

  // Returns whether this change already wrote the leaf.
  bool is_pending() const { return is_pending_; }
  // Returns how many rights this actor has left of those that it created by adding.
  Wide left() const { return Wide{totals.added} - Wide{totals.spent} - Wide{totals.given}; }
  void write() {
    std::string& bytes = access_.key_buffer();
    bytes.clear();
    for (const std::uint64_t total : {totals.added, totals.spent, totals.given}) put_varint(bytes, total);
    access_.put(slot_, 0, std::string_view(bytes));
  }

  Own totals;

 private:
  A& access_;
  decltype(std::declval<A&>().open(std::string_view())) slot_;
  bool is_pending_ = false;
};

// Adds to the total in a leaf between two actors. Only the writing actor writes this leaf.
template <LeafAccess A>
bool raise_between(A& access, const char* operation, Place place, const std::string& at, std::uint64_t by) {
  const auto slot = access.open(write_leaf_key(access.key_buffer(), place, Type::bounded_counter, at));
  Newest newest{access.self(), 0, {}};
  access.for_each_live(slot, [&newest](const LiveDotView& dot) { newest.see(dot); });
  std::uint64_t total = total_from(newest.bytes).value_or(0);
  if (!raise(access, operation, place, total, by)) return false;
  std::string& bytes = access.key_buffer();
  bytes.clear();
  put_varint(bytes, total);
  access.put(slot, 0, std::string_view(bytes));
  return true;
}

// Returns whether another actor took over rights of the writing actor, which it may only do if it believes
// that this actor won't write again.
template <LeafAccess A>
bool was_taken_over(A& access, Place place) {
  const std::string prefix = leaf_prefix(place, Type::bounded_counter);
  const std::string self(access.self().view());
  std::string buffer;
  bool found = false;
  access.scan(std::string_view(prefix + takeover_mark),
              [&](std::string_view leaf, std::span<const LiveDotView>) -> bool {
                std::string_view at;
                found = flat_element(leaf, prefix.size(), buffer, at) && at.ends_with(self);
                return !found;
              });
  return found;
}

// Returns whether the writing actor holds `by` rights. Fails the change if not. Usually its own additions are
// enough. Then only the first write of a change looks for take-overs. So a change that first adds and then
// spends can still spend rights that were taken over by mistake.
template <LeafAccess A>
bool check_rights(A& access, const char* operation, Place place, const OwnLeaf<A>& own, std::int64_t by) {
  if (own.left() >= by && (own.is_pending() || !was_taken_over(access, place))) return true;
  const Reading reading = read(access, place);
  const auto mine = reading.held.find(access.self());
  if (mine != reading.held.end() && mine->second >= by) return true;
  access.fail(lacking(operation, place, reading, access.self(), by));
  return false;
}

template <LeafAccess A>
bool check_positive(A& access, const char* operation, Place place, std::int64_t by) {
  if (by > 0) return true;
  if (by < 0)
    access.fail(
        refused(Errc::invalid_argument, operation, Type::bounded_counter, place, "an amount below zero"));
  return false;
}

}  // namespace bounded

// Adds `by`, and gives the writing actor as many rights. 0 changes nothing. Accesses O(1) leaves.
template <LeafAccess A>
bool bounded_add(A& access, Place place, std::int64_t by) {
  if (!bounded::check_positive(access, "add to", place, by)) return false;
  bounded::OwnLeaf<A> own(access, place);
  if (!bounded::raise(access, "add to", place, own.totals.added, static_cast<std::uint64_t>(by)))
    return false;
  own.write();
  return true;
}

// Creates a counter that reads 0, by writing the actor's own leaf.
template <LeafAccess A>
bool bounded_create(A& access, Place place) {
  bounded::OwnLeaf<A>(access, place).write();
  return true;
}

// Subtracts `by`. Fails with `no_rights` if the writing actor holds fewer rights.
template <LeafAccess A>
bool bounded_spend(A& access, Place place, std::int64_t by) {
  if (!bounded::check_positive(access, "spend from", place, by)) return false;
  bounded::OwnLeaf<A> own(access, place);
  if (!bounded::check_rights(access, "spend from", place, own, by)) return false;
  if (!bounded::raise(access, "spend from", place, own.totals.spent, static_cast<std::uint64_t>(by)))
    return false;
  own.write();
  return true;
}

// Gives `by` rights to another actor. Fails with `no_rights` if the writing actor holds fewer. Writes nothing
// if an actor gives to itself.
template <LeafAccess A>
bool bounded_give(A& access, Place place, const ActorId& to, std::int64_t by) {
  using namespace bounded;
  if (!check_positive(access, "give from", place, by)) return false;
  const ActorId self = access.self();
  OwnLeaf<A> own(access, place);
  if (!check_rights(access, "give from", place, own, by) || to == self) return false;
  const auto amount = static_cast<std::uint64_t>(by);
  if (!raise(access, "give from", place, own.totals.given, amount)) return false;
  if (!raise_between(access, "give from", place, element(gift_mark, to, &self), amount)) return false;
  own.write();
  return true;
}

// --- Rights on request ---
//
// A replica that needs rights asks the replicas that hold some. Each of them gives rights by an ordinary
// change of its own. So an answer is as safe as any gift, even if a request is repeated, late or from a
// stranger.

// Returns the bytes of a request.
inline std::string bounded_request(std::int64_t amount) {
  std::string bytes;
  put_varint(bytes, static_cast<std::uint64_t>(amount));
  return bytes;
}

// Returns how many rights to give by default: what the peer lacks, but at most half of those held. Rounds up,
// so that the last right can be given, too.
constexpr std::int64_t rights_to_give(std::int64_t lacking, std::int64_t held) {
  return std::min(lacking, held / 2 + held % 2);
}

// Answers a request of `asker` by giving it rule(lacking, held) rights. Never gives more than `asker` lacks,
// as seen here, or more than the writing actor holds. Returns how many it gave. Ignores bytes that aren't a
// request.
template <LeafAccess A, class Rule>
std::int64_t bounded_answer(A& access, Place place, const ActorId& asker, std::string_view request,
                            Rule&& rule) {
  ByteReader in(request);
  const auto amount = in.varint();
  if (!amount || in.left() != 0 || asker == access.self()) return 0;
  const auto reading = bounded::read(access, place);
  const auto held_by = [&](const ActorId& actor) {
    const auto held = reading.held.find(actor);
    return held == reading.held.end() ? bounded::Wide{0} : std::max(held->second, bounded::Wide{0});
  };
  const std::int64_t lacking = bounded::clamp(bounded::Wide{*amount} - held_by(asker));
  const std::int64_t held = bounded::clamp(held_by(access.self()));
  if (lacking <= 0 || held <= 0) return 0;
  const std::int64_t given = std::clamp<std::int64_t>(rule(lacking, held), 0, std::min(lacking, held));
  return bounded_give(access, place, asker, given) ? given : 0;
}

// Takes over all rights that `lost` holds, as seen here. Returns how many. This is safe only if that actor
// never writes again and everything that it wrote is here. Otherwise the value can go below zero.
template <LeafAccess A>
std::int64_t bounded_take_over(A& access, Place place, const ActorId& lost) {
  using namespace bounded;
  const ActorId self = access.self();
  const Reading reading = read(access, place);
  const auto held = reading.held.find(lost);
  if (lost == self || held == reading.held.end() || held->second <= 0) return 0;
  const std::int64_t rights = clamp(held->second);
  return raise_between(access, "take over in", place, element(takeover_mark, self, &lost),
                       static_cast<std::uint64_t>(rights))
             ? rights
             : 0;
}

// Returns the counter's value. In a keyspace it is below zero only after an unsafe take-over. O(actors +
// pairs that gave).
template <LeafReader R>
std::int64_t bounded_total(R& reader, Place place) {
  return bounded::clamp(bounded::read(reader, place).total);
}

// Returns the actors that hold rights, sorted.
template <LeafReader R>
std::vector<Holding> bounded_holdings(R& reader, Place place) {
  std::vector<Holding> holdings;
  for (const auto& [actor, rights] : bounded::read(reader, place).held) {
    if (rights != 0) holdings.push_back({actor, bounded::clamp(rights)});
  }
  return holdings;
}

// Returns how much `actor` can still spend.
template <LeafReader R>
std::int64_t bounded_available(R& reader, Place place, const ActorId& actor) {
  const auto reading = bounded::read(reader, place);
  const auto held = reading.held.find(actor);
  return held == reading.held.end() ? 0 : std::max<std::int64_t>(0, bounded::clamp(held->second));
}

// Returns whether `live` may be at this path element of a bounded counter's leaf.
inline bool bounded_dot_is_valid(std::string_view at, const LiveDot& live) {
  using namespace bounded;
  if (at.empty() || live.payload.stamp != 0) return false;
  if (at.front() == own_mark)
    return at.size() == 1 + ActorId::size_bytes && live.dot.actor.view() == at.substr(1) &&
           own_from(live.payload.bytes).has_value();
  if ((at.front() != gift_mark && at.front() != takeover_mark) || at.size() != 1 + 2 * ActorId::size_bytes)
    return false;
  const auto writer = at.substr(at.front() == gift_mark ? 1 + ActorId::size_bytes : 1, ActorId::size_bytes);
  return live.dot.actor.view() == writer && total_from(live.payload.bytes).has_value();
}

}  // namespace syncline
