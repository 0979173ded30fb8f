#include "service/router/backup_api.h"

#include <future>
#include <utility>

#include "service/router/router.h"
#include "store/disk/file/backup_reader.h"

namespace syncline::service {
namespace {

ServiceOptions options_for_backup() {
  ServiceOptions options;
  options.query_time_max = std::chrono::minutes(5);  // No other caller waits.
  return options;
}

void check_only_reads(const Request& request) {
  for (const char* const parameter : {"fresh", "live"})
    if (request.query.contains(parameter))
      throw invalid(fmt::format("a backup never changes and has no peers: leave out --{}", parameter));
  const std::string& path = request.path;
  const bool reads = request.method == "GET"
                         ? path == "/v1/data" || path == "/v1/documents" || path == "/v1/keyspaces"
                         : path == "/v1/query";
  if (!reads) throw invalid("this needs a daemon: a backup only shows its keyspaces and their data");
}

Replica open_or_salvage(const std::string& path, bool skips_damage, BackupApi::Warn warn) {
  auto whole = open_backup(path);
  if (whole || whole.error().code != Errc::damaged) return or_refuse(std::move(whole));
  auto rest = open_intact_rows(path, skips_damage);
  if (!rest && rest.error().code == Errc::damaged) return or_refuse(std::move(whole));
  IntactRows rows = or_refuse(std::move(rest));
  warn(
      "the file is damaged, so this shows its intact rows, which may lack a digest to confirm them. "
      "An import makes new writes of them, so use a new cluster or keyspace");
  for (const QuarantinedLeaf& lost : rows.lost)
    warn(fmt::format("data is damaged at or after the key \"{}\" in \"{}\"{}", lost.key, lost.keyspace,
                     skips_damage ? "" : ": export --force leaves it out"));
  return std::move(rows.replica);
}

}  // namespace

struct BackupApi::Parts {
  explicit Parts(Replica opened) : replica(std::move(opened)) {}

  Replica replica;
  Daemon daemon{replica, options_for_backup()};
};

BackupApi::BackupApi(const std::string& path, bool skips_damage, Warn warn)
    : parts_(std::make_unique<Parts>(open_or_salvage(path, skips_damage, warn))) {}

BackupApi::~BackupApi() { parts_->daemon.stop(); }

Response BackupApi::answer(Request request) {
  check_only_reads(request);
  request.is_local = true;
  request.has_body = !request.body.empty();
  auto routed = route(parts_->daemon, request);
  if (auto* const refused = std::get_if<Response>(&routed)) return std::move(*refused);
  const auto replied = std::make_shared<std::promise<Response>>();
  std::future<Response> reply = replied->get_future();
  std::get<BodyHandler>(routed)(std::move(request),
                                [replied](Response response) { replied->set_value(std::move(response)); });
  Response response = reply.get();
  if (const std::shared_ptr<Stream> parts = std::exchange(response.stream, nullptr))
    while (const auto part = parts->poll()) response.body += *part;
  return response;
}

}  // namespace syncline::service
