#include "service/bridges/idle_options.h"

#include <fmt/core.h>

#include <algorithm>
#include <string_view>

namespace syncline::service {
namespace {

class IdleOptions {
 public:
  IdleOptions(const BridgeSettings& bridge, std::vector<std::string>& warnings)
      : bridge_(bridge), warnings_(warnings) {}

  void find() {
    const auto uses_tls = [this](const std::string& server) {
      return bridge_.kind.system == BridgeSystem::postgres ? !server.starts_with('/')
                                                           : server.starts_with("https://");
    };
    if (std::ranges::none_of(bridge_.servers, uses_tls)) {
      warn_if(!bridge_.authority.empty(), "authority", "no address in servers uses TLS");
      warn_if(!bridge_.certificate.empty(), "certificate", "no address in servers uses TLS");
    }
    // libpq also finds a certificate by itself.
    warn_if(
        !bridge_.key.empty() && bridge_.certificate.empty() && bridge_.kind.system != BridgeSystem::postgres,
        "key", "it has no certificate");
    for (const char* const name : {"sasl.username", "sasl.password"})
      warn_if(!bridge_.user.empty() &&
                  (bridge_.properties.contains(name) || bridge_.property_files.contains(name)),
              name, "user and password-file replace it");
    for (const auto& [name, value] : bridge_.properties)
      warn_if(bridge_.property_files.contains(name), name + " in settings", "setting-files has it, too");
    for (const PostgresTable& table : bridge_.postgres.tables) find_in(table);
  }

 private:
  void find_in(const PostgresTable& table) {
    const auto its = [&](std::string_view option) {
      return fmt::format("{} of the table \"{}\"", option, table.name);
    };
    warn_if(!table.guarded.empty() && !table.allows_update && !table.allows_delete, its("guarded"),
            "allow has neither update nor delete");
    warn_if(!table.counters.empty() && !table.allows_update, its("counters"), "allow lacks update");
    warn_if(table.lease_ids > 0 && !table.is_mirrored, its("lease-ids"), "the table isn't mirrored");
    warn_if(!table.key_name.empty() && !table.is_mirrored, its("key-name"), "the table isn't mirrored");
  }

  void warn_if(bool is_idle, std::string_view option, std::string_view why) {
    if (is_idle)
      warnings_.push_back(fmt::format("the bridge \"{}\" ignores {}, because {}", bridge_.name, option, why));
  }

  const BridgeSettings& bridge_;
  std::vector<std::string>& warnings_;
};

}  // namespace

std::vector<std::string> warnings_of_idle_options(const BridgesSettings& settings) {
  std::vector<std::string> warnings;
  for (const BridgeSettings& bridge : settings.bridges) IdleOptions(bridge, warnings).find();
  return warnings;
}

}  // namespace syncline::service
