#include "tests/net/virtual/fiber.h"

#include <link.h>
#include <sys/mman.h>

#include <cstdlib>
#include <cstring>
#include <span>

namespace syncline::virt {
namespace {

constexpr std::size_t fiber_stack_bytes = 8 << 20;

// The thread_local variables of the program itself. Those of shared libraries stay with the real thread.
struct ThreadLocals {
  char* place = nullptr;
  std::string fresh;
};

int find_thread_locals(dl_phdr_info* program, std::size_t /*size*/, void* result) {
  auto& locals = *static_cast<ThreadLocals*>(result);
  for (const auto& part : std::span(program->dlpi_phdr, program->dlpi_phnum)) {
    if (part.p_type != PT_TLS) continue;
    locals.place = static_cast<char*>(program->dlpi_tls_data);
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader tells addresses as numbers.
    locals.fresh.assign(reinterpret_cast<const char*>(program->dlpi_addr + part.p_vaddr), part.p_filesz);
    locals.fresh.resize(part.p_memsz);
  }
  return 1;  // The program comes first.
}

const ThreadLocals& thread_locals() {
  static const ThreadLocals found = [] {
    ThreadLocals locals;
    ::dl_iterate_phdr(find_thread_locals, &locals);
    return locals;
  }();
  return found;
}

}  // namespace

void Fiber::begin(Process& process, void (*entry)()) {
  if (stack_ == nullptr)
    stack_ = ::mmap(nullptr, fiber_stack_bytes, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
  if (stack_ == MAP_FAILED) std::abort();
  state_ = State::runnable;
  owner_ = acts_for_ = &process;
  is_detached_ = false;
  locals_ = thread_locals().fresh;
  ::getcontext(&context_);
  context_.uc_stack.ss_sp = stack_;
  context_.uc_stack.ss_size = fiber_stack_bytes;
  ::makecontext(&context_, entry, 0);
}

void Fiber::switch_to(Fiber& next) {
  const ThreadLocals& locals = thread_locals();
  locals_.assign(locals.place, locals.fresh.size());
  next.locals_.copy(locals.place, locals.fresh.size());
  ::swapcontext(&context_, &next.context_);
}

}  // namespace syncline::virt
