#include "service/bridges/postgres_settings.h"

#include <algorithm>
#include <string>
#include <vector>

#include "service/bridges/connector.h"
#include "service/config/config_table.h"

namespace syncline::service {
namespace {

PostgresTable postgres_table_in(const ConfigTable& table) {
  table.allow_only({"name", "keyspace", "via", "columns", "allow", "guarded", "counters", "references",
                    "renamed", "lease-ids", "mirror", "key-name", "ignore-read-policies"});
  const bool is_mirrored = table.flag("mirror").value_or(true);
  table.require({"name"});
  if (is_mirrored) table.require({"columns"});
  const auto list = [&](const char* key) { return table.texts(key).value_or(std::vector<std::string>()); };
  PostgresTable read{
      .name = table.text("name").value_or(""),
      .keyspace = table.text("keyspace").value_or(""),
      .via = table.text("via").value_or(""),
      .columns = list("columns"),
      .guarded = list("guarded"),
      .counters = list("counters"),
      .lease_ids = static_cast<std::uint32_t>(table.number("lease-ids", 1, 10'000).value_or(0)),
      .is_mirrored = is_mirrored,
      .key_name = table.text("key-name").value_or(""),
      .ignores_read_policies = table.flag("ignore-read-policies").value_or(false)};
  const ConfigTable references = table.table("references").value_or(ConfigTable());
  for (const std::string& column : references.keys()) {
    const auto rule = references.choice(column, {"same", "visible", "any"});
    read.references[column] = rule == "any"       ? PostgresReference::any
                              : rule == "visible" ? PostgresReference::visible
                                                  : PostgresReference::same;
  }
  const ConfigTable renamed = table.table("renamed").value_or(ConfigTable());
  for (const std::string& former : renamed.keys()) read.renamed[former] = renamed.text(former).value_or("");
  for (const std::string& verb : list("allow")) {
    if (verb != "insert" && verb != "update" && verb != "delete")
      throw table.wrong("allow", "takes insert, update and delete, not \"" + verb + "\"");
    (verb == "insert"   ? read.allows_insert
     : verb == "update" ? read.allows_update
                        : read.allows_delete) = true;
  }
  return read;
}

}  // namespace

void read_postgres(const ConfigTable& table, BridgeSettings& bridge) {
  table.require({"database", "user", "table"});
  PostgresOptions& options = bridge.postgres;
  options = {.servers = bridge.servers,
             .database = table.text("database").value_or(""),
             .user = bridge.user,
             .authority = bridge.authority,
             .certificate = bridge.certificate,
             .key = bridge.key,
             .write_role = table.text("write-role").value_or(""),
             .before_edit = table.text("before-edit").value_or(""),
             .confirm = bridge.confirm,
             .insecure_plaintext = bridge.allows_plaintext};
  options.timeout = bridge.timeout.value_or(options.timeout);
  options.check_period = bridge.check_period.value_or(options.check_period);
  options.retry_max = bridge.retry_max.value_or(options.retry_max);
  const std::vector<ConfigTable> tables = table.tables("table");
  for (const ConfigTable& each : tables) options.tables.push_back(postgres_table_in(each));
  auto prefixes = judged_prefixes_of(options);
  if (!prefixes) {
    // The library knows no lines, but it names the table.
    const std::string& why = prefixes.error().detail;
    for (std::size_t i = tables.size(); i-- > 0;)
      if (why.find("table \"" + options.tables[i].name + "\"") != std::string::npos)
        throw Refusal(Errc::invalid_argument, tables[i].place() + ": " + why);
    throw Refusal(Errc::invalid_argument, table.place() + ": " + why);
  }
  bridge.judged = std::move(*prefixes);
  bridge.keyspace = bridge.judged.front();
}

}  // namespace syncline::service
