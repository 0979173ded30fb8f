// What net/ needs from the operating system beside libuv's sockets and timers. No other file of net/ calls
// the system, or includes its headers.
#pragma once

#ifdef _WIN32
#include <winsock2.h>
#include <ws2tcpip.h>
#else
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#endif

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <system_error>
#include <tl/expected.hpp>
#include <vector>

namespace syncline::os {

// Reads a file, which may be a pipe. Stops soon after `size_max` bytes, so a longer result is incomplete.
tl::expected<std::string, std::error_code> read_until_end(const std::string& path, std::size_t size_max);

// Gives a file these bytes, all or none, and waits for the disk. Fails with the system's reason.
tl::expected<void, std::string> replace_file(const std::string& path, std::string bytes);

// Converts UTF-16. Returns nothing if it has half a pair of surrogates.
std::optional<std::string> utf8_of(const std::u16string& text);

// Returns the time on the wall clock, for callers that have no replica.
std::chrono::system_clock::time_point time_of_day();

// Fills the bytes with the system's random bits. Returns 0, or an error of libuv.
[[nodiscard]] int fill_random(void* bytes, std::size_t size);

// Returns whether the environment has this variable.
bool has_variable(const char* name);

// Returns the PEM files with the authorities of Android or Linux. Returns none if `usual_file` exists.
std::vector<std::string> authority_files(const std::string& usual_file);
// Asks Windows or Apple's systems whether a web server may speak for `host`. `chain` has its certificates in
// DER, its own first. Other systems say no.
bool trusts_server(const std::vector<std::string>& chain, const std::string& host);

// Asks DNS about a name that getaddrinfo() has called unknown, and may wait as long. Returns true if DNS
// agrees, or the system doesn't use it.
bool confirms_unknown_name(const std::string& name);

// Keeps a write to a closed socket from ending the process, if this thread makes that write.
void block_sigpipe_here();

}  // namespace syncline::os
