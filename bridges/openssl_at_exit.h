// Keeps OpenSSL usable while the program exits, if the client library of a bridge uses it. OpenSSL would free
// its state before a global bridge ends. Only the first call of OpenSSL can prevent that.
//
// Internal to bridges/. Including it is enough.
#pragma once

#include <dlfcn.h>

#include <cstdint>

namespace syncline::bridges {

[[gnu::constructor(101), gnu::used]] inline void keep_openssl_at_exit() {
  constexpr std::uint64_t no_atexit =
      0x80000;  // OPENSSL_INIT_NO_ATEXIT. Bridges don't link OpenSSL themselves.
  if (void* const init = ::dlsym(RTLD_DEFAULT, "OPENSSL_init_crypto"))
    reinterpret_cast<int (*)(std::uint64_t, const void*)>(init)(no_atexit, nullptr);
}

}  // namespace syncline::bridges
