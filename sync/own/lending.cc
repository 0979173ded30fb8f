// Lends actors to fronts, and borrows them from a keeper (sync/loan.h).
//
// The changes of its fronts are a keeper's own work (own_work.h). It keeps them until a peer has them, and
// moves them if a copy of its store used the same dots. A front does neither: it relies on its keeper.
#include <algorithm>
#include <utility>

#include "fmt/core.h"
#include "sync/engine_impl.h"
#include "sync/loan.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

static_assert(Loan::slots_max < AskPrints::actors_max);

// Stands in the place of the actor if the terms come first.
constexpr std::string_view loan_terms_mark = "loan with terms:";

std::string Loan::to_bytes() const {
  std::string bytes;
  if (!terms.empty()) {
    put_varint(bytes.assign(loan_terms_mark), terms.size());
    bytes.append(terms);
  }
  bytes.append(actor.view());
  put_varint(bytes, last_front);
  return bytes + version.to_bytes();
}

Result<Loan> Loan::from_bytes(std::string_view bytes) {
  ByteReader in(bytes);
  std::optional<std::string_view> its_terms = "";
  if (bytes.starts_with(loan_terms_mark) && in.take(loan_terms_mark.size()))
    its_terms = in.take(in.varint().value_or(0));
  const auto id = ActorId::from(in.take(ActorId::size_bytes).value_or(std::string_view()));
  const auto front = in.varint();
  if (!its_terms || !id || !front) return failure(Errc::malformed, "these bytes aren't a loan");
  auto had = Version::from_bytes(in.rest());
  if (!had) return tl::unexpected(had.error());
  return Loan{*id, std::move(*had), *front, std::string(*its_terms)};
}

// ---- the keeper ----

Result<Loan> Engine::Impl::lend(OpenKeyspace& keyspace, std::uint32_t slot) {
  if (slot >= Loan::slots_max)
    return failure(Errc::limit, fmt::format("slot {}: at most {} fronts can be open at once, so close one",
                                            slot, Loan::slots_max));
  // A store names its own actor only if nothing else continued its data. This proof covers the loans, too.
  writer(keyspace);
  if (keyspace.writers.lent().of_slot(slot) == nullptr)
    keyspace.writers.lend(slot, ids.draw_writer(names.writes_as));
  keyspace.note_unrecorded();  // Even if the loan isn't new.
  const LentActors::Lent& lent = *keyspace.writers.lent().of_slot(slot);
  return Loan{keyspace.actors()[lent.actor], {}, lent.front, std::string(write_rules.terms_json())};
}

void Engine::Impl::check_lent(OpenKeyspace& keyspace, const LocalVersion& peer) {
  const auto is_used_elsewhere = [&](const LentActors::Lent& each) {
    const IndexedDot has{each.actor, peer[each.actor]};
    // If the actor has unsent changes, their comparison comes first. So the fronts start over only once.
    return has.counter > each.last &&
           (keyspace.own_work.has_link() || keyspace.own_work.find(has) == nullptr);
  };
  if (std::none_of(keyspace.writers.lent().all().begin(), keyspace.writers.lent().all().end(),
                   is_used_elsewhere))
    return;
  notice(Notice::Kind::amnesia, keyspace,
         "a peer has changes of a lent actor that no front of this store made: the fronts start over under "
         "fresh actors");
  keyspace.writers.retire_lent();
  // If the other store has a copy of this memory, it would draw the same ids.
  ids.diverge(clock.last());
}

Result<void> Engine::Impl::receive_from_front(OpenKeyspace& keyspace, const ChangeView& change,
                                              std::span<const ActorId> strangers, std::uint64_t front,
                                              Time now) {
  // A change that waited could later collide with one of the slot's next front. So it is dropped instead,
  // and so is one that the log has no room for. The front sends it again.
  if (!is_due(keyspace, change) || keyspace.deliveries.is_backlog_full(options.log_unsent_bytes_max))
    return {};
  const auto applied = receive_change(keyspace, change, strangers, Origin::here, now);
  if (!applied) return tl::unexpected(applied.error());
  if (*applied == Applied::now) keyspace.writers.note_front(change.actor, front);
  return {};
}

// ---- the front ----

Result<bool> Engine::can_continue(const KeyspaceState& keyspace, const Loan& loan,
                                  std::uint64_t store) const {
  if (!keyspace.in_memory())
    return failure(Errc::invalid_argument, "only a replica in memory can borrow an actor");
  const auto borrowed = opened(keyspace).own_work.borrowed_at();
  if (!borrowed && !keyspace.version().since({}).empty())
    return failure(Errc::invalid_argument,
                   fmt::format("keyspace \"{}\" has data that didn't come from a keeper: borrow before the "
                               "first write",
                               keyspace.name()));
  if (!borrowed) return true;
  // Another front may have had the slot in between.
  return keyspace.actors()[opened(keyspace).self()] == loan.actor &&
         (loan.version.counter(loan.actor) == *borrowed || loan.last_front == store);
}

void Engine::borrow(KeyspaceState& keyspace, const Loan& loan) {
  impl_->write_rules.assume_terms(loan.terms);
  if (opened(keyspace).own_work.borrowed_at()) return;
  opened(keyspace).own_work.borrow(keyspace.actors().intern(loan.actor), loan.version.counter(loan.actor));
  opened(keyspace).deliveries.set_access(
      Access::write);  // A keeper takes no pass, so the log must keep each change.
}

// ---- what peers have acknowledged ----

std::uint64_t Engine::pending_changes(const KeyspaceState& keyspace) const {
  const RecentLog& log = keyspace.log();
  std::uint64_t changes = 0;
  for (const IndexedRange& range : opened(keyspace).writers.pending_dots()) {
    for (std::uint64_t counter = range.counter; counter <= range.last().counter; ++changes) {
      const auto entry = log.find(range.actor, counter);
      counter = entry ? entry->last() + 1 : range.last().counter + 1;
    }
  }
  return changes;
}

}  // namespace syncline
