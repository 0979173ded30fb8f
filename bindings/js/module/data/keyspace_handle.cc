#include "bindings/js/module/keyspace_handle.h"

#include "fmt/core.h"
#include "store/core/operations/path.h"
#include "sync/seed.h"

// Runs the function that the app gave to update() or seed(). Returns false if that threw.
SYNCLINE_HOST(write) bool host_write();

namespace syncline::web {

int KeyspaceHandle::write(absl::FunctionRef<void(Transaction&)> edit) {
  if (running_ != nullptr) {
    if (!running_->failed()) edit(*running_);
    return running_->failed() ? fail(*running_->error()) : 0;
  }
  Dot first;
  const Result<Version> written = keyspace_.update([&](Update& update) {
    first = {update.leaves().self(), update.leaves().next_counter()};
    edit(update.leaves());
  });
  if (written && is_judged_) last_change_ = *written;
  last_dot_ = first;
  if (written) return written->contains(first) ? 1 : 0;
  forget_type();
  return fail(written.error());
}

void KeyspaceHandle::run_host(Transaction& transaction) {
  running_ = &transaction;
  if (!host_write()) transaction.fail({Errc::aborted, "the update's function threw"});
  running_ = nullptr;
}

void KeyspaceHandle::run_apart(Update& update) {
  forget_type();
  run_host(update.leaves());
  forget_type();
}

int KeyspaceHandle::update() {
  return write([this](Transaction& transaction) { run_host(transaction); });
}

int KeyspaceHandle::seed() {
  const Version before = keyspace_.version();
  const Result<Version> seeded = keyspace_.seed([this](Update& update) { run_apart(update); });
  if (!seeded) return fail(seeded.error());
  for (const auto& [actor, counter] : seeded->entries()) last_dot_ = {actor, counter};
  return before.includes(*seeded) ? 0 : 1;
}

int KeyspaceHandle::find_seed() {
  const Result<Seed> seed = Seed::make(keyspace_.name(), {}, [this](Transaction& transaction) {
    Update update(transaction);
    run_apart(update);
  });
  if (!seed) return fail(seed.error());
  if (keyspace_.version().includes(seed->version())) return 0;
  return fail({Errc::denied, "the seed is new, and this replica may not write to the keyspace"});
}

int KeyspaceHandle::read(absl::FunctionRef<void(document::Source&)> look) {
  if (running_ != nullptr) {
    if (running_->failed()) return fail(*running_->error());
    document::SourceOf source(*running_);
    look(source);
    return 0;
  }
  return status(keyspace_.read([&](Reader& reader) {
    document::SourceOf source(reader);
    look(source);
  }));
}

int KeyspaceHandle::read_object(Place place, std::span<const Type> types,
                                absl::FunctionRef<bool(document::Source&)> look) {
  Result<void> fits;
  const int failure = read([&](document::Source& source) {
    if (!look(source)) fits = operations::expect_types(source, place, types);
  });
  return failure != 0 ? failure : status(fits);
}

double KeyspaceHandle::edits_revision() {
  if (edits_revision_ > 0) return edits_revision_;
  edits_ = keyspace_.watch_edits([this] { ++edits_revision_; });
  return ++edits_revision_;
}

void KeyspaceHandle::expect_type(Transaction& transaction, std::string_view key, Type type) {
  if (type == expected_type_ && key == expected_key_) return;
  expected_key_ = key;
  expected_type_ = type;
  operations::Path(expected_key_).to_write(transaction, {&type, 1}, operations::OtherTypes::refuse);
}

// Takes the name. Never fails: each call on a keyspace that couldn't be opened reports why.
SYNCLINE_CALL(keyspace_open) KeyspaceHandle* keyspace_open(Replica* replica, std::uint32_t id) {
  return new KeyspaceHandle(replica->keyspace(Input().bytes()), id);
}

SYNCLINE_CALL(keyspace_close) void keyspace_close(KeyspaceHandle* handle) { delete handle; }

SYNCLINE_CALL(keyspace_update) int keyspace_update(KeyspaceHandle* handle) { return handle->update(); }

SYNCLINE_CALL(keyspace_seed) int keyspace_seed(KeyspaceHandle* handle) { return handle->seed(); }
SYNCLINE_CALL(keyspace_find_seed) int keyspace_find_seed(KeyspaceHandle* handle) {
  return handle->find_seed();
}

// Takes a prefix, and begins or ends one watch that needs the details of its keys.
SYNCLINE_CALL(keyspace_want_details) void keyspace_want_details(KeyspaceHandle* handle, bool is_wanted) {
  handle->watch().want_details(Input().bytes(), is_wanted);
}

SYNCLINE_CALL(keyspace_watch) void keyspace_watch(KeyspaceHandle* handle) {
  handle->watch().begin(handle->keyspace());
}

// Takes a prefix of keys, and answers their JSON as a text.
SYNCLINE_CALL(keyspace_json) int keyspace_json(KeyspaceHandle* handle) {
  const Result<std::string> json = handle->keyspace().to_json(Input().bytes());
  if (json) answer().text(*json);
  return status(json);
}

// Takes a prefix.
SYNCLINE_CALL(keyspace_conflicts) int keyspace_conflicts(KeyspaceHandle* handle) {
  const auto keys = handle->keyspace().keys_with_conflicts(Input().bytes());
  if (!keys) return status(keys);
  Output& out = answer().begin_array();
  for (const std::string& key : *keys) out.text(key);
  out.end();
  return status(keys);
}

// Answers the text that sl_digest() has in the C interface.
SYNCLINE_CALL(keyspace_digest) void keyspace_digest(KeyspaceHandle* handle) {
  const auto [context, state] = handle->keyspace().digests();
  answer().text(
      fmt::format("{:016x}{:016x}{:016x}{:016x}", context.high, context.low, state.high, state.low));
}

SYNCLINE_CALL(keyspace_writers) std::size_t keyspace_writers(KeyspaceHandle* handle) {
  return handle->keyspace().version().entries().size();
}

}  // namespace syncline::web
