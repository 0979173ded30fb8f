// Turns the bytes that a terminal sends into keys.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace pad {

struct Key {
  enum class Kind {
    type,
    paste,
    backspace,
    erase,
    left,
    right,
    up,
    down,
    page_up,
    page_down,
    home,
    end,
    undo,
    redo,
    toggle_offline,
    quit
  };

  Kind kind = Kind::type;
  std::u32string text{};  // What was typed or pasted. Its only control characters are \n and \t.

  friend bool operator==(const Key&, const Key&) = default;
};

class KeyDecoder {
 public:
  static constexpr std::size_t paste_characters_max = 65'536;  // A longer paste becomes several keys.
  static constexpr std::size_t escape_bytes_max = 32;

  // Returns the keys that are complete with these bytes. Skips unknown keys.
  std::vector<Key> handle_bytes(std::string_view bytes);
  // Stops waiting for the rest of a key or a paste. Returns what was pasted so far.
  std::vector<Key> handle_silence();

 private:
  void handle_escape(std::string_view sequence);
  void handle_character(char32_t character);
  void end_paste();

  std::string incomplete_;               // The start of a character or of an escape sequence.
  std::optional<std::u32string> paste_;  // Set between the two marks of a bracketed paste.
  char32_t previous_ = 0;
  std::vector<Key> keys_;
};

}  // namespace pad
