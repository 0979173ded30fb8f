#include "sync/transaction/second_types.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/operation.h"
#include "crdt/reading.h"
#include "fmt/core.h"
#include "sync/names/names.h"
#include "sync/transaction/leaves_before.h"
#include "sync/transaction/transaction_scratch.h"

namespace syncline {
namespace {

// In this file, an object is named by its leaf_prefix(): the path of its place, and then its type.
Type type_of_prefix(std::string_view prefix) { return Type{static_cast<std::uint8_t>(prefix.back())}; }
std::string_view place_of_prefix(std::string_view prefix) { return prefix.substr(0, prefix.size() - 1); }

// Returns the object whose key or name begins at `from` in the leaf. Returns an empty view if there is none.
[[gnu::always_inline]] inline std::string_view prefix_behind(std::string_view leaf, std::size_t from) {
  for (std::size_t at = from; at + 2 < leaf.size(); ++at) {
    at += find_zero({leaf.data() + at, leaf.size() - at});
    if (at + 2 < leaf.size() && leaf[at + 1] == '\1') return leaf.substr(0, at + 3);
  }
  return {};
}

// Returns the object that has the leaf, below all maps and lists. A document counts as one object.
std::string_view innermost_prefix(std::string_view leaf) {
  std::string_view prefix = prefix_behind(leaf, 0);
  while (!prefix.empty() && traits_of(type_of_prefix(prefix)).can_nest &&
         type_of_prefix(prefix) != Type::document) {
    const std::string_view inner = prefix_behind(leaf, prefix.size());
    if (inner.empty()) break;
    prefix = inner;
  }
  return prefix;
}

// Returns whether readers see each object of this type that has a leaf. Other types leave some behind.
constexpr bool shows_each_leaf(Type type) {
  return !is_resettable_counter(type) && !traits_of(type).can_nest && type != Type::text &&
         type != Type::rw_set && type != Type::dw_flag;
}

// Returns true only if readers see the object, because this stored leaf lies in it.
bool proves_object(std::string_view leaf, std::string_view prefix) {
  if (!leaf.starts_with(prefix)) return false;
  const std::string_view owner = is_map(type_of_prefix(prefix)) ? innermost_prefix(leaf) : prefix;
  return shows_each_leaf(type_of_prefix(owner));
}

// Reading an object can cost as much as its size. So each step rules out what it can by cheaper signs.
class SecondTypeCheck {
 public:
  SecondTypeCheck(Transaction& open, TransactionScratch& scratch, const OpenKeyspace& keyspace)
      : open_(open), scratch_(scratch), keyspace_(keyspace), objects_(scratch.new_objects) {}

  [[gnu::noinline]] void run() {
    collect_new_objects();
    if (!objects_.empty()) check_new_objects();
  }

 private:
  using Op = TransactionScratch::Op;
  using Write = TransactionScratch::Write;
  using NewObject = TransactionScratch::NewObject;

  void collect_new_objects() {
    objects_.clear();
    std::string_view last;  // The object of the last write, unless others can lie below it.
    for (const Op& op : scratch_.ops) {
      if (op.write != Write::put && op.write != Write::edit) continue;
      const bool continues = !last.empty() && op.leaf.starts_with(last);
      const std::string_view prefix = continues ? last : innermost_prefix(op.leaf);
      if (prefix.empty()) continue;
      const Type type = type_of_prefix(prefix);
      last = type == Type::list ? std::string_view() : prefix;
      if ((!continues || type == Type::document) && may_create(op, prefix)) add_with_parents(op, prefix);
    }
  }

  bool may_create(const Op& op, std::string_view prefix) const {
    const Type type = type_of_prefix(prefix);
    const bool is_stored = !op.known.value.empty();
    // A document begins with its root, whose element is empty.
    if (type == Type::document) return !is_stored && op.leaf.size() == prefix.size() + 2;
    if (is_sequence(type)) {
      const std::uint64_t appended = open_.next_counter() - 1 - keyspace_.version()[keyspace_.self()];
      const sequence::Index* const index = open_.written_index(prefix);
      return index == nullptr || index->size() <= appended;
    }
    if (!is_stored) return !is_hidden(type);
    if (!is_resettable_counter(type)) return !shows_each_leaf(type);
    // If a reset has hidden the share, counter_add() removes its floor next.
    return &op != &scratch_.ops.back() && (&op + 1)->write == Write::remove;
  }

  void add_with_parents(const Op& op, std::string_view innermost) {
    for (std::string_view prefix; prefix.size() < innermost.size();) {
      prefix = prefix_behind(op.leaf, prefix.size());
      objects_.push_back({prefix, static_cast<std::size_t>(&op - scratch_.ops.data())});
    }
  }

  // Makes the objects of one place neighbours.
  void sort_new_objects() {
    const auto is_less = [](const NewObject& a, const NewObject& b) {
      const int order = place_of_prefix(a.prefix).compare(place_of_prefix(b.prefix));
      return order != 0 ? order < 0 : a.prefix < b.prefix;
    };
    const auto is_same = [](const NewObject& a, const NewObject& b) { return a.prefix == b.prefix; };
    if (!std::is_sorted(objects_.begin(), objects_.end(), is_less))
      std::sort(objects_.begin(), objects_.end(), is_less);
    objects_.erase(std::unique(objects_.begin(), objects_.end(), is_same), objects_.end());
  }

  [[gnu::noinline]] void check_new_objects() {
    if (objects_.size() > 1) sort_new_objects();
    if (scratch_.mixed_keys.size() > 1) std::sort(scratch_.mixed_keys.begin(), scratch_.mixed_keys.end());
    const auto shares_place = [this](std::size_t at) {
      return at + 1 < objects_.size() &&
             place_of_prefix(objects_[at].prefix) == place_of_prefix(objects_[at + 1].prefix);
    };
    for (std::size_t at = 0; at < objects_.size() && !scratch_.error; ++at) {
      const bool has_rival = shares_place(at) || (at > 0 && shares_place(at - 1));
      if (has_rival || may_have_stored_rival(objects_[at])) judge(objects_[at].prefix);
    }
    if (scratch_.reads) name_absent_types();
  }

  // Returns false only if the object existed, or if no leaf of another type is stored at its place.
  bool may_have_stored_rival(const NewObject& object) {
    if (const auto near = keyspace_.leaves().neighbours(scratch_.ops[object.op].known)) {
      const std::string_view place = place_of_prefix(object.prefix);
      if (!near->before.starts_with(place) && !near->behind.starts_with(place)) return false;
      if (proves_object(near->before, object.prefix) || proves_object(near->behind, object.prefix))
        return false;
    }
    return keyspace_.leaves().count() > 0 && finds_stored_rival(object.prefix);
  }

  bool finds_stored_rival(std::string_view prefix) {
    constexpr std::size_t walked_max = 8;  // To pass more leaves costs more than a second search.
    const std::string_view place = place_of_prefix(prefix);
    std::size_t walked = 0;
    bool is_found = false;
    const auto visit = [&](std::string_view leaf, std::string_view /*value*/) {
      if (!leaf.starts_with(place) || proves_object(leaf, prefix)) return false;
      is_found = !leaf.starts_with(prefix);
      return !is_found && ++walked < walked_max;
    };
    Result<void> scanned = keyspace_.leaves().scan_sound(place, visit);
    if (scanned && walked == walked_max) scanned = keyspace_.leaves().scan_sound(prefix_end(prefix), visit);
    // Damage nearby must not stop a write. Lost leaves come back like the writes of a peer.
    if (!scanned && scanned.error().code != Errc::damaged) open_.fail(scanned.error());
    return is_found;
  }

  // Fails the transaction if the object is new, and readers see it beside another one.
  [[gnu::cold]] void judge(std::string_view prefix) {
    const std::string_view key = place_of_prefix(prefix_behind(prefix, 0));
    if (std::binary_search(scratch_.mixed_keys.begin(), scratch_.mixed_keys.end(), key)) return;
    if (open_.is_judged() && !scratch_.is_unrecorded) return;  // Its edit record takes only documents.
    const Place place = Place::at(place_of_prefix(prefix));
    const Type type = type_of_prefix(prefix);
    LeavesBeforeEdit stored(keyspace_, open_);
    document::SourceOf before(stored);
    if (object_exists<document::Source>(before, place, type)) return;
    std::optional<Type> other;
    open_.regardless_of_state([&] {
      if (object_exists(open_, place, type)) other = other_type_at(place, type);
    });
    if (!other) return;
    open_.fail({Errc::wrong_type, fmt::format("{} has the type {}, not {}: use that type, or another key",
                                              place_text(place), type_name(*other), type_name(type))});
  }

  std::optional<Type> other_type_at(Place place, Type own) {
    const std::string path = place.path();
    for (std::string from = path;;) {
      std::optional<Type> type;
      open_.scan_from(path, from, [&](std::string_view leaf, std::span<const LiveDotView>) {
        if (leaf.size() > path.size()) type = Type{static_cast<std::uint8_t>(leaf[path.size()])};
        return !type;
      });
      if (!type || (*type != own && !is_hidden(*type) && object_exists(open_, place, *type))) return type;
      from = prefix_end(leaf_prefix(place, *type));
    }
  }

  // The voters must refuse an agreed change if another type has come to one of its places meanwhile.
  void name_absent_types() {
    constexpr std::size_t named_max = 64;  // More ranges would take the room of the request's rows.
    if (objects_.size() > named_max) {
      const std::string_view last_key = place_of_prefix(prefix_behind(objects_.back().prefix, 0));
      return scratch_.reads->add_range(place_of_prefix(objects_.front().prefix), prefix_end(last_key));
    }
    for (const NewObject& object : objects_) {
      const std::string_view place = place_of_prefix(object.prefix);
      scratch_.reads->add_range(place, object.prefix);
      scratch_.reads->add_range(prefix_end(object.prefix), prefix_end(place));
    }
  }

  Transaction& open_;
  TransactionScratch& scratch_;
  const OpenKeyspace& keyspace_;
  std::vector<NewObject>& objects_;
};

// Returns true only if the change just overwrites one leaf of an object that exists, as most changes do.
bool overwrites_one_leaf(const std::vector<TransactionScratch::Op>& ops) {
  using Write = TransactionScratch::Write;
  // An addition to a counter also opens the floor.
  const bool is_alone = ops.size() == 1 || (ops.size() == 2 && ops.back().write == Write::none);
  if (!is_alone || ops.front().known.value.empty()) return false;
  const std::string_view prefix = prefix_behind(ops.front().leaf, 0);
  if (prefix.empty()) return false;
  const Type type = type_of_prefix(prefix);
  return is_resettable_counter(type) || type == Type::document || shows_each_leaf(type);
}

}  // namespace

void refuse_second_types(Transaction& transaction) {
  TransactionScratch& scratch = *transaction.scratch_;
  if (!overwrites_one_leaf(scratch.ops) && !scratch.error && !scratch.mixes_all_keys)
    SecondTypeCheck(transaction, scratch, *transaction.keyspace_).run();
}

}  // namespace syncline
