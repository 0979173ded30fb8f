// The C functions that write data.
#include "bindings/call.h"
#include "bindings/handles.h"
#include "bindings/json.h"
#include "bindings/object.h"
#include "bindings/step.h"
#include "bindings/text_units.h"
#include "crdt/key_logic.h"
#include "store/core/keyspaces/open_update.h"
#include "store/gathered_counter.h"

using namespace syncline;
using namespace syncline::bindings;

// An update from sl_begin(). It owns the handle that the caller has.
class syncline::bindings::BegunUpdate {
 public:
  BegunUpdate(OpenUpdate open, const sl_keyspace& keyspace)
      : open_(std::move(open)),
        handle_{open_.transaction(), keyspace.positions, keyspace.integers, &on_failure_, this} {}

  sl_update* handle() { return &handle_; }
  Version commit() {
    busy_.reset();  // The commit calls watchers, which may use the replica.
    const bool keeps_writes = !open_.is_repeated();
    Version written = take(open_.commit());
    if (keeps_writes) on_failure_.dismiss();
    return written;
  }

 private:
  FailureWork on_failure_;
  OpenUpdate open_;
  std::optional<BusyThread> busy_{std::in_place};  // Ends before the update does.
  sl_update handle_;
};

sl_code syncline::bindings::step(sl_update* update, absl::FunctionRef<void(Transaction&)> body) {
  return catch_errors([&] {
    Transaction& transaction = required(update, "update").transaction;
    try {
      if (!transaction.failed()) body(transaction);
    } catch (const Error& error) {
      transaction.fail(error);
      throw;
    } catch (...) {
      transaction.fail({Errc::aborted, "out of memory"});
      throw;
    }
    if (transaction.failed())
      throw Error{Errc::aborted, "the update has failed: sl_write() or sl_agree() returns the reason"};
  });
}

namespace {

// Returns the application's writer as a function for Keyspace::update() and Keyspace::agree().
auto adapt_writer(const sl_keyspace& keyspace, sl_writer write, void* context,
                  FailureWork* on_failure = nullptr) {
  required(write, "write");
  return [&keyspace, write, context, on_failure](Update& tx) {
    sl_update update{tx.leaves(), keyspace.positions, keyspace.integers, on_failure};
    if (!run_writer(write, context, update)) tx.abort();
  };
}

// Like step(), but does what `parse` returns to an object of this type.
sl_code step_at(sl_update* update, sl_text place, Type type, absl::FunctionRef<operations::Action()> parse) {
  return step(update, [&](Transaction&) {
    apply_for_caller(*update, {parse_place(place), {type}, parse(), operations::OtherTypes::ignore});
  });
}

// Fails the update, as Update::erase() would, if the key has something that can't be removed.
void check_erasable(Transaction& transaction, const std::string& path) {
  std::optional<Error> refusal;
  transaction.scan(path, [&](std::string_view leaf, std::span<const LiveDotView> live) {
    Erasure erasure;
    if (!erasure.see(leaf, live)) refusal = erasure.refused();
    return !refusal;
  });
  if (refusal)
    transaction.fail({refusal->code, "erase " + place_text(Place::at(path)) + ": " + refusal->detail});
}

// Keeps what is written meanwhile, so that a new value of the key stays whole.
Result<void> erase_in_parts(Keyspace& keyspace, std::string_view key) {
  constexpr std::size_t row_bytes = 128;  // Besides the leaf. A counter leaves a floor behind.
  const std::string path = Place(key).path();
  const Version began = keyspace.version();
  const auto is_old = [&began](const LiveDotView& each) { return began.contains(each.dot); };
  for (std::string from = path, next; !from.empty(); from = std::exchange(next, {})) {
    const auto written = keyspace.update([&](Update& tx) {
      Transaction& transaction = tx.leaves();
      transaction.begin_erasure(path);
      if (from == path) check_erasable(transaction, path);
      Erasure erasure;
      std::size_t bytes = 0;
      transaction.scan_from(path, from, [&](std::string_view leaf, std::span<const LiveDotView> live) {
        if (bytes > transaction.leaf_limits().change_bytes_max / 4) return next = leaf, false;
        bytes += row_bytes + leaf.size();
        if (std::ranges::all_of(live, is_old)) erasure.see(leaf, live);
        return true;
      });
      erasure.write(transaction);
    });
    if (!written) return tl::unexpected(written.error());
  }
  return {};
}

}  // namespace

sl_code sl_write(sl_keyspace* keyspace, sl_text once, sl_writer write, void* context, sl_bytes* version) {
  return call([&] {
    Keyspace& data = unwrap(keyspace);
    FailureWork on_failure;
    const auto writer = adapt_writer(*keyspace, write, context, &on_failure);
    const Version written = take(once.size == 0 ? data.update(writer) : data.update(view(once), writer));
    on_failure.dismiss();
    if (version != nullptr) *version = copy_out(version_to_text(written));
  });
}

sl_code sl_begin(sl_keyspace* keyspace, sl_text once, sl_update** update) {
  return call([&] {
    sl_update*& out = required(update, "update");
    const auto token = once.size == 0 ? std::nullopt : std::optional(view(once));
    OpenUpdate open = take(OpenUpdate::begin(unwrap(keyspace), token));
    out = (new BegunUpdate(std::move(open), *keyspace))->handle();
  });
}

sl_code sl_commit(sl_update* update, sl_bytes* version) {
  return catch_errors([&] {
    const std::unique_ptr<BegunUpdate> begun(required(update, "update").begun);
    if (!begun) refuse("this update isn't from sl_begin(): return 0 from the writer to commit it");
    const Version written = begun->commit();
    if (version != nullptr) *version = copy_out(version_to_text(written));
  });
}

void sl_rollback(sl_update* update) {
  if (update != nullptr) delete update->begun;
}

sl_code sl_update_error(sl_update* update) {
  return catch_errors([&] {
    if (const auto& error = required(update, "update").transaction.error()) throw Error(*error);
  });
}

sl_code sl_seed(sl_keyspace* keyspace, sl_writer write, void* context, sl_bytes* version) {
  return call([&] {
    Keyspace& data = unwrap(keyspace);
    const Version written = take(data.seed(adapt_writer(*keyspace, write, context)));
    if (version != nullptr) *version = copy_out(version_to_text(written));
  });
}

sl_code sl_agree(sl_keyspace* keyspace, sl_writer write, void* context, uint32_t timeout_ms,
                 sl_bytes* version) {
  return call_and_wait([&] {
    Keyspace& data = unwrap(keyspace);
    const Version written =
        take(data.agree(adapt_writer(*keyspace, write, context), std::chrono::milliseconds(timeout_ms)));
    if (version != nullptr) *version = copy_out(version_to_text(written));
  });
}

sl_code sl_put(sl_update* update, sl_text place, sl_text type, sl_text element, sl_text value) {
  return step(update, [&](Transaction& transaction) {
    Object(transaction, place, parse_type(type)).put(element, value);
  });
}

sl_code sl_add(sl_update* update, sl_text place, sl_text type, int64_t by) {
  return step(update,
              [&](Transaction& transaction) { Object(transaction, place, parse_type(type)).add(by); });
}

sl_code sl_remove(sl_update* update, sl_text place, sl_text type, sl_text element) {
  return step(update, [&](Transaction& transaction) {
    Object(transaction, place, parse_type(type)).remove(element, update->type_checks);
  });
}

sl_code sl_splice(sl_update* update, sl_text place, size_t at, size_t erased, sl_text inserted) {
  return step_at(update, place, Type::text, [&] {
    return operations::SpliceText{at, erased, std::string(view(inserted))};
  });
}

sl_code sl_mark(sl_update* update, sl_text place, size_t begin, size_t end, sl_text attribute, sl_text value,
                sl_text expand) {
  return step_at(update, place, Type::text, [&] {
    return parse_mark({begin, end}, attribute, value, expand);
  });
}

sl_code sl_insert(sl_update* update, sl_text place, size_t at, sl_text type, sl_text value) {
  return step_at(update, place, Type::list, [&] {
    if ((type.size == 0) == (value.size == 0))
      refuse("pass either `type` or `value`, and leave the other empty");
    if (type.size == 0) return operations::InsertItem{at, parse_value(value), std::nullopt};
    return operations::InsertItem{at, {}, parse_type(type)};
  });
}

sl_code sl_move(sl_update* update, sl_text place, sl_text element, size_t to) {
  return step_at(update, place, Type::list, [&] { return operations::MoveItem{parse_element(element), to}; });
}

sl_code sl_erase(sl_update* update, sl_text key) {
  return step(update, [&](Transaction& transaction) { Update(transaction).erase(name_view(key)); });
}

sl_code sl_erase_in_parts(sl_keyspace* keyspace, sl_text key) {
  return call([&] { take(erase_in_parts(unwrap(keyspace), name_view(key))); });
}

sl_code sl_add_gathered(sl_keyspace* keyspace, sl_text key, int64_t by, int64_t* total) {
  return call([&] {
    int64_t& out = required(total, "total");
    out = take(GatheredCounters(unwrap(keyspace)).add(name_view(key), by));
  });
}

sl_code sl_seal(sl_update* update, sl_text prefix, sl_text json, sl_bytes* key) {
  return step(update, [&](Transaction& transaction) {
    sl_bytes& out = required(key, "key");
    const std::string sealed = Update(transaction).seal(name_view(prefix), view(json));
    if (!transaction.failed()) out = copy_out(sealed);
  });
}

sl_code sl_merge_json(sl_update* update, sl_text json) {
  return step(update, [&](Transaction& transaction) { Update(transaction).write_json(view(json)); });
}

sl_code sl_peek(sl_update* update, sl_text place, sl_text type, sl_text element, sl_bytes* json) {
  return step(update, [&](Transaction& transaction) {
    sl_bytes& out = required(json, "json");
    const std::string found = read_object(transaction, update->type_checks, place, type, element);
    if (!transaction.failed()) out = copy_out(found);
  });
}

sl_code sl_require(sl_update* update, sl_lease* lease) {
  return step(update, [&](Transaction& transaction) {
    Update tx(transaction);
    required(lease, "lease").lease.require(tx);
  });
}
