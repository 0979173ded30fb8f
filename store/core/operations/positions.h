// The unit in which an interface counts the positions and sizes of texts.
#pragma once

namespace syncline::operations {

enum class Positions {
  code_points,
  utf16,  // As Java, JavaScript and Qt count. A character above U+FFFF takes two units.
};

}  // namespace syncline::operations
