#include "sync/rules/name_pattern.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

namespace syncline {
namespace {

constexpr std::size_t time_digits = 10;

// Removes the text up to the next character with a meaning, and returns it.
std::string take_plain_text(std::string_view& text) {
  std::string plain(text.substr(0, text.find_first_of("{}*")));
  text.remove_prefix(plain.size());
  return plain;
}

std::optional<std::chrono::seconds> leading_time(std::string_view text) {
  if (text.size() < time_digits) return std::nullopt;
  std::uint64_t count = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), count);
  if (read.ptr != text.data() + time_digits) return std::nullopt;  // Milliseconds must not pass as seconds.
  return std::chrono::seconds(static_cast<std::int64_t>(count));
}

// A view without data means that the placeholder hasn't come before.
void note_part(std::string_view& noted, std::string_view part) {
  noted = noted.data() == nullptr || noted == part ? part : part.substr(0, 0);
}

}  // namespace

Result<NamePattern> NamePattern::parse(std::string_view text) {
  const auto wrong = [](const char* why) { return failure(Errc::invalid_argument, why); };
  NamePattern pattern;
  pattern.text_ = text;
  pattern.prefix_ = take_plain_text(text);
  while (text.starts_with('{')) {
    text.remove_prefix(1);
    const std::string word = take_plain_text(text);
    if (word.empty() || !text.starts_with('}')) return wrong("a placeholder must be like {time} or {user}");
    text.remove_prefix(1);
    const bool is_time = word == "time";
    if (is_time && pattern.has_time()) return wrong("{time} may stand only once");
    if (!is_time && !text.empty() && !text.starts_with('/'))
      return wrong("a placeholder other than {time} must stand before a slash, or at the end");
    pattern.holes_.push_back({word_of(word), take_plain_text(text)});
  }
  if (text.starts_with('}')) return wrong("a } has no {");
  if (text.size() > 1) return wrong("a * may stand only at the end: in the middle, write {any} or {user}");
  pattern.has_star_ = !text.empty();
  return pattern;
}

std::optional<NamePattern::Match> NamePattern::match(std::string_view name) const {
  if (!name.starts_with(prefix_)) return std::nullopt;
  name.remove_prefix(prefix_.size());
  Match found;
  for (const Hole& hole : holes_) {
    std::size_t size = std::min(name.find('/'), name.size());
    if (hole.word == Word::time) {
      const auto time = leading_time(name);
      if (!time) return std::nullopt;
      found.time = *time;
      size = time_digits;
    }
    if (size == 0 || !name.substr(size).starts_with(hole.text_after)) return std::nullopt;
    if (hole.word == Word::owner) note_part(found.owner, name.substr(0, size));
    if (hole.word == Word::user) note_part(found.user, name.substr(0, size));
    name.remove_prefix(size + hole.text_after.size());
  }
  if (!has_star_ && !name.empty()) return std::nullopt;
  return found;
}

NamePattern::Word NamePattern::word_of(std::string_view name) {
  if (name == "time") return Word::time;
  if (name == "owner") return Word::owner;
  return name == "user" || name == "sub" || name == "/sub" ? Word::user : Word::other;  // As in a policy.
}

bool NamePattern::has(Word word) const {
  return std::ranges::find(holes_, word, &Hole::word) != holes_.end();
}

std::size_t NamePattern::precision() const {
  std::size_t bytes = prefix_.size();
  for (const Hole& hole : holes_)
    bytes += (hole.word == Word::time ? time_digits : 0) + hole.text_after.size();
  return 2 * bytes + (has_star_ ? 0 : 1);
}

std::string spelled_id(std::string_view id) {
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string spelled;
  for (const char c : id) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte > ' ' && c != '%' && c != '*' && c != '#' && c != '/') {
      spelled.push_back(c);
    } else {
      spelled.append({'%', digits[byte / 16U], digits[byte % 16U]});
    }
  }
  return spelled;
}

std::optional<std::string> plain_id(std::string_view spelled) {
  std::string id;
  for (std::size_t at = 0; at < spelled.size(); ++at) {
    auto byte = static_cast<unsigned char>(spelled[at]);
    if (byte == '%' && at + 2 < spelled.size()) {
      std::from_chars(spelled.data() + at + 1, spelled.data() + at + 3, byte, 16);
      at += 2;
    }
    id.push_back(static_cast<char>(byte));
  }
  if (spelled_id(id) != spelled) return std::nullopt;
  return id;
}

}  // namespace syncline
