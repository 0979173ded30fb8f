#include "store/agreed/leases/boot_clock.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sched.h>

#include <string_view>

#include "tests/store/child.h"

namespace syncline {
namespace {

using namespace std::chrono_literals;

// Lets this process's children live as if the machine had slept for 1,000 s. Returns false where the system
// doesn't allow that.
bool pretend_sleep() {
#ifdef __linux__
  constexpr int new_time_namespace = 0x80;  // Not in the headers of every system.
  if (::unshare(new_time_namespace) != 0 && ::unshare(new_time_namespace | CLONE_NEWUSER) != 0) return false;
  constexpr std::string_view offset = "7 1000 0\n";  // Clock 7 is CLOCK_BOOTTIME.
  const int file = ::open("/proc/self/timens_offsets", O_WRONLY | O_CLOEXEC);
  const bool done = file >= 0 && ::write(file, offset.data(), offset.size()) == std::ssize(offset);
  if (file >= 0) ::close(file);
  return done;
#else
  return false;
#endif
}

TEST(BootClock, CountsTheTimeInWhichTheMachineSlept_R_ORD_4) {
  Child child([](int) {
    if (!pretend_sleep()) return 77;
    return Child([](int) {
             return boot_time() - std::chrono::steady_clock::now().time_since_epoch() > 900s ? 0 : 1;
           })
        .wait();
  });
  const int status = child.wait();
  if (status == 77) GTEST_SKIP() << "the system allows no namespace for clocks";
  EXPECT_EQ(status, 0);
}

}  // namespace
}  // namespace syncline
