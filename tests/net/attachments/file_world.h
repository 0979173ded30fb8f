// Exchanges of files on simulated links and disks, in virtual time. They share the keyspace "k".
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "sim/rng.h"
#include "sync/attachments/file_exchange.h"
#include "tests/sync/memory_files.h"

namespace syncline::test {

inline std::string file_bytes(std::size_t size, std::uint64_t seed = 1) {
  sim::Rng rng(seed);
  std::string bytes;
  while (bytes.size() < size)
    bytes.append(std::to_string(rng.next())).append(100, static_cast<char>(rng.next()));
  bytes.resize(size);
  return bytes;
}

class FileWorld : public FileSurroundings {
 public:
  using Millis = std::chrono::milliseconds;

  struct Site {
    FilePeer self;
    FileLimits limits;
    FileRight right = FileRight::write;
    MemoryFiles disk{};
    std::unique_ptr<FileExchange> exchange{};
    std::list<FileJob> jobs{};
    std::uint64_t bytes_sent = 0;

    FileExchange* operator->() const { return exchange.get(); }
  };
  // One direction of a link. Its socket takes all that the sender has.
  struct Wire {
    Site* from;
    Site* to;
    std::deque<std::pair<Millis, FileMessage>> under_way{};
    std::chrono::microseconds busy_until{0};
  };

  explicit FileWorld(std::uint64_t seed = 1) : rng(seed) {}
  virtual ~FileWorld() = default;

  Site& hub(const FileLimits& limits = {}) { return add({.is_hub = true}, limits); }
  Site& device(const std::string& name, const FileLimits& limits = {}) { return add({.name = name}, limits); }

  // Ends the process without saving anything, and starts it again.
  void restart(Site& site) {
    cut(site);
    site.jobs.clear();
    site.exchange = std::make_unique<FileExchange>(site.limits, *this, site.disk.load(), now());
    for (const auto& [file, bytes] : site.disk.files) site->handle_found(file, now());
    for (const auto& [file, record] : site.disk.records)
      if (site.disk.files.contains(file) == (record.bytes == FileRecord::Bytes::damaged))
        site->check(file, now());
    site->set_role(site.self.is_hub ? FileExchange::Role::hub : FileExchange::Role::device, now());
  }

  // Returns the link's number at `hub`.
  FileLinkId link(Site& site, Site& hub, bool is_active = true) {
    for (const auto& [from, to] : {std::pair(&site, &hub), std::pair(&hub, &site)}) {
      wires_.emplace(++last_wire_, Wire{from, to});
      FilePeer peer = to->self;
      peer.takes_uploads = is_active || from == &hub;
      (*from)->handle_link(last_wire_, peer, now());
      (*from)->handle_shared(last_wire_, "k", now());
    }
    return last_wire_;
  }
  bool are_linked(const Site& a, const Site& b) const {
    return std::any_of(wires_.begin(), wires_.end(),
                       [&](const auto& each) { return each.second.from == &a && each.second.to == &b; });
  }
  void cut(const Site& site) {
    std::erase_if(wires_, [&](const auto& each) {
      if (each.second.from != &site && each.second.to != &site) return false;
      (*each.second.from)->handle_closed(each.first, now());
      return true;
    });
  }

  FileId attach(Site& site, const std::string& bytes) {
    FileId file = file_of("k", bytes);
    const std::string draft = std::to_string(rng.next());
    site.disk.partials[draft] = bytes;
    EXPECT_TRUE(site->attach(file, "text/plain", draft, {}, now()));
    while (work(site)) continue;
    site.disk.save(site->take_records());
    return file;
  }
  void refer_to(const FileId& file) {
    references.insert(file);
    for (const Site& site : sites)
      if (site->follows("k")) site->handle_reference(file, now());
  }
  void search(const Site& site) const {
    site->begin_search("k");
    for (const FileId& file : references) site->handle_reference(file, now());
    site->end_search("k", now());
  }

  void run(Millis duration) {
    for (const Millis end = now_ + duration; now_ < end;) {
      Millis next = end;
      for (auto& [id, wire] : wires_) deliver(id, wire);
      for (Site& site : sites) {
        if (site->poll_deadline() <= now_) site->handle_timeout(now());
        if (!site->take_new_keyspaces().empty()) search(site);
        while (!rng.one_in(4) && work(site)) continue;
        if (rng.one_in(2)) site.disk.save(site->take_records());
      }
      for (auto& [id, wire] : wires_) {
        woken.merge((*wire.from)->take_woken());
        if (woken.erase(id) > 0) send(id, wire);
        EXPECT_FALSE((*wire.from)->has_message(id)) << "a link with work wasn't woken";
        if (!wire.under_way.empty()) next = std::min(next, wire.under_way.front().first);
      }
      for (Site& site : sites)
        next = std::min(next, has_jobs(site) || site->has_records() ? now_ : site->poll_deadline());
      now_ = std::max(next, now_ + Millis(1));
    }
  }

  Time now() const { return {now_, now_}; }
  FileRight right_of(FileLinkId link, std::string_view keyspace) const override {
    return keyspace == "k" && wires_.contains(link) ? wires_.at(link).to->right : FileRight::none;
  }
  bool is_only_hub(std::string_view /*keyspace*/) const override { return hubs_ == 1; }
  bool has_waiting_work(std::string_view /*keyspace*/) const override { return work_waits; }
  bool has_refused_work(std::string_view /*keyspace*/) const override { return work_waits; }

  sim::Rng rng;
  std::deque<Site> sites;
  std::set<FileId> references;
  std::set<FileLinkId> woken;
  bool work_waits = false;
  std::int64_t bytes_per_second = 1'000'000;
  Millis latency{10};
  Millis longest_queue{0};  // How long a change would have waited in a socket.

 private:
  Site& add(FilePeer self, const FileLimits& limits) {
    self.store = sites.size();
    if (self.is_hub) ++hubs_;
    sites.push_back({std::move(self), limits});
    restart(sites.back());
    return sites.back();
  }

  static bool has_jobs(Site& site) {
    while (auto job = site->poll_job()) site.jobs.push_back(std::move(*job));
    return !site.jobs.empty();
  }
  // Does the first job of a random file.
  bool work(Site& site) {
    if (!has_jobs(site)) return false;
    const auto place = static_cast<std::ptrdiff_t>(rng.below(site.jobs.size()));
    const FileHash hash = std::next(site.jobs.begin(), place)->file.hash;
    const auto job = std::find_if(site.jobs.begin(), site.jobs.end(),
                                  [&](const FileJob& each) { return each.file.hash == hash; });
    if (job->kind == FileJob::Kind::remove && !site.self.is_hub && references.contains(job->file)) {
      EXPECT_GE(stored_by_[job->file].size(), std::min<std::size_t>(hubs_, 2)) << "a device evicts too early";
    }
    site->handle_result(site.disk.run(*job), now());
    if (site.self.is_hub && site.disk.files.contains(job->file))
      stored_by_[job->file].insert(site.self.store);
    site.jobs.erase(job);
    return true;
  }

  void send(FileLinkId id, Wire& wire) {
    while ((*wire.from)->has_message(id)) {
      const std::optional<FileMessage> message = (*wire.from)->poll_message(id, now());
      if (!message) continue;
      EXPECT_TRUE(wire.to->self.reads_files);
      if (wire.from->self.is_hub && message->copies > 0) {
        EXPECT_TRUE(stored_by_[message->file].contains(wire.from->self.store)) << "a false receipt";
        EXPECT_GE(stored_by_[message->file].size(), message->copies);
      }
      const std::string body = message->body();
      wire.from->bytes_sent += message->bytes.size();
      wire.busy_until =
          std::max<std::chrono::microseconds>(wire.busy_until, now_) +
          std::chrono::microseconds(std::int64_t{1'000'000} * std::ssize(body) / bytes_per_second);
      const Millis sent = std::chrono::ceil<Millis>(wire.busy_until);
      longest_queue = std::max(longest_queue, sent - now_);
      wire.under_way.emplace_back(sent + latency, FileMessage::decode(message->type(), body).value());
    }
  }
  void deliver(FileLinkId id, Wire& wire) const {
    for (; !wire.under_way.empty() && wire.under_way.front().first <= now_; wire.under_way.pop_front())
      (*wire.to)->handle_message(id ^ 1, wire.under_way.front().second, now());
  }

  Millis now_{0};
  std::size_t hubs_ = 0;
  std::map<FileLinkId, Wire> wires_;  // The numbers of a link's wires differ in their last bit.
  FileLinkId last_wire_ = 1;
  std::map<FileId, std::set<std::uint64_t>> stored_by_;  // The hubs that have ever had a file.
};

// Returns the state, and the obstacle if there is one.
inline std::string words_of(const AttachmentStatus& status) {
  std::string words = name(status.state);
  if (status.obstacle != FileObstacle::none) words.append(" ").append(name(status.obstacle));
  return words;
}

}  // namespace syncline::test
