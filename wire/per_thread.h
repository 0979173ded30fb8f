// Buffers that each thread has for itself, and that its end empties. Internal to wire/.
#pragma once

#ifdef __MINGW32__
#include <cxxabi.h>

extern "C" void* __dso_handle;
#endif

#include <array>
#include <cstddef>
#include <new>

namespace syncline {

// Returns this thread's only object of the type `T`. The object is never destroyed, because the destructor of
// a global node may still use it.
template <class T>
T& of_this_thread() {
  thread_local T* one = nullptr;
  if (one != nullptr) return *one;
#ifdef __MINGW32__
  // mingw-w64 frees the memory of a thread_local object before it runs the destructor.
  one = new T();
  abi::__cxa_thread_atexit([](void* ended) { T().swap(*static_cast<T*>(ended)); }, one, &__dso_handle);
#else
  struct Emptying {
    ~Emptying() { T().swap(*one); }
  };
  alignas(T) thread_local std::array<std::byte, sizeof(T)> place;
  one = new (place.data()) T();
  thread_local const Emptying at_end;
#endif
  return *one;
}

}  // namespace syncline
