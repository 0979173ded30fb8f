#include "service/http/message.h"

#include <absl/strings/match.h>
#include <fmt/chrono.h>

#include <algorithm>
#include <charconv>

namespace syncline::service {
namespace {

// Removes the text up to the first `mark`, and that mark. Returns the text.
std::string_view take_until(std::string_view& text, char mark) {
  const std::string_view taken = text.substr(0, text.find(mark));
  text.remove_prefix(std::min(taken.size() + 1, text.size()));
  return taken;
}

}  // namespace

std::optional<std::string> unescaped(std::string_view text) {
  const auto is_plain = [](char c) { return c != '%' && c != '+'; };
  if (std::all_of(text.begin(), text.end(), is_plain)) return std::string(text);
  std::string bytes;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      bytes += text[i] == '+' ? ' ' : text[i];
      continue;
    }
    if (text.size() - i < 3) return std::nullopt;
    const char* const digits = text.data() + i + 1;
    unsigned char byte = 0;
    if (std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2) return std::nullopt;
    bytes += static_cast<char>(byte);
    i += 2;
  }
  return bytes;
}

std::string_view Request::header(std::string_view name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? std::string_view() : found->second;
}

std::optional<std::string> Request::parameter(std::string_view name) const {
  const auto found = query.find(name);
  return found == query.end() ? std::nullopt : std::optional(found->second);
}

bool Request::set_target(std::string_view target) {
  const std::string start(target.substr(0, 8));
  const bool is_url =
      absl::StartsWithIgnoreCase(start, "http://") || absl::StartsWithIgnoreCase(start, "https://");
  if (is_url) {
    target.remove_prefix(target.find("//") + 2);
    const std::string_view host = target.substr(0, target.find_first_of("/?"));
    if (host.empty() || host.front() == ':' || host.find_first_of("@#") != std::string_view::npos)
      return false;
    headers["host"] = host;
    target.remove_prefix(host.size());
  }
  path = take_until(target, '?');
  if (is_url && path.empty()) path = "/";
  while (!target.empty()) {
    std::string_view pair = take_until(target, '&');
    if (pair.empty()) continue;
    auto name = unescaped(take_until(pair, '='));
    auto value = unescaped(pair);
    if (!name || !value || !query.emplace(std::move(*name), std::move(*value)).second) return false;
  }
  return true;
}

std::string http_date(std::chrono::sys_seconds time) {
  return fmt::format("{:%a, %d %b %Y %T} GMT", fmt::gmtime(std::chrono::system_clock::to_time_t(time)));
}

}  // namespace syncline::service
