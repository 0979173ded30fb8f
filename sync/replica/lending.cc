// Lends actors to fronts (sync/loan.h).
//
// The changes of its fronts are a keeper's own work (own_work.h). It keeps them until a peer has them, and
// moves them if a copy of its store used the same dots. A front does neither: it relies on its keeper.
#include <algorithm>
#include <utility>

#include "fmt/core.h"
#include "sync/loan.h"
#include "sync/replica/own_actors.h"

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

Result<Loan> Lending::lend(OpenKeyspace& keyspace, std::uint32_t slot, OwnActors& own) {
  if (slot >= Loan::slots_max)
    return failure(Errc::limit, fmt::format("slot {}: at most {} fronts can be open at once, so close one",
                                            slot, Loan::slots_max));
  // A store names its own actor only if nothing else continued its data. This proof covers the loans, too.
  own.writer(keyspace);
  if (keyspace.writers.lent().of_slot(slot) == nullptr)
    keyspace.writers.lend(slot, ids_.draw_writer(names_.writes_as));
  keyspace.note_unrecorded();  // Even if the loan isn't new.
  const LentActors::Lent& lent = *keyspace.writers.lent().of_slot(slot);
  return Loan{keyspace.actors()[lent.actor], {}, lent.front, {}};
}

void Lending::check_lent(OpenKeyspace& keyspace, const LocalVersion& peer) {
  const auto is_used_elsewhere = [&](const LentActors::Lent& each) {
    const IndexedDot has{each.actor, peer[each.actor]};
    // If the actor has unsent changes, their comparison comes first. So the fronts start over only once.
    return has.counter > each.last &&
           (keyspace.own_work.has_link() || keyspace.own_work.find(has) == nullptr);
  };
  if (std::none_of(keyspace.writers.lent().all().begin(), keyspace.writers.lent().all().end(),
                   is_used_elsewhere))
    return;
  reports_.notice(
      Notice::Kind::amnesia, keyspace,
      "a peer has changes of a lent actor that no front of this store made: the fronts start over under "
      "fresh actors");
  keyspace.writers.retire_lent();
  // If the other store has a copy of this memory, it would draw the same ids.
  ids_.diverge(clock_.last());
}

}  // namespace syncline
