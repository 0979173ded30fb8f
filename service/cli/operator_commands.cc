// The commands by which operators look after a cluster.
#include <absl/strings/match.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <thread>

#include "service/api/call.h"
#include "service/attachments/file_words.h"
#include "service/cli/attachments/backup_files.h"
#include "service/cli/new_file.h"
#include "service/cli/output.h"
#include "store/disk/file/backup_reader.h"

namespace syncline::service {
namespace {

constexpr std::chrono::hours whole_store_patience{24};

// Lets a command follow `syncline serve &` in a script.
void await_daemon(const CommandLine& line) {
  constexpr std::chrono::milliseconds pause{100};
  for (std::chrono::milliseconds left{5'000}; left.count() > 0; left -= pause) {
    try {
      return void(Client(line).ask({Client::Method::get, "/livez"}));
    } catch (const Failure& failure) {
      if (!failure.is_unreachable()) return;
    }
    std::this_thread::sleep_for(pause);
  }
}

std::string damaged_keys_text(const Json& damage) {
  std::string text;
  for (const Json& place : damage.at("first"))
    text += fmt::format(
        "  {}{} in {}\n",
        place.contains("key") ? "at or after the key " + shown_json(place["key"]) : "unknown keys",
        place.contains("last") ? ", all documents up to " + shown_json(place["last"]) : "",
        shown_json(place.at("keyspace")));
  const std::size_t more = damage.at("count").get<std::size_t>() - damage.at("first").size();
  return more == 0 ? text : text + fmt::format("  and {} more\n", more);
}

// Returns the size of the new file. If the backup has damaged data, `damage` gets the daemon's JSON about
// that.
std::size_t write_backup(const CommandLine& line, std::string& damage) {
  const auto read_header = [&](std::string_view header) {
    if (absl::StartsWithIgnoreCase(std::string(header), "Syncline-Damage:"))
      damage = header.substr(header.find(':') + 1);
  };
  NewFile file(line.argument(0));
  std::size_t size = 0;
  const bool shows_progress = ::isatty(STDERR_FILENO) != 0;
  if (shows_progress) fmt::print(stderr, "The daemon copies its store...\n");
  const auto take = [&](std::string_view bytes) {
    file.write(bytes);
    size += bytes.size();
    if (shows_progress && size % 1'000'000 < bytes.size()) fmt::print(stderr, "{} MB\r", size / 1'000'000);
  };
  Client::Ask ask{.method = Client::Method::post,
                  .path = "/v1/backup",
                  .query = with_options({}, line, {"force"}),
                  .patience = whole_store_patience,
                  .header = read_header};
  try {
    Client(line).stream(ask, take);
  } catch (const Failure& failure) {
    // The daemon has files. One of 0.8, which an upgrade backs up first, would refuse the parameter.
    if (failure.error != name(Errc::aborted) || size > 0) throw;
    ask.query["without_files"] = "";
    Client(line).stream(ask, take);
  }
  file.finish();
  return size;
}

int scrub_backup(const CommandLine& line) {
  const CheckedBackup checked = or_refuse(check_backup(line.option("from-backup")));
  const FileHealth& health = checked.health;
  const DamagedData damage{health.quarantined, health.unsound};
  const bool lacks_data = !damage.empty() || health.damaged_pages > 0 || health.has_lost_commits;
  const bool is_whole = !lacks_data && !checked.is_cut_off && health.mended_pages + health.rebuilds == 0;
  const char* const verdict = is_whole             ? "no damage"
                              : checked.is_cut_off ? "the file is cut off, so use another copy"
                              : lacks_data         ? "there is damage, so keep your other backups"
                                                   : "there is damage, but a restore repairs it";
  Json answer{{"whole", is_whole}, {"bytes", checked.bytes}, {"format", checked.format}};
  std::string text =
      fmt::format("Checked {} kB in format {}: {}.\n", checked.bytes / 1000, checked.format, verdict);
  if (!damage.empty()) text += damaged_keys_text(answer["damage"] = damage_to_json(damage));
  show(line, answer, text);
  return is_whole ? done : answer_is_no;
}

// Without --timeout, the daemon waits as long as its data needs, but at most ten minutes.
Json ask_for_proof(const CommandLine& line, Client::Method method, const char* path) {
  Client::Ask ask{method, path, with_options({}, line, {"timeout", "force"})};
  if (!line.has("timeout")) ask.patience += std::chrono::minutes(10);
  return Client(line).ask(ask);
}

std::string last_copies_text(const Json& answer) {
  std::string text;
  for (const Json& each : answer.value("last_copies", Json::array()))
    text += fmt::format("{}: {}.\n  Remedy: {}.\n", printable(each.value("cause", "")),
                        printable(each.value("reason", "")), printable(each.value("remedy", "")));
  return text;
}

}  // namespace

int run_join(const CommandLine& line) {
  const Json answer =
      Client(line).ask({Client::Method::post, "/v1/join", {{"address", with_port(line.argument(0))}}});
  return show(line, answer, "The daemon dials this address now; syncline status shows how it goes.\n");
}

int run_bootstrap(const CommandLine& line) {
  await_daemon(line);
  const Json answer = Client(line).ask({Client::Method::post, "/v1/bootstrap"});
  return show(line, answer,
              answer.at("began") ? "This hub has begun the cluster.\n"
                                 : "This hub has a cluster already, so nothing has changed.\n");
}

int run_forget(const CommandLine& line) {
  Client client(line);
  const std::string address = with_port(line.argument(0));
  const Json peers = client.ask({Client::Method::get, "/v1/status"}).value("peers", Json::array());
  const Json answer = client.ask({Client::Method::remove, "/v1/join", {{"address", address}}});
  const auto peer =
      std::ranges::find_if(peers, [&](const Json& each) { return each.at("address") == address; });
  if (peer == peers.end()) {
    tell(fmt::format("note: syncline status lists no peer at {}, so check the address", printable(address)));
  } else if (peer->at("state") != "away") {
    tell(
        fmt::format("note: {} is still connected. Stop it now, because its loss is no longer reported. If it "
                    "stays connected, the hubs remember it again",
                    printable(address)));
  }
  return show(line, answer);
}

int run_leave(const CommandLine& line) {
  const Json answer = ask_for_proof(line, Client::Method::post, "/v1/leave");
  const std::string lost = last_copies_text(answer);
  return show(line, answer,
              lost.empty() ? "No data exists only here, so the daemon stops now.\n"
                           : lost + "The daemon stops now. Keep its data folder if you need this data.\n");
}

int run_last_copies(const CommandLine& line) {
  const Json answer = ask_for_proof(line, Client::Method::get, "/v1/last-copies");
  const std::string lost = last_copies_text(answer);
  show(line, answer, lost.empty() ? "No data exists only on this daemon.\n" : lost);
  return lost.empty() ? done : answer_is_no;
}

int run_members(const CommandLine& line) {
  Client::Ask ask{Client::Method::get, "/v1/members"};
  if (const std::string verb = line.argument(0); !verb.empty()) {
    if ((verb != "add" && verb != "remove") || line.argument(1).empty())
      throw invalid("members takes add ID or remove ID");
    ask = {Client::Method::post, "/v1/members", {{verb, line.argument(1)}, {"label", line.argument(2)}}};
  }
  const Json answer = Client(line).ask(ask);
  Table table = {{"MEMBER", "ANSWERED", "LABEL"}};
  for (const Json& member : answer.at("members")) {
    const char* const when = member.value("connected", true) ? "yes" : "earlier";
    table.push_back(
        {member.value("id", ""), member.at("answered") ? when : "never", member.value("label", "")});
  }
  return show(line, answer,
              table_text(table) + "The id of this store is " + answer.value("self", "") + ".\n");
}

int run_voters(const CommandLine& line) {
  Fields query = with_options({{"keyspace", line.argument(0)}}, line, {"found", "timeout"});
  for (std::size_t i = 1; i < line.arguments().size(); ++i) append_item(query["set"], line.argument(i));
  const Json answer = Client(line).ask({Client::Method::post, "/v1/voters", query});
  if (line.has("found") && answer.at("voters").empty())
    return show(line, answer, "The keyspace is founded. Its bridge keeps the order, so it has no voters.\n");
  std::string text = "VOTER\n";
  for (const Json& voter : answer.at("voters")) text += voter.get<std::string>() + "\n";
  return show(line, answer, text + "The voter id of this daemon is " + answer.value("self", "") + ".\n");
}

int run_rejoin(const CommandLine& line) {
  const Json answer =
      Client(line).ask({Client::Method::post, "/v1/rejoin", {{"keyspace", line.argument(0)}}});
  return show(line, answer,
              "The daemon gets the keyspace from its peers now. It gave up this data, and syncline set-aside "
              "keeps it unless a hub has all of it:\n" +
                  shown_json(answer.at("given_up")) + "\n");
}

int run_backup(const CommandLine& line) {
  if (line.has("files") && line.has("without-files")) throw invalid("pass either --files or --without-files");
  Json answer;
  std::string text;
  const auto copy_store = [&] {
    std::string damage;
    const bool is_partial = !line.has("force") && held_data_of(line) == "own";
    const std::size_t size = write_backup(line, damage);
    if (is_partial) {
      answer["data"] = "own";
      tell("warning: this backup has the daemon's own writes, but not yet its cluster's data");
    }
    answer["bytes"] = size;
    text = fmt::format("Wrote {} kB to {}.\n", size / 1000, printable(line.argument(0)));
    if (!damage.empty())
      text += "The backup has damaged data, so keep your older ones, and see syncline doctor:\n" +
              damaged_keys_text(answer["damage"] = parse_json(damage));
  };
  if (!line.has("files")) {
    copy_store();
    const std::uint64_t omitted = count_files_of_daemon(line);
    if (omitted > 0) answer["files_omitted"] = omitted;
    const bool lacks_files = omitted > 0 && !line.has("without-files");
    if (lacks_files)
      tell(
          fmt::format("this backup omits {}: add --files DIR, or --without-files", file_count_text(omitted)));
    show(line, answer, text);
    return lacks_files || answer.contains("damage") ? answer_is_no : done;
  }
  const BackedUpFiles files = back_up_with_files(line, copy_store);
  answer.update(
      {{"files_added", files.added}, {"files_present", files.present}, {"files_missing", files.missing}});
  text += fmt::format("Added {} to {}, which had {} already.\n", file_count_text(files.added),
                      printable(line.option("files")), files.present);
  if (files.missing > 0)
    text += fmt::format("The backup lacks {} that it refers to: see syncline doctor.\n",
                        file_count_text(files.missing));
  show(line, answer, text);
  return files.missing == 0 && !answer.contains("damage") ? done : answer_is_no;
}

int run_convert(const CommandLine& line) {
  if (::isatty(STDERR_FILENO) != 0)
    fmt::print(stderr, "The daemon converts its store, and serves meanwhile...\n");
  const Json answer = Client(line).ask(
      {Client::Method::post, "/v1/convert", {{"format", line.argument(0)}}, {}, whole_store_patience});
  return show(line, answer, fmt::format("The store has format {} now.\n", answer.value("format", 0)));
}

int run_purge(const CommandLine& line) {
  if (::isatty(STDERR_FILENO) != 0) fmt::print(stderr, "The daemon writes its whole store anew...\n");
  const Json answer = Client(line).ask(
      {.method = Client::Method::post, .path = "/v1/purge", .patience = whole_store_patience});
  const auto files_kept = answer.value("files_kept", std::uint64_t{0});
  if (answer.contains("files_deleted") && !line.has("json"))
    fmt::print("Deleted {} without a reference.\n", file_count_text(answer["files_deleted"]));
  if (files_kept > 0 && !line.has("json"))
    fmt::print(
        "Kept {} without a reference: purge again in an hour, while no backup, sync or restore runs.\n",
        file_count_text(files_kept));
  if (answer.contains("hidden_kept")) {
    show(line, answer,
         fmt::format("Purged this store, except for {} edits inside erased or overwritten data, where it "
                     "can't write: purge a hub, let this daemon sync, and purge again.\n",
                     answer["hidden_kept"].dump()));
    return answer_is_no;
  }
  const auto kept = answer.at("changes_kept").get<std::uint64_t>();
  show(line, answer,
       kept == 0
           ? "Purged this store. Peers and older backups keep their own copies.\n"
           : fmt::format("Purged this store, except for {} changes that wait for a hub: connect it, and "
                         "purge again.\n",
                         kept));
  return kept + files_kept == 0 ? done : answer_is_no;
}

int run_scrub(const CommandLine& line) {
  if (line.has("from-backup")) return scrub_backup(line);
  if (::isatty(STDERR_FILENO) != 0) fmt::print(stderr, "The daemon reads its whole store...\n");
  const Json health = Client(line).ask(
      {.method = Client::Method::post, .path = "/v1/scrub", .patience = whole_store_patience});
  const bool is_sound = health.at("damaged_pages") == 0 && health.at("quarantined") == 0 &&
                        health.value("unsound", 0) == 0 && !health.value("lost_commits", false) &&
                        health.value("files_damaged", 0) == 0 &&
                        health.value("files_missing", 0) == health.value("files_awaited", 0);
  show(line, health,
       fmt::format("Checked {} kB{}: {}.\n", health.at("bytes").get<std::uint64_t>() / 1000,
                   health.contains("files") ? " and the attached files" : "",
                   is_sound ? "no damage" : "there is damage, see syncline doctor") +
           (health.contains("damage") ? damaged_keys_text(health["damage"]) : ""));
  return is_sound ? done : answer_is_no;
}

int run_adopt(const CommandLine& line) {
  const Json answer = Client(line).ask(
      {Client::Method::post, "/v1/adopt", {{"names", line.argument(0)}, {"keyspace", line.argument(1)}}});
  return show(line, answer,
              "For an hour, each of these devices may send all its data, once. The daemon logs each one.\n"
              "A device that may only read sends nothing: give it write access first.\n");
}

int run_hand_over(const CommandLine& line) {
  const Json answer = Client(line).ask({Client::Method::post, "/v1/hand-over",
                                        with_options({{"prefix", line.argument(0)}}, line, {"timeout"})});
  const auto dropped = answer.at("dropped").get<std::size_t>();
  return show(line, answer,
              fmt::format("Handed over and dropped {} keyspace{}.\n", dropped, dropped == 1 ? "" : "s"));
}

int run_reload(const CommandLine& line) {
  Client::Ask ask{Client::Method::post, "/v1/reload"};
  if (line.has("dry-run")) ask.query["dry_run"];
  const Json answer = Client(line).ask(ask);
  for (const Json& each : answer.value("warnings", Json::array()))
    tell("warning: " + each.get<std::string>());
  if (!line.has("dry-run")) return show(line, answer);
  show(line, answer,
       answer.contains("warnings") ? "Nothing has changed.\n"
                                   : "The rules contain every role that users have.\n");
  return answer.contains("warnings") ? answer_is_no : done;
}

}  // namespace syncline::service
