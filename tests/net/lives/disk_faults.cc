#include "tests/net/lives/disk_faults.h"

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

namespace syncline::lives {
namespace {

std::string bytes_of_file(const std::string& path) {
  std::ostringstream bytes;
  bytes << std::ifstream(path, std::ios::binary).rdbuf();
  return bytes.str();
}

void write_into(const std::string& path, std::size_t place, const std::string& bytes) {
  std::fstream file(path, std::ios::binary | std::ios::in | std::ios::out);
  file.seekp(static_cast<std::streamoff>(place)) << bytes;
}

// Afterwards, the file has each value only once.
bool purge_log(Host& host) {
  return host.call([](Replica& replica, Node& /*node*/) { return replica.purge().has_value(); });
}

void set_register(Host& host, const std::string& key, const std::string& value) {
  host.call([&](Replica& replica, Node& /*node*/) {
    static_cast<void>(replica.keyspace("app").update([&](Update& tx) { tx.reg(key).set(value); }));
  });
}

}  // namespace

void DiskFaults::lose_files(Host& host) {
  if (!host.runs()) return;
  for (const std::string& path : attached_files_in(host.files())) {
    oracle_.handle_damage(host);
    std::filesystem::remove(path);
  }
}

void DiskFaults::lose_database(Host& host) {
  if (!host.runs() || !host.kind().is_lasting()) return;
  oracle_.handle_damage(host);
  std::filesystem::remove(host.database());
}

void DiskFaults::damage_value(Host& host) {
  if (!host.runs() || !host.kind().is_lasting() || !purge_log(host)) return;
  oracle_.handle_damage(host);
  crew_.restart(host, [&] {
    const std::size_t place = bytes_of_file(host.database()).find("<write ");
    if (place != std::string::npos) write_into(host.database(), place + 1, "wrong");
  });
}

void DiskFaults::lose_write(Host& host) {
  constexpr std::size_t page_bytes = 4'096;
  if (!host.runs() || !host.kind().is_lasting()) return;
  const std::string key = "page/" + std::to_string(++lost_writes_);
  const std::string older = "<older " + std::to_string(lost_writes_) + "..>";
  set_register(host, key, older);
  set_register(host, "page/neighbour", "older");
  if (!purge_log(host)) return;
  std::string before;
  crew_.restart(host, [&] { before = bytes_of_file(host.database()); });
  const std::size_t place = before.find(older);
  if (place == std::string::npos) return;
  ledger_.write_at(host, key);
  set_register(host, "page/neighbour", "newer");
  site_.world().pass_time(std::chrono::seconds(3));
  oracle_.handle_damage(host);
  const std::size_t page = place / page_bytes * page_bytes;
  crew_.restart(host, [&] { write_into(host.database(), page, before.substr(page, page_bytes)); });
}

void DiskFaults::overwrite(Host& host) {
  if (host.runs()) set_register(host, "page/neighbour", "newest");
}

}  // namespace syncline::lives
