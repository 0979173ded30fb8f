// Opens keepers and fronts, and answers what they have saved and synced. src/core/replication.ts calls it.
#include <sha2.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "bindings/js/module/boundary.h"
#include "store/agreed/voter_admin.h"
#include "store/core/links/pasted_keyspace.h"
#include "store/delivery/delivery_admin.h"
#include "store/disk/journal/journal_store.h"
#include "store/replica.h"
#include "sync/replica/known_grants.h"
#include "sync/tuning.h"

namespace syncline::web {
namespace {

using JournalHandle = std::shared_ptr<JournalStore>;

// A start needs the saved entries and their data at once, and the module has 2 GiB of memory.
constexpr std::size_t database_bytes_max = std::size_t{512} << 20;

// Entries cross the boundary in this buffer. They may be too large to be copied as input or answer.
std::string entry_buffer;

// Fronts and keepers have one peer each that takes their changes. A longer log would only serve passes.
ReplicaOptions device_options() {
  ReplicaOptions options = host_options();
  tune(options.engine).has_one_hub = true;
  options.engine.log_bytes_max = std::size_t{1} << 20;
  return options;
}

// Returns the replica's handle, or fails and returns null. Unless `judged` is 0, the input has the writer's
// name and so many judged prefixes.
Replica* open_device(ReplicaOptions options, std::size_t judged) {
  Input in;
  const std::string name(judged > 0 ? in.bytes() : "");
  while (options.judged.size() < judged) options.judged.emplace_back(in.bytes());
  auto opened = Replica::open(std::move(options));
  if (status(opened) != 0 || (judged > 0 && status(opened->name_writer(name)) != 0)) return nullptr;
  return new Replica(std::move(*opened));
}

// Returns the prefix that hubs expect of this name; see `writes_as` in net/login/format.md.
ActorPrefix prefix_of_name(std::string_view cluster, std::string_view name) {
  const std::string uri = std::string("syncline://").append(cluster).append("/").append(name);
  SHA2_CTX state{};
  std::array<std::uint8_t, SHA256_DIGEST_LENGTH> hash{};
  SHA256Init(&state);
  SHA256Update(&state, reinterpret_cast<const std::uint8_t*>(uri.data()), uri.size());
  SHA256Final(hash.data(), &state);
  ActorPrefix prefix;
  std::copy_n(hash.begin(), prefix.bytes.size(), prefix.bytes.begin());
  return prefix;
}

// Returns null for a notice that JavaScript needn't follow.
const char* given_up_by(Notice::Kind kind) {
  if (kind == Notice::Kind::evicted) return "evict";
  if (kind == Notice::Kind::started_over) return "start-over";
  if (kind == Notice::Kind::work_moved) return "move";
  return kind == Notice::Kind::work_arrived || kind == Notice::Kind::work_returned ? "arrival" : nullptr;
}

}  // namespace

// ---- the journal ----

// Replaces the buffer for entries by one of this size, and returns its address.
SYNCLINE_CALL(journal_buffer) char* journal_buffer(std::size_t size) {
  std::string(size, '\0').swap(entry_buffer);
  return entry_buffer.data();
}

// Opens the saved bytes in the buffer. `on_damage` is a JournalOptions::OnDamage.
SYNCLINE_CALL(journal_open) JournalHandle* journal_open(int on_damage, int may_be_copy) {
  const auto saved = std::make_shared<std::string>();
  saved->swap(entry_buffer);
  JournalOptions options;
  options.on_damage = static_cast<JournalOptions::OnDamage>(on_damage);
  options.may_be_copy = may_be_copy != 0;
  options.bytes_max = database_bytes_max;
  auto store = std::make_shared<JournalStore>();
  return status(store->open(*saved, saved, options)) == 0 ? new JournalHandle(std::move(store)) : nullptr;
}

SYNCLINE_CALL(journal_close) void journal_close(JournalHandle* journal) { delete journal; }

SYNCLINE_CALL(journal_has_dropped) int journal_has_dropped(const JournalHandle* journal) {
  return (*journal)->bytes_dropped() > 0 ? 1 : 0;
}

// Returns the size of the next entry, or 0. Answer: its address in the buffer, and whether it replaces all
// others.
SYNCLINE_CALL(journal_take)
std::size_t journal_take(const JournalHandle* journal, Replica* keeper, int compacts) {
  if (keeper->deadline() <= keeper->now().monotonic) keeper->run();
  auto entry = (*journal)->take_entry(compacts != 0);
  if (!entry) return 0;
  entry_buffer.swap(entry->bytes);
  answer()
      .number(static_cast<double>(reinterpret_cast<std::uintptr_t>(entry_buffer.data())))
      .flag(entry->replaces);
  return entry_buffer.size();
}

// ---- keepers ----

// Answer: the id of the store.
SYNCLINE_CALL(keeper_open) Replica* keeper_open(const JournalHandle* journal, std::size_t judged) {
  ReplicaOptions options = device_options();
  tune(options.engine).stores_pending = true;
  options.store = *journal;
  Replica* const keeper = open_device(std::move(options), judged);
  if (keeper != nullptr) answer().text(keeper->member_id());
  return keeper;
}

// Input: the cluster and the name.
SYNCLINE_CALL(keeper_write_as) int keeper_write_as(Replica* keeper) {
  Input in;
  const std::string_view cluster = in.bytes();
  const std::string_view name = in.bytes();
  const ActorPrefix prefix = prefix_of_name(cluster, name);
  PastedKeyspace(*keeper, {}).engine().grants().note_name(name);
  const Result<void> done = keeper->write_as(prefix);
  if (done) answer().bytes({reinterpret_cast<const char*>(prefix.bytes.data()), prefix.bytes.size()});
  return status(done);
}

SYNCLINE_CALL(keeper_keyspaces) void keeper_keyspaces(const Replica* keeper) {
  Output& out = answer().begin_array();
  for (const std::string& each : keeper->keyspaces()) out.text(each);
  out.end();
}

// Follows the recoveries of agreed keyspaces, as the thread of a native replica does. Answer: the keyspaces
// that the replica has given up by itself since the last call, and how.
SYNCLINE_CALL(keeper_given_up) void keeper_given_up(Replica* keeper) {
  const auto recovered = VoterAdmin(*keeper).follow_recoveries();
  const auto notices = keeper->notices();
  Output& out = answer().begin_array();
  const auto add = [&out](const char* kind, std::string_view keyspace) {
    out.begin_object().text("kind").text(kind);
    out.text("keyspace").text(keyspace).end();
  };
  for (const Notice& notice : notices)
    if (const char* const kind = given_up_by(notice.kind)) add(kind, notice.keyspace);
  for (const std::string& keyspace : recovered) add("start-over", keyspace);
  out.end();
}

// ---- fronts ----

SYNCLINE_CALL(front_open) Replica* front_open(std::size_t judged) {
  return open_device(device_options(), judged);
}

// Input: a keyspace and a loan. Returns whether the keyspace started over. Answer: the loan's version.
SYNCLINE_CALL(front_borrow) int front_borrow(Replica* front) {
  Input in;
  const std::string keyspace(in.bytes());
  const auto loan = Loan::from_bytes(in.bytes());
  const Result<bool> starts_over =
      loan ? DeliveryAdmin(*front).borrow(keyspace, *loan) : tl::unexpected(loan.error());
  if (!starts_over) return fail(starts_over.error());
  answer().bytes(loan->version.to_bytes());
  return *starts_over ? 1 : 0;
}

// ---- both; the input begins with a keyspace, which counts as empty if it isn't open ----

SYNCLINE_CALL(device_version) void device_version(Replica* device) {
  const auto keyspace = device->find_keyspace(Input().bytes());
  answer().bytes((keyspace ? keyspace->version() : Version()).to_bytes());
}

// Input: a version.
SYNCLINE_CALL(device_has) int device_has(Replica* device) {
  Input in;
  const auto keyspace = device->find_keyspace(in.bytes());
  const auto version = Version::from_bytes(in.bytes());
  if (!version) return fail(version.error());
  return keyspace && keyspace->version().includes(*version) ? 1 : 0;
}

// Returns how many own changes the peer lacks.
SYNCLINE_CALL(device_pending) double device_pending(Replica* device) {
  const auto keyspace = device->find_keyspace(Input().bytes());
  return keyspace ? static_cast<double>(keyspace->pending_changes()) : 0;
}

}  // namespace syncline::web
