// Handles the requests for pages of keyspaces and peers. Their answers stay small in a cluster of any size.
#include <absl/strings/ascii.h>

#include <algorithm>
#include <span>
#include <tuple>

#include "service/health/health.h"
#include "service/health/shown_findings.h"
#include "service/reports/reports.h"

namespace syncline::service {
namespace {

constexpr std::size_t rows_by_default = 100;
constexpr std::size_t rows_max = 1'000;
constexpr std::size_t page_keys_max = 200'000;  // A page of more than the default ends after counting these.
constexpr std::size_t brief_items_max = 10;

// Which rows a request asks for.
class RowChoice {
 public:
  RowChoice(const Call& call, std::size_t limit_max)
      : text_(absl::AsciiStrToLower(call.request.parameter("contains").value_or(""))),
        offset_(call.request.parameter("offset").value_or("0") == "0" ? 0 : call.count_of("offset")),
        limit_(std::min(call.has("limit") ? call.count_of("limit") : rows_by_default, limit_max)) {}

  bool matches(const std::string& name) const {
    return text_.empty() || absl::AsciiStrToLower(name).find(text_) != std::string::npos;
  }
  template <class Row>
  std::span<const Row> page_of(std::span<const Row> rows) const {
    rows = rows.subspan(std::min(offset_, rows.size()));
    return rows.first(std::min(limit_, rows.size()));
  }

 private:
  std::string text_;
  std::size_t offset_;
  std::size_t limit_;
};

const char* word_of(const Trouble& trouble) {
  constexpr std::array words{"receiving", "behind", "away", "unheld", "stalled", "paused", "refused"};
  return words.at(static_cast<std::size_t>(trouble.kind));
}

bool is_worse(const Trouble& one, const Trouble& other) {
  // A change whose time is unknown has left the log, so it is among the oldest.
  const auto since = [](const Trouble& each) { return each.lag.since.value_or(milliseconds(0)); };
  return std::tuple(one.kind, since(other)) > std::tuple(other.kind, since(one));
}

Json keyspace_row(const Call& call, const std::string& name, const Troubles& troubles) {
  Json row = {{"name", member_name(name)}};
  const auto keyspace = call.daemon.replica.find_keyspace(name);
  if (!keyspace) return row;  // Peers offer it, or it was just dropped.
  const KeyCount count = call.daemon.census.count_keys(*keyspace);
  row.update({{"keys", count.keys},
              {"more_keys", count.has_more},
              {"digest", digest_text(keyspace->digests().state)}});
  const auto found = troubles.find(name);
  if (found == troubles.end()) return row;
  const Trouble& trouble = found->second;
  row["trouble"] = {{"state", word_of(trouble)}, {"peers", trouble.peers}, {"lacks", trouble.lag.changes}};
  if (trouble.lag.since)
    row["trouble"]["since_ms"] =
        std::max(call.daemon.replica.now().wall - *trouble.lag.since, milliseconds(0)).count();
  return row;
}

// Moves the names with trouble to the front, the worst first. Returns their number.
std::size_t put_trouble_first(std::vector<std::string>& names, const Troubles& troubles) {
  const auto rest = std::stable_partition(names.begin(), names.end(),
                                          [&](const std::string& name) { return troubles.contains(name); });
  std::stable_sort(names.begin(), rest, [&](const std::string& a, const std::string& b) {
    return is_worse(troubles.at(a), troubles.at(b));
  });
  return static_cast<std::size_t>(rest - names.begin());
}

// Sorts the peers: by how bad their state is, then hubs before devices, then by their labels.
void put_trouble_first(std::vector<Survey::Peer>& peers, milliseconds now) {
  const auto place_of = [now](const Survey::Peer& peer) {
    const Standing& standing = peer.overall;
    const milliseconds since = standing.lag.value_or(PeerLag()).since.value_or(milliseconds(0));
    // Rows must not jump around while changes are only on their way.
    const bool is_late = standing.state == Standing::State::behind && since <= now - Trouble::patience;
    const bool is_troubled = is_late || standing.state > Standing::State::behind;
    const Standing::State weight = !peer.stalls.empty() ? Standing::State::refused
                                   : is_troubled        ? standing.state
                                                        : Standing::State::absent;
    return std::tuple(-static_cast<int>(weight), is_late ? since : milliseconds(0), peer.link.role,
                      std::string_view(peer.label), std::string_view(peer.link.store));
  };
  std::sort(peers.begin(), peers.end(),
            [&](const Survey::Peer& a, const Survey::Peer& b) { return place_of(a) < place_of(b); });
}

// Keeps the first items of a list, and notes how many there were.
void shorten(Json& status, const std::string& member) {
  Json& items = status[member];
  const std::size_t total = items.size();
  if (total > brief_items_max) items.erase(items.begin() + brief_items_max, items.end());
  status[member + "_total"] = total;
}

}  // namespace

Response get_keyspaces(Call& call) {
  Replica& replica = call.daemon.replica;
  const bool by_trouble = call.has("trouble_first");
  if (by_trouble && (call.has("after") || call.has("offered")))
    throw invalid("trouble_first takes offset for its pages, and neither after nor offered");
  const RowChoice choice(call, by_trouble ? rows_by_default : rows_max);
  std::vector<std::string> names =
      call.readable(call.has("offered") ? call.daemon.offered() : replica.keyspaces());
  const auto is_locked = [&](const std::string& name) {
    const auto here = call.daemon.options.node.attach.empty() ? std::nullopt : replica.find_keyspace(name);
    return here && here->access() == Access::none;
  };
  std::erase_if(names, [&](const std::string& name) { return !choice.matches(name) || is_locked(name); });
  Json answer = {{"total", names.size()}, {"keyspaces", Json::array()}, {"next", nullptr}};
  Troubles troubles;
  if (by_trouble && call.daemon.node)
    troubles = troubles_of(Diagnosis(replica, view_of(call)), call.survey(0));
  if (call.caller.is_user())  // The number would tell how many other users are connected.
    for (auto& [_, trouble] : troubles) trouble.peers = std::min<std::size_t>(trouble.peers, 1);
  if (by_trouble) answer["troubled"] = put_trouble_first(names, troubles);
  if (const auto after = call.request.parameter("after"))
    names.erase(names.begin(),
                std::upper_bound(names.begin(), names.end(), name_of(*after).value_or(*after)));

  Json& rows = answer["keyspaces"];
  std::size_t keys = 0;
  for (const std::string& name : choice.page_of<std::string>(names)) {
    keys += rows.emplace_back(keyspace_row(call, name, troubles)).value("keys", std::size_t{0});
    if (!by_trouble) answer["next"] = name == names.back() ? Json() : Json(member_name(name));
    if (rows.size() >= rows_by_default && keys >= page_keys_max) break;
  }
  return json_response(answer);
}

Response get_peers(Call& call) {
  const RowChoice choice(call, rows_max);
  const auto keyspace = call.request.parameter("keyspace");
  if (keyspace && call.readable({*keyspace}).empty()) throw not_found("keyspace \"" + *keyspace + "\" here");
  Json answer = {{"peers", Json::array()}};
  if (keyspace) answer["digest"] = digest_text(call.keyspace().digests().state);
  std::vector<Survey::Peer> peers =
      (keyspace ? call.survey(call.daemon.options.node.devices_max) : call.brief_survey()).peers;
  std::erase_if(peers, [&](const Survey::Peer& peer) {
    return !choice.matches(peer.label) && !choice.matches(peer.link.address) &&
           !choice.matches(peer.link.store);
  });
  for (Survey::Peer& peer : peers) {
    if (keyspace && !peer.by_keyspace.empty()) peer.overall = peer.by_keyspace.front();
    peer.by_keyspace.clear();
  }
  const Time now = call.daemon.replica.now();
  put_trouble_first(peers, now.wall);
  answer["total"] = peers.size();
  for (const Survey::Peer& peer : choice.page_of<Survey::Peer>(peers))
    answer["peers"].emplace_back(peer_to_json(peer, now)).erase("keyspaces");
  return json_response(answer);
}

Json briefly(const Call& call, const Survey& survey, Json status) {
  for (const char* const list : {"keyspaces", "peers", "agreed", "unheld"}) status.erase(list);
  Json& findings = status["findings"];
  for (const char* const level : {"warning", "error"})
    std::stable_partition(findings.begin(), findings.end(),
                          [&](const Json& finding) { return finding.at("level") == level; });
  shorten(status, "findings");
  shorten(status, "passes");
  status["devices_total"] = std::count_if(survey.peers.begin(), survey.peers.end(), [](const auto& peer) {
    return peer.link.role == PeerState::Role::device;
  });
  Json writes = Json::array();
  Json lags = Json::array();
  for (const Trends::Point& point : call.daemon.trends.points()) {
    if (call.caller.is_user()) break;  // They count the work of all users.
    writes.push_back(point.writes_per_second);
    lags.push_back(point.lag.count());
  }
  status["trends"] = {{"interval_ms", call.daemon.options.node.tick_interval.count()},
                      {"writes_per_second", std::move(writes)},
                      {"lag_ms", std::move(lags)}};
  return status;
}

}  // namespace syncline::service
