// The rules of counters, wherever their leaves are.
//
// Each actor that counts has a share leaf, which only that actor writes. The share has the actor's totals
// since the dot `base`. A reset removes exactly what it saw. For each share it writes a floor leaf with the
// counter of the share's live dot, called `upto`, and the totals at that moment. The counter's value is the
// sum of all shares, each minus its newest floor if `upto` reaches the share's base.
//
// If a floor reaches a share's live dot, the whole share is gone. Only its owner drops both, at its next
// write, and then starts a new base. Doing so earlier leads to wrong totals: tests/regress has examples.
//
// Leaves under (key, counter type), with varints as content:
//   's' + actor   base, plus, minus. A base of 0 means the row's own dot.
//   'f' + actor   upto, plus, minus.
//   'b'           only in a branch: the number that it began with, and 1 if floors have reset it, or else 0.
//
// Replicas that convert one number of a document each begin a *branch*, a counter that holds this number
// (crdt/shared_base.h). Each branch reads the sum of all, in which the number counts once. A counter in a
// document can also be assigned (crdt/counter_assignments.h).
#pragma once

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "bytes.h"
#include "counter_assignments.h"
#include "leaf_access.h"
#include "operation.h"
#include "shared_base.h"
#include "stamp_limit.h"
#include "wide.h"

namespace syncline {

// A counter's value, and whether anything was counted since the last reset.
struct CounterTotal {
  std::int64_t total = 0;  // Clamped to 64 bits.
  bool exists = false;
};

namespace counter {

inline constexpr char share_mark = 's';
inline constexpr char floor_mark = 'f';
inline constexpr std::string_view branch_element = "b";
inline constexpr std::size_t element_bytes = 1 + ActorId::size_bytes;

// The content of a share or floor leaf. `at` is a share's base, or a floor's `upto`.
struct Totals {
  std::uint64_t at = 0;
  std::uint64_t plus = 0;
  std::uint64_t minus = 0;

  // Counts `by`. Returns false, and changes nothing, if a total would exceed 64 bits.
  bool add(std::int64_t by) {
    std::uint64_t& total = by < 0 ? minus : plus;
    const auto bits = static_cast<std::uint64_t>(by);
    const std::uint64_t amount = by < 0 ? 0 - bits : bits;
    if (total > ~std::uint64_t{0} - amount) return false;
    total += amount;
    return true;
  }

  friend bool operator==(const Totals&, const Totals&) = default;
};

inline constexpr std::size_t payload_bytes_max = 3 * varint_bytes_max;

inline std::string_view write_payload(ByteWriter out, const Totals& totals) {
  out.varint(totals.at);
  out.varint(totals.plus);
  out.varint(totals.minus);
  return out.view();
}

// Returns the payload for `totals`, built in `buffer` to reuse its memory.
inline std::string_view build_payload(std::string& buffer, const Totals& totals) {
  return write_payload(ByteWriter(buffer, payload_bytes_max), totals);
}

inline std::optional<Totals> from_bytes(std::string_view bytes) {
  ByteReader in(bytes);
  const auto at = in.varint();
  const auto plus = in.varint();
  const auto minus = in.varint();
  if (!at || !plus || !minus || in.left() != 0) return std::nullopt;
  return Totals{*at, *plus, *minus};
}

// An actor's share, read from its greatest live dot.
struct Share {
  std::uint64_t live = 0;   // The live dot's counter, or 0 if there is no share.
  bool fresh_base = false;  // The base is the live dot itself.
  Totals totals;

  void see(const ActorId& owner, const LiveDotView& dot) {
    if (dot.dot.actor != owner || dot.dot.counter <= live) return;
    const auto read = from_bytes(dot.bytes);
    if (!read || read->at >= dot.dot.counter) return;  // The owner never writes this.
    live = dot.dot.counter;
    fresh_base = read->at == 0;
    totals = *read;
    if (fresh_base) totals.at = live;
  }
};

// Replaces `newest` if the dot's floor is newer. `newest.at` is 0 if there is no floor yet.
inline void see_floor(Totals& newest, const LiveDotView& dot) {
  const auto read = from_bytes(dot.bytes);
  if (read && (read->at > newest.at || (read->at == newest.at && std::pair(read->plus, read->minus) >
                                                                     std::pair(newest.plus, newest.minus))))
    newest = *read;
}

// Returns whether a floor removes the whole share.
inline bool covers(const Totals& floor, const Share& share) { return floor.at >= share.live; }

inline std::string_view build_element(char (&out)[element_bytes], char mark, const ActorId& actor) {
  out[0] = mark;
  std::copy_n(actor.view().data(), ActorId::size_bytes, out + 1);
  return {out, element_bytes};
}

// One actor's part of a counter.
struct Part {
  ActorId owner;
  Share share;
  Totals floor;
};

// Reads all leaves of a counter. Returns a part for each actor with a share or a floor, sorted by actor.
template <class R>
std::vector<Part> scan_parts_under(R& reader, std::string_view prefix) {
  std::string buffer;
  std::vector<Part> parts;
  std::size_t at = 0;  // Floors come first, then shares. Both are sorted by owner.
  reader.scan(std::string_view(prefix),
              [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
                std::string_view element;
                if (!flat_element(leaf, prefix.size(), buffer, element) || element.size() != element_bytes)
                  return true;
                const ActorId owner = *ActorId::from(element.substr(1));
                if (element.front() == floor_mark) {
                  parts.push_back(Part{owner, {}, {}});
                  for (const LiveDotView& dot : live) see_floor(parts.back().floor, dot);
                } else if (element.front() == share_mark) {
                  while (at < parts.size() && parts[at].owner < owner) ++at;
                  if (at == parts.size() || parts[at].owner != owner)
                    parts.insert(parts.begin() + static_cast<std::ptrdiff_t>(at), Part{owner, {}, {}});
                  for (const LiveDotView& dot : live) parts[at].share.see(owner, dot);
                }
                return true;
              });
  return parts;
}

template <LeafReader R>
std::vector<Part> scan_parts(R& reader, Type type, Place place) {
  return scan_parts_under(reader, leaf_prefix(place, type));
}

struct Branch {
  std::string path;
  std::int64_t start = 0;
  bool is_reset = false;
};

template <LeafAccess A>
void write_branch(A& access, const Branch& branch) {
  std::string note;
  put_varint(note, static_cast<std::uint64_t>(branch.start));
  put_varint(note, branch.is_reset ? 1U : 0U);
  access.put(access.open(leaf_key(Place::at(branch.path), Type::pn_counter, branch_element)), 0, note);
}

// Returns all branches if the counter is one, and else nothing. A branch that was replaced has lost its leaf.
template <LeafReader R>
std::vector<Branch> scan_branches(R& reader, Type type, Place place) {
  std::vector<Branch> branches;
  if (type != Type::pn_counter || !has_derived_id(leaf_prefix(place, type))) return branches;
  const std::string own = leaf_key(place, type, branch_element);
  const std::string_view common = std::string_view(own).substr(0, place.size() - 2 - branch_id_bytes);
  const std::string_view end = std::string_view(own).substr(place.size() - 2);
  bool has_own = false;
  reader.scan(common, [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
    if (leaf.size() != own.size() || !leaf.ends_with(end)) return true;
    ByteReader in(live.back().bytes);
    const auto start = static_cast<std::int64_t>(in.varint().value_or(0));
    branches.push_back({std::string(leaf.substr(0, place.size())), start, in.varint() == 1U});
    has_own = has_own || leaf == own;
    return true;
  });
  if (!has_own) branches.clear();
  return branches;
}

// What some parts count together.
struct Sum {
  detail::Wide total = 0;
  std::int64_t shares = 0;  // How many of the parts count.

  static Sum of(const Part& part) {
    using detail::Wide;
    if (part.share.live == 0 || covers(part.floor, part.share)) return {};
    const Totals& share = part.share.totals;
    const Totals gone = part.floor.at >= share.at ? part.floor : Totals();
    // With one base, totals only grow. So only a lying peer can write a floor that exceeds its share.
    return {Wide{share.plus - std::min(share.plus, gone.plus)} -
                Wide{share.minus - std::min(share.minus, gone.minus)},
            1};
  }
  // Replaces what a part counted before by what it counts now.
  void replace(const Sum& before, const Sum& now) {
    total += now.total - before.total;
    shares += now.shares - before.shares;
  }
};

// From so many parts on, a replica keeps a counter's sum up to date.
inline constexpr std::size_t kept_parts_min = 16;
template <class R>
concept KeepsSums = requires(R& reader) {
  reader.keep_sum(std::string_view());
};

template <LeafReader R>
Sum sum_of_parts(R& reader, std::string_view prefix) {
  if constexpr (KeepsSums<R>)
    if (const std::optional<Sum> kept = reader.kept_sum(prefix)) return *kept;
  Sum sum;
  const std::vector<Part> parts = scan_parts_under(reader, prefix);
  for (const Part& part : parts) sum.replace({}, Sum::of(part));
  if constexpr (KeepsSums<R>)
    if (parts.size() >= kept_parts_min) reader.keep_sum(prefix);
  return sum;
}

inline std::int64_t clamped_total(detail::Wide sum) {
  using Limits = std::numeric_limits<std::int64_t>;
  return static_cast<std::int64_t>(std::clamp(sum, detail::Wide{Limits::min()}, detail::Wide{Limits::max()}));
}

// A counter in a document, with all its branches.
struct InDocument {
  Sum shares;
  Assignments assignments;

  template <LeafReader R>
  [[gnu::noinline]] static InDocument read(R& reader, Place place) {
    InDocument found;
    std::vector<Branch> branches = scan_branches(reader, Type::pn_counter, place);
    if (branches.empty()) branches.push_back({place.path()});
    std::int64_t start = 0;  // A branch has 0 once the work of its writer was erased.
    bool counts_start = true;
    for (const Branch& branch : branches) {
      const std::string object = leaf_prefix(Place::at(branch.path), Type::pn_counter);
      found.shares.replace({}, sum_of_parts(reader, object));
      found.assignments.read(reader, object);
      counts_start = counts_start && !branch.is_reset;
      if (branch.start != 0) start = branch.start;
      if (!branch.is_reset) found.shares.total -= detail::Wide{branch.start};
    }
    if (counts_start) found.shares.total += detail::Wide{start};
    return found;
  }
  // See Assignment.
  template <LeafReader R>
  static std::uint64_t turnover(R& reader, Place place) {
    std::vector<Branch> branches = scan_branches(reader, Type::pn_counter, place);
    if (branches.empty()) branches.push_back({place.path()});
    std::uint64_t sum = 0;
    for (const Branch& branch : branches)
      for (const Part& part : scan_parts_under(reader, leaf_prefix(Place::at(branch.path), Type::pn_counter)))
        sum += part.share.totals.plus + part.share.totals.minus;
    return sum;
  }
  CounterTotal total() const {
    return {clamped_total(shares.total + detail::Wide{assignments.correction()}), shares.shares > 0};
  }
};

}  // namespace counter

// Returns the counter's value. O(actors that counted), or those since the last read if its sum is kept.
template <LeafReader R>
CounterTotal counter_total(R& reader, Type type, Place place) {
  const std::string object = leaf_prefix(place, type);
  if (!content_id_of(object).empty()) return counter::InDocument::read(reader, place).total();
  const counter::Sum sum = counter::sum_of_parts(reader, object);
  return {counter::clamped_total(sum.total), sum.shares > 0};
}

// Adds `by` to the writing actor's share. Returns whether a row was made. 0 changes nothing, unless `creates`
// asks for a counter that exists and reads 0. Fails with `invalid_argument` if a GCounter would count down,
// and with `overflow` if a total would exceed 64 bits. Accesses O(1) leaves.
template <LeafAccess A>
bool counter_add(A& access, Type type, Place place, std::int64_t by, bool creates = false) {
  using namespace counter;
  if (by == 0 && !creates) return false;
  if (by < 0 && type == Type::g_counter) {
    access.fail(refused(Errc::invalid_argument, "add to", type, place, "a GCounter never counts down"));
    return false;
  }
  const ActorId self = access.self();
  char element[element_bytes];
  const auto slot =
      access.open(write_leaf_key(access.key_buffer(), place, type, build_element(element, share_mark, self)));
  Share share;
  access.for_each_live(slot, [&](const LiveDotView& dot) { share.see(self, dot); });
  if (share.live != pending_counter) {  // Otherwise an earlier write of this change has checked the floor.
    const auto floor_slot = access.open(
        write_leaf_key(access.key_buffer(), place, type, build_element(element, floor_mark, self)));
    Totals floor;
    bool has_floor = false;
    access.for_each_live(floor_slot,
                         [&](const LiveDotView& dot) { see_floor(floor, dot), has_floor = true; });
    const bool gone = covers(floor, share);  // The whole share was reset, or there is none.
    if (has_floor && (gone || floor.at < share.totals.at)) access.remove(floor_slot);
    if (gone) share = Share{.live = 0, .fresh_base = true, .totals = {}};
  }
  Totals totals = share.totals;
  if (share.live == 0 || (share.fresh_base && share.live == pending_counter)) totals.at = 0;
  if (!totals.add(by)) {
    access.fail(refused(Errc::overflow, "add to", type, place, "a counter's total would pass 64 bits"));
    return false;
  }
  access.put(slot, 0, build_payload(access.key_buffer(), totals));
  return true;
}

namespace counter {

template <LeafAccess A>
bool reset_shares(A& access, Type type, Place place) {
  const ActorId self = access.self();
  bool existed = false;
  char element[element_bytes];
  const auto open = [&](char mark, const ActorId& owner) {
    return access.open(write_leaf_key(access.key_buffer(), place, type, build_element(element, mark, owner)));
  };
  for (const Part& part : scan_parts(access, type, place)) {
    const bool counts = part.share.live != 0 && !covers(part.floor, part.share);
    existed = existed || counts;
    if (part.owner == self) {
      // This actor sees its whole share, so it removes both leaves at once instead of writing a floor.
      access.remove(open(share_mark, self));
      access.remove(open(floor_mark, self));
    } else if (counts) {
      const Totals& totals = part.share.totals;
      const auto slot = open(floor_mark, part.owner);
      access.put(slot, 0,
                 build_payload(access.key_buffer(), Totals{part.share.live, totals.plus, totals.minus}));
    }
  }
  return existed;
}

}  // namespace counter

// Assigns a number to a counter in a document, for a writer who has read `seen`. With `was_read_earlier`, the
// counter may have left that number and returned to it. Returns whether the counter existed.
template <LeafAccess A>
[[gnu::noinline]] bool counter_assign(A& access, Place place, std::int64_t number, std::int64_t seen,
                                      bool was_read_earlier = false) {
  using namespace counter;
  const InDocument found = InDocument::read(access, place);
  const std::vector<Assignment>& earlier = found.assignments.live;
  const auto now = static_cast<std::uint64_t>(found.total().total), read = static_cast<std::uint64_t>(seen);
  Assignment own{.leaf = leaf_key(place, Type::pn_counter, assignment_element),
                 .dot = {},
                 .stamp = access.hlc(),
                 .after = static_cast<std::uint64_t>(number),
                 .turnover = InDocument::turnover(access, place),
                 .before = static_cast<std::uint16_t>(read)};
  const bool may_have_returned = was_read_earlier && !earlier.empty() &&
                                 earlier.back().may_begin_with(read) &&
                                 earlier.back().dot.actor != access.self();
  const Assignment* const last =
      (read != now || may_have_returned) && !earlier.empty() && earlier.back().after != read ? &earlier.back()
                                                                                             : nullptr;
  // The last assignment came after the read if no additions can have led from it to that number. Losing
  // assignments add to the turnover, too.
  const bool is_later = last != nullptr && (!last->may_have_led_to(read, now, own.turnover) ||
                                            (earlier.size() > 1 && last->after == now));
  // One that began with that number may have. It costs a conflict, and counts as seen if it is this writer's.
  const bool has_rivals = is_later || (last != nullptr && last->may_begin_with(read));
  const bool is_overtaken = is_later || (has_rivals && last->dot.actor != access.self());
  // Other assignments may have come before that one, so only the additions behind it count.
  own.offset = found.assignments.offset() + (own.after - (is_overtaken ? last->after : read));

  const auto by = static_cast<std::int64_t>(own.offset - found.assignments.differences);
  if (counter_add(access, Type::pn_counter, place, by)) {
    const auto slot = access.open(leaf_key(
        place, Type::pn_counter, std::string(differences_mark).append(ActorId(access.self()).view())));
    Differences sums;
    access.for_each_live(slot, [&](const LiveDotView& dot) { sums = Differences::from(dot.bytes); });
    by < 0 ? sums.minus -= static_cast<std::uint64_t>(by) : sums.plus += static_cast<std::uint64_t>(by);
    access.put(slot, 0, sums.to_payload());
  }
  const std::uint64_t value = now + (own.offset - found.assignments.offset());
  own.turnover += counter::distance(0, static_cast<std::uint64_t>(by)) - counter::distance(own.after, value);
  std::vector<Dot> kept;
  for (const Assignment& other : earlier) {
    const bool is_repeated =
        other.before == own.before && other.after == own.after && other.turnover_until(own.turnover) == 0;
    const bool is_rival = other.dot.actor != access.self() || (&other == last && !is_repeated);
    const bool stays = has_rivals && is_rival && other.stamp <= stamp_limit(access);
    if (!stays && other.leaf != own.leaf) access.remove(access.open(other.leaf));
    if (stays) kept.push_back(other.dot), own.stamp = std::max(own.stamp, other.stamp + 1);
  }
  if constexpr (requires { access.put_beside(access.open(own.leaf), 0, {}, kept); }) {
    access.put_beside(access.open(own.leaf), own.stamp, own.to_payload(), kept);
  } else {
    access.put(access.open(own.leaf), own.stamp, own.to_payload());
  }
  return found.total().exists;
}

// Removes what is counted so far. Concurrent adds survive. Returns whether the counter existed. Makes a row
// for each share that is newer than its floor. In a document, it assigns 0, unless the change is a seed.
template <LeafAccess A>
bool counter_reset(A& access, Type type, Place place) {
  const std::string object = leaf_prefix(place, type);
  if (content_id_of(object).empty() || (access.hlc() == 0 && !has_derived_id(object)))
    return counter::reset_shares(access, type, place);
  return counter_assign(access, place, 0, counter_total(access, type, place).total);
}

// Returns whether `dot` may be at this path element of a counter's leaf. Decoders of types used alone check
// this.
inline bool counter_dot_is_valid(Type type, std::string_view element, const LiveDot& dot) {
  using namespace counter;
  if (element.size() != element_bytes || dot.payload.stamp != 0) return false;
  const auto totals = from_bytes(dot.payload.bytes);
  if (!totals || (type == Type::g_counter && totals->minus != 0)) return false;
  if (element.front() == floor_mark) return totals->at != 0;
  return element.front() == share_mark && dot.dot.actor.view() == element.substr(1) &&
         totals->at < dot.dot.counter;
}

}  // namespace syncline
