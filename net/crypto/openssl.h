// Owns OpenSSL's objects. Only sources of net/tls/ include this header.
#pragma once

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <memory>
#include <string>
#include <utility>

#include "crdt/error.h"

namespace syncline {

template <auto function>
struct FreeWith {
  template <class T>
  void operator()(T* object) const noexcept {
    function(object);
  }
};

using Certificate = std::unique_ptr<X509, FreeWith<X509_free>>;
using PrivateKey = std::unique_ptr<EVP_PKEY, FreeWith<EVP_PKEY_free>>;
using Bio = std::unique_ptr<BIO, FreeWith<BIO_free_all>>;

// Returns the nearest time that the system's clock can count. Certificates that never expire name the year
// 9999.
inline std::chrono::system_clock::time_point time_of(const ASN1_TIME* time) {
  using std::chrono::seconds;
  using Clock = std::chrono::system_clock;
  std::tm parts{};
  ASN1_TIME_to_tm(time, &parts);
  // Counts without time_t, which ends in 2038 on some 32-bit systems.
  const std::chrono::sys_days day{std::chrono::year(1900 + parts.tm_year) / (1 + parts.tm_mon) /
                                  parts.tm_mday};
  const std::chrono::sys_seconds exact =
      day + seconds((parts.tm_hour * 60 + parts.tm_min) * 60 + parts.tm_sec);
  return std::clamp(exact, std::chrono::ceil<seconds>(Clock::time_point::min()),
                    std::chrono::floor<seconds>(Clock::time_point::max()));
}

// Returns the error of a file or option that can't be used.
inline tl::unexpected<Error> unusable(std::string why) {
  return failure(Errc::invalid_argument, std::move(why));
}

// Returns OpenSSL's reason for the last failure on this thread, and forgets it.
inline std::string take_openssl_reason() {
  const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
  std::string text = reason == nullptr ? "OpenSSL gives no reason" : reason;
  ERR_clear_error();
  return text;
}

}  // namespace syncline
