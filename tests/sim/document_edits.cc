#include "tests/sim/document_edits.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>
#include <vector>

#include "crdt/document.h"
#include "crdt/document/garbage.h"
#include "tests/sim/operations.h"

namespace syncline::sim {
namespace {

using Plain = nlohmann::json;
using PlainPointer = Plain::json_pointer;
using NotingWriter = Document::Writer<NotingTransaction>;

constexpr std::string_view record_key = "record";
constexpr std::size_t long_document = 300;  // Longer JSON is replaced. That keeps the checks fast.
constexpr std::array<const char*, 5> member_names{"a", "b", "id", "", "/~é"};

template <class A>
Document::Writer<A> document_at(A& tx, std::string_view key) {
  return Document::Writer<A>(WriteHome<A>(tx, key));
}

// Returns a discarded value unless `json` is valid.
Plain plain_of(const std::string& json) { return Plain::parse(json, nullptr, false); }

Plain some_json(Rng& rng, unsigned depth) {
  switch (rng.below(depth == 0 ? 4 : 10)) {
    case 0:
      return rng.pick(std::array<Plain, 3>{nullptr, true, 2.5});
    case 1:
      return "word " + std::to_string(rng.below(3));
    case 2:
    case 3:
      return rng.below(5);
    case 4:
    case 5:
    case 6: {
      Plain array = Plain::array();
      for (std::uint64_t left = rng.below(4); left > 0; --left) array.push_back(some_json(rng, depth - 1));
      return array;
    }
    default: {
      Plain object = Plain::object();
      for (std::uint64_t left = rng.below(4); left > 0; --left) {
        const char* const name = rng.pick(member_names);
        object[name] = some_json(rng, depth - 1);
      }
      return object;
    }
  }
}

// Returns a place that exists.
PlainPointer some_place(const Plain& root, Rng& rng) {
  PlainPointer place;
  for (const Plain* at = &root; at->is_structured() && !at->empty() && !rng.one_in(4);) {
    const std::size_t number = rng.below(at->size());
    const auto child = std::next(at->begin(), static_cast<std::ptrdiff_t>(number));
    place = at->is_array() ? place / number : place / child.key();
    at = &*child;
  }
  return place;
}

// Edits a place in the way of its kind. Returns false if it has no such way.
bool edit_by_kind(NotingWriter writer, Plain& plain, Rng& rng) {
  if (plain.is_string()) {
    writer.text().insert(0, "é");
    plain = "é" + plain.get<std::string>();
  } else if (plain.is_number_integer()) {
    writer.counter().add(2);
    plain = plain.get<std::int64_t>() + 2;
  } else if (plain.is_array() && plain.size() > 1 && rng.one_in(2)) {
    const std::size_t from = rng.below(plain.size());
    const std::size_t to = rng.below(plain.size());
    writer.move(from, to);
    const Plain element = plain[from];
    plain.erase(from);
    plain.insert(plain.begin() + static_cast<std::ptrdiff_t>(to), element);
  } else if (plain.is_array()) {
    const std::size_t at = rng.below(plain.size() + 1);
    const Plain element = some_json(rng, 2);
    writer.insert(at, element.dump());
    plain.insert(plain.begin() + static_cast<std::ptrdiff_t>(at), element);
  } else if (plain.is_object()) {
    const std::string name = rng.pick(member_names);
    plain[name] = some_json(rng, 2);
    writer.at((PlainPointer() / name).to_string()).put(plain[name].dump());
  } else {
    return false;
  }
  return true;
}

// Edits a document that exists.
void edit_place(NotingWriter root, Plain& plain, Rng& rng) {
  const PlainPointer place = some_place(plain, rng);
  NotingWriter writer = root.at(place.to_string());
  const Plain value = some_json(rng, 2);
  const std::uint64_t way = rng.below(10);
  if (way < 5 && edit_by_kind(writer, plain[place], rng)) return;
  if (way == 5 && !place.empty()) {
    writer.erase();
    plain = plain.patch(Plain::array({{{"op", "remove"}, {"path", place.to_string()}}}));
  } else if (way == 6) {
    writer.merge(value.dump());
    plain[place].merge_patch(value);
  } else if (way == 7) {
    const std::string copied = some_place(plain, rng).to_string();
    const Plain patch = {{{"op", "test"}, {"path", place.to_string()}, {"value", plain[place]}},
                         {{"op", "copy"}, {"from", copied}, {"path", place.to_string()}},
                         {{"op", "add"}, {"path", place.to_string()}, {"value", value}}};
    root.patch(patch.dump());
    plain = plain.patch(patch);
  } else if (way == 8) {
    const std::string base = plain.dump();
    plain[place] = value;
    rng.one_in(2) ? root.put(plain.dump()) : root.put(plain.dump(), base);
  } else {
    writer.put(value.dump());
    plain[place] = value;
  }
}

Plain some_line(Rng& rng) {
  const std::uint64_t id = rng.below(6);
  return {{"id", id}, {"item", rng.below(3)}};
}

Plain some_record(Rng& rng) {
  Plain record = {{"lines", Plain::array()}};
  for (const char* const place : {"/name", "/address/city", "/address/zip"}) {
    const std::uint64_t value = rng.below(2);
    record[PlainPointer(place)] = value;
  }
  for (std::uint64_t left = rng.below(3); left > 0; --left) record["lines"].push_back(some_line(rng));
  return record;
}

bool is_whole_record(const Plain& record) {
  const auto is_whole_line = [](const Plain& line) { return line.contains("id") && line.contains("item"); };
  for (const char* const place : {"/name", "/address/city", "/address/zip", "/lines"})
    if (!record.contains(PlainPointer(place))) return false;
  return record["lines"].is_array() &&
         std::all_of(record["lines"].begin(), record["lines"].end(), is_whole_line);
}

}  // namespace

void DocumentEdits::write(const std::string& key) {
  if (tx_.failed()) return;
  const bool of_record = rng_.one_in(3);
  if (rng_.one_in(10)) {
    collect(of_record ? std::string(record_key) : key);
  } else {
    do {
      of_record ? edit_record() : edit(key);
    } while (!tx_.failed() && rng_.one_in(3));
  }
  has_failed_ = tx_.failed() && !loose_;
}

void DocumentEdits::edit(const std::string& key) {
  NotingWriter writer = document_at(tx_, key);
  const std::optional<std::string> before = writer.json();
  Plain plain = plain_of(before.value_or("null"));
  expect(!plain.is_discarded(), "a document reads as " + before.value_or(""));
  if (plain.is_discarded() || tx_.failed()) return;
  if (rng_.one_in(30)) {
    writer.erase();
    return expect(loose_ || !writer.exists(), "an erased document exists");
  }
  if (!before || before->size() > long_document || rng_.one_in(8)) {
    plain = some_json(rng_, 3);
    writer.put(plain.dump());
  } else {
    edit_place(writer, plain, rng_);
  }
  const std::string after = writer.json().value_or("nothing");
  expect(loose_ || plain_of(after) == plain,
         "an edit of " + before.value_or("nothing") + " made " + after + ", not " + plain.dump());
}

void DocumentEdits::edit_record() {
  NotingWriter record = document_at(tx_, record_key);
  const std::optional<std::string> before = record.json();
  const bool is_whole = before && is_whole_record(plain_of(*before));
  expect(loose_ || !before || is_whole, "a part of a record is left: " + before.value_or(""));
  const std::size_t lines = record.at("/lines").size();
  const std::string line = "/lines/" + std::to_string(rng_.below(lines + 1));
  const std::uint64_t way = is_whole && lines < 6 ? rng_.below(8) : 0;
  if (way < 2) {
    record.put(some_record(rng_).dump());
  } else if (way == 2) {
    record.erase();
  } else if (way == 3) {
    record.at("/address/city").put(std::to_string(rng_.below(9)));
  } else if (way == 4 || !record.at(line).exists()) {
    record.at("/lines").push_back(some_line(rng_).dump());
  } else if (way == 5) {
    record.at(line).erase();
  } else {
    record.at(line + "/item").put(std::to_string(rng_.below(9)));
  }
}

void DocumentEdits::collect(const std::string& key) {
  const std::optional<std::string> before = document_at(tx_, key).json();
  std::vector<std::string> garbage;
  tx_.scan(leaf_prefix(key, Type::document), [&](std::string_view leaf, std::span<const LiveDotView>) {
    garbage.emplace_back(leaf);
    return true;
  });
  document::SourceOf source(tx_);
  document::GarbageFinder finder(source);
  std::erase_if(garbage, [&](const std::string& leaf) { return !finder.is_garbage(leaf); });
  for (const std::string& leaf : garbage) tx_.remove(tx_.open(leaf));
  expect(document_at(tx_, key).json() == before, "removing garbage changed " + before.value_or("nothing"));
}

void DocumentEdits::expect(bool holds, const std::string& otherwise) {
  if (!holds && !tx_.failed() && finding_.empty()) finding_ = otherwise;
}

void write_default_documents(Transaction& tx, const std::string& key, Rng& rng) {
  document_at(tx, record_key).put(some_record(rng).dump());
  Document::Writer<Transaction> writer = document_at(tx, key);
  writer.put(Plain{{"a", some_json(rng, 2)}}.dump());
  writer.at("/b").text().insert(0, "Welcome");
  writer.at("/id").counter().add(3);
}

Finding check_record(const Engine& engine, const KeyspaceState& keyspace, bool loose) {
  if (!engine.lost_leaves(keyspace).empty()) return {};
  EngineReader reader(engine, keyspace);
  using Home = ReadHome<EngineReader>;
  const std::optional<std::string> json = Document::View<Home>(Home(reader, Place(record_key).path())).json();
  if (!json) return {};
  const Plain record = plain_of(*json);
  return !record.is_discarded() && (loose || is_whole_record(record)) ? Finding()
                                                                      : "the record reads as " + *json;
}

}  // namespace syncline::sim
