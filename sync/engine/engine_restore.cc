// Continues an engine from what its store has.
#include <memory>
#include <utility>

#include "fmt/core.h"
#include "sync/engine/engine_impl.h"

namespace syncline {
namespace {

tl::unexpected<Error> failure_in(std::string_view keyspace, const Error& error) {
  return failure(error.code, fmt::format("keyspace \"{}\": {}", keyspace, error.detail));
}

}  // namespace

Result<void> Engine::Impl::restore(Head head) {
  if (head.hlc >= Hlc::stamp_max) return failure(Errc::damaged, "a timestamp that no clock shows");
  clock = Hlc(options.drift_max, head.hlc);
  for (KeyspaceHead& stored : head.keyspaces) {
    if (!is_keyspace_name(stored.name) || keyspaces.find(stored.name) != nullptr)
      return failure(Errc::damaged, "a keyspace's name is stored twice, or none can be like it");
    if (is_unfinished_load(stored)) {
      records.dropped.push_back(stored.name);
      continue;
    }
    auto keyspace = make_keyspace(stored.name);
    if (const auto restored = keyspace->restore(stored); !restored)
      return failure_in(stored.name, restored.error());
    if (!stored.actors.empty()) admission.restore_keyspace(stored.actors.front());
    reports.queue_events(
        keyspaces.add(std::move(keyspace)));  // The limit of the log may be lower than before.
  }
  return {};
}

Result<std::unique_ptr<Engine>> Engine::restore(const EngineOptions& options, LeafSource& source, Head head) {
  auto impl = std::make_unique<Impl>(options, &source);
  impl->restore_number = head.restore_number;
  impl->restored_writers.insert(head.restored_writers.begin(), head.restored_writers.end());
  if (const auto restored = impl->restore(std::move(head)); !restored)
    return tl::unexpected(restored.error());
  return std::unique_ptr<Engine>(new Engine(std::move(impl)));
}

Result<void> Engine::restore_logs(std::vector<KeyspaceLog> logs) {
  for (KeyspaceLog& stored : logs) {
    OpenKeyspace* const keyspace = impl_->keyspaces.find(stored.name);
    if (keyspace == nullptr || !keyspace->log().expects_older()) continue;
    if (const auto restored = keyspace->restore_log(stored.log); !restored)
      return failure_in(stored.name, restored.error());
  }
  for (const auto& keyspace : impl_->keyspaces.all()) keyspace->drop_gathered();
  return join_logs();
}

Result<void> Engine::gather_logs(std::vector<KeyspaceLog> logs) {
  for (KeyspaceLog& stored : logs) {
    OpenKeyspace* const keyspace = impl_->keyspaces.find(stored.name);
    if (keyspace == nullptr || !keyspace->log().expects_older()) continue;
    if (const auto gathered = keyspace->gather_log(stored.log); !gathered)
      return failure_in(stored.name, gathered.error());
  }
  return {};
}

Result<void> Engine::join_logs() {
  EngineParts& parts = *impl_;
  for (const auto& keyspace : parts.keyspaces.all()) {
    if (keyspace->log().expects_older())
      if (const auto joined = keyspace->join_older(); !joined)
        return failure_in(keyspace->name(), joined.error());
    parts.reports.queue_events(*keyspace);
  }
  return {};
}

}  // namespace syncline
