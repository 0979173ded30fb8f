#include "tests/sim/sequence_edits.h"

#include <algorithm>
#include <array>

#include "crdt/sequence/garbage.h"
#include "crdt/sequence/list_logic.h"
#include "crdt/sequence/text_logic.h"
#include "tests/sim/sequence_checks.h"

namespace syncline::sim {
namespace {

// Above these sizes, edits erase more. That keeps the checks fast.
constexpr std::size_t long_text = 30;
constexpr std::size_t long_list = 6;

}  // namespace

void SequenceEdits::write(const std::string& key) {
  if (tx_.failed()) return;
  const Type type = rng_.one_in(3) ? Type::list : Type::text;
  do {
    if (rng_.one_in(20)) {
      erase_object(tx_, key, type);
      expect(tx_.index(*objects_.insert(leaf_prefix(key, type)).first).size() == 0, "erasing left content");
    } else {
      edit(key, type);
    }
  } while (rng_.one_in(3));
  has_failed_ = tx_.failed();
}

void SequenceEdits::collect(const std::string& key) {
  const std::string& object =
      *objects_.insert(leaf_prefix(key, rng_.one_in(2) ? Type::list : Type::text)).first;
  const sequence::PageScan scan = sequence::scan_of(tx_);
  const std::string before = content_of(sequence::Index::build(object, scan));
  sequence::remove_garbage(tx_, object, sequence::Garbage::find(object, scan));
  expect(content_of(sequence::Index::build(object, scan)) == before, "removing garbage changed the content");
}

Finding SequenceEdits::check(const Engine& engine, const KeyspaceState& keyspace) const {
  if (!finding_.empty()) return finding_;
  for (const std::string& object : objects_)
    if (Finding finding = check_index(engine, keyspace, object); !finding.empty()) return finding;
  return {};
}

void SequenceEdits::expect(bool holds, std::string_view otherwise) {
  if (!holds && !tx_.failed() && finding_.empty()) finding_ = otherwise;
}

void SequenceEdits::edit(Place place, Type type) {
  const std::string& object = *objects_.insert(leaf_prefix(place, type)).first;
  type == Type::text ? edit_text(place, object) : edit_list(place);
}

// A few texts are longer than a page.
std::string SequenceEdits::some_text() {
  constexpr std::array<std::string_view, 3> wide{"é", "€", "😀"};
  std::string text;
  for (std::uint64_t left = rng_.below(rng_.one_in(200) ? 400 : 9); left > 0; --left) {
    if (rng_.one_in(5)) {
      text += rng_.pick(wide);
    } else {
      text += static_cast<char>('a' + rng_.below(26));
    }
  }
  return text;
}

void SequenceEdits::edit_text(Place place, const std::string& object) {
  std::string plain = tx_.index(object).text();
  const std::size_t size = sequence::measure(plain).characters;
  const std::size_t at = rng_.one_in(4) ? size : rng_.below(size + 1);
  const std::size_t count = size > long_text || rng_.one_in(4) ? rng_.below(size - at + 1) : 0;
  if (count > 0 && rng_.one_in(6)) return mark_text(place, object, {at, at + count});
  const std::string inserted = some_text();
  const std::size_t begin = units_size(plain, at);
  plain = plain.substr(0, begin) + inserted + plain.substr(units_size(plain, at + count));
  if (!loose_ && rng_.one_in(10)) {
    sequence::text_assign(tx_, place, plain);
  } else {
    sequence::text_splice(tx_, place, at, count, inserted);
  }
  const std::string now = tx_.index(object).text();
  if (now != plain)
    expect(loose_ && now.size() == plain.size(), "an edit made '" + now + "', not '" + plain + "'");
}

void SequenceEdits::mark_text(Place place, const std::string& object, TextRange range) {
  const Value value(static_cast<std::int64_t>(rng_.below(3)));
  sequence::text_mark(tx_, place, range, "size", value, static_cast<Expand>(rng_.below(4)));
  const auto marks = sequence::read_marks(object, sequence::scan_of(tx_));
  const auto spans = sequence::spans_of(marks, tx_.index(object).order);
  const auto covers = [&](const TextSpan& span) {
    return span.range.begin <= range.begin && range.end <= span.range.end && span.value == value;
  };
  expect(std::any_of(spans.begin(), spans.end(), covers), "an own format isn't read");
}

void SequenceEdits::edit_list(Place place) {
  std::vector<ListItem> plain = sequence::list_items(tx_, place);
  const auto nth = [&plain](std::size_t at) { return plain.begin() + static_cast<std::ptrdiff_t>(at); };
  const bool inserts = plain.empty() || (plain.size() < long_list && rng_.one_in(2));
  const std::size_t at = rng_.below(plain.size() + (inserts ? 1 : 0));
  const Value value(static_cast<std::int64_t>(rng_.next() >> 40));
  if (inserts) {
    ListItem item{{}, value, {}};
    if (rng_.one_in(3) && path_depth(place.path()) < 3)
      item = {{}, {}, rng_.one_in(2) ? Type::text : Type::list};
    item.id = sequence::list_insert(tx_, place, at, item.value, item.type);
    plain.insert(nth(at), item);
  } else if (rng_.one_in(3)) {
    const std::size_t count = rng_.between(1, plain.size() - at);
    sequence::list_erase(tx_, place, at, count);
    plain.erase(nth(at), nth(at + count));
  } else if (rng_.one_in(2)) {
    const std::size_t to = rng_.below(plain.size());
    sequence::list_move(tx_, place, at, to);
    const ListItem item = plain[at];
    plain.erase(nth(at));
    plain.insert(nth(to), item);
  } else if (!plain[at].type) {
    sequence::list_set(tx_, place, at, value);
    plain[at].value = value;
  } else if (is_sequence(*plain[at].type)) {
    const std::string child = child_path(place, Type::list, plain[at].id);
    edit(Place::at(child), *plain[at].type);
  }
  const std::vector<ListItem> now = sequence::list_items(tx_, place);
  expect(loose_ ? now.size() == plain.size() : now == plain, "an edit of a list didn't do what was asked");
}

}  // namespace syncline::sim
