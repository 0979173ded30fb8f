// The waits and live queries of tables; see docs/apps/queries.md.
#pragma once

#include "calls/table.h"
#include "query/json.h"

namespace syncline::calls {

// Makes a query of its JSON parameters and options. Fails with `invalid_argument`.
inline Result<Query> query_of(std::string_view sql, const Json& parameters, const Json& options) {
  Query query{.sql = std::string(sql)};
  if (const auto set = query_json::set_parameters(parameters, query); !set)
    return tl::unexpected(set.error());
  if (!options.is_object())
    return failure(Errc::invalid_argument, "the options of a query must be a JSON object");
  for (auto each = options.begin(); each != options.end(); ++each) {
    const std::string& name = each.key();
    if (name != "name" && name != "keyspace" && name != "caller")
      return failure(Errc::invalid_argument, "there is no option `" + name + "`: docs/c.md lists all");
    if (!each->is_string())
      return failure(Errc::invalid_argument, "the option `" + name + "` must be a string");
    // An empty name of a keyspace must fail, rather than give the query all keyspaces.
    (name == "name"     ? query.name
     : name == "caller" ? query.caller
                        : query.keyspace.emplace()) = each->get<std::string>();
  }
  return query;
}

inline std::string live_json(const RowChanges& changes) {
  if (changes.error)
    return dump_json({{"error", name(changes.error->code)}, {"detail", changes.error->detail}});
  if (changes.is_first) return query_json::RowsWriter(*changes.result).next_part();
  return query_json::changes_text(changes).value_or("");
}

inline void add_query_calls(CallTable& table) {
  constexpr Parameter tables{"tables", Takes::tables};
  table.wait(
      {"tables_wait", "Waits until the tables are built.", {tables}},
      [](const Call& call) { return call.tables().wait_built(call.timeout()); },
      [](const Call& call, const Done& done) {
        return call.tables().wait_built_async(call.timeout(), done);
      });
  table.answer(
      {"tables_warnings", "Names each table and column that has had no value.", {tables}, "[string]"},
      [](const Call& call) { return dump_json(Json(call.tables().warnings())); });
  table.watch({"query_watch",
               "Reports the result of a query, and then each change of it.",
               {tables,
                {"sql", Takes::text, R"("")"},
                {"parameters", Takes::json, "[]"},
                {"options", Takes::json, "{}"}},
               "object"},
              [](const Call& call, const Emit& emit) {
                return query_of(call.text("sql"), call.json("parameters"), call.json("options"))
                    .and_then([&](const Query& query) {
                      return call.tables().watch(
                          query, [emit](const RowChanges& changes) { emit(live_json(changes)); });
                    });
              });
}

}  // namespace syncline::calls
