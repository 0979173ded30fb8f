#include "sync/pass/pass_slot.h"

#include <limits>

#include "sync/pass/sliced_merge.h"

namespace syncline {

PassSlot::Ticket PassSlot::lend(std::unique_ptr<StagedPass> pass, PassBorrower& borrower,
                                std::uint32_t keyspace, Millis now) {
  SYNCLINE_ASSERT(is_free());
  loan_ = std::make_unique<Loan>(Loan{std::move(pass), &borrower, keyspace, now});
  // Skips `none` when the numbers wrap around.
  last_ticket_ =
      Ticket{static_cast<std::uint32_t>(last_ticket_) % std::numeric_limits<std::uint32_t>::max() + 1};
  return last_ticket_;
}

PassSlot::Millis PassSlot::expires_at(Ticket ticket) const {
  const Loan& loan = loan_of(ticket);
  return loan.borrower->expiry_after(loan.progress);
}

std::unique_ptr<StagedPass> PassSlot::take(Ticket ticket) {
  std::unique_ptr<StagedPass> pass = std::move(loan_of(ticket).pass);
  loan_.reset();
  return pass;
}

bool PassSlot::vacate(Chunks chunks) {
  if (is_free()) return false;
  std::unique_ptr<StagedPass> pass = take(last_ticket_);
  if (pass->chunks.empty()) return false;
  // Other passes depend on what this replica had when it asked.
  const bool can_continue = pass->kind == PassKind::catch_up || pass->continues_anywhere();
  if (chunks == Chunks::drop || !can_continue || pass->is_untrusted_copy) return true;
  if (pass->by_digests) pass->switch_to_digests();  // Nothing keeps its basis up to date from now on.
  if (pass->merge != nullptr && !pass->merge->has_begun()) pass->merge.reset();
  park(std::move(pass));
  return false;
}

bool PassSlot::expire(Millis now) {
  if (is_free() || expires_at(last_ticket_) > now) return false;
  loan_->borrower->note_expired({loan_->keyspace, loan_->pass->kind, now});
  return vacate(Chunks::keep);
}

std::unique_ptr<StagedPass> PassSlot::take_parked(const std::array<std::uint8_t, 16>& peer) {
  if (parked_ == nullptr || (parked_->peer != peer && !parked_->continues_anywhere())) return nullptr;
  parked_->has_other_senders = parked_->has_other_senders || parked_->peer != peer;
  return std::move(parked_);
}

PassSlot::Loan& PassSlot::loan_of(Ticket ticket) const {
  SYNCLINE_ASSERT(is_lent_to(ticket));
  return *loan_;
}

}  // namespace syncline
