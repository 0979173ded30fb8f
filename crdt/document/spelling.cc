#include "crdt/document/spelling.h"

#include <algorithm>
#include <map>

#include "crdt/document/element_matching.h"
#include "crdt/document/json_scalars.h"

namespace syncline::document {
namespace {

constexpr std::size_t exact_digits_max = 15;   // A double keeps so many digits,
constexpr std::size_t double_digits_max = 17;  // and so many tell it from its neighbours.

bool is_integer_text(std::string_view number) {
  return number.find_first_of(".eE") == std::string_view::npos;
}

// Returns false if every language writes all numbers of the value back as they are.
bool has_unstable_number(const JsonNode& value) {
  if (value.kind() != JsonKind::number)
    return std::any_of(value.children().begin(), value.children().end(), has_unstable_number);
  const std::string_view text = value.text();
  return text.size() > exact_digits_max || text == "-0" ||
         text.find_first_of("eE") != std::string_view::npos || (text.back() == '0' && !is_integer_text(text));
}

// Returns the shortest text of the nearest double, or the number itself if there is none.
std::string rounded_text(std::string_view number) {
  const std::optional<Value> value = value_of(number);
  if (!value) return std::string(number);
  const double real = value->integer() != nullptr ? static_cast<double>(*value->integer()) : *value->real();
  return to_string(Value(real == 0 ? 0.0 : real));
}

std::size_t significant_digits(std::string_view number) {
  number = number.substr(0, number.find_first_of("eE"));
  number.remove_prefix(std::min(number.find_first_not_of("-0."), number.size()));
  number = number.substr(0, number.find_last_not_of("0.") + 1);
  return number.size() - (number.find('.') != std::string_view::npos ? 1 : 0);
}

// The text of a value with some of its numbers replaced, from left to right.
class NumberSplicer {
 public:
  explicit NumberSplicer(const JsonNode& value) : rest_(value.text()) {}

  void replace(const JsonNode& number, std::string_view digits) {
    const auto before = static_cast<std::size_t>(number.text().data() - rest_.data());
    text_.append(rest_.substr(0, before)).append(digits);
    rest_.remove_prefix(before + number.text().size());
  }
  std::string text() && { return std::move(text_.append(rest_)); }

 private:
  std::string text_;
  std::string_view rest_;
};

void round_numbers(const JsonNode& value, NumberSplicer& out) {
  if (value.kind() == JsonKind::number) out.replace(value, rounded_text(value.text()));
  for (const JsonNode& child : value.children()) round_numbers(child, out);
}

void copy_whole_marks(const JsonNode& from, const JsonNode& to) {
  if (from.is_whole()) return to.declare_whole();
  for (std::size_t at = 0; at < from.children().size(); ++at)
    copy_whole_marks(from.children()[at], to.children()[at]);
}

// Compares what the caller gave with what it had read. `stored` is `read` in the document's spelling.
class Speller {
 public:
  static std::optional<JsonTree> run(const Sink& sink, const JsonNode& given, const JsonNode& read,
                                     const JsonNode& stored, Integers integers) {
    if (!has_unstable_number(given) && !has_unstable_number(read) && !has_unstable_number(stored))
      return std::nullopt;
    Speller speller(sink, integers);
    speller.compare(given, read, stored);
    for (const JsonNode* const value : speller.added_) speller.find_moved(*value);
    if (speller.spellings_.empty()) return std::nullopt;
    NumberSplicer out(given);
    for (const auto& [at, spelling] : speller.spellings_) out.replace(*spelling.given, spelling.digits);
    auto tree = JsonTree::parse(std::move(out).text());
    if (!tree) return std::nullopt;
    copy_whole_marks(given, tree->root());
    return std::move(*tree);
  }

 private:
  struct Spelling {
    const JsonNode* given;
    std::string_view digits;
  };
  struct Removed {
    std::string_view read, stored;
    bool is_ambiguous = false;
  };

  Speller(const Sink& sink, Integers integers) : sink_(sink), integers_(integers) {}

  void compare(const JsonNode& given, const JsonNode& read, const JsonNode& stored) {
    if (given.text() == stored.text()) return;
    if (given.kind() != read.kind()) return added_.push_back(&given), note_removed(read, stored);
    if (given.is_array()) return compare_elements(given.children(), read.children(), stored.children());
    if (given.kind() == JsonKind::number) return compare_numbers(given, read.text(), stored.text());
    for (const JsonNode& member : given.children()) {
      const JsonNode* const was = read.member(member.name());
      was != nullptr ? compare(member, *was, *stored.member(member.name())) : added_.push_back(&member);
    }
    for (const JsonNode& was : read.children())
      if (given.member(was.name()) == nullptr) note_removed(was, *stored.member(was.name()));
  }

  void compare_numbers(const JsonNode& given, std::string_view read, std::string_view stored) {
    if (given.text() != stored && is_unchanged(given.text(), read))
      spellings_[given.text().data()] = {&given, stored};
  }

  // A number that leaves one place and appears in a new one has moved, perhaps inside a larger value.
  void note_removed(const JsonNode& read, const JsonNode& stored) {
    for (std::size_t at = 0; at < read.children().size(); ++at)
      note_removed(read.children()[at], stored.children()[at]);
    if (read.kind() != JsonKind::number) return;
    Removed& first =
        removed_.try_emplace(rounded_text(read.text()), Removed{read.text(), stored.text()}).first->second;
    first.is_ambiguous = first.is_ambiguous || !are_equal_numbers(first.stored, stored.text());
  }
  void find_moved(const JsonNode& given) {
    if (removed_.empty()) return;
    for (const JsonNode& child : given.children()) find_moved(child);
    const auto found =
        given.kind() == JsonKind::number ? removed_.find(rounded_text(given.text())) : removed_.end();
    if (found != removed_.end() && !found->second.is_ambiguous)
      compare_numbers(given, found->second.read, found->second.stored);
  }

  // Neighbouring numbers can round alike. So an element that comes back exactly, and no more often, is
  // itself.
  void compare_elements(Nodes given, Nodes read, Nodes stored) {
    const sequence::ElementMatches matches = match(sink_, read, given, Numbers::as_doubles);
    std::map<std::string_view, std::ptrdiff_t> spare;
    for (std::size_t at = 0; at < given.size(); ++at)
      if (matches[at] && !are_equivalent(given[at], read[*matches[at]])) spare[given[at].text()];
    for (const auto& [nodes, step] : {std::pair(read, 1), std::pair(given, -1)})
      for (const JsonNode& each : nodes)
        if (const auto found = spare.find(each.text()); found != spare.end()) found->second += step;
    std::vector<bool> is_kept(read.size());
    for (std::size_t at = 0; at < given.size(); ++at) {
      matches[at] ? void(is_kept[*matches[at]] = true) : added_.push_back(&given[at]);
      const auto found = spare.find(given[at].text());
      if (matches[at] && (found == spare.end() || found->second < 0))
        compare(given[at], read[*matches[at]], stored[*matches[at]]);
    }
    for (std::size_t at = 0; at < read.size(); ++at)
      if (!is_kept[at]) note_removed(read[at], stored[at]);
  }

  bool is_unchanged(std::string_view given, std::string_view read) const {
    if (are_equal_numbers(given, read)) return true;
    if (significant_digits(given) > double_digits_max || rounded_text(given) != rounded_text(read))
      return false;
    if (!is_integer_text(given) || !is_integer_text(read)) return true;
    // A large double prints with all its digits, or with zeros behind those that matter.
    return integers_ == Integers::maybe_rounded &&
           (given.back() == '0' || are_equal_numbers(given, rounded_text(read)));
  }

  const Sink& sink_;
  Integers integers_;
  std::map<const char*, Spelling> spellings_;  // By place in the given text.
  std::vector<const JsonNode*> added_;         // Given values that continue none.
  std::map<std::string, Removed> removed_;     // Numbers that none continues, by rounded_text().
};

}  // namespace

std::string with_rounded_numbers(const JsonNode& value) {
  NumberSplicer out(value);
  round_numbers(value, out);
  return std::move(out).text();
}

// Many languages have exact integers. So a changed one counts as rounded only where nothing else tells.
Respelled::Respelled(const Sink& sink, const Revision& given, Integers integers) : revision_(given) {
  if (given.base == nullptr || sink.is_seed()) return;
  const bool has_base = given.base != given.current;
  if (has_base && given.current != nullptr)
    base_ = Speller::run(sink, *given.base, *given.current, *given.current, integers);
  if (base_) revision_.base = &base_->root();
  const bool is_meant = has_base || given.wanted->levels() == 0;
  wanted_ =
      Speller::run(sink, *given.wanted, *given.base, *revision_.base, is_meant ? Integers::exact : integers);
  if (wanted_) revision_.wanted = &wanted_->root();
}

}  // namespace syncline::document
