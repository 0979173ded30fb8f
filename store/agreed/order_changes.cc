#include "store/agreed/order_changes.h"

#include <algorithm>
#include <utility>

#include "crdt/bytes.h"
#include "fmt/core.h"
#include "store/agreed/agreeing.h"
#include "store/agreed/replaced_order.h"
#include "store/core/commit/told_store.h"
#include "store/core/json/keyspace_json.h"
#include "store/reader.h"
#include "sync/grants/told_facts.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// No record can both drop a keyspace and fill it again. So a fact keeps the plan meanwhile: the first
// position of the new order, and the copy as a Decision.
constexpr std::string_view plan_prefix = "recovery:";

std::string plan_key(const std::string& name) { return std::string(plan_prefix) + name; }

// Only the new order tells whether a recovery has undone something. So a fact remembers the copy until then.
constexpr std::string_view former_prefix = "former order:";

std::string former_key(const std::string& name) { return std::string(former_prefix) + name; }

struct FormerOrder {
  std::uint64_t item = 0;  // In the list of what was set aside.
  Dot last{};

  static FormerOrder from_bytes(std::string_view bytes) {
    ByteReader in(bytes);
    FormerOrder former;
    former.item = in.varint().value_or(0);
    if (const auto actor = in.take(ActorId::size_bytes))
      std::copy(actor->begin(), actor->end(), former.last.actor.bytes.begin());
    former.last.counter = in.varint().value_or(0);
    return former;
  }
  std::string to_bytes() const {
    std::string bytes;
    put_varint(bytes, item);
    bytes.append(last.actor.view());
    put_varint(bytes, last.counter);
    return bytes;
  }
};

// Returns the keyspaces that have a fact with this prefix.
std::vector<std::string> keyspaces_with_fact(const WriteAccess& access, std::string_view prefix) {
  const ToldFacts::All& facts = access.engine().told().all();
  std::vector<std::string> names;
  for (auto each = facts.lower_bound(prefix); each != facts.end() && each->first.starts_with(prefix); ++each)
    names.push_back(each->first.substr(prefix.size()));
  return names;
}

// The keyspace must have an order.
Dot last_decision(Engine& engine, const std::string& name) {
  const Version::Entry last = engine.version(*engine.find_keyspace(name)).entries().front();
  return {last.first, last.second};
}

Result<std::string> agreed_values(Engine& engine, const std::string& name) {
  Reader reader(engine, *engine.find_keyspace(name));
  std::string values = to_json(reader, {}, JsonTypes::always);
  if (reader.error()) return tl::unexpected(*reader.error());
  return values;
}

}  // namespace

Committed OrderChanges::empty(WriteAccess access, std::string_view name, Drops::WhenGone when_empty) {
  const KeyspaceState* const keyspace = access.engine().find_keyspace(name);
  const std::uint64_t repairs = keyspace != nullptr ? access.engine().repairs(*keyspace) : 0;
  // One commit drops both, so that the replica never votes without the data.
  std::vector names{votes_about(name), std::string(name)};
  std::erase_if(names,
                [&](const std::string& each) { return access.engine().find_keyspace(each) == nullptr; });
  if (names.empty()) {
    when_empty(access);
    return {{}, std::move(access)};
  }
  return drops_.drop(std::move(access), names, [&](const WriteAccess& held) {
    for (const std::string& each : names) keyspaces_.create(held, keyspaces_.slot(each));
    if (KeyspaceState* const emptied = held.engine().find_keyspace(name))
      held.engine().note_replaced(*emptied, repairs);
    when_empty(held);
  });
}

Result<void> OrderChanges::give_up(WriteAccess access, const std::string& name, std::string values,
                                   bool abandons) {
  if (values != "{}") {
    Engine& engine = access.engine();
    SetAside item{0, name, access.now().wall, Obstacle::hub_lost_data, std::move(values)};
    const auto id = aside_.add(engine, {std::move(item)}, AsideList::OnFailure::repeated);
    if (!id) return tl::unexpected(id.error());
    if (abandons) {
      engine.told().set(former_key(name), FormerOrder{*id, last_decision(engine, name)}.to_bytes());
      if (committer_.has_store()) static_cast<void>(save_told(engine));  // Without the fact, the item stays.
    }
  }
  Council& council = agreements_.council(access);
  if (abandons) council.abandon(name);
  // Without any order, this replica must have given up the one that its peers have kept.
  if (council.position(name) == 0)
    for (const auto& link : links_.all())
      if (link->session) council.readmit(link->session->peer_version(name));
  const Committed dropped = empty(std::move(access), name, [](const WriteAccess&) {});
  if (dropped.access) notifier_.deliveries().notify_aside();
  return dropped.stored;
}

// ---- recovering ----

Result<void> OrderChanges::check_source(const WriteAccess& access, const std::string& name) const {
  Engine& engine = access.engine();
  const Council& council = agreements_.council(access);
  if (const auto refused = committer_.refusal(access)) return tl::unexpected(*refused);
  if (auto checked = check_agreed(name).and_then([&] { return check_has_voters(council, name); }); !checked)
    return checked;
  // Without the leaf that names its voters, a damaged keyspace would look absent.
  if (const KeyspaceState* const state = engine.find_keyspace(name);
      state != nullptr && !state->leaves().lost().empty())
    return failure(
        Errc::damaged,
        fmt::format(
            "keyspace \"{}\" is damaged: connect another hub, or drop the keyspace and fetch a backup's copy",
            name));
  if (council.position(name) == 0)
    return failure(Errc::no_peer, fmt::format("keyspace \"{}\" isn't here: fetch it first", name));
  const KeyspaceState& keyspace = *engine.find_keyspace(name);
  const auto is_attached = [](const auto& link) {
    return link->session && link->session->is_to_active_hub();
  };
  if (engine.is_ephemeral() || engine.access(keyspace) < Access::carry ||
      (!engine.is_hub() && std::ranges::any_of(links_.all(), is_attached)))
    return failure(Errc::denied,
                   fmt::format("only a lasting hub that may carry \"{}\" can recover it: use one", name));
  const Version here = engine.version(keyspace);
  const auto may_have_more = [&](const auto& link) {
    if (!link->session || !link->session->is_to_hub() || link->session->has_rival_order(name)) return false;
    const std::optional<PeerCopy> copy = link->session->peer_copy(name);
    return copy && (!copy->version || !here.includes(*copy->version));
  };
  if (std::ranges::any_of(links_.all(), may_have_more) || is_replaced(access, name))
    return failure(Errc::no_peer, fmt::format("another hub may have newer data in \"{}\": let this one sync, "
                                              "or use that one",
                                              name));
  return {};
}

Result<void> OrderChanges::recover(ReplicaLock& lock, const std::string& source, const std::string& target) {
  auto access = committer_.await_idle(lock);
  if (!access) return tl::unexpected(access.error());
  if (auto checked = check_source(*access, source); !checked) return checked;
  const Council& council = agreements_.council(*access);
  if (target != source && council.position(target) > 0)
    return failure(Errc::aborted, fmt::format("\"{}\" has just arrived from another hub: try again", target));
  const auto copy = council.copy_order(source);
  if (!copy) return tl::unexpected(copy.error());
  std::string plan;
  put_varint(plan, Council::first_position_after(council.position(source), access->now()));
  plan += copy->to_bytes();
  if (auto stored = store_fact(std::move(*access), plan_key(target), plan); !stored) return stored;
  return finish(lock, target);
}

// Commits the fact, or removes it if it is empty. On error, the fact stays as it was.
Result<void> OrderChanges::store_fact(WriteAccess access, const std::string& key, std::string_view bytes) {
  Engine& engine = access.engine();
  const std::string before(engine.told().find(key));
  engine.told().set(key, bytes);
  if (auto saved = committer_.has_store() ? save_told(engine) : Result<void>(); !saved) {
    engine.told().set(key, before);
    static_cast<void>(save_told(engine));
    return saved;
  }
  const Committed done = committer_.commit(std::move(access), Need::durable);
  if (!done.stored && done.access) engine.told().set(key, before);
  return done.stored;
}

std::vector<std::string> OrderChanges::unfinished(const WriteAccess& access) {
  return keyspaces_with_fact(access, plan_prefix);
}

Result<void> OrderChanges::finish(ReplicaLock& lock, const std::string& name) {
  auto access = committer_.await_idle(lock);
  if (!access) return tl::unexpected(access.error());
  if (const auto refused = committer_.refusal(*access)) return tl::unexpected(*refused);
  ByteReader plan(access->engine().told().find(plan_key(name)));
  const std::optional<std::uint64_t> first = plan.varint();
  const std::optional<Decision> copy = Decision::from_bytes(plan.rest());
  if (!first || !copy || agreements_.council(*access).position(name) >= *first)
    return store_fact(std::move(*access), plan_key(name), {});
  Result<void> founded;
  Committed dropped = empty(std::move(*access), name, [&](const WriteAccess& held) {
    const std::uint64_t position = std::max(*first, Council::first_position_after(0, held.now()));
    founded = agreements_.council(held).found_copy(name, *copy, position, held.now());
  });
  if (dropped.stored && !dropped.access) return tl::unexpected(dropped.access.error());
  if (dropped.stored && founded) founded = store_fact(std::move(*dropped.access), plan_key(name), {});
  links_.wake_later();
  if (!dropped.stored || !founded) {
    Error why = dropped.stored ? founded.error() : dropped.stored.error();
    why.detail += "; the recovery goes on by itself when the disk works";
    return tl::unexpected(std::move(why));
  }
  log_.add(LogLevel::warning, "an agreed keyspace was recovered, and this replica is its only voter",
           {{"keyspace", name}});
  return {};
}

// ---- following ----

bool OrderChanges::is_replaced(const WriteAccess& access, const std::string& name) const {
  return is_order_replaced(agreements_.council(access), links_, name);
}

Result<void> OrderChanges::follow(ReplicaLock& lock, const std::string& name) {
  auto access = committer_.await_idle(lock);
  if (!access) return tl::unexpected(access.error());
  if (!is_replaced(*access, name)) return {};
  if (const auto refused = committer_.refusal(*access)) return tl::unexpected(*refused);
  Engine& engine = access->engine();
  // This copy may be the last one with decisions that the recovery lacks.
  Result<std::string> values = agreed_values(engine, name);
  if (!values) return tl::unexpected(values.error());
  Result<void> replaced = give_up(std::move(*access), name, std::move(*values), true);
  if (replaced)
    log_.add(LogLevel::info, "a hub has recovered an agreed keyspace, and this replica follows it",
             {{"keyspace", name}});
  return replaced;
}

std::vector<std::string> OrderChanges::followed(const WriteAccess& access) const {
  std::vector<std::string> names = keyspaces_with_fact(access, former_prefix);
  std::erase_if(names, [&](const std::string& name) {
    const FormerOrder former = FormerOrder::from_bytes(access.engine().told().find(former_key(name)));
    return agreements_.council(access).position(name) == 0 ||
           last_decision(access.engine(), name).actor == former.last.actor;
  });
  return names;
}

Result<void> OrderChanges::review_aside(ReplicaLock& lock, const std::string& name) {
  auto access = committer_.await_idle(lock);
  if (!access) return tl::unexpected(access.error());
  if (std::ranges::count(followed(*access), name) == 0) return {};
  if (const auto refused = committer_.refusal(*access)) return tl::unexpected(*refused);
  Engine& engine = access->engine();
  const FormerOrder former = FormerOrder::from_bytes(engine.told().find(former_key(name)));
  const auto entry = aside_.find(engine, former.item);  // The app may have dismissed it.
  // A recovery of 0.6 doesn't say where its copy ended, and some decisions change no value.
  const bool is_needless = entry && (agreements_.council(*access).was_recovered_with(name, former.last) ||
                                     agreed_values(engine, name) == entry->item.values);
  if (is_needless)
    if (auto removed = aside_.remove(engine, former.item); !removed) return removed;
  if (auto stored = store_fact(std::move(*access), former_key(name), {}); !stored) return stored;
  if (is_needless && lock.is_open()) notifier_.deliveries().notify_aside();
  if (entry && !is_needless)
    log_.add(LogLevel::warning, "a hub has recovered an agreed keyspace, so the copy here was set aside",
             {{"keyspace", name}});
  return {};
}

}  // namespace syncline
