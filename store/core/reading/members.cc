#include "store/core/reading/members.h"

#include <algorithm>

#include "store/disk/leaf_group.h"
#include "store/reader.h"
#include "store/update.h"
#include "sync/names/holding.h"

namespace syncline {
namespace {

constexpr std::size_t id_digits = 16;

// Returns the hexadecimal digit of a node's id at this place.
char digit_of(const std::array<std::uint8_t, 16>& node, std::size_t place) {
  const unsigned byte = node[place / 2];
  return "0123456789abcdef"[place % 2 == 0 ? byte >> 4 : byte & 15];
}

Value as_value(const ActorId& id) { return Blob{std::string(id.view())}; }

std::vector<ActorId> incarnations_of(Reader& reader, const std::string& id) {
  std::vector<ActorId> incarnations;
  set_for_each(reader, Type::or_set, Place(id), [&](std::string_view element) {
    const auto value = Value::from_bytes(element);
    const Blob* blob = value ? value->blob() : nullptr;
    const auto actor = blob != nullptr ? ActorId::from(blob->bytes) : std::nullopt;
    if (actor) incarnations.push_back(*actor);
    return true;
  });
  return incarnations;
}

// An id without a share counts for everything, as those of earlier releases do.
MemberShare share_of(Reader& reader, const std::string& id, const ActorId& incarnation) {
  const std::optional<Value> value = reader.map(id).find(to_string(incarnation));
  const Blob* const blob = value ? value->blob() : nullptr;
  return blob == nullptr ? MemberShare() : MemberShare::from_bytes(blob->bytes);
}

MemberShare share_of(Reader& reader, const Member& member) {
  std::optional<MemberShare> together;
  for (const ActorId& each : member.incarnations) {
    const MemberShare share = share_of(reader, member.id, each);
    together = together ? together->with(share) : share;
  }
  return together.value_or(MemberShare());
}

// Returns the share to put on the list. If the engine takes no value of its size, the store counts for all.
MemberShare own_share(Engine& engine) {
  constexpr std::size_t value_header_bytes = 16;
  const MemberShare& share = engine.holding().share();
  return share.to_bytes().size() + value_header_bytes <= engine.options().value_bytes_max ? share
                                                                                          : MemberShare();
}

// Returns a placeholder for a member that hasn't announced any id yet. Nothing is written under it.
ActorId awaited(const std::string& id) { return *ActorId::from(id); }

bool has(const std::vector<ActorId>& ids, const ActorId& id) {
  return std::find(ids.begin(), ids.end(), id) != ids.end();
}

}  // namespace

bool is_member_id(std::string_view id) {
  return id.size() == id_digits && id.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::string member_id_of(const std::array<std::uint8_t, 16>& node) {
  std::string id;
  for (std::size_t i = 0; i < id_digits; ++i) id.push_back(digit_of(node, i));
  return id;
}

bool is_on_member(const std::array<std::uint8_t, 16>& node, std::string_view id) {
  std::size_t same = 0;
  while (same < id.size() && same < id_digits && id[same] == digit_of(node, same)) ++same;
  return same == id_digits && id.size() == id_digits;
}

std::vector<Member> counting_for(std::string_view keyspace, std::vector<Member> members) {
  std::erase_if(members, [&](const Member& each) { return !each.share.covers(keyspace); });
  return members;
}

Result<std::vector<Member>> Members::read(Engine& engine) const {
  std::vector<Member> all;
  const KeyspaceState* list = engine.find_keyspace(members_keyspace);
  if (list == nullptr) return all;
  Reader reader(engine, *list);
  std::vector<std::string> ids;
  for_each_group(reader, {}, [&](const LeafGroup& group) {
    if (group.type == Type::lww_register && is_member_id(group.key)) ids.push_back(group.key);
    return true;
  });
  for (std::string& id : ids) {
    const auto label = register_get(reader, Place(id));
    if (!label) continue;
    Member member{.id = id, .label = {}, .incarnations = incarnations_of(reader, id), .self = id == own_id_};
    if (const auto* text = label->text()) member.label = *text;
    member.share = share_of(reader, member);
    all.push_back(std::move(member));
  }
  if (reader.error()) return tl::unexpected(*reader.error());
  return all;
}

StabilityReport Members::stability(const Engine& engine, const KeyspaceState& keyspace, std::string_view name,
                                   Time now) const {
  StabilityReport report;
  report.age = engine.stability_age(keyspace, now);
  const std::vector<std::size_t> places = engine.unacknowledged(keyspace);
  for (const Member& member : all_) {
    if (!member.share.covers(name)) continue;
    ++report.members;
    const auto is_missing = [&](std::size_t place) {
      const ActorId& missing = engine.members_of(keyspace).incarnations()[place];
      return missing == awaited(member.id) || has(member.incarnations, missing);
    };
    if (std::any_of(places.begin(), places.end(), is_missing)) report.waiting_for.push_back(member.id);
  }
  return report;
}

bool Members::is_outdated(Engine& engine, const KeyspaceState& list) const {
  const DigestPair on_disk = engine.persisted_digests(list);
  if (engine.digests(list) != on_disk) return false;  // The list isn't on disk yet. The next call handles it.
  return seen_ != on_disk || (listed_as_ && (!engine.own_actor(list) || engine.holding().share() != share_));
}

Result<bool> Members::look(Engine& engine, const KeyspaceState& list) {
  auto read_now = read(engine);
  if (!read_now) return tl::unexpected(read_now.error());
  all_ = std::move(*read_now);
  const auto self = std::find_if(all_.begin(), all_.end(), [](const Member& each) { return each.self; });
  if (self == all_.end()) {
    listed_as_.reset();
    return false;
  }
  const auto own = engine.own_actor(list);
  const bool listed = own && has(self->incarnations, *own);
  share_ = engine.holding().share();
  if (!listed) return true;
  listed_as_ = own;
  announced_.clear();
  Reader reader(engine, list);
  const bool is_same = share_of(reader, own_id_, *own) == own_share(engine);
  if (reader.error()) return tl::unexpected(*reader.error());
  if (!is_same) engine.retire_member_id();
  return !is_same;
}

MemberShare Members::listed_share() const {
  const auto self = std::find_if(all_.begin(), all_.end(), [](const Member& each) { return each.self; });
  return self == all_.end() ? MemberShare() : self->share;
}

// The new id replaces the store's previous ids of this run. If the last opening proved nothing, it replaces
// all of the store's ids. A running copy of the store then finds its own id removed, and adds it again.
bool Members::announce(Engine& engine, KeyspaceState& list, Time now) {
  const MemberShare share = own_share(engine);
  Transaction transaction = engine.begin(list, now);
  Update update(transaction);
  SetWriter known = update.set(own_id_);
  MapWriter shares = update.map(own_id_);
  for (const Member& member : all_) {
    for (const ActorId& each : member.incarnations) {
      if (!member.self || (listed_as_ && each != *listed_as_ && !has(announced_, each))) continue;
      known.erase(as_value(each));
      shares.erase(to_string(each));
    }
  }
  known.insert(as_value(transaction.self()));
  announced_.push_back(transaction.self());
  if (share.is_everything()) {
    shares.erase(to_string(transaction.self()));
  } else {
    shares.set(to_string(transaction.self()), Value(Blob{share.to_bytes()}));
  }
  return engine.commit(std::move(transaction)).has_value();
}

bool Members::settle(Engine& engine, const KeyspaceState& list) {
  if (engine.digests(list) != engine.persisted_digests(list)) return false;
  seen_ = engine.persisted_digests(list);
  std::vector<ActorId> ids;
  std::map<ActorId, MemberShare> shares;
  for (const Member& member : all_) {
    if (!member.share.is_everything())
      for (const ActorId& each : member.incarnations) shares.emplace(each, member.share);
    ids.insert(ids.end(), member.incarnations.begin(), member.incarnations.end());
    if (member.incarnations.empty()) ids.push_back(awaited(member.id));
  }
  engine.set_members_with_shares(MemberList(std::move(ids), engine.own_actor(list)), std::move(shares));
  return true;
}

}  // namespace syncline
