#include "demos/pad/keys.h"

#include <map>
#include <utility>

#include "demos/pad/unicode.h"

namespace pad {
namespace {

std::optional<Key::Kind> key_named(std::string_view bytes) {
  using enum Key::Kind;
  static const std::map<std::string_view, Key::Kind> keys = {
      {"\033[A", up},       {"\033[B", down},       {"\033[C", right}, {"\033[D", left},   {"\033[H", home},
      {"\033[F", end},      {"\033OA", up},         {"\033OB", down},  {"\033OC", right},  {"\033OD", left},
      {"\033OH", home},     {"\033OF", end},        {"\033[1~", home}, {"\033[3~", erase}, {"\033[4~", end},
      {"\033[5~", page_up}, {"\033[6~", page_down}, {"\033[7~", home}, {"\033[8~", end},   {"^?", backspace},
      {"^H", backspace},    {"^D", erase},          {"^A", home},      {"^E", end},        {"^Z", undo},
      {"^Y", redo},         {"^O", toggle_offline}, {"^C", quit},      {"^Q", quit}};
  const auto found = keys.find(bytes);
  return found == keys.end() ? std::nullopt : std::optional(found->second);
}

// Returns the size of the escape sequence at the front, or 0 if the sequence isn't complete yet.
std::size_t escape_size(std::string_view bytes) {
  if (bytes.size() > 1 && bytes[1] != '[' && bytes[1] != 'O') return 1;
  for (std::size_t at = 2; at < bytes.size(); ++at) {
    if (bytes[at] < ' ' || bytes[at] > '~' || at == KeyDecoder::escape_bytes_max) return at;
    if (bytes[at] >= '@') return at + 1;
  }
  return 0;
}

}  // namespace

std::vector<Key> KeyDecoder::handle_bytes(std::string_view bytes) {
  std::string_view rest = incomplete_.append(bytes);
  for (;;) {
    if (rest.starts_with('\033')) {
      const std::size_t size = escape_size(rest);
      if (size == 0) break;
      handle_escape(rest.substr(0, size));
      rest.remove_prefix(size);
    } else {
      const auto character = take_character(rest);
      if (!character) break;
      handle_character(*character);
    }
  }
  incomplete_ = std::string(rest);
  return std::exchange(keys_, {});
}

std::vector<Key> KeyDecoder::handle_silence() {
  incomplete_.clear();
  end_paste();
  return std::exchange(keys_, {});
}

void KeyDecoder::handle_escape(std::string_view sequence) {
  previous_ = 0;
  if (sequence == "\033[201~") end_paste();
  if (paste_) return;
  if (sequence == "\033[200~") paste_.emplace();
  if (const auto kind = key_named(sequence)) keys_.push_back({*kind});
}

void KeyDecoder::handle_character(char32_t character) {
  if (std::exchange(previous_, character) == '\r' && character == '\n') return;
  if (character == '\r') character = '\n';
  if (is_control(character) && character != '\n' && character != '\t') {
    const auto kind = key_named(std::string{'^', static_cast<char>(character ^ 0x40)});
    if (kind && !paste_) keys_.push_back({*kind});
  } else if (!paste_) {
    keys_.push_back({Key::Kind::type, {character}});
  } else if ((*paste_ += character).size() == paste_characters_max) {
    keys_.push_back({Key::Kind::paste, std::exchange(*paste_, {})});
  }
}

void KeyDecoder::end_paste() {
  if (paste_ && !paste_->empty()) keys_.push_back({Key::Kind::paste, std::move(*paste_)});
  paste_.reset();
}

}  // namespace pad
