// The C library's strtod() computes with 128-bit floats, which WebAssembly lacks and must emulate. The linker
// sends its calls here instead. The host rounds to the same nearest double.
#include <cstddef>
#include <cstring>

#include "bindings/js/module/boundary.h"

SYNCLINE_HOST(parse_double) double host_parse_double(const char* text, std::size_t size);

double parse_double(const char* text, const char** end) __asm__("__wrap_strtod");

// Takes only a decimal number without spaces, as JSON has it.
double parse_double(const char* text, const char** end) {
  const std::size_t size = std::strspn(text, "+-.0123456789Ee");
  if (end != nullptr) *end = text + size;
  return host_parse_double(text, size);
}
