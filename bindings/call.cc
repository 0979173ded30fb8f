#include "bindings/call.h"

#include <absl/strings/escaping.h>

#include <array>
#include <cstdio>
#include <exception>

#include "crdt/deprecated.h"

namespace syncline::bindings {
namespace {

// The size is fixed, so that reporting a lack of memory needs no memory. Longer messages are cut.
thread_local std::array<char, 2'048> last_error{};
thread_local bool inside_writer = false;

// Errc starts at 0, and its numbers are on the wire. So C has numbers of its own.
SYNCLINE_DEPRECATED_USE_BEGIN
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
    case Errc::joining:  // No call fails with it.
      break;
  }
  return sl_internal;
}
SYNCLINE_DEPRECATED_USE_END

}  // namespace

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
    body();
  });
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

sl_bytes copy_out(std::string_view bytes) {
  char* const data = new char[bytes.size() + 1];
  data[bytes.copy(data, bytes.size())] = '\0';
  return {data, bytes.size()};
}

std::string version_to_text(const Version& version) { return absl::WebSafeBase64Escape(version.to_bytes()); }

Version version_from_text(sl_text text) {
  const std::string coded(view(text));
  if (std::string bytes; absl::WebSafeBase64Unescape(coded, &bytes)) {
    if (auto version = Version::from_bytes(bytes)) return *std::move(version);
  }
  refuse_text(text, "a version from sl_write(), sl_digest() or a watcher");
}

}  // namespace syncline::bindings

const char* sl_version() { return SYNCLINE_VERSION; }

const char* sl_last_error() { return syncline::bindings::last_error.data(); }

void sl_free(sl_bytes bytes) { delete[] bytes.data; }
