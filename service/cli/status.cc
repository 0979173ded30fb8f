// The commands that say how a daemon is.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <random>
#include <thread>

#include "service/attachments/file_words.h"
#include "service/cli/output.h"

namespace syncline::service {
namespace {

// Returns the cells from PEER to LINK.
std::vector<std::string> peer_cells(const Json& peer, const Json& standing) {
  const std::string state = standing.at("state");
  const auto lacks = standing.value("lacks", std::uint64_t{0});
  const auto queued = peer.value("queued_bytes", std::uint64_t{0});
  const std::string error = peer.at("last_error");
  std::string link =
      peer.value("role", "") + (queued == 0 ? "" : fmt::format(", {} kB queued", (queued + 999) / 1000));
  if (peer.contains("stalled") && state != "equal") link += ", stalled";
  if (state == "away") link = error.empty() ? "dialling" : "last error: " + error;
  return {peer.value("peer", ""), state,
          lacks == 0
              ? "-"
              : fmt::format("{}{} change{}", state == "away" ? "up to " : "", lacks, lacks == 1 ? "" : "s"),
          standing.contains("since_ms")
              ? duration_text(milliseconds(standing["since_ms"].get<std::int64_t>()))
              : "-",
          link};
}

std::string copies_text(const Json& status) {
  Table table = {{"KEYSPACE", "KEYS", "DIGEST", "PEER", "STATE", "LACKS", "SINCE", "LINK"}};
  constexpr std::size_t away_listed_max = 5;
  std::size_t away = 0;
  std::vector<Json> peers;
  for (const Json& peer : status.at("peers"))
    if (peer.value("state", "") != "away" || ++away <= away_listed_max) peers.push_back(peer);
  const auto add_rows = [&](std::vector<std::string> first, std::optional<std::size_t> keyspace) {
    if (status.at("peers").empty()) table.push_back(first);
    for (const Json& peer : peers) {
      auto& row = table.emplace_back(std::exchange(first, {"", "", ""}));
      for (std::string& cell : peer_cells(peer, keyspace ? peer.at("keyspaces").at(*keyspace) : peer))
        row.push_back(std::move(cell));
    }
  };
  const Json& keyspaces = status.at("keyspaces");
  for (std::size_t i = 0; i < keyspaces.size(); ++i) {
    const Json& each = keyspaces[i];
    add_rows({each.value("name", ""), each.at("keys").dump() + (each.at("more_keys") ? "+" : ""),
              each.value("digest", "").substr(0, 8)},
             i);
  }
  if (keyspaces.empty()) add_rows({"(none)", "-", "-"}, std::nullopt);
  std::string text = table_text(table);
  if (away > away_listed_max)
    text += fmt::format("These are {} of {} hubs that are away; --json lists all.\n", away_listed_max, away);
  if (status.at("keyspaces_total") > keyspaces.size())
    text += fmt::format("These are {} of {} keyspaces; --prefix shows others.\n", keyspaces.size(),
                        status["keyspaces_total"].dump());
  return text;
}

std::string files_text(const Json& files) {
  std::string text = printable(files.value("text", "")) + ".\n";
  for (const Json& each : files.at("transfers"))
    text += printable(fmt::format("A file of {} is {}, at {}", shown_json(each.at("keyspace")),
                                  each.value("state", ""),
                                  file_progress_text(each.at("bytes_done"), each.at("size")))) +
            ".\n";
  return text;
}

std::string fleet_text(const Json& fleet) {
  const auto relays = fleet.at("relays").get<std::vector<std::string>>();
  return printable(fmt::format("This daemon {}. The relays of {} hubs are: {}",
                               fleet.at("is_relay") ? "is a relay" : "follows a relay",
                               fleet.at("hubs").dump(),
                               relays.empty() ? "being chosen" : fmt::to_string(fmt::join(relays, ", ")))) +
         ".\n";
}

std::string status_text(const CommandLine& line, const Json& status) {
  constexpr std::size_t rows_max = 500;
  const bool is_long = status.at("keyspaces").size() * status.at("peers").size() > rows_max;
  std::string text = is_long ? trouble_text(line) : copies_text(status);
  if (status.contains("fleet")) text += fleet_text(status["fleet"]);
  const Json unheld = status.value("unheld", Json::array());
  for (const Json& name : unheld)
    text += "No connected hub holds " + printable(name.get<std::string>()) + ".\n";
  if (status.value("unheld_total", std::size_t{0}) > unheld.size())
    text += fmt::format("These are {} of {} keyspaces without a hub; --prefix shows others.\n", unheld.size(),
                        status["unheld_total"].dump());
  for (const Json& pass : status.value("passes", Json::array()))
    text += printable(pass.value("text", "")) + ".\n";
  if (const std::size_t count = status.value("set_aside", std::size_t{0}); count > 0)
    text += fmt::format("{} of work {} set aside: see syncline set-aside.\n",
                        count == 1 ? "1 item" : fmt::format("{} items", count), count == 1 ? "is" : "are");
  const int format = status.value("store", Json::object()).value("format", 0);
  if (format > 0 && !is_long && !line.has("wait-equal"))
    text += fmt::format("The store has format {}.\n", format);
  if (status.contains("files")) text += files_text(status["files"]);
  for (const Json& bridge : status.value("bridges", Json::array()))
    text += printable(fmt::format("The bridge \"{}\" ({}) {}", bridge.value("name", ""),
                                  bridge.value("kind", ""), bridge.value("text", ""))) +
            ".\n";
  for (const Json& each : status.value("agreed", Json::array()))
    if (!each.at("can_decide"))
      text +=
          "No change of " + printable(each.value("keyspace", "")) + " can be decided: see syncline doctor.\n";
  for (const Json& finding : status.value("findings", Json::array()))
    if (finding.value("code", Json()) == "cluster_begun")
      text += printable(finding.value("what", "")) + ".\n";
  if (!status.value("healthy", true)) text += "Something needs attention: see syncline doctor.\n";
  return text;
}

// Asks for the status at a mark, or for the present one if the mark is empty.
Json status_at(Client& client, const CommandLine& line, const std::string& mark) {
  Fields query = with_options({{"mark", mark}}, line, {"prefix", "strict"});
  if (line.has("no-strict") && !query.emplace("strict", "false").second)
    throw invalid("give only one of --strict and --no-strict");
  return client.ask(
      {Client::Method::get, "/v1/status", mark.empty() ? with_options({}, line, {"prefix"}) : query});
}

std::string summary_text(const Json& status) { return printable(status.value("summary", "")) + ".\n"; }

// Says how a wait has ended, and what it leaves open, such as refused work.
std::string mark_text(const Json& status, bool has_succeeded) {
  const bool is_outdated = !has_succeeded && status.at("equal");
  std::string text = is_outdated ? "That is from the last comparison.\n" : summary_text(status);
  if (is_outdated || (!has_succeeded && status.contains("mark_cause")))
    text +=
        "The wait has failed: " + printable(status.value("mark_cause", "a peer hasn't answered in time")) +
        ".\n";
  if (!has_succeeded) return text;
  if (!status.at("equal"))
    text += "All that existed when this command began has arrived, unless a hub refuses it.\n";
  for (const Json& finding : status.at("findings"))
    if (finding.at("level") == "error") text += "error: " + printable(finding.value("what", "")) + ".\n";
  return text;
}

// Returns a line that says where to look the findings up, in their order.
std::string pointer_to_manual(const Json& findings) {
  std::vector<std::string> codes;
  for (const Json& finding : findings) {
    std::string code = printable(finding.at("code").get<std::string>());
    if (std::ranges::count(codes, code) == 0) codes.push_back(std::move(code));
  }
  if (codes.empty()) return {};
  return fmt::format("The manual's page docs/operate/findings.md explains: {}\n", fmt::join(codes, ", "));
}

}  // namespace

int run_status(const CommandLine& line) {
  Client client(line);
  if (line.has("ready")) return show(line, client.ask({Client::Method::get, "/readyz"}), "ready\n");
  // After the mark, a quiet cluster gets a tick to become equal, which is the better report.
  constexpr milliseconds last_tick{1'300};
  std::random_device random;
  const std::string mark = line.has("wait-equal") ? fmt::format("{:08x}{:08x}", random(), random()) : "";
  bool is_reached = false;
  const auto patience = parse_duration("--wait-equal", line.option("wait-equal", "0s"));
  auto until = std::chrono::steady_clock::now() + patience;
  for (milliseconds pause{10};; pause = std::min(2 * pause, milliseconds(250))) {
    const Json status = status_at(client, line, mark);
    const auto now = std::chrono::steady_clock::now();
    is_reached = is_reached || status.value("mark_reached", false);
    // Until the mark, `equal` may be older than a write that a peer has taken.
    const bool is_equal =
        status.at("equal") && (is_reached || mark.empty() || (patience.count() == 0 && !line.has("strict")));
    if (is_reached) until = std::min(until, now + last_tick);
    if (is_equal || now >= until) {
      const bool has_succeeded = is_equal || is_reached;
      const std::string remark =
          line.has("wait-equal") ? mark_text(status, has_succeeded) : summary_text(status);
      show(line, status, line.has("json") ? "" : status_text(line, status) + remark);
      return has_succeeded ? done : answer_is_no;
    }
    std::this_thread::sleep_for(pause);
  }
}

int run_doctor(const CommandLine& line) {
  const Json status = Client(line).ask({Client::Method::get, "/v1/status"});
  std::string text;
  bool is_well = true;
  const char* verdict = "Nothing is wrong. ";
  for (const Json& finding : status.at("findings")) {
    // For a user's device, these are only notices.
    for (const char* const code : {"peer_stalled", "peer_differs", "work_refused", "files_held_up"})
      if (finding.value("code", "") == code)
        verdict = "This daemon is healthy, but a device needs attention. ";
    is_well = is_well && finding.at("level") == "info";
    text += fmt::format("{}: {}.\n  {}\n", finding.value("level", ""), printable(finding.value("what", "")),
                        printable(finding.value("advice", "")));
  }
  text += pointer_to_manual(status.at("findings"));
  show(line, status, text + (is_well ? verdict + summary_text(status) : ""));
  return is_well ? done : answer_is_no;
}

}  // namespace syncline::service
