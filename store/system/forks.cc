#include "store/system/forks.h"

#if defined(__linux__) || defined(__APPLE__)
#include <pthread.h>
#endif

namespace syncline::os {
namespace {

const std::atomic<std::uint32_t>& counted_forks() {
  static std::atomic<std::uint32_t> forks{0};
#if defined(__linux__) || defined(__APPLE__)
  [[maybe_unused]] static const int registered = ::pthread_atfork(nullptr, nullptr, [] { ++forks; });
#endif
  return forks;
}

}  // namespace

ProcessMark::ProcessMark() : forks_(&counted_forks()), forks_at_start_(forks_->load()) {}

}  // namespace syncline::os
