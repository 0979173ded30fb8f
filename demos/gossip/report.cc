#include "demos/gossip/report.h"

#include <fmt/core.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "demos/gossip/messages.h"

namespace gossip {
namespace {

double ratio(std::uint64_t a, std::uint64_t b) {
  return b == 0 ? 0 : static_cast<double>(a) / static_cast<double>(b);
}

// Returns the whole digest pair as hexadecimal digits: first the state, then the context.
std::string digest_digits(const std::string& digest) {
  std::string digits;
  for (const char c : digest) digits += fmt::format("{:02x}", static_cast<unsigned char>(c));
  return digits;
}

std::string milliseconds(double seconds) { return fmt::format("{:.0f} ms", seconds * 1000); }

// Returns the most important result.
std::string headline(const Report& report) {
  if (!report.proven()) return "FAILED: the peers hold different data, or not what was expected.";
  if (!report.heal_seconds) return fmt::format("All {} peers agree.", report.peers);
  return fmt::format("All {} peers agree, {} after the network came back.", report.peers,
                     milliseconds(*report.heal_seconds));
}

std::string fate_of_killed(const Report& report) {
  const std::string peer = "peer " + *report.killed;
  if (report.killed->find(' ') != std::string::npos)
    return fmt::format("peers {}; {} changes that only they had were repeated", *report.killed,
                       report.redone);
  if (report.own_store) return peer + "; it came back with its own store and all its changes";
  if (report.redone == 0) return peer + "; other peers had all its changes";
  return fmt::format("{}; {} changes that only it had were repeated", peer, report.redone);
}

}  // namespace

double Report::changes_per_second() const {
  return replay_seconds > 0 ? static_cast<double>(changes - made_before) / replay_seconds : 0;
}
double Report::overhead() const { return ratio(bytes_sent, bytes_own); }
double Report::copies() const { return 1 + ratio(duplicates, pushed + by_pass()); }

std::string to_text(const Report& report) {
  std::string out;
  const auto line = [&](std::string_view name, const std::string& text) {
    out += fmt::format("  {:<13}{}\n", name, text);
  };
  out += headline(report) + "\n";
  for (const auto& difference : report.differences) line("DIFFERENT", difference);
  for (const auto& check : report.checks) line("equal", check);
  line("changes", fmt::format("{} in {:.1f} s; {} of them had to wait for earlier changes of other peers",
                              grouped(report.changes), report.replay_seconds, grouped(report.waited)));
  if (report.made_before > 0) {
    line("continued", fmt::format("{} of the changes were already in the stores, from an earlier run",
                                  grouped(report.made_before)));
  }
  if (report.killed) line("killed", fate_of_killed(report));
  line("last change", fmt::format("was everywhere after {}", milliseconds(report.settle_seconds)));
  line("received", fmt::format("each change {:.3f} times per peer: {} pushed, {} fetched later",
                               report.copies(), grouped(report.pushed), grouped(report.by_pass())));
  line("sent", fmt::format("{} per peer; the changes have {} of keys and values",
                           human_bytes(report.bytes_sent / std::max<std::size_t>(report.peers, 1)),
                           human_bytes(report.bytes_own)));
  line("run again", report.rerun);
  return out;
}

std::string to_json(const Report& report) {
  using Json = nlohmann::ordered_json;
  Json peers = Json::array();
  for (const auto& peer : report.peer_views) {
    peers.push_back({{"peer", peer.name},
                     {"port", peer.port},
                     {"links", peer.links},
                     {"made", peer.made},
                     {"received", peer.received},
                     {"bytes_in", peer.bytes_in},
                     {"bytes_out", peer.bytes_out},
                     {"digest", digest_digits(peer.digest)}});
    if (!peer.role.empty()) peers.back()["role"] = peer.role;
  }
  Json json{{"proven", report.proven()},
            {"digests_equal", report.digests_equal},
            {"digest", digest_digits(report.digest)},
            {"checks", report.checks},
            {"differences", report.differences},
            {"source", report.source},
            {"seed", report.seed},
            {"rerun", report.rerun},
            {"changes", report.changes},
            {"waited", report.waited},
            {"killed", report.killed ? Json(*report.killed) : Json()},
            {"redone", report.redone},
            {"own_store", report.own_store},
            {"made_before", report.made_before},
            {"replay_seconds", report.replay_seconds},
            {"changes_per_second", report.changes_per_second()},
            {"convergence_after_heal_seconds", report.heal_seconds ? Json(*report.heal_seconds) : Json()},
            {"settle_seconds", report.settle_seconds},
            {"bytes_sent", report.bytes_sent},
            {"bytes_own", report.bytes_own},
            {"bytes_sent_over_own", report.overhead()},
            {"copies_per_change", report.copies()},
            {"changes_by_push", report.pushed},
            {"changes_by_pass", report.by_pass()},
            {"peers", peers},
            {"events", report.events}};
  // Names are bytes. Bytes that aren't UTF-8 get replaced.
  return json.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

}  // namespace gossip
