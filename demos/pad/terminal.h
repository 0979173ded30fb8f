// Takes over the whole terminal, and restores it in the end. A process has at most one Terminal.
#pragma once

#include <termios.h>

#include <memory>
#include <string>
#include <string_view>

#include "demos/pad/layout.h"

namespace pad {

class Terminal {
 public:
  struct Input {
    enum class Kind {
      bytes,
      woken,    // The size has changed, or a thread called wake().
      silence,  // Nothing happened for a second.
      closed,   // The terminal is gone, or a signal asks the program to end.
    };
    Kind kind;
    std::string bytes{};
  };

  // Returns null unless standard input and output are a terminal.
  static std::unique_ptr<Terminal> open();
  Terminal(const Terminal&) = delete;
  Terminal& operator=(const Terminal&) = delete;
  ~Terminal();

  Size size() const;
  void write(std::string_view bytes);
  Input wait();
  // Makes wait() return. Any thread may call it, even while no terminal is open.
  static void wake();

 private:
  explicit Terminal(const termios& settings) : saved_(settings) {}

  termios saved_;
};

}  // namespace pad
