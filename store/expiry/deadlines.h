// Reads and writes the deadline of a key, and the marks of a keyspace. All times are whole seconds since
// 1970.
//
// Internal to store/.
#pragma once

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "crdt/bytes.h"
#include "crdt/document/json_scalars.h"
#include "fmt/core.h"
#include "store/expiry/expiry_rules.h"
#include "store/reader.h"
#include "store/update.h"
#include "sync/names/expiry_marks.h"

namespace syncline::expiring {

using std::chrono::seconds;

inline constexpr std::int64_t time_max = std::int64_t{1} << 53;

// Returns a number as a time, rounded up.
inline std::optional<seconds> time_in(const Value& value) {
  if (value.integer() == nullptr && value.real() == nullptr) return std::nullopt;
  const double time =
      value.real() != nullptr ? std::ceil(*value.real()) : static_cast<double>(*value.integer());
  return seconds(static_cast<std::int64_t>(std::clamp(time, 0.0, static_cast<double>(time_max))));
}

inline Reader& leaves_of(Reader& reader) { return reader; }
inline Transaction& leaves_of(Update& update) { return update.leaves(); }

// Returns the deadline of a key under its rule: of concurrent ones, the greatest. To save work, it may return
// any of them that is after `enough`. `Source` is a Reader or an Update.
template <class Source>
std::optional<seconds> deadline_of(Source& source, const ExpiryRule& rule, std::string_view key,
                                   seconds enough = seconds::max()) {
  if (rule.at.empty()) return rule.keys.match(key).value().time + rule.after;
  const auto place = source.doc(key).at(rule.at);
  const std::optional<seconds> shown = time_in(place.value().value_or(Value()));
  if (!shown || *shown > enough) return shown;
  seconds greatest = *shown;
  document::SourceOf leaves(leaves_of(source));
  // Unlike conflicts(), writes() has no hidden edits, except for those of a former record under this key.
  const Place record(key);
  const document::Reading reading(leaves, record, rule.at);
  for (const document::Write& write : reading.writes()) {
    const auto lost =
        write.is_lost ? time_in(document::value_of(write.json).value_or(Value())) : std::nullopt;
    if (lost > greatest && std::ranges::count(reading.hidden_edits(), write.dot) == 0) greatest = *lost;
  }
  return greatest;
}

inline void set_deadline(Update& tx, const ExpiryRule& rule, std::string_view key, seconds deadline) {
  for (std::size_t end = rule.at.find('/', 1); end != std::string::npos; end = rule.at.find('/', end + 1))
    if (DocumentWriter parent = tx.doc(key).at(rule.at.substr(0, end)); !parent.exists()) parent.put("{}");
  tx.doc(key).at(rule.at).set(std::int64_t{deadline.count()});
}

inline void refuse_key(Update& tx, std::string_view key, std::string_view why) {
  tx.fail({Errc::invalid_argument, fmt::format("the key \"{}\" {}", key, why)});
}

// The time that each hub last wrote into a keyspace. All its earlier renewals have arrived, too (I10).
class ClockMarks {
 public:
  // All ephemeral hubs share this mark. It only says that they use the keyspace.
  static constexpr std::string_view ephemeral = "ephemeral";

  ClockMarks() = default;
  template <LeafReader R>
  static ClockMarks read(R& reader) {
    ClockMarks marks;
    reader.scan(expiry_marks_prefix, [&](std::string_view leaf, std::span<const LiveDotView> live) {
      std::uint64_t least = time_max;  // Copies of one store can write at the same time.
      for (const LiveDotView& each : live)
        least = std::min(least, ByteReader(each.bytes).varint().value_or(0));
      marks.times_.emplace(leaf, static_cast<std::int64_t>(least));
      return true;
    });
    return marks;
  }
  static void write(Transaction& transaction, std::string_view hub, seconds time) {
    std::string payload;
    put_varint(payload, static_cast<std::uint64_t>(std::max(time, seconds(0)).count()));
    transaction.put(transaction.open(leaf_of(hub)), 0, payload);
  }

  // Removes the marks of all other hubs.
  static void keep_only(Transaction& transaction, std::span<const std::string> hubs) {
    ClockMarks others = read(transaction);
    others.times_.erase(leaf_of(ephemeral));
    for (const std::string& hub : hubs) others.times_.erase(leaf_of(hub));
    for (const auto& [leaf, time] : others.times_) transaction.remove(transaction.open(leaf));
  }

  bool has(std::string_view hub) const { return times_.contains(leaf_of(hub)); }
  bool empty() const { return times_.empty(); }
  // Returns a time before all deadlines if the hub has no mark.
  seconds of(std::string_view hub) const {
    const auto found = times_.find(leaf_of(hub));
    return found == times_.end() ? seconds(-1) : found->second;
  }

 private:
  static std::string leaf_of(std::string_view hub) {
    std::string leaf(expiry_marks_prefix);
    append_escaped(leaf, hub);
    return leaf;
  }

  std::map<std::string, seconds> times_;
};

}  // namespace syncline::expiring
