// The C library's printf() is large, and the module needs it only for the last words before a trap and for
// the escapes of JSON. The linker sends its calls here instead.
#include <cstdarg>
#include <cstdio>
#include <string>

#include "fmt/format.h"

int print(std::FILE* file, const char* format, std::va_list arguments) __asm__("__wrap_vfprintf");
int print_integers(std::FILE* file, const char* format, std::va_list arguments) __asm__("__wrap_vfiprintf");

// Knows %s, %d and %x. A number may have a width, as in %04x. Any other conversion traps.
int print(std::FILE* file, const char* format, std::va_list arguments) {
  std::string text;
  for (const char* at = format; *at != '\0'; ++at) {
    if (*at != '%') {
      text += *at;
      continue;
    }
    int width = 1;
    if (*++at == '0') width = at[1] - '0', at += 2;
    if (*at == 's') {
      text += va_arg(arguments, const char*);
    } else if (*at == 'd') {
      text += fmt::format("{:0{}}", va_arg(arguments, int), width);
    } else if (*at == 'x') {
      text += fmt::format("{:0{}x}", va_arg(arguments, unsigned), width);
    } else {
      __builtin_trap();
    }
  }
  return static_cast<int>(std::fwrite(text.data(), 1, text.size(), file));
}

int print_integers(std::FILE* file, const char* format, std::va_list arguments) {
  return print(file, format, arguments);
}
