// Gives g++ huge pages, with which it needs a tenth less time. SynclineLauncher.cmake preloads it.
//
// g++ takes most of its memory from mmap(), where no option of an allocator reaches it.
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <bit>
#include <cerrno>
#include <cstddef>

extern "C" void* mmap(void* address, std::size_t bytes, int protection, int flags, int file,
                      off_t offset) noexcept {
  constexpr std::size_t huge_page_bytes = std::size_t{2} << 20;
  const bool is_large = bytes >= huge_page_bytes;
  const bool is_anonymous = (flags & MAP_ANONYMOUS) != 0;
  // If g++ can't map a precompiled header, it reads the file into anonymous memory, which has fewer page
  // faults. While it writes such a header, it maps the offset 0, and that must succeed.
  if (is_large && !is_anonymous && address != nullptr && offset > 0) {
    errno = ENOMEM;
    return MAP_FAILED;
  }
  auto* const memory =
      std::bit_cast<void*>(syscall(SYS_mmap, address, bytes, protection, flags, file, offset));
  if (is_large && is_anonymous && memory != MAP_FAILED) madvise(memory, bytes, MADV_HUGEPAGE);
  return memory;
}
