#include "tests/net/lives/heap_count.h"

#include <malloc.h>

#include <array>
#include <cstdlib>
#include <new>
#include <unordered_map>
#include <utility>

#include "tests/net/virtual/scheduler.h"

namespace syncline::lives {
namespace {

class HeapCounter {
 public:
  HeapCount& of(const virt::Machine& machine) { return counts_.at(machine.number()); }

  void note_new(void* block, std::size_t bytes) {
    if (std::exchange(is_busy_, true)) return;
    HeapCount& count = of(virt::Scheduler::get().process().machine());
    ++count.allocations;
    if (bytes >= block_bytes_min) {
      count.bytes += static_cast<std::int64_t>(bytes);
      blocks_[block] = {&count, bytes};
    }
    is_busy_ = false;
  }

  void note_delete(void* block) {
    if (::malloc_usable_size(block) < block_bytes_min || std::exchange(is_busy_, true)) return;
    if (const auto found = blocks_.find(block); found != blocks_.end()) {
      found->second.first->bytes -= static_cast<std::int64_t>(found->second.second);
      blocks_.erase(found);
    }
    is_busy_ = false;
  }

 private:
  static constexpr std::size_t block_bytes_min = 256;

  std::array<HeapCount, 64> counts_{};  // By the numbers of the machines.
  std::unordered_map<void*, std::pair<HeapCount*, std::size_t>> blocks_;
  bool is_busy_ = false;  // The counter itself allocates.
};

HeapCounter* heap_counter = nullptr;

}  // namespace

HeapCount heap_count_of(const virt::Machine& machine) {
  if (heap_counter == nullptr) heap_counter = new HeapCounter();
  return heap_counter->of(machine);
}

}  // namespace syncline::lives

// These must stay calls, or g++ takes free() for a mismatch of `new`.
[[gnu::noinline]] void* operator new(std::size_t bytes) {
  void* const block = std::malloc(bytes == 0 ? 1 : bytes);
  if (block == nullptr) throw std::bad_alloc();
  if (syncline::lives::heap_counter != nullptr) syncline::lives::heap_counter->note_new(block, bytes);
  return block;
}

[[gnu::noinline]] void operator delete(void* block) noexcept {
  if (syncline::lives::heap_counter != nullptr) syncline::lives::heap_counter->note_delete(block);
  std::free(block);
}

[[gnu::noinline]] void operator delete(void* block, std::size_t /*bytes*/) noexcept {
  operator delete(block);
}
[[gnu::noinline]] void* operator new[](std::size_t bytes) { return operator new(bytes); }
[[gnu::noinline]] void operator delete[](void* block) noexcept { operator delete(block); }
[[gnu::noinline]] void operator delete[](void* block, std::size_t /*bytes*/) noexcept {
  operator delete(block);
}
