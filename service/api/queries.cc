// Handles the requests for queries, and decides what a caller may ask.
#include <algorithm>

#include "net/names/users.h"
#include "service/api/call.h"
#include "service/queries/result_streams.h"
#include "service/queries/spooled_rows.h"
#include "service/queries/text_matches.h"

namespace syncline::service {
namespace {

constexpr std::size_t query_body_bytes_max = std::size_t{4} << 20;
constexpr std::size_t query_body_values_max = 100'000;
constexpr std::size_t keyspace_bytes_max = 255;
constexpr const char* query_example =
    R"({"sql":"SELECT key FROM keys WHERE type = ?","parameters":["text"]})";

std::string text_member(const Json& body, const char* member) {
  if (!body.contains(member)) return {};
  if (!body[member].is_string()) throw invalid(fmt::format("\"{}\" must be a string", member));
  return body[member];
}

Json query_body_of(const Request& request) {
  if (request.body.size() > query_body_bytes_max)
    throw Refusal(Errc::too_large, "a query with its parameters may have 4 MiB: send fewer values");
  const std::size_t first = request.body.find_first_not_of(" \t\r\n\xef\xbb\xbf");
  if (first == std::string::npos || request.body[first] != '{')
    throw invalid(fmt::format("the body must be a JSON object like {}", query_example));
  return parse_json(request.body, query_body_values_max);
}

Query query_in(const Json& body) {
  for (const auto& member : body.items()) {
    if (member.key() != "sql" && member.key() != "name" && member.key() != "parameters" &&
        member.key() != "texts")
      throw invalid(
          fmt::format("there is no member \"{}\"; a query has sql or name, and parameters", member.key()));
  }
  Query query{.sql = text_member(body, "sql"), .name = text_member(body, "name")};
  if (query.sql.empty() == query.name.empty())
    throw invalid(fmt::format("a query needs either sql or name, like {}", query_example));
  if (body.contains("parameters")) or_refuse(query_json::set_parameters(body["parameters"], query));
  if (body.contains("texts") && !body["texts"].is_structured())
    throw invalid("\"texts\" must be an array or an object, like the parameters");
  return query;
}

// Call it after the checks of access, because a named query loses its name.
void match_texts(const Tables& tables, const Json& texts, Query& query) {
  const auto& named = tables.declaration().queries();
  if (const auto found = named.find(query.name); found != named.end()) {
    query.sql = found->second;
    query.name.clear();
  }
  query.sql = with_text_matches(query.sql, query, texts);
}

void check_may_read(const Caller& caller, const std::string& keyspace) {
  if (keyspace.empty() || keyspace.size() > keyspace_bytes_max)
    throw invalid("a keyspace's name has 1 to 255 bytes");
  if (keyspace.starts_with("syncline.") || has_votes(keyspace))
    throw invalid("keyspaces that begin with syncline. or votes/ are reserved: choose another name");
  if (!caller.may(Access::read, keyspace))
    throw Refusal(Errc::denied,
                  fmt::format("the policy doesn't let '{}' read \"{}\"", caller.proof.name, keyspace));
}

// Anyone may be able to sign up as a user, and the time limit can't stop a single slow function of SQL.
void check_may_send_sql(const Call& call) {
  if (call.daemon.options.sql_for_users || !call.caller.proof.name.starts_with(user_prefix)) return;
  throw Refusal(Errc::denied, "users may only run named queries, unless the daemon has --sql-for-users");
}

// Keyspaces that don't exist yet count, too. Otherwise the answer would tell whether one exists.
bool may_read_all(const Caller& caller, const Declaration& declaration) {
  const auto& names = declaration.keyspaces();
  const auto& prefixes = declaration.keyspace_prefixes();
  return std::all_of(names.begin(), names.end(),
                     [&](const auto& each) { return caller.may(Access::read, each); }) &&
         std::all_of(prefixes.begin(), prefixes.end(), [&](const auto& each) {
           return caller.proof.rules.allows_all_under(each, Access::read);
         });
}

// Lets a caller with a part of the rights run only a named query, and only for one keyspace.
void restrict_to_named(const Call& call, Tables& tables, Query& query) {
  const auto given = query.named.find("keyspace");
  if (!query.keyspace && given != query.named.end() && given->second.text() != nullptr) {
    query.keyspace = *given->second.text();
    query.named.erase(given);
  }
  if (query.keyspace && tables.declaration().queries().contains(query.name)) {
    const QueryShape shape = or_refuse(tables.describe({.name = query.name}));
    if (std::count(shape.parameters.begin(), shape.parameters.end(), "keyspace") > 0) return;
  }
  throw Refusal(Errc::denied,
                fmt::format("the policy doesn't let '{}' read all keyspaces of the tables \"{}\": "
                            "run a named query that has :keyspace, and give the keyspace",
                            call.caller.proof.name, call.required("tables")));
}

TableCatalog::Handle declared_tables(const Call& call, TableCatalog::Handle tables, Query& query) {
  const Declaration& declaration = tables->value().declaration();
  query.keyspace = call.request.parameter("keyspace");
  if (!may_read_all(call.caller, declaration)) restrict_to_named(call, tables->value(), query);
  if (!query.keyspace) return tables;
  check_may_read(call.caller, *query.keyspace);
  if (!declaration.covers(*query.keyspace))
    throw invalid(fmt::format("the tables \"{}\" don't cover the keyspace \"{}\"", call.required("tables"),
                              *query.keyspace));
  return tables;
}

// Returns the tables that the request names, if the caller may run the query there. May narrow the query.
TableCatalog::Handle tables_for(const Call& call, Query& query) {
  TableCatalog& catalog = call.daemon.catalog;
  const auto name = call.request.parameter("tables");
  if (!name && !call.has("keyspace")) throw invalid("the query needs the parameter tables or keyspace");
  if (name && catalog.declared().contains(*name))
    return declared_tables(call, catalog.declared().at(*name), query);
  if (name && (call.request.parameter("keyspace").value_or(*name) != *name || !query.name.empty()))
    throw not_found("declaration of tables \"" + *name + "\": see syncline serve --tables");
  if (!query.name.empty()) throw invalid("a named query needs the parameter tables");
  const std::string keyspace = name ? *name : call.required("keyspace");
  check_may_read(call.caller, keyspace);
  // Like a reader of events, a live query may begin before the first write.
  if ((name || !call.has("live")) && !call.daemon.replica.find_keyspace(keyspace))
    throw not_found(fmt::format("keyspace {}\"{}\" here", name ? "or declaration of tables " : "", keyspace));
  return catalog.keys_of(keyspace);
}

template <class T>
T or_refuse_query(const Call& call, const Tables& tables, Result<T> result) {
  // The query may have waited, and even an error can show data from after a revocation.
  if (!call.daemon.gate.watch(call.caller)()) throw access_has_changed();
  if (result) return or_refuse(std::move(result));
  if (result.error().detail.find("no such table") != std::string::npos) {
    std::string names;
    for (const DeclaredTable& table : tables.declaration().tables()) append_item(names, " " + table.name);
    result.error().detail += "; the tables here are:" + names;
  }
  throw refusal_of_query(result.error());
}

Response rows_response(const ResultReader& reader, Rows rows) {
  const std::size_t bytes = memory_of(rows);
  if (bytes <= RowsStream::part_bytes) return {.body = query_json::RowsWriter(rows).next_part() + "\n"};
  HeldRows held{std::make_shared<const Rows>(std::move(rows)),
                reader.allowances.take_bytes(reader.name, bytes)};
  return {.stream = std::make_shared<RowsStream>(std::move(held), reader.is_allowed, "", "\n")};
}

// Other queries wait meanwhile. So a caller with a token gets more time only if it is an operator.
Response lines_response(const Call& call, const ResultReader& reader, Tables& tables, const Query& query) {
  constexpr int time_factor = 60;
  if (call.caller.is_user())
    throw Refusal(Errc::denied, "users can't ask for lines: leave out this parameter");
  const ServiceOptions& options = call.daemon.options;
  const bool is_trusted = call.caller.is_operator || call.caller.proof.name.empty();
  const milliseconds longer = std::min(time_factor * options.query_time_max, Call::wait_max / 2);
  auto rows = std::make_shared<SpooledRows>(reader, options.folder, is_trusted ? longer : milliseconds(0));
  or_refuse_query(call, tables, tables.query_into(query, *rows));
  return {.type = "application/x-ndjson", .stream = std::move(rows)};
}

Json declaration_to_json(const Declaration& declaration) {
  Json tables = Json::object();
  for (const DeclaredTable& table : declaration.tables()) {
    Json& columns = tables[table.name] = {"keyspace", "key"};
    for (const DeclaredColumn& column : table.columns) columns.push_back(column.name);
  }
  return {{"tables", std::move(tables)}, {"queries", declaration.queries()}};
}

}  // namespace

Response post_query(Call& call) {
  if (call.has("live") && call.has("explain")) throw invalid("a query takes either live or explain");
  if (call.has("lines") && (call.has("live") || call.has("explain")))
    throw invalid("lines doesn't go with live or explain");
  const Json body = query_body_of(call.request);
  Query query = query_in(body);
  if (!query.sql.empty()) check_may_send_sql(call);
  const TableCatalog::Handle handle = tables_for(call, query);
  Tables& tables = handle->value();
  for (const std::string& each : tables.declaration().keyspaces()) call.caller.keyspaces.push_back(each);
  if (query.keyspace) call.caller.keyspaces.push_back(*query.keyspace);
  call.caller.only_reads = true;
  if (body.contains("texts")) match_texts(tables, body["texts"], query);
  if (call.has("explain"))
    return json_response({{"plan", or_refuse_query(call, tables, tables.explain(query))}});
  const ResultReader reader{call.daemon.query_allowances, call.caller.proof.name,
                            call.daemon.gate.watch(call.caller)};
  if (call.has("lines")) return lines_response(call, reader, tables, query);
  if (!call.has("live")) return rows_response(reader, or_refuse_query(call, tables, tables.query(query)));
  auto stream = std::make_shared<LiveStream>(reader);
  or_refuse_query(call, tables, stream->watch(handle, query));
  return event_response(std::move(stream));
}

Response get_tables(Call& call) {
  Json all = Json::object();
  for (const auto& [name, tables] : call.daemon.catalog.declared()) {
    const Declaration& declaration = tables->value().declaration();
    if (!may_read_all(call.caller, declaration)) continue;
    all[name] = declaration_to_json(declaration);
    if (const auto warnings = tables->value().warnings(); !warnings.empty()) all[name]["warnings"] = warnings;
  }
  return json_response({{"declarations", std::move(all)}});
}

}  // namespace syncline::service
