#include "bindings/js/module/boundary.h"

#include <array>
#include <cmath>
#include <cstdlib>
#include <ctime>
#include <utility>
#include <vector>

SYNCLINE_HOST(log) void host_log(int level, const char* text, std::size_t size);
// Returns the milliseconds since 1970, or else those of a clock that never goes back.
SYNCLINE_HOST(now) double host_now(bool is_wall_time);

namespace syncline::web {
namespace {

constexpr std::size_t kept_output_bytes = std::size_t{1} << 20;

std::vector<char> arguments;
Output last_answer;

template <class T>
std::string_view bytes_of(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

void write_log(LogLevel level, std::string_view text,
               const std::vector<std::pair<std::string, std::string>>& fields) {
  std::string line(text);
  for (const auto& [name, value] : fields) line.append(" ").append(name).append("=").append(value);
  host_log(static_cast<int>(level), line.data(), line.size());
}

}  // namespace

Input::Input() : next_(arguments.data()) {}

Value Input::value() {
  switch (fixed<Tag>()) {
    case Tag::no:
      return false;
    case Tag::yes:
      return true;
    case Tag::number:
      return fixed<double>();
    case Tag::integer:
      return fixed<std::int64_t>();
    case Tag::text:
      return content();
    case Tag::bytes:
      return Blob{std::string(content())};
    default:
      return {};
  }
}

Output& Output::number(double value) {
  tag(Tag::number).written_.append(bytes_of(value));
  return *this;
}

Output& Output::integer(std::int64_t value) {
  constexpr std::int64_t exact_max = (std::int64_t{1} << 53) - 1;
  if (-exact_max <= value && value <= exact_max) return number(static_cast<double>(value));
  tag(Tag::integer).written_.append(bytes_of(value));
  return *this;
}

Output& Output::value(const Value& value) {
  if (const std::string* const held = value.text()) return text(*held);
  if (const std::int64_t* const held = value.integer()) return integer(*held);
  if (const double* const held = value.real()) return number(*held);
  if (const bool* const held = value.boolean()) return flag(*held);
  if (const Blob* const held = value.blob()) return bytes(held->bytes);
  return tag(Tag::null);
}

Output& Output::sized(Tag kind, std::string_view content) {
  const auto size = static_cast<std::uint32_t>(content.size());
  tag(kind).written_.append(bytes_of(size)).append(content);
  return *this;
}

void Output::clear() {
  written_.clear();
  if (written_.capacity() > kept_output_bytes) written_.shrink_to_fit();
}

Output& answer() {
  last_answer.clear();
  return last_answer;
}

int fail(const Error& error) {
  answer().text(name(error.code)).text(error.detail);
  return -1;
}

ReplicaOptions host_options() {
  ReplicaOptions options;
  options.host_runs = true;
  options.log = write_log;
  return options;
}

// Gives the buffer for arguments this size, and returns its address. Keeps the content that fits.
SYNCLINE_CALL(input_resize) char* input_resize(std::size_t size) {
  arguments.resize(size);
  arguments.shrink_to_fit();
  return arguments.data();
}

// Returns the address of two words: the address and the size of the answer.
SYNCLINE_CALL(answer_place) const std::size_t* answer_place() {
  static std::array<std::size_t, 2> place;
  place = {reinterpret_cast<std::size_t>(last_answer.written().data()), last_answer.written().size()};
  return place.data();
}

// Returns a replica in memory, or null with the error as the answer.
SYNCLINE_CALL(replica_open_in_memory) Replica* replica_open_in_memory() {
  auto opened = Replica::open(host_options());
  return status(opened) == 0 ? new Replica(std::move(*opened)) : nullptr;
}

SYNCLINE_CALL(replica_close) void replica_close(Replica* replica) { delete replica; }

}  // namespace syncline::web

// Replaces the C library's function, whose call of the host would allocate a bigint for each write.
extern "C" int clock_gettime(clockid_t clock, timespec* time) {
  const auto microseconds = static_cast<std::int64_t>(host_now(clock == CLOCK_REALTIME) * 1e3);
  time->tv_sec = microseconds / 1'000'000;
  time->tv_nsec = static_cast<long>(microseconds % 1'000'000 * 1'000);
  return 0;
}
