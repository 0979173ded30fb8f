#include "tests/net/lives/load.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "tests/net/lives/heap_count.h"

namespace syncline::lives {
namespace {

// A replica must warn beyond this age. It may notice that a little late.
constexpr std::chrono::seconds warning_age{30};
constexpr std::chrono::seconds warning_slack{8};
// What a node and a socket queue for one link.
constexpr std::size_t link_queue_bytes = std::size_t{1'400} << 10;

double in_seconds(Micros time) { return std::chrono::duration<double>(time).count(); }

Micros time_for(std::size_t bytes, std::size_t bytes_per_second) {
  return Micros(static_cast<Micros::rep>(bytes * 1'000'000 / bytes_per_second));
}

}  // namespace

bool Load::take(const Step& step) {
  const auto host = [&]() -> Host& { return site_.host(step.words.at(0)); };
  const auto number = [&](std::size_t place) { return std::stoul(step.words.at(place)); };
  if (step.verb == "narrow") {
    site_.world().network().set_width(host().machine(), number(1));
  } else if (step.verb == "stream") {
    begin_stream({&host(), number(1), number(2), number(3), step.words.size() > 4 ? number(4) : 1});
  } else if (step.verb == "subscribe") {
    host().call([](Replica& replica, Node& /*node*/) { replica.keyspace("load/0"); });
  } else if (step.verb == "catch-up") {
    catch_up(host());
  } else if (step.verb == "watch") {
    watch(duration_of(step.words.at(0)));
  } else if (step.verb == "tenants") {
    add_tenants(host(), number(1));
  } else if (step.verb == "stop-counting") {
    stop_counting(host());
  } else {
    return false;
  }
  return true;
}

// ---- writers ----

void Load::begin_stream(const Stream& stream) {
  if (!stream.host->runs() || !stream.host->is_ready()) return;
  heap_count_of(stream.host->machine());  // Begins to count.
  streams_.push_back(stream);
  virt::Scheduler& scheduler = virt::Scheduler::get();
  scheduler.detach(scheduler.start([this, stream, &scheduler] {
    const std::size_t values = 1 + stream.bytes_per_second / 5 / stream.value_bytes;  // In each change.
    while (!is_over_) {
      if (stream.host->runs()) write(stream, values);
      scheduler.pass_time(time_for(values * stream.value_bytes, stream.bytes_per_second));
    }
  }));
}

// Each change also has its own number, under the name of its writer.
void Load::write(const Stream& stream, std::size_t values) {
  virt::Scheduler& scheduler = virt::Scheduler::get();
  const std::string keyspace = fmt::format("load/{}", scheduler.draw(stream.keyspaces));
  const auto number = static_cast<std::int64_t>(writes_.size());
  writes_.push_back({site_.world().age(), stream.host, keyspace, values * stream.value_bytes});
  std::vector<std::size_t> keys(values);
  for (std::size_t& key : keys) {
    key = scheduler.draw(stream.keys);
    data_bytes_ += stream.value_bytes - std::exchange(value_bytes_[{keyspace, key}], stream.value_bytes);
  }
  const auto change = [&](Update& tx) {
    std::string bytes(stream.value_bytes, '\0');
    for (const std::size_t key : keys) {
      scheduler.fill(bytes.data(), bytes.size());
      tx.reg(fmt::format("session/{}", key)).set(Blob{bytes});
    }
    tx.reg("written/" + stream.host->name()).set(number);
  };
  stream.host->call(
      [&](Replica& replica, Node& /*node*/) { SYNCLINE_ASSERT(replica.keyspace(keyspace).update(change)); });
}

// ---- the age of the data ----

bool Load::has(Host& host, std::size_t write) const {
  std::optional<Value> newest;
  host.call([&, wanted = writes_[write]](Replica& replica, Node& /*node*/) {
    if (const std::optional<Keyspace> keyspace = replica.find_keyspace(wanted.keyspace))
      static_cast<void>(keyspace->read(
          [&](Reader& reader) { newest = reader.reg("written/" + wanted.writer->name()).value(); }));
  });
  const std::int64_t* const number = newest ? newest->integer() : nullptr;
  return number != nullptr && std::cmp_greater_equal(*number, write);
}

Micros Load::age_of(Host& host) {
  Progress& progress = progress_[host.store()];
  const Micros now = site_.world().age();
  for (; progress.next < writes_.size() && has(host, progress.next); ++progress.next)
    progress.advanced_at = now;
  if (progress.next == writes_.size()) progress.advanced_at = now;
  const Micros age = progress.next == writes_.size() ? Micros(0) : now - writes_[progress.next].at;
  if (age > warning_age - warning_slack) progress.old_at = now;
  return age;
}

bool Load::is_linked_to_writers(Host& host) const {
  const std::vector<std::string> linked = host.linked_stores();
  return std::ranges::all_of(streams_, [&](const Stream& each) {
    return each.host == &host || (each.host->runs() && std::ranges::count(linked, each.host->store()) > 0);
  });
}

// The time counts from when the links are back.
void Load::catch_up(Host& host) {
  constexpr std::chrono::seconds current_age{3};
  const std::size_t width = site_.world().network().width(host.machine());
  std::size_t load = 0;
  for (const Stream& each : streams_) load += each.host == &host ? 0 : each.bytes_per_second;
  if (!host.runs() || load == 0 || 10 * load > 7 * width ||
      !site_.world().wait_until([&] { return is_linked_to_writers(host); }, std::chrono::minutes(1)))
    return;
  age_of(host);
  std::size_t missed = 0;
  for (std::size_t i = progress_[host.store()].next; i < writes_.size(); ++i)
    if (writes_[i].writer != &host) missed += writes_[i].bytes;
  const Micros limit = 3 * time_for(missed, width - load);
  const Micros began = site_.world().age();
  const bool is_current = site_.world().wait_until([&] { return age_of(host) < current_age; }, limit);
  site_.tell(fmt::format("{} has missed {} bytes, and is {:.1f} s behind after {:.1f} s of {:.1f} s",
                         host.name(), missed, in_seconds(age_of(host)),
                         in_seconds(site_.world().age() - began), in_seconds(limit)));
  if (!is_current)
    oracle_.report("load/stays-behind",
                   fmt::format("{} is {:.0f} s behind, {:.0f} s after its outage", host.name(),
                               in_seconds(age_of(host)), in_seconds(limit)));
}

void Load::watch(Micros length) {
  constexpr std::chrono::seconds pause{2};
  std::map<const Host*, Micros> linked_for;
  for (Micros passed{0}; passed < length; passed += pause) {
    site_.world().pass_time(pause);
    for (Host* const host : site_.running_hubs()) {
      const Micros age = age_of(*host);
      Micros& watched = linked_for[host];
      watched = is_linked_to_writers(*host) ? watched + pause : Micros(0);
      check_warning(*host, age, watched);
      if (site_.world().network().width(host->machine()) == 0) continue;
      site_.tell(fmt::format("{} is {:.1f} s behind, and has {} bytes of memory for {} of data", host->name(),
                             in_seconds(age), heap_count_of(host->machine()).bytes, data_bytes_));
      check_progress(*host, watched);
      check_memory(*host);
    }
  }
}

// A replica learns of newer data only through its links.
void Load::check_warning(Host& host, Micros age, Micros watched) {
  const std::vector<Finding> findings = host.findings();
  if (age > warning_age + warning_slack && watched > warning_slack && is_healthy(findings))
    oracle_.report("load/stale-and-healthy",
                   fmt::format("{} is healthy, but {:.0f} s behind", host.name(), in_seconds(age)));
  const auto warning =
      std::ranges::find(findings, "data_stale", [](const Finding& each) { return to_string(each.code); });
  if (warning == findings.end()) return;
  site_.tell(host.name() + ": " + warning->what);
  if (site_.world().age() - progress_[host.store()].old_at > warning_slack)
    oracle_.report("load/false-alarm", fmt::format("{} is {:.0f} s behind, but says: {}", host.name(),
                                                   in_seconds(age), warning->what));
}

// The link must carry what is queued, and then the data at most three times.
void Load::check_progress(Host& host, Micros watched) {
  const std::size_t bytes = streams_.size() * link_queue_bytes + 3 * data_bytes_;
  const Micros still = std::min(watched, site_.world().age() - progress_[host.store()].advanced_at);
  if (still > time_for(bytes, site_.world().network().width(host.machine())) + std::chrono::seconds(5))
    oracle_.report("load/stands-still", fmt::format("the data of {} hasn't advanced for {:.0f} s",
                                                    host.name(), in_seconds(still)));
}

// Only an ephemeral replica keeps a short log, and only one that doesn't write has empty queues.
void Load::check_memory(Host& host) {
  constexpr std::size_t log_bytes = std::size_t{1'200} << 10;  // Of each keyspace.
  constexpr std::size_t buffer_bytes = std::size_t{1} << 20;
  std::size_t keyspaces = 0;
  for (const Stream& each : streams_) keyspaces = std::max(keyspaces, each.keyspaces);
  std::uint64_t staged = 0;
  for (const PassProgress& pass : host.call([](Replica&replica, Node& /*node*/) { return replica.passes(); }))
    staged += pass.bytes;
  if (staged > 3 * data_bytes_ + link_queue_bytes / 4)
    oracle_.report("load/endless-transfer", fmt::format("a transfer has brought {} {} bytes for {} of data",
                                                        host.name(), staged, data_bytes_));
  const std::int64_t bytes = heap_count_of(host.machine()).bytes;
  if (host.kind().is_ephemeral && std::ranges::count(streams_, &host, &Stream::host) == 0 &&
      std::cmp_greater(bytes, 3 * data_bytes_ + keyspaces * log_bytes + buffer_bytes))
    oracle_.report("load/memory",
                   fmt::format("{} has {} bytes for {} of data", host.name(), bytes, data_bytes_));
}

// ---- many keyspaces ----

void Load::add_tenants(Host& host, std::size_t count) {
  if (!host.runs() || !host.is_ready()) return;
  host.call([&](Replica& replica, Node& /*node*/) {
    for (const std::size_t end = tenants_ + count; tenants_ < end; ++tenants_)
      SYNCLINE_ASSERT(replica.keyspace(fmt::format("load/tenant-{}", tenants_)).update([](Update& tx) {
        tx.counter("visits").add(1);
      }));
  });
}

void Load::stop_counting(Host& host) {
  constexpr std::uint64_t allocations_max = 500;  // For each keyspace and each link.
  if (!host.runs() || tenants_ == 0) return;
  const std::size_t links = std::max<std::size_t>(1, host.linked_stores().size());
  const std::uint64_t before = heap_count_of(host.machine()).allocations;
  crew_.stop({&host});
  oracle_.handle_change();
  const std::uint64_t each = (heap_count_of(host.machine()).allocations - before) / tenants_ / links;
  const std::string work =
      fmt::format("the stop of {} takes {} allocations for each of {} keyspaces on each link", host.name(),
                  each, tenants_);
  site_.tell(work);
  if (each > allocations_max) oracle_.report("load/slow-stop", work);
}

}  // namespace syncline::lives
