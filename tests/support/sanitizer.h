// Whether the program runs under a sanitizer.
#pragma once

#if defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define SYNCLINE_SANITIZED
#endif
#elif defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define SYNCLINE_SANITIZED
#endif

namespace syncline {

// Such a build isn't optimised, and takes many times as long. So the longest searches are shorter there.
#ifdef SYNCLINE_SANITIZED
inline constexpr bool is_sanitized = true;
#else
inline constexpr bool is_sanitized = false;
#endif

}  // namespace syncline
