// Fuzzes the bytes of a journal, and the loans that a keeper sends to its fronts.
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "store/disk/journal/record_bytes.h"
#include "store/open/peer_link.h"
#include "tests/fuzz/target.h"
#include "tests/store/sample_journal.h"

namespace syncline::fuzz {
namespace {

// Whatever the journal has, a replica either refuses it or works with it.
void use_journal(const std::shared_ptr<Journal>& opened) {
  auto replica = test::open_replica_in(opened, 99);
  if (!replica) return;
  for (const std::string& name : replica->keyspaces()) {
    Keyspace keyspace = replica->keyspace(name);
    static_cast<void>(keyspace.to_json());
    static_cast<void>(keyspace.pending_changes());
    static_cast<void>(PeerLink::of(*PeerLink::open(*replica, {.front = 1}, [] {})).lend(name));
    static_cast<void>(keyspace.update([](Update& update) { update.counter("stock").add(1); }));
  }
}

bool read_journal(std::string_view bytes) {
  JournalOptions options{.store_id = 1};
  const auto whole = Journal::open(bytes, options);
  options.on_damage = JournalOptions::OnDamage::drop_unfinished_end;
  const auto opened = Journal::open(bytes, options);
  EXPECT_EQ(whole.has_value(), opened && (*opened)->bytes_dropped() == 0);
  if (!opened) return false;
  const std::string snapshot = (*opened)->take_entry(true)->bytes;
  const auto again = Journal::open(snapshot);
  EXPECT_TRUE(again && (*again)->take_entry(true)->bytes == snapshot);
  use_journal(*opened);
  return whole.has_value();
}

std::string some_journal(sim::Rng& rng) {
  static const std::vector<std::string> entries = test::sample_journal();
  std::string bytes;
  for (std::size_t i = 0, count = rng.between(1, entries.size()); i < count; ++i) bytes += entries[i];
  return rng.one_in(3) ? (*Journal::open(bytes))->take_entry(true)->bytes : bytes;
}

// Usually changes one record, and corrects the checksums.
void change_journal(std::string& input, const ChangeBytes& change, sim::Rng& rng) {
  std::vector<journal::Frame> frames;
  std::string_view rest = input;
  while (const auto frame = journal::read_frame(rest)) {
    frames.push_back(*frame);
    rest.remove_prefix(frame->size());
  }
  if (frames.empty() || rng.one_in(8)) return change(input);
  const journal::Frame* const changed = &frames[rng.below(frames.size())];
  std::string bytes;
  std::uint64_t previous = 0;
  for (const journal::Frame& frame : frames) {
    std::string body(frame.body);
    if (&frame == changed) change(body);
    body.insert(0, journal::Frame::header_bytes, '\0');
    previous = journal::seal_frame(body, frame.kind, previous);
    bytes += body;
  }
  input = bytes;
}

bool read_loan(std::string_view bytes) {
  const auto loan = Loan::from_bytes(bytes);
  if (loan) {
    EXPECT_EQ(loan->to_bytes(), bytes);
  }
  return loan.has_value();
}

std::string some_loan(sim::Rng& rng) {
  Loan loan;
  loan.actor.bytes[0] = static_cast<std::uint8_t>(rng.next());
  loan.version.raise(loan.actor, rng.between(1, 1'000));
  loan.last_front = rng.next();
  return loan.to_bytes();
}

const AddTargets journal_targets(
    {{.name = "journal", .run = read_journal, .seed = some_journal, .mutate = change_journal},
     {.name = "loan", .run = read_loan, .seed = some_loan, .bytes_max = 128}});

}  // namespace
}  // namespace syncline::fuzz
