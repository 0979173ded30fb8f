// Fuzzes the JSON parser, pointers and patches, and documents whose leaves a lying peer has made.
//
// An input is a script for two replicas. Each line has a letter for its step, and up to three fields between
// tabs. The steps with capital letters are lies.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/document.h"
#include "crdt/document/differences.h"
#include "crdt/document/garbage.h"
#include "crdt/document/json_scalars.h"
#include "crdt/document/json_tree.h"
#include "crdt/document/pointer.h"
#include "crdt/document/spelling.h"
#include "tests/fuzz/target.h"

namespace syncline::fuzz {
namespace {

using document::JsonNode;
using document::JsonTree;
using MaybeJson = std::optional<std::string>;

std::string_view take_until(std::string_view& text, char end) {
  const std::string_view taken = text.substr(0, text.find(end));
  text.remove_prefix(std::min(taken.size() + 1, text.size()));
  return taken;
}

// Returns the canonical text, and expects that it is a fixed point.
MaybeJson canonical_text(std::string_view json) {
  const auto tree = JsonTree::parse(json);
  EXPECT_EQ(document::is_canonical(json), tree && tree->root().text() == json) << json;
  if (!tree) return std::nullopt;
  const auto again = JsonTree::parse(tree->root().text());
  EXPECT_TRUE(again && again->root().text() == tree->root().text() &&
              document::are_equivalent(again->root(), tree->root()))
      << json;
  return std::string(tree->root().text());
}

// A put keeps the digits of a number whose value stays.
MaybeJson by_value(const MaybeJson& json) {
  const auto tree = JsonTree::parse(json.value_or(""));
  return tree ? document::with_rounded_numbers(tree->root()) : json;
}

// The rule of RFC 7396, on trees.
std::string merge_patched(const JsonNode* target, const JsonNode& patch) {
  if (!patch.is_object()) return std::string(patch.text());
  std::map<std::string_view, std::string> members;
  if (target != nullptr && target->is_object())
    for (const JsonNode& member : target->children()) members[member.name()] = member.text();
  for (const JsonNode& member : patch.children()) {
    members[member.name()] =
        merge_patched(target != nullptr ? target->member(member.name()) : nullptr, member);
    if (member.kind() == document::JsonKind::null) members.erase(member.name());
  }
  std::string json = "{";
  for (const auto& [name, value] : members) {
    document::append_string(json.append(json.size() > 1 ? "," : ""), name);
    json.append(":").append(value);
  }
  return json + '}';
}

// One line of a script.
class ScriptStep {
 public:
  explicit ScriptStep(std::string_view line) : letter_(line.empty() ? ' ' : line.front()) {
    line.remove_prefix(line.empty() ? 0 : 1);
    pointer_ = take_until(line, '\t');
    first_ = take_until(line, '\t');
    second_ = line;
  }

  char letter() const { return letter_; }
  std::string_view pointer() const { return pointer_; }
  std::string_view first() const { return first_; }
  std::string_view second() const { return second_; }
  // Returns a byte of the last field as a number below `end`.
  std::size_t number(std::size_t at, std::size_t end) const {
    return at < second_.size() ? static_cast<std::uint8_t>(second_[at]) % end : 0;
  }

  void write(Document::Writer<LeafEdit> place) const {
    switch (letter_) {
      case 'p':
        return place.put(first_);
      case 'b':
        return place.put(first_, second_);
      case 'x':
        return place.set_json(first_);
      case 'h':
        return place.with_whole({""}).put(first_);
      case 'd':
        return static_cast<void>(place.put_if_absent(first_));
      case 'm':
        return place.merge(first_);
      case 'j':
        return place.patch(first_);
      case 'e':
        return static_cast<void>(place.erase());
      case 'i':
        return place.insert(number(0, 4), first_);
      case 'v':
        return place.move(number(0, 4), number(1, 4));
      case 't':
        return static_cast<void>(place.text().splice(number(0, 4), number(1, 2), first_));
      case 'c':
        return static_cast<void>(place.counter().add(1));
      default:
        return;
    }
  }

 private:
  char letter_;
  std::string_view pointer_, first_, second_;
};

// Returns a state in which one leaf is forged, or nothing if a replica would refuse that state.
std::optional<Document> forged(const Document& honest, const ScriptStep& step, const ActorId& liar) {
  LeafMap state = honest.state();
  if (state.leaves().empty()) return std::nullopt;
  const auto pick = [&](std::size_t at) {
    return *std::next(state.leaves().begin(),
                      static_cast<std::ptrdiff_t>(step.number(at, state.leaves().size())));
  };
  auto [leaf, dots] = pick(0);
  LiveDot& live = *std::next(dots.begin(), static_cast<std::ptrdiff_t>(step.number(1, dots.size())));
  const std::array old{live.dot};
  const Dot fresh{liar, state.context().next_counter(liar)};
  std::string& bytes = live.payload.bytes;
  if (step.letter() == 'A') {  // Adds a payload, with any stamp.
    state.apply(leaf, fresh, {}, Payload{~std::uint64_t{0} >> step.number(2, 64), std::string(step.first())});
  } else if (step.letter() == 'C') {  // Copies a payload to another leaf.
    state.apply(pick(2).first, fresh, {}, live.payload);
  } else if (step.letter() == 'K') {  // Copies a payload to a leaf whose key has another end.
    state.apply(leaf.substr(0, leaf.size() - step.number(2, leaf.size())).append(step.first()), fresh, {},
                live.payload);
  } else if (step.letter() == 'R') {  // Removes a dot.
    state.apply(leaf, fresh, old, std::nullopt);
  } else {  // Changes a payload, and keeps its dot.
    bytes.replace(step.number(2, bytes.size() + 1), step.number(3, 16), step.first());
    state.apply(leaf, fresh, old, std::nullopt);
    state.revert(leaf, dots, fresh);
  }
  std::string encoded = honest.to_bytes().substr(0, 2);
  state.append_bytes(encoded);
  auto decoded = Document::from_bytes(encoded);
  return decoded ? std::optional(std::move(*decoded)) : std::nullopt;
}

class DocumentScript {
 public:
  // Returns whether the step wrote.
  bool take(const ScriptStep& step) {
    if (const auto steps = document::parse_pointer(step.pointer())) {
      EXPECT_EQ(document::pointer_of(*steps), step.pointer());
    }
    const Document before = here_;
    bool wrote = false;
    if (step.letter() == 'w') {
      std::swap(here_, there_);
      std::swap(actor_, other_actor_);
    } else if (step.letter() == 's') {
      here_.merge(there_);
      there_.merge(here_);
      EXPECT_TRUE(has_lies_ || here_.json() == there_.json());
    } else if (step.letter() >= 'A' && step.letter() <= 'Z') {
      auto lie = forged(here_, step, ActorId{{3}});
      has_lies_ = has_lies_ || lie;
      if (lie) here_ = std::move(*lie);
    } else {
      wrote = write(step);
    }
    read(step.pointer());
    if (step.letter() != 'w') check_event(before, wrote);
    return wrote;
  }

  // Reads everything that a replica can read.
  void finish() const {
    EXPECT_TRUE(Document::from_bytes(here_.to_bytes()));
    for (const DocumentConflict& lost : here_.view().conflicts()) {
      EXPECT_TRUE(canonical_text(lost.json)) << lost.json;
      EXPECT_TRUE(document::parse_pointer(lost.pointer));
    }
    for (const TypedPlace& place : here_.view().typed_places()) read(place.pointer);
    document::SourceOf source(here_.state());
    document::GarbageFinder finder(source);
    LeafMap swept = here_.state();
    LeafEdit sweep(swept, ActorId{{4}});
    for (const auto& leaf : here_.state().leaves())
      if (finder.is_garbage(leaf.first)) sweep.remove(sweep.open(leaf.first));
    document::SourceOf swept_source(std::as_const(swept));
    EXPECT_TRUE(has_lies_ || document::Reading(swept_source, {}).json() == here_.json());
    check_purge();
  }

  // A patch can double a document with each copy.
  bool is_small() const { return here_.state().leaves().size() < 300; }

 private:
  void check_purge() const {
    LeafMap purged = here_.state();
    LeafEdit edit(purged, ActorId{{4}}, now_ + 1);
    document::SinkOf sink(edit);
    document::Writing(sink, {}).purge();
    EXPECT_TRUE(has_lies_ || document::Reading(sink, {}).json() == here_.json());
    EXPECT_TRUE(has_lies_ || document::Reading(sink, {}).hidden_edits().empty());
  }

  void read(std::string_view pointer) const {
    const MaybeJson whole = here_.json();
    if (whole) {
      EXPECT_EQ(canonical_text(*whole), whole);
    }
    const auto place = here_.view().at(pointer);
    const auto tree = JsonTree::parse(whole.value_or(""));
    const auto steps = document::parse_pointer(pointer);
    const JsonNode* const node = tree && steps ? document::follow(tree->root(), *steps) : nullptr;
    EXPECT_EQ(place.json(), node != nullptr ? MaybeJson(node->text()) : std::nullopt) << pointer;
    EXPECT_EQ(place.exists(), node != nullptr);
    EXPECT_EQ(place.size(), node != nullptr && node->is_array() ? node->children().size() : 0);
    EXPECT_EQ(place.text().str(), node != nullptr ? node->string() : "");
  }

  // Expects that the patch for a watcher turns the old JSON into the new one.
  void check_event(const Document& before, bool is_one_change) const {
    const LeafMap::Leaves &was = before.state().leaves(), &is = here_.state().leaves();
    std::set<std::string_view> changed;
    for (const auto& [one, other] : {std::pair(&was, &is), std::pair(&is, &was)}) {
      for (const auto& [key, dots] : *one)
        if (!other->contains(key) || other->at(key) != dots) changed.insert(key);
    }
    const std::vector<std::string_view> leaves(changed.begin(), changed.end());
    document::SourceOf old_source(before.state()), new_source(here_.state());
    const std::string patch = document::patch_between({}, {old_source, new_source, leaves, is_one_change});
    EXPECT_TRUE(patch.empty() || JsonTree::parse(patch)) << patch;
    if (has_lies_) return;
    Document watcher = before;
    EXPECT_TRUE(patch.empty() ||
                watcher.update(ActorId{{5}}, now_, [&](auto& writer) { writer.patch(patch); }));
    EXPECT_EQ(by_value(watcher.json()), by_value(here_.json())) << patch;
  }

  bool write(const ScriptStep& step) {
    constexpr std::ptrdiff_t operations_max = 6;
    if (step.letter() == 'j' && std::count(step.first().begin(), step.first().end(), '{') > operations_max)
      return false;
    const MaybeJson before = here_.json(), was = here_.view().at(step.pointer()).json();
    const MaybeJson given = canonical_text(step.first());
    const auto edit = [&step](auto& writer) { step.write(writer.at(step.pointer())); };
    const bool wrote = here_.update(actor_, now_ += 1U << 16U, edit).has_value();
    EXPECT_TRUE(wrote || here_.json() == before);
    if (has_lies_) return wrote;
    if (step.letter() == 'p' && step.pointer().empty()) {
      EXPECT_EQ(wrote, given.has_value());
    }
    if (wrote && !step.pointer().ends_with("/-")) check_result(step, was, given);
    if (step.letter() == 'j') {  // The result depends on the JSON alone, and not on its history.
      Document plain;
      static_cast<void>(plain.update(actor_, 1, [&](auto& writer) { writer.put(before.value_or("")); }));
      EXPECT_EQ(plain.update(actor_, 2, edit).has_value(), wrote);
      EXPECT_EQ(plain.json(), here_.json());
    }
    return wrote;
  }

  void check_result(const ScriptStep& step, const MaybeJson& was, const MaybeJson& given) const {
    const MaybeJson is = here_.view().at(step.pointer()).json();
    if (step.letter() == 'x') {
      EXPECT_TRUE(here_.view().at(step.pointer()).conflicts().empty());
    }
    if (step.letter() == 'd') {
      EXPECT_EQ(by_value(is), by_value(was ? was : given));
    } else if (step.letter() == 'p' || step.letter() == 'x' || step.letter() == 'h' ||
               (step.letter() == 'b' && was == canonical_text(step.second()))) {
      EXPECT_EQ(by_value(is), by_value(given));
    } else if (const auto patch = JsonTree::parse(step.first()); patch && step.letter() == 'm') {
      const auto target = JsonTree::parse(was.value_or(""));
      EXPECT_EQ(by_value(is), by_value(merge_patched(target ? &target->root() : nullptr, patch->root())));
    }
  }

  Document here_, there_;
  ActorId actor_{{1}}, other_actor_{{2}};
  std::uint64_t now_ = 0;
  bool has_lies_ = false;
};

bool run_document_script(std::string_view input) {
  canonical_text(input);
  DocumentScript script;
  bool wrote = false;
  for (int steps = 0; steps < 16 && !input.empty() && script.is_small(); ++steps)
    wrote = script.take(ScriptStep(take_until(input, '\n'))) || wrote;
  script.finish();
  return wrote;
}

constexpr std::array member_names = {"a", "b", "id"};

std::string some_json(sim::Rng& rng, std::uint64_t levels) {
  static constexpr std::array scalars = {"1",
                                         "2",
                                         "null",
                                         "true",
                                         "-0.5e+3",
                                         "2.0",
                                         "[1.5,2]",
                                         "9223372036854775807",
                                         R"("tea")",
                                         R"("green tea")",
                                         R"("tea\njam\nfigs")",
                                         R"("figs\ngreen tea\njam 2\n")",
                                         R"("é\n\ud83d\ude00\u0000")"};
  if (levels == 0 || rng.one_in(5)) return rng.pick(scalars);
  if (rng.one_in(60)) return std::string(17, '[') + some_json(rng, 1) + std::string(17, ']');
  const bool is_object = rng.one_in(2);
  std::string json = is_object ? "{" : "[";
  for (std::uint64_t left = rng.below(5); left > 0; --left) {
    if (is_object) json.append("\"").append(rng.pick(member_names)).append("\":");
    json.append(some_json(rng, levels - 1)).append(left > 1 ? "," : "");
  }
  return json + (is_object ? '}' : ']');
}

std::string some_pointer(sim::Rng& rng) {
  static constexpr std::array pointers = {"",   "",   "",     "/a",   "/b",   "/0",
                                          "/1", "/-", "/a/0", "/0/a", "/0/1", "/~0~1"};
  return rng.pick(pointers);
}

std::string some_script_line(sim::Rng& rng) {
  static constexpr std::string_view letters = "ppbbbxhdmjjeivttcwwwssACKRPP";
  static constexpr std::array operations = {"add", "remove", "replace", "move", "copy", "test"};
  const char letter = letters[rng.below(letters.size())];
  std::string line = letter + some_pointer(rng) + '\t';
  if (letter == 'j') {
    line.append(R"([{"op":")").append(rng.pick(operations)).append(R"(","path":")").append(some_pointer(rng));
    line.append(R"(","from":")").append(some_pointer(rng)).append(R"(","value":)");
    return line.append(some_json(rng, 1)).append("}]\n");
  }
  line.append(some_json(rng, letter >= 'a' ? 2 : 0)).push_back('\t');
  return line + (letter == 'b' ? some_json(rng, 2) : std::to_string(rng.below(10'000))) + '\n';
}

std::string some_script(sim::Rng& rng) {
  std::string script = "p\t" + some_json(rng, 3) + "\ns\n";
  for (std::uint64_t left = rng.below(10); left > 0; --left) script += some_script_line(rng);
  return script;
}

// Changed bytes seldom make a new valid step, so some changes insert one.
void change_script(std::string& script, const ChangeBytes& change, sim::Rng& rng) {
  if (!rng.one_in(3)) return change(script);
  const std::size_t line_end = script.find('\n', rng.below(script.size() + 1));
  script.insert(line_end == std::string::npos ? 0 : line_end + 1, some_script_line(rng));
}

const AddTargets document_added({{.name = "document",
                                  .run = run_document_script,
                                  .seed = some_script,
                                  .mutate = change_script,
                                  .bytes_max = 768}});

}  // namespace
}  // namespace syncline::fuzz
