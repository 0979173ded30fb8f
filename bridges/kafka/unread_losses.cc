#include "bridges/kafka/unread_losses.h"

#include <map>
#include <utility>

namespace syncline::kafka {

UnreadLosses::UnreadLosses(Keyspace target, const KafkaImportOptions& options)
    : target_(std::move(target)),
      key_("kafka/" + options.topic + ":lost"),
      records_(target_, key_),
      topic_(options.topic),
      confirm_(options.confirm) {
  for (const std::int32_t partition : options.partitions) partitions_.insert(std::to_string(partition));
}

void UnreadLosses::note(Update& tx, std::int32_t partition, OffsetRange lost) const {
  const std::string scope = std::to_string(partition);
  const Value earlier = tx.map(key_).find(scope).value_or(Value());
  auto record = bridges::BindingRecord::parse(earlier.text() != nullptr ? *earlier.text() : "");
  record.number += static_cast<std::uint64_t>(lost.end - lost.first);
  record.source = bridges::Binding::tag(record.source + " " + std::to_string(lost.first));
  records_.write(tx, scope, record);
}

Result<std::optional<std::string>> UnreadLosses::review() {
  auto all = records_.records();
  if (!all) return tl::unexpected(all.error());
  if (!partitions_.empty())
    std::erase_if(*all, [this](const auto& each) { return !partitions_.contains(each.first); });
  if (all->empty()) return std::nullopt;
  std::string identity = key_;
  std::uint64_t offsets = 0;
  for (const auto& [partition, record] : *all) {
    identity.append("\n").append(partition).append(" ").append(record.text());
    offsets += record.number;
  }
  if (const std::string word = bridges::Binding::tag(identity); word != confirm_) {
    return "Kafka has deleted up to " + bridges::counted(offsets, "message") + " of topic " + topic_ +
           " before the import read them, so keys may be missing or outdated: add confirm = \"" + word +
           "\" to the bridge's options to accept that";
  }
  const auto erased = target_.update([&](Update& tx) {
    tx.leaves().show_expired();
    tx.leaves().allow_several_types();  // A message may have this key.
    for (const auto& each : *all) records_.erase(tx, each.first);
  });
  if (!erased) return tl::unexpected(erased.error());
  return std::nullopt;
}

}  // namespace syncline::kafka
