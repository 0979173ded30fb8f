#include "service/router/router.h"

#include <absl/strings/str_split.h>

#include <algorithm>
#include <array>

#include "net/grants/paused_roles.h"
#include "service/access/dev_login.h"
#include "service/access/user_view.h"
#include "service/api/call.h"
#include "service/api/writes.h"
#include "service/attachments/file_routes.h"
#include "service/dashboard/files.h"
#include "service/edits/edit_routes.h"
#include "service/grants/grant_routes.h"
#include "service/reports/reports.h"
#include "service/restore/restore_report.h"
#include "service/status/wording.h"
#include "store/core/access/interruption.h"
#include "sync/grants/peer_roles.h"

namespace syncline::service {
namespace {

// What a caller needs. Without tokens, each caller that the gate lets in has all rights up to `write`.
enum class Needs {
  nothing,
  name,   // Any access. The handler leaves out what the caller may not read.
  read,   // In the keyspace that the query names.
  write,  // In the keyspace that the query names.
  operating,
  local_socket,
};

// How a handler waits, which decides about its thread. With `for_parts`, an HttpUpload is the handler.
enum class Waits { never, for_lock, for_commit, for_disk, for_long, for_key, for_query, for_file, for_parts };

// Larger writes go to the few workers for the disk, because their parsed bodies take much memory.
constexpr std::size_t small_write_bytes = 16 * 1'024;

struct Route {
  std::string_view method, path;
  Needs needs;
  Waits waits;
  Response (*handle)(Call&);
  const char* parameters = "";          // Others are refused, so that a mistyped `once` doesn't go unnoticed.
  Operations (*plan)(Call&) = nullptr;  // A write has this instead of `handle`.
};

constexpr Route write_route(std::string_view method, std::string_view path, Operations (*plan)(Call&),
                            const char* parameters) {
  return {method, path, Needs::write, Waits::for_disk, nullptr, parameters, plan};
}

Response get_page(Call&) {
  return {.body = std::string(dashboard_file("index.html")), .type = "text/html; charset=utf-8"};
}
Response get_style(Call&) {
  return {.body = std::string(dashboard_file("dashboard.css")), .type = "text/css"};
}
Response get_script(Call& call) {
  return {.body = std::string(dashboard_file(call.request.path.substr(1))), .type = "text/javascript"};
}
Response get_live(Call&) { return json_response({{"live", true}}); }
Response get_ready(Call& call) {
  // Anybody may ask, so the answer has no detail, which could name a file.
  if (const auto ready = call.daemon.check_ready(); !ready)
    throw Refusal(503, name(ready.error().code), "the daemon isn't ready: syncline doctor says why");
  return json_response({{"ready", true}});
}
Response get_dev_token(Call& call) {
  const std::string user = call.required("user");
  if (!is_user_id(user)) throw invalid(fmt::format("user must be {}", user_id_rule));
  return json_response({{"token", dev_token_of(user)}});
}

constexpr const char* of_key_writes = "keyspace key once confirm timeout";
constexpr Route routes[] = {
    {"GET", "/v1/documents", Needs::read, Waits::for_disk, get_documents,
     "keyspace key pointer conflicts spans prefix after limit fresh"},
    write_route("PUT", "/v1/documents", write_document,
                "keyspace key pointer base identified_by whole ttl once confirm timeout"),
    write_route("PATCH", "/v1/documents", write_document,
                "keyspace key pointer existing identified_by whole ttl once confirm timeout"),
    write_route("DELETE", "/v1/documents", write_document, "keyspace key pointer once confirm timeout"),
    {"GET", "/v1/data", Needs::read, Waits::for_disk, get_data,
     "keyspace key prefix after limit types writes spans items formats fresh force"},
    write_route("PUT", "/v1/data", write_key, of_key_writes),
    write_route("PATCH", "/v1/data", write_key, of_key_writes),
    write_route("DELETE", "/v1/data", write_key, of_key_writes),
    write_route("POST", "/v1/update", post_update, "keyspace once confirm timeout seed"),
    {"POST", "/v1/changes", Needs::read, Waits::for_disk, post_changes, "keyspace prefix force"},
    {"GET", "/v1/may-write", Needs::name, Waits::for_lock, get_may_write, "keyspace key"},
    {"POST", "/v1/rules/check", Needs::operating, Waits::for_disk, post_rules_check, "keyspace after"},
    {"GET", "/v1/edits", Needs::read, Waits::for_disk, get_edits, "keyspace"},
    {"GET", "/v1/verdict", Needs::read, Waits::for_key, get_verdict, "keyspace version timeout"},
    {"GET", "/v1/rejections", Needs::read, Waits::for_disk, get_rejections, "keyspace"},
    {"DELETE", "/v1/rejections", Needs::write, Waits::for_disk, delete_rejection, "keyspace id"},
    {"GET", "/v1/events", Needs::read, Waits::never, get_events, "keyspace prefix from edits"},
    {"POST", "/v1/query", Needs::name, Waits::for_query, post_query, "tables keyspace live explain lines"},
    {"GET", "/v1/tables", Needs::name, Waits::never, get_tables},
    {"POST", "/v1/files", Needs::write, Waits::for_parts, nullptr, "keyspace type"},
    {"GET", "/v1/files", Needs::read, Waits::for_file, get_files,
     "keyspace file timeout status fetch after limit"},
    {"POST", "/v1/files/copy", Needs::write, Waits::for_file, post_copy_file, "keyspace file from"},
    {"POST", "/v1/files/pin", Needs::operating, Waits::for_file, change_pin, "keyspace file"},
    {"DELETE", "/v1/files/pin", Needs::operating, Waits::for_file, change_pin, "keyspace file"},
    {"POST", "/v1/files/evict", Needs::operating, Waits::for_file, post_evict, "keyspace file"},
    {"POST", "/v1/files/pause-deletion", Needs::local_socket, Waits::for_long, post_deletion_pause},
    {"POST", "/v1/hold", Needs::write, Waits::for_key, post_hold, "keyspace key value ttl timeout lease"},
    {"DELETE", "/v1/hold", Needs::write, Waits::for_long, delete_hold, "keyspace key lease"},
    {"POST", "/v1/actor", Needs::write, Waits::for_disk, post_actor, "keyspace"},
    {"GET", "/v1/rights", Needs::read, Waits::for_disk, get_rights, "keyspace key path"},
    {"POST", "/v1/rights", Needs::write, Waits::for_long, post_rights, "keyspace key path amount timeout"},
    {"POST", "/v1/take-over", Needs::operating, Waits::for_long, post_take_over, "keyspace key path lost"},
    {"GET", "/v1/peer", Needs::nothing, Waits::never, get_peer},  // The token comes over the WebSocket.
    {"GET", "/v1/dev/token", Needs::nothing, Waits::never, get_dev_token, "user"},
    {"GET", "/v1/status", Needs::name, Waits::for_disk, get_status, "prefix brief mark strict"},
    {"GET", "/v1/keyspaces", Needs::name, Waits::for_disk, get_keyspaces,
     "prefix contains after offset limit trouble_first offered"},
    {"GET", "/v1/peers", Needs::name, Waits::for_disk, get_peers, "keyspace prefix contains offset limit"},
    {"GET", "/v1/nodes", Needs::name, Waits::for_disk, get_nodes},
    {"PUT", "/v1/tags", Needs::operating, Waits::for_disk, put_tags},
    {"GET", "/v1/notices", Needs::name, Waits::for_disk, get_notices, "limit"},
    {"GET", "/v1/members", Needs::name, Waits::for_disk, get_members},
    {"GET", "/metrics", Needs::name, Waits::for_disk, get_metrics},
    {"POST", "/v1/members", Needs::operating, Waits::for_disk, post_members, "add label remove"},
    {"POST", "/v1/voters", Needs::operating, Waits::for_long, post_voters, "keyspace found set timeout"},
    {"POST", "/v1/rejoin", Needs::operating, Waits::for_disk, post_rejoin, "keyspace"},
    {"POST", "/v1/fetch", Needs::operating, Waits::for_long, post_fetch, "keyspace"},
    {"POST", "/v1/drop", Needs::operating, Waits::for_long, post_drop,
     "keyspace prefix dry_run really last_copy"},
    {"POST", "/v1/erase-by", Needs::operating, Waits::for_long, post_erase_by,
     "name keyspace prefix dry_run really"},
    {"POST", "/v1/start-over", Needs::operating, Waits::for_long, post_start_over,
     "keyspace dry_run really force"},
    {"GET", "/v1/delivery", Needs::name, Waits::for_disk, get_delivery, "keyspace prefix"},
    {"POST", "/v1/load", Needs::operating, Waits::for_long, post_load, "keyspace timeout"},
    {"GET", "/v1/set-aside", Needs::name, Waits::for_disk, get_set_aside, "keyspace"},
    {"POST", "/v1/set-aside", Needs::operating, Waits::for_disk, post_set_aside,
     "id skip_forbidden even_if_uncertain"},
    {"DELETE", "/v1/set-aside", Needs::operating, Waits::for_disk, delete_set_aside, "id"},
    {"GET", "/v1/grants", Needs::name, Waits::for_disk, get_grants, "keyspace user"},
    {"PUT", "/v1/grants", Needs::name, Waits::for_long, change_grant, "keyspace user role timeout"},
    {"DELETE", "/v1/grants", Needs::name, Waits::for_long, change_grant, "keyspace user timeout"},
    {"POST", "/v1/grants/invite", Needs::name, Waits::for_long, post_invite, "keyspace role ttl timeout"},
    {"POST", "/v1/grants/accept", Needs::name, Waits::for_long, post_accept, "code timeout"},
    {"GET", "/v1/grants/invitations", Needs::name, Waits::for_long, get_invitations, "keyspace"},
    {"DELETE", "/v1/grants/invitations", Needs::name, Waits::for_long, delete_invitation,
     "keyspace id timeout"},
    {"DELETE", "/v1/grants/keyspace", Needs::name, Waits::for_long, delete_granted_keyspace,
     "keyspace timeout"},
    {"DELETE", "/v1/grants/user", Needs::name, Waits::for_long, delete_user, "user dry_run really timeout"},
    {"POST", "/v1/join", Needs::operating, Waits::never, change_address, "address"},
    {"DELETE", "/v1/join", Needs::operating, Waits::never, change_address, "address"},
    {"POST", "/v1/bootstrap", Needs::operating, Waits::for_long, post_bootstrap},
    {"POST", "/v1/adopt", Needs::operating, Waits::for_disk, post_adopt, "names keyspace"},
    {"GET", "/v1/restored", Needs::operating, Waits::for_long, get_restored},
    {"DELETE", "/v1/restored", Needs::operating, Waits::for_long, delete_restored},
    {"POST", "/v1/restored/roles", Needs::operating, Waits::for_long, post_confirm_roles, "timeout"},
    {"POST", "/v1/recover", Needs::operating, Waits::for_long, post_recover,
     "keyspace dry_run really timeout"},
    {"POST", "/v1/grants/recover", Needs::operating, Waits::for_long, post_recover_grants,
     "dry_run really timeout"},
    {"POST", "/v1/hand-over", Needs::operating, Waits::for_long, post_hand_over, "prefix timeout"},
    {"POST", "/v1/leave", Needs::operating, Waits::for_long, post_leave, "timeout force"},
    {"GET", "/v1/last-copies", Needs::operating, Waits::for_long, get_last_copies, "timeout"},
    {"POST", "/v1/reload", Needs::operating, Waits::for_disk, post_reload, "dry_run"},
    {"POST", "/v1/give-up", Needs::operating, Waits::for_long, post_give_up,
     "keyspace commits dry_run really"},
    {"POST", "/v1/scrub", Needs::operating, Waits::for_long, post_scrub},
    {"POST", "/v1/backup", Needs::local_socket, Waits::for_long, post_backup, "force without_files"},
    {"POST", "/v1/purge", Needs::operating, Waits::for_long, post_purge},
    {"POST", "/v1/convert", Needs::operating, Waits::for_long, post_convert, "format"},
    {"GET", "/livez", Needs::nothing, Waits::never, get_live},
    {"GET", "/readyz", Needs::nothing, Waits::for_lock, get_ready},
    {"GET", "/", Needs::nothing, Waits::never, get_page},
    {"GET", "/dashboard.css", Needs::nothing, Waits::never, get_style},
    {"GET", "/dashboard.js", Needs::nothing, Waits::never, get_script},
    {"GET", "/charts.js", Needs::nothing, Waits::never, get_script},
    {"GET", "/cluster_view.js", Needs::nothing, Waits::never, get_script},
    {"GET", "/daemon.js", Needs::nothing, Waits::never, get_script},
    {"GET", "/data_view.js", Needs::nothing, Waits::never, get_script},
    {"GET", "/document_editor.js", Needs::nothing, Waits::never, get_script},
    {"GET", "/document_tree.js", Needs::nothing, Waits::never, get_script},
    {"GET", "/files_view.js", Needs::nothing, Waits::never, get_script},
    {"GET", "/grants_view.js", Needs::nothing, Waits::never, get_script},
    {"GET", "/page.js", Needs::nothing, Waits::never, get_script},
    {"GET", "/paged_table.js", Needs::nothing, Waits::never, get_script},
    {"GET", "/record_table.js", Needs::nothing, Waits::never, get_script},
    {"GET", "/query_view.js", Needs::nothing, Waits::never, get_script},
};

std::string methods_of(std::string_view path) {
  std::string methods;
  for (const Route& each : routes)
    if (each.path == path) append_item(methods, each.method);
  return methods;
}

// A flag counts by its presence, so a value that seems to turn it off is an error.
void check_flag(std::string_view parameter, std::string_view value) {
  constexpr std::string_view flags[] = {"brief",   "commits", "conflicts",     "dry_run", "edits", "existing",
                                        "explain", "fetch",   "formats",       "found",   "lines", "live",
                                        "offered", "status",  "trouble_first", "types",   "writes"};
  if (parameter == "edits" && value == "all") return;
  if (!value.empty() && value != "1" && value != "true" && std::ranges::count(flags, parameter) > 0)
    throw invalid(fmt::format("the parameter {} takes no value: leave it out to turn it off", parameter));
}

// Refuses the conditions that the route wouldn't check. A read may ignore If-None-Match, because its whole
// answer is never wrong.
void check_preconditions(const Route& route, const Request& request) {
  const bool is_download = route.handle == get_files && request.query.contains("file") &&
                           !request.query.contains("status") && !request.query.contains("fetch");
  const bool has_tags = is_download || route.path == "/v1/documents" || route.path == "/v1/data";
  const auto has = [&](std::string_view header) { return request.headers.contains(header); };
  if (has("if-unmodified-since") && !has("if-match"))
    throw invalid("no answer has a date for If-Unmodified-Since: use If-Match with an ETag");
  if (has_tags || !(has("if-match") || (has("if-none-match") && route.method != "GET"))) return;
  throw invalid(fmt::format("{} can't check {}: {}", route.path,
                            has("if-match") ? "If-Match" : "If-None-Match",
                            route.plan == post_update ? R"(add an operation like {"expect":KEY,"tag":ETAG})"
                                                      : "leave that header out"));
}

const Route& route_of(const Request& request) {
  const auto* const found = std::find_if(std::begin(routes), std::end(routes), [&](const Route& each) {
    return each.path == request.path && each.method == request.method;
  });
  if (found == std::end(routes)) {
    const std::string methods = methods_of(request.path);
    if (methods.empty()) throw not_found("resource " + request.path);
    throw Refusal(405, "invalid_argument", request.path + " only takes " + methods);
  }
  const auto known = absl::StrSplit(found->parameters, ' ');
  for (const auto& [parameter, value] : request.query) {
    if (std::find(known.begin(), known.end(), parameter) == known.end())
      throw invalid(
          fmt::format("there is no parameter \"{}\"; this request takes: {}", parameter, found->parameters));
    check_flag(parameter, value);
  }
  check_preconditions(*found, request);
  return *found;
}

// Returns the caller, or throws a Refusal if the caller lacks the right.
Caller authorise(const Gate& gate, const Request& request, Needs needs) {
  if (needs == Needs::nothing) return {};
  Caller caller = gate.identify(request);
  if (needs == Needs::local_socket && !request.is_local)
    throw Refusal(Errc::denied, "only the local socket takes this request");
  if (needs == Needs::operating && !caller.is_operator)
    throw Refusal(Errc::denied,
                  "this request needs the local socket, or a token with carry in syncline.members");
  const std::string keyspace = request.parameter("keyspace").value_or("");
  if (needs == Needs::operating && !keyspace.empty() && caller.is_shut_out_of(keyspace))
    throw Refusal(Errc::denied,
                  fmt::format("the policy shuts '{}' out of \"{}\"", caller.proof.name, keyspace));
  if (needs != Needs::read && needs != Needs::write) return caller;
  if (keyspace.empty() || keyspace.size() > 255)
    throw invalid("the query needs the parameter keyspace, with 1 to 255 bytes");
  if (is_reserved(keyspace))
    throw invalid("keyspaces that begin with syncline. or votes/ are reserved: choose another name");
  const Access access = needs == Needs::read ? Access::read : Access::write;
  if (caller.may(access, keyspace)) return caller;
  if (const auto& roles = caller.proof.rules.roles(); roles && !caller.is_shut_out_of(keyspace)) {
    if (roles->is_undecided(keyspace))
      throw Refusal(Errc::no_peer, roles->is_behind()
                                       ? "this hub hasn't caught up with the grants yet: try again"
                                       : granting::paused_role_text);
    if (!roles->user().empty())
      throw Refusal(Errc::denied, fmt::format("neither a role nor the policy lets '{}' {} \"{}\"",
                                              caller.proof.name, to_string(access), keyspace));
  }
  throw Refusal(Errc::denied, fmt::format("the policy doesn't let '{}' {} \"{}\"", caller.proof.name,
                                          to_string(access), keyspace));
}

Waits waits_of(const Route& route, const Call& call) {
  if (route.handle == get_grants && !call.daemon.options.node.attach.empty()) return Waits::for_long;
  if (route.handle == post_hold) return call.has("lease") ? Waits::never : route.waits;
  if (route.handle == get_files && (call.has("status") || !call.has("file"))) return Waits::for_disk;
  if (route.handle == get_files && call.has("timeout")) return Waits::for_long;
  const bool asks_voters = route.needs == Needs::write && is_agreed(call.required("keyspace"));
  if (asks_voters || call.has("confirm") || call.has("fresh") || call.has("offered")) return Waits::for_long;
  if (route.plan != nullptr)
    return call.request.body.size() <= small_write_bytes && !call.has("seed") ? Waits::for_commit
                                                                              : route.waits;
  if (route.handle != get_data || !call.has("key") || call.has("writes")) return route.waits;
  // Reading one key is faster than handing it to another thread. But while a worker may hold the replica's
  // lock, the read could hold up the server's thread, and with it all other requests.
  const Daemon& daemon = call.daemon;
  const bool is_alone =
      daemon.small_writes.is_idle() && daemon.disk_workers.is_idle() && daemon.waiting_workers.is_idle();
  return is_alone ? Waits::never : Waits::for_lock;
}

Workers& workers_for(Daemon& daemon, Waits waits) {
  if (waits == Waits::for_lock) return daemon.read_workers;
  if (waits == Waits::for_disk) return daemon.disk_workers;
  if (waits == Waits::for_file) return daemon.file_workers;
  return waits == Waits::for_key ? daemon.key_workers : daemon.waiting_workers;
}

bool run_in_turn(const Call& call, std::function<void()> query) {
  const Request& request = call.request;
  std::string source = request.parameter("tables").value_or("") + request.parameter("keyspace").value_or("");
  return call.daemon.query_turns.run(call.caller.proof.name, std::move(source), std::move(query));
}

Response response_to(const Refusal& refusal, const Request& request) {
  Response response = json_response({{"error", refusal.error}, {"detail", for_operator(refusal.what())}});
  response.status = refusal.status;
  if (refusal.status == 401) response.headers.emplace_back("WWW-Authenticate", "Bearer");
  if (refusal.status == 405) response.headers.emplace_back("Allow", methods_of(request.path));
  if (refusal.status == 415)
    response.headers.emplace_back("Accept-Patch", fmt::format("{}, {}", merge_patch_type, json_patch_type));
  if (refusal.status == 429 || refusal.status == 503) response.headers.emplace_back("Retry-After", "1");
  return response;
}

// Adds the headers that tell browsers what pages may do with the response.
Response for_browsers(Response response, const Gate& gate, const Request& request) {
  auto& headers = response.headers;
  const bool is_file = request.path == "/v1/files";
  headers.emplace_back("Cache-Control", is_file ? "private, no-cache" : "no-store");
  if (is_file) headers.emplace_back("Vary", "Origin");
  // Any writer chooses a file's content, and the dashboard keeps its token in this origin.
  if (is_file) headers.emplace_back("Content-Security-Policy", "sandbox");
  headers.emplace_back("X-Content-Type-Options", "nosniff");
  if (request.path == "/")
    headers.emplace_back("Content-Security-Policy",
                         "default-src 'self'; img-src data:; frame-ancestors 'none'");
  if (!gate.lists_origin(request.header("origin"))) return response;
  headers.emplace_back("Access-Control-Allow-Origin", request.header("origin"));
  headers.emplace_back(
      "Access-Control-Expose-Headers",
      is_file ? "ETag, Content-Range, Accept-Ranges, Content-Disposition, Retry-After" : "ETag");
  if (request.method != "OPTIONS") return response;
  headers.emplace_back("Access-Control-Allow-Methods", methods_of(request.path));
  headers.emplace_back("Access-Control-Allow-Headers", "Authorization, *");
  return response;
}

// Returns what to say instead of a timeout that a stop has brought forward.
Refusal cut_short(const Refusal& refusal, const Request& request) {
  if (request.method == "GET" || request.path == "/v1/query")
    return {Errc::closed, "this daemon is stopping: try again, or ask another one"};
  return {refusal.status, refusal.error,
          fmt::format("this daemon is stopping, so the wait has ended early: {}", refusal.what())};
}

// Returns the response of `handle`, or the one for what it throws.
Response guarded(const Call& call, absl::FunctionRef<Response()> handle) {
  const auto refuse = [&](const Refusal& refusal) {
    return response_to(call.caller.is_user() ? for_user(refusal) : refusal, call.request);
  };
  const auto is_stopping = [&] { return call.daemon.ends_waits.load(); };
  const Interruption interruption(is_stopping);
  Response response;
  try {
    response = handle();
  } catch (const Refusal& refusal) {
    const bool is_early = Interruption::has_come() || (refusal.status == 504 && is_stopping());
    response = refuse(is_early ? cut_short(refusal, call.request) : refusal);
  } catch (const Json::exception& error) {
    response = response_to(invalid(error.what()), call.request);
  } catch (const std::exception& error) {
    response = refuse({500, "unknown", error.what()});
  }
  return for_browsers(std::move(response), call.daemon.gate, call.request);
}

Response answer(const Route& route, Call& call) {
  return guarded(call, [&] {
    if (route.plan != nullptr) {
      CheckedWrite write(call, route.plan(call));
      return write.answer(write.run());
    }
    Response response = route.handle(call);
    // A read can wait for minutes, and then has data from after a revocation.
    if (call.has("fresh") && !call.daemon.gate.watch(call.caller)())
      throw Refusal(Errc::denied, "the token or its access has changed meanwhile: try again");
    return response;
  });
}

void write_small(const Route& route, const std::shared_ptr<std::pair<Call, Reply>>& job) {
  Daemon& daemon = job->first.daemon;
  try {
    const auto write = std::make_shared<CheckedWrite>(job->first, route.plan(job->first));
    const auto alone = [job, write] {
      job->second(guarded(job->first, [&] { return write->answer(write->run()); }));
    };
    // A daemon that stops waits only for note_answered(), so the request must be gone by then.
    auto finish = [&daemon, job = job, write = write](const Result<Version>& written) mutable {
      job->second(guarded(job->first, [&] { return write->answer(written); }));
      write.reset();
      job.reset();
      daemon.small_writes.note_answered();
    };
    if (!write->may_fetch()) {
      if (write->run_async(std::move(finish))) return;
      alone();
    } else if (!daemon.waiting_workers.run(alone)) {
      throw Refusal(Errc::limit, "too many requests are waiting: try again");
    }
  } catch (const std::exception&) {
    job->second(guarded(job->first, []() -> Response { throw; }));
  }
  daemon.small_writes.note_answered();
}

// Returns what a daemon that leaves or stops waits for, or throws a Refusal once it does so.
WriteGate::Ticket ticket_for(const Route& route, Daemon& daemon) {
  constexpr std::array harmless = {post_query,  post_rules_check, post_leave,         post_backup,
                                   post_reload, post_scrub,       post_deletion_pause};
  if (route.method == "GET" || std::ranges::count(harmless, route.handle) > 0) return nullptr;
  WriteGate::Ticket ticket = daemon.writes.admit();
  return route.waits == Waits::for_key ? nullptr : ticket;  // The voters keep a hold, which may take long.
}

// Returns whether a new hub would give a wrong answer without its cluster's data. A seed is the same
// everywhere, and a stream that resumes waits by itself.
bool needs_data(const Route& route, const Call& call) {
  if (route.handle == get_events) return !call.has("from") && call.request.header("last-event-id").empty();
  if (route.handle == post_query || route.handle == delete_user) return true;
  if (route.handle == post_voters) return call.has("found");  // The cluster may have that keyspace.
  return (route.needs == Needs::read || route.needs == Needs::write) && !call.has("seed") &&
         !call.has("force");
}

PartHandler upload_handler(Call call, WriteGate::Ticket ticket) {
  return [upload = std::make_shared<HttpUpload>(std::move(call)), ticket = std::move(ticket)](
             std::string part, bool is_last, const PartReply& reply) {
    auto take = [upload, ticket, part = std::move(part), is_last, reply] {
      bool wants_more = false;
      Response response = guarded(upload->call(), [&] {
        Daemon& daemon = upload->call().daemon;
        if (daemon.lacks_data)
          or_refuse(daemon.await_data(daemon.replica.now().monotonic + Daemon::data_patience));
        const std::optional<Response> last = upload->take(part, is_last);
        wants_more = !last;
        return last.value_or(Response());
      });
      reply(wants_more ? std::nullopt : std::optional(std::move(response)));
    };
    if (upload->call().daemon.file_workers.run(std::move(take))) return;
    reply(guarded(upload->call(), []() -> Response {
      throw Refusal(Errc::limit, "too many requests are waiting: try again");
    }));
  };
}

void dispatch(const Route& route, Call call, Reply reply) {
  try {
    if (WriteGate::Ticket ticket = ticket_for(route, call.daemon))
      reply = [ticket = std::move(ticket), reply = std::move(reply)](Response response) {
        reply(std::move(response));
      };
  } catch (const Refusal& refusal) {
    return reply(for_browsers(response_to(refusal, call.request), call.daemon.gate, call.request));
  }
  const Waits waits = waits_of(route, call);
  if (waits == Waits::never) return reply(answer(route, call));
  Daemon& daemon = call.daemon;
  const auto job = std::make_shared<std::pair<Call, Reply>>(std::move(call), std::move(reply));
  const auto alone = [&route, job] { job->second(answer(route, job->first)); };
  if (waits == Waits::for_commit  ? daemon.small_writes.run([&route, job] { write_small(route, job); })
      : waits == Waits::for_query ? run_in_turn(job->first, alone)
                                  : workers_for(daemon, waits).run(alone))
    return;
  const Request& request = job->first.request;
  job->second(for_browsers(response_to({Errc::limit, "too many requests are waiting: try again"}, request),
                           daemon.gate, request));
}

// Like dispatch(), but first waits some seconds for the first sync.
void dispatch_with_data(const Route& route, Call call, Reply reply) {
  Daemon& daemon = call.daemon;
  const auto job = std::make_shared<std::pair<Call, Reply>>(std::move(call), std::move(reply));
  const auto go_on = [&route, job](std::chrono::milliseconds deadline) {
    bool has_data = false;
    Response refusal = guarded(job->first, [&] {
      or_refuse(job->first.daemon.await_data(deadline));
      has_data = true;
      return Response();
    });
    has_data ? dispatch(route, std::move(job->first), std::move(job->second))
             : job->second(std::move(refusal));
  };
  const auto now = daemon.replica.now().monotonic;
  if (!daemon.early_workers.run([go_on, now] { go_on(now + Daemon::data_patience); })) go_on(now);
}

}  // namespace

HeaderVerdict route(Daemon& daemon, const Request& request) {
  try {
    // A page can't see why a WebSocket didn't open, so get_peer() refuses it by a close code.
    if (request.path != "/v1/peer" || !daemon.gate.takes_logins()) daemon.gate.check_origin(request);
    if (request.path.starts_with("/v1/dev/") && !daemon.options.dev)
      throw not_found("resource " + request.path + " without --dev");
    if (request.method == "OPTIONS") return for_browsers({}, daemon.gate, request);
    const Route& found = route_of(request);
    Caller caller = authorise(daemon.gate, request, found.needs);
    if (found.needs != Needs::write && found.handle != post_query && found.handle != post_rules_check &&
        found.handle != post_changes && found.handle != post_accept && found.handle != put_tags &&
        request.has_body)
      throw invalid("this request takes no body: put its parameters into the query");
    if (request.method == "DELETE" && request.has_body)
      throw invalid("a DELETE takes no body: put its parameters into the query");
    if (found.waits == Waits::for_parts)
      return upload_handler({daemon, std::move(caller), request}, ticket_for(found, daemon));
    return BodyHandler([&daemon, &found, caller = std::move(caller)](Request whole, Reply reply) {
      Call call{daemon, caller, std::move(whole)};
      const bool waits = daemon.lacks_data && needs_data(found, call);
      (waits ? dispatch_with_data : dispatch)(found, std::move(call), std::move(reply));
    });
  } catch (const Refusal& refusal) {
    return for_browsers(response_to(refusal, request), daemon.gate, request);
  }
}

}  // namespace syncline::service
