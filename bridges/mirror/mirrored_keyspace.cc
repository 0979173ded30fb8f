#include "bridges/mirror/mirrored_keyspace.h"

#include <algorithm>
#include <set>
#include <utility>

#include "bridges/binding.h"
#include "bridges/mirror/mirror.h"

namespace syncline {
namespace bridges {
namespace {

constexpr std::string_view place_key;
constexpr std::string_view source_field = "source";
constexpr std::string_view revision_field = "revision";
constexpr std::string_view complete_field = "complete_at";
constexpr std::string_view binding_field = "binding";

template <class View>
std::int64_t number_in(const View& fields, std::string_view field) {
  const std::optional<Value> value = fields.find(field);
  return value && value->integer() != nullptr ? *value->integer() : 0;
}

template <class View>
MirrorPlace place_in(const View& fields) {
  MirrorPlace place;
  const std::optional<Value> source = fields.find(source_field);
  if (source && source->text() != nullptr) place.source = *source->text();
  place.revision = number_in(fields, revision_field);
  place.complete_at = std::chrono::milliseconds(number_in(fields, complete_field));
  return place;
}

void write_place(Update& tx, const MirrorPlace& place) {
  auto fields = tx.map(place_key);
  fields.set(source_field, place.source);
  fields.set(revision_field, place.revision);
  fields.set(complete_field, place.complete_at.count());
}

bool fits(const MirroredKey& key, const LeafLimits& limits) {
  const std::size_t leaf_bytes = leaf_key(key.key, Type::lww_register, {}).size();
  const std::size_t payload_bytes = key.value ? 1 + key.value->size() : 0;  // With the tag of a text.
  return leaf_bytes <= limits.key_bytes_max && payload_bytes <= limits.value_bytes_max &&
         leaf_bytes + payload_bytes <= limits.change_bytes_max;
}

// Writes the present value of a key. Its revision may be lower than the one here, after the system lost data.
// Then only an empty register takes it. Returns about how many bytes the change takes.
std::size_t write_key(Update& tx, const MirroredKey& key) {
  auto value = tx.reg(key.key);
  if (!key.value || !fits(key, tx.leaves().leaf_limits())) {
    value.clear();
    return key.key.size();
  }
  const std::optional<Value> now = value.value();
  if (now && now->text() != nullptr && *now->text() == *key.value) return 0;
  value.clear();
  value.set_at(static_cast<std::uint64_t>(key.revision), *key.value);
  return key.key.size() + key.value->size();
}

// Returns whether an update failed for the sum of its writes, and not for one key or value.
bool is_too_much(const Error& error) {
  return error.code == Errc::too_large && error.detail.find("a change of more than") != std::string::npos;
}

enum class Keys {
  state,    // In any order.
  history,  // In the order of their revisions.
};

// Writes keys in as few updates as the replica takes. The last update stores `place`, unless that is null.
Result<void> write_keys(Keyspace& keyspace, const MirrorPlace* place, Keys kind,
                        const std::vector<const MirroredKey*>& keys) {
  std::size_t keys_max = keys.size();
  bool keeps_revisions_whole = kind == Keys::history;
  for (std::size_t done = 0;;) {
    std::size_t next = done;
    const auto written = keyspace.update([&](Update& tx) {
      tx.leaves().allow_several_types();  // A stray write of a peer must not stop the copy.
      if (kind == Keys::history && place_in(tx.map(place_key)).revision >= place->revision) {
        next = keys.size();
        return;
      }
      for (std::size_t bytes = 0; next < keys.size(); ++next) {
        const bool is_full = bytes >= MirroredKeyspace::update_bytes_max || next - done >= keys_max;
        if (is_full && (!keeps_revisions_whole || keys[next]->revision != keys[next - 1]->revision)) return;
        bytes += write_key(tx, *keys[next]);
      }
      if (place != nullptr) write_place(tx, *place);
    });
    if (written && next == keys.size()) return {};
    if (written) {
      done = next;
    } else if (!is_too_much(written.error()) || next - done <= 1) {
      return tl::unexpected(written.error());
    } else if (keys_max > 1) {
      keys_max = std::min(keys_max, next - done) / 2;
    } else {
      keeps_revisions_whole = false;
      keys_max = (next - done) / 2;
    }
  }
}

}  // namespace

Result<MirrorPlace> MirroredKeyspace::place() const {
  MirrorPlace place;
  const auto read = keyspace_.read([&place](Reader& reader) { place = place_in(reader.map(place_key)); });
  if (!read) return tl::unexpected(read.error());
  return place;
}

Result<std::size_t> MirroredKeyspace::size() const {
  std::size_t size = skipped_.size();
  const auto read = keyspace_.for_each_key({}, [&](std::string_view key, Type type) {
    if (type == Type::lww_register && !skipped_.contains(key)) ++size;
    return true;
  });
  if (!read) return tl::unexpected(read.error());
  return size;
}

Result<std::vector<std::string>> MirroredKeyspace::missing_in(std::span<const MirroredKey> all) const {
  std::set<std::string_view> present;
  for (const MirroredKey& key : all) present.insert(key.key);
  std::vector<std::string> missing;
  const auto read = keyspace_.for_each_key({}, [&](std::string_view key, Type type) {
    if (type == Type::lww_register && !present.contains(key)) missing.emplace_back(key);
    return true;
  });
  if (!read) return tl::unexpected(read.error());
  return missing;
}

Result<bool> MirroredKeyspace::equals(std::span<const MirroredKey> all) const {
  const auto count = size();
  if (!count) return tl::unexpected(count.error());
  bool is_equal = *count == all.size();
  // One read for each key, so that writers of other keyspaces needn't wait for all.
  for (auto key = all.begin(); is_equal && key != all.end(); ++key) {
    if (const auto skipped = skipped_.find(key->key); skipped != skipped_.end()) {
      is_equal = skipped->second == key->revision;
      continue;
    }
    const auto read = keyspace_.read([&](Reader& reader) {
      const std::optional<Value> now = reader.reg(key->key).value();
      is_equal = now && now->text() != nullptr && *now->text() == key->value;
    });
    if (!read) return tl::unexpected(read.error());
  }
  return is_equal;
}

Result<std::vector<std::string>> MirroredKeyspace::differing_in(std::span<const MirroredKey> keys) const {
  std::vector<std::string> differing;
  for (const MirroredKey& key : keys) {
    const auto now = keyspace_.reg(key.key).value();
    if (!now) return tl::unexpected(now.error());
    if (*now && ((*now)->text() == nullptr || *(*now)->text() != key.value)) differing.push_back(key.key);
  }
  return differing;
}

Result<void> MirroredKeyspace::bind(const MirrorPlace& next, Continuity continuity,
                                    std::span<const MirroredKey> keys,
                                    const std::span<const std::string>* gone, std::string_view confirm) {
  const Binding binding(keyspace_, std::string(place_key));
  const auto stored = binding.find(binding_field);
  if (!stored) return tl::unexpected(stored.error());
  const auto last = place();
  if (!last) return tl::unexpected(last.error());
  // Up to 0.5, only the place has named the source.
  const BindingRecord bound =
      stored->value_or(BindingRecord{0, last->source.empty() ? "" : Binding::tag(last->source)});
  const BindingRecord wanted{bound.number + 1, Binding::tag(next.source)};
  const bool is_other = bound.source != wanted.source;
  const bool may_have_lost = continuity == Continuity::broken || next.revision < last->revision ||
                             (continuity == Continuity::resumed && keys.empty());

  bool is_confirmed = false;
  if (is_other || may_have_lost) {
    auto erased = gone != nullptr ? std::vector(gone->begin(), gone->end()) : missing_in(keys);
    if (!erased) return tl::unexpected(erased.error());
    const auto overwritten = differing_in(keys);
    if (!overwritten) return tl::unexpected(overwritten.error());
    const auto count = size();
    if (!count) return tl::unexpected(count.error());
    if (is_other ? !erased->empty() || !overwritten->empty() : 2 * erased->size() > *count) {
      const char* const why = bound.source.empty() ? " has values that no mirror has written"
                              : is_other           ? " is bound to another cluster, prefix or path"
                                                   : " has many keys that its source seems to have lost";
      const Binding::Change change{
          keyspace_.name() + "\n" + bound.text() + " " + wanted.source + " " + std::to_string(last->revision),
          "the keyspace " + quoted_key(keyspace_.name()) + why + ", such as " +
              quoted_key(erased->empty() ? overwritten->front() : erased->front()),
          "erases " + counted(erased->size(), "key") + " and overwrites " +
              std::to_string(overwritten->size())};
      if (auto allowed = Binding::allow(change, confirm); !allowed) return allowed;
      is_confirmed = true;
    }
  }
  if (*stored && !is_other && !is_confirmed) return {};
  const auto written = keyspace_.update([&](Update& tx) { binding.write(tx, binding_field, wanted); });
  return written ? Result<void>() : tl::unexpected(written.error());
}

Result<std::vector<const MirroredKey*>> MirroredKeyspace::sift(std::span<const MirroredKey> keys) {
  LeafLimits limits;
  const auto asked = keyspace_.update([&limits](Update& tx) { limits = tx.leaves().leaf_limits(); });
  if (!asked) return tl::unexpected(asked.error());
  std::vector<const MirroredKey*> fitting;
  for (const MirroredKey& key : keys) {
    const bool is_taken = fits(key, limits);
    if (is_taken || fits({key.key, std::nullopt, 0}, limits)) fitting.push_back(&key);
    if (is_taken || !key.value) {
      skipped_.erase(key.key);
    } else if (std::exchange(skipped_[key.key], key.revision) != key.revision) {
      newly_skipped_.push_back(key.key);
    }
  }
  return fitting;
}

Result<void> MirroredKeyspace::apply(const MirrorPlace& place, std::span<const MirroredKey> changes) {
  const auto writes = sift(changes);
  if (!writes) return tl::unexpected(writes.error());
  return write_keys(keyspace_, &place, Keys::history, *writes);
}

Result<void> MirroredKeyspace::replace(const MirrorPlace& place, std::span<const MirroredKey> all) {
  const auto gone = missing_in(all);
  if (!gone) return tl::unexpected(gone.error());
  decltype(skipped_) still_skipped;
  for (auto key = all.begin(); key != all.end() && !skipped_.empty(); ++key)
    still_skipped.insert(skipped_.extract(key->key));
  skipped_ = std::move(still_skipped);
  return write_state(&place, all, *gone);
}

Result<void> MirroredKeyspace::replace_part(std::span<const MirroredKey> keys,
                                            std::span<const std::string> gone) {
  return write_state(nullptr, keys, gone);
}

Result<void> MirroredKeyspace::write_state(const MirrorPlace* place, std::span<const MirroredKey> keys,
                                           std::span<const std::string> gone) {
  std::vector<MirroredKey> removals;
  for (const std::string& key : gone) {
    removals.push_back({key, std::nullopt, 0});
    skipped_.erase(key);
  }
  const auto fitting = sift(keys);
  if (!fitting) return tl::unexpected(fitting.error());
  std::vector<const MirroredKey*> writes;
  for (const MirroredKey& removal : removals) writes.push_back(&removal);
  writes.insert(writes.end(), fitting->begin(), fitting->end());
  return write_keys(keyspace_, place, Keys::state, writes);
}

Result<void> MirroredKeyspace::keep(const MirrorPlace& place) {
  const auto written = keyspace_.update([&place](Update& tx) { write_place(tx, place); });
  return written ? Result<void>() : tl::unexpected(written.error());
}

}  // namespace bridges

Result<std::optional<std::chrono::milliseconds>> age_of_mirror(Replica& replica, std::string_view keyspace) {
  const auto place = bridges::MirroredKeyspace(replica.keyspace(keyspace)).place();
  if (!place) return tl::unexpected(place.error());
  if (place->revision == 0) return std::optional<std::chrono::milliseconds>();
  return std::optional(std::max(replica.now().wall - place->complete_at, std::chrono::milliseconds(0)));
}

}  // namespace syncline
