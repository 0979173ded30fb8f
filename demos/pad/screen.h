// Draws a text with its cursors, and a status line below them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "demos/pad/layout.h"

namespace pad {

// The text and all cursors at one moment.
struct Scene {
  struct Other {
    std::string name;
    std::size_t cursor = 0;
  };

  std::string text;
  std::size_t cursor = 0;
  std::vector<Other> others{};
};

class Screen {
 public:
  // Returns the bytes that redraw the whole terminal. Scrolls until the user's cursor is visible.
  std::string draw(const Scene& scene, std::string_view status, Size size);

 private:
  std::size_t top_ = 0;  // The first visible row of the text.
};

}  // namespace pad
