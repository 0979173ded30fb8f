// Cap'n Proto would name the type of an unknown exception through the C++ library's demangler, which is
// large.
#include <cstddef>

// Fails as it does for a name that isn't mangled, so callers show the name as it is.
extern "C" char* keep_mangled(const char* name, char* buffer, std::size_t* size,
                              int* status) __asm__("__cxa_demangle");

char* keep_mangled(const char* /*name*/, char* /*buffer*/, std::size_t* /*size*/, int* status) {
  if (status != nullptr) *status = -2;
  return nullptr;
}
