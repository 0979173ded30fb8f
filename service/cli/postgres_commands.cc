// The commands that prepare and check a database for a bridge. Neither needs a running daemon.
#include <string>
#include <vector>

#include "service/bridges/connector.h"
#include "service/cli/commands.h"
#include "service/cli/output.h"

namespace syncline::service {
namespace {

std::vector<BridgeSettings> postgres_bridges_of(const CommandLine& line) {
  const ConfigTable file = ConfigTable::read(line.argument(0));
  std::vector<BridgeSettings> bridges = read_bridges(file, false).bridges;
  std::erase_if(bridges, [&](const BridgeSettings& bridge) {
    return bridge.kind.system != BridgeSystem::postgres ||
           (line.arguments().size() > 1 && bridge.name != line.argument(1));
  });
  if (!bridges.empty()) return bridges;
  throw invalid(fmt::format("{} has no [[bridge]] with kind = \"postgres\"{}", file.file(),
                            line.arguments().size() > 1 ? " and this name" : ""));
}

}  // namespace

int run_postgres_setup(const CommandLine& line) {
  const std::vector<BridgeSettings> bridges = postgres_bridges_of(line);
  if (bridges.size() > 1)
    throw invalid(fmt::format("the file has several bridges to PostgreSQL: add the name of one, like \"{}\"",
                              bridges.front().name));
  const std::string sql = or_refuse(postgres_setup_sql(bridges.front().postgres));
  return show(line, {{"sql", sql}}, sql);
}

int run_postgres_check(const CommandLine& line) {
  Json found = Json::array();
  Json warnings = Json::array();
  std::string text;
  for (const BridgeSettings& bridge : postgres_bridges_of(line)) {
    const Credentials credentials = or_refuse(Credentials::read(bridge));
    const auto problems = or_refuse(check_postgres(bridge, credentials));
    text += fmt::format("The database {} ready for the bridge \"{}\"{}\n", problems.empty() ? "is" : "isn't",
                        bridge.name, problems.empty() ? "." : ":");
    for (const PostgresProblem& problem : problems) {
      found.push_back({{"bridge", bridge.name}, {"what", problem.what}, {"remedy", problem.remedy}});
      text += fmt::format("- {}\n  {}\n", problem.what, problem.remedy);
    }
    for (const PostgresProblem& warning : or_refuse(postgres_warnings(bridge, credentials))) {
      warnings.push_back({{"bridge", bridge.name}, {"what", warning.what}, {"remedy", warning.remedy}});
      text += fmt::format("Warning: {}\n  {}\n", warning.what, warning.remedy);
    }
  }
  show(line, {{"problems", found}, {"warnings", warnings}}, text);
  return found.empty() ? done : answer_is_no;
}

}  // namespace syncline::service
