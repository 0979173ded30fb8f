#include "bindings/call.h"

#include <array>
#include <atomic>
#include <cstdio>
#include <exception>
#include <mutex>
#include <set>

#include "store/core/access/interruption.h"

namespace syncline::bindings {
namespace {

// The size is fixed, so that reporting a lack of memory needs no memory. Longer messages are cut.
thread_local std::array<char, 2'048> last_error{};
thread_local bool inside_writer = false;

struct Interrupter {
  int (*give_up)(void*) = nullptr;
  void* context = nullptr;
};
thread_local Interrupter interrupter;

// The number of this thread's BusyThread, or 0. Unlike the id of a thread, a number is never used again.
thread_local std::uint64_t busy_number = 0;

// The numbers of each BusyThread that another thread has destroyed, until its own thread notices.
class FreedThreads {
 public:
  static FreedThreads& all() {
    static auto* const threads = new FreedThreads;  // Threads may call while the process exits.
    return *threads;
  }
  void add(std::uint64_t number) {
    const std::lock_guard lock(mutex_);
    numbers_.insert(number);
  }
  bool remove(std::uint64_t number) {
    const std::lock_guard lock(mutex_);
    return numbers_.erase(number) != 0;
  }

 private:
  std::mutex mutex_;
  std::set<std::uint64_t> numbers_;
};

bool is_thread_busy() {
  if (busy_number != 0 && FreedThreads::all().remove(busy_number)) busy_number = 0;
  return busy_number != 0;
}

}  // namespace

sl_code code_of(Errc code) {
  switch (code) {
    case Errc::invalid_argument:
      return sl_invalid_argument;
    case Errc::too_large:
      return sl_too_large;
    case Errc::overflow:
      return sl_overflow;
    case Errc::no_rights:
      return sl_no_rights;
    case Errc::wrong_type:
      return sl_wrong_type;
    case Errc::unknown_type:
      return sl_unknown_type;
    case Errc::malformed:
      return sl_malformed;
    case Errc::unsupported:
      return sl_unsupported;
    case Errc::wrong_cluster:
      return sl_wrong_cluster;
    case Errc::limit:
      return sl_limit;
    case Errc::storage:
      return sl_storage;
    case Errc::damaged:
      return sl_damaged;
    case Errc::timeout:
      return sl_timeout;
    case Errc::version_too_old:
      return sl_version_too_old;
    case Errc::network:
      return sl_network;
    case Errc::aborted:
      return sl_aborted;
    case Errc::closed:
      return sl_closed;
    case Errc::disk_full:
      return sl_disk_full;
    case Errc::no_peer:
      return sl_no_peer;
    case Errc::denied:
      return sl_denied;
  }
  return sl_internal;
}

sl_code catch_errors(absl::FunctionRef<void()> body) noexcept {
  try {
    body();
    return sl_ok;
  } catch (const Error& error) {
    std::snprintf(last_error.data(), last_error.size(), "%s: %s", name(error.code), error.detail.c_str());
    return code_of(error.code);
  } catch (const std::exception& error) {
    std::snprintf(last_error.data(), last_error.size(), "internal: %s", error.what());
    return sl_internal;
  }
}

sl_code call(absl::FunctionRef<void()> body) noexcept {
  return catch_errors([&] {
    if (inside_writer)
      refuse("a writer may only use its update: read with sl_peek(), or call this afterwards");
    if (is_thread_busy())
      refuse("this thread has an open update: read and write through it, or call this after its end");
    body();
  });
}

BusyThread::BusyThread() {
  static std::atomic<std::uint64_t> last = 0;
  thread_ = busy_number = ++last;
}

BusyThread::~BusyThread() {
  if (busy_number == thread_) {
    busy_number = 0;
  } else {
    FreedThreads::all().add(thread_);
  }
}

bool can_be_interrupted() { return interrupter.give_up != nullptr; }

void interruptibly(absl::FunctionRef<void()> body) {
  if (!can_be_interrupted()) return body();
  const auto is_wanted = [given = interrupter] { return given.give_up(given.context) != 0; };
  const Interruption interruption(is_wanted);
  body();
}

sl_code call_and_wait(absl::FunctionRef<void()> body) noexcept {
  return call([&] { interruptibly(body); });
}

bool run_writer(sl_writer write, void* context, sl_update& update) noexcept {
  inside_writer = true;
  const int answer = write(context, &update);
  inside_writer = false;
  return answer == 0;
}

void refuse(std::string why) { throw Error{Errc::invalid_argument, std::move(why)}; }

void refuse_text(sl_text text, std::string_view expected) {
  constexpr std::size_t quoted_bytes_max = 200;
  refuse("can't use `" + std::string(view(text).substr(0, quoted_bytes_max)) + "`: pass " +
         std::string(expected));
}

std::string_view view(sl_text text) {
  if (text.size == 0) return "";
  return {&required(text.data, "sl_text.data"), text.size};
}

std::string_view name_view(sl_text text) {
  constexpr std::size_t bytes_max = std::size_t{16} << 20;
  if (text.size <= bytes_max) return view(text);
  throw Error{Errc::too_large, "a key, name or place of " + std::to_string(text.size) + " bytes: shorten it"};
}

void check_values(std::string_view json) {
  constexpr std::size_t values_max = 1'000'000;
  if (json.size() <= values_max) return;
  std::size_t values = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < json.size(); ++i) {
    const char c = json[i];
    if (c == '\\') ++i;
    if (c == '"') in_string = !in_string;
    if (!in_string && (c == '[' || c == '{' || c == ',') && ++values > values_max)
      throw Error{Errc::too_large,
                  "an argument has more than " + std::to_string(values_max) + " values: split it"};
  }
}

sl_bytes copy_out(std::string_view bytes) {
  char* const data = new char[bytes.size() + 1];
  data[bytes.copy(data, bytes.size())] = '\0';
  return {data, bytes.size()};
}

Version version_from_text(sl_text text) {
  if (auto version = calls::version_from_text(view(text))) return *std::move(version);
  refuse_text(text, "a version from sl_write(), sl_digest() or a watcher");
}

}  // namespace syncline::bindings

const char* sl_version() { return SYNCLINE_VERSION; }

const char* sl_last_error() { return syncline::bindings::last_error.data(); }

void sl_free(sl_bytes bytes) { delete[] bytes.data; }

void sl_interrupt_with(int (*give_up)(void*), void* context) {
  syncline::bindings::interrupter = {give_up, context};
}
