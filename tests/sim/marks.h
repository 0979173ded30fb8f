// Coverage marks: rare events that must happen now and then. Otherwise, the simulator tests less than it
// seems to.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace syncline::sim {

enum class Mark : std::uint8_t {
  push_sent,            // A push was sent (layer L1).
  duplicate_change,     // A known change arrived again.
  gap_buffered,         // A change arrived before one that it depends on, and waited.
  early_dropped,        // The buffer for such changes was full.
  log_cut,              // The recent log was cut to its limit.
  log_cut_stable,       // The recent log was cut at the stable floor.
  stable,               // A machine knew that all members had some changes.
  dot_pass,             // A dot pass was completed (layer L2).
  full_pass,            // A full pass was completed (layer L4).
  digest_pass,          // A digest pass was completed (layer L3).
  pass_resumed,         // An interrupted pass continued where it had stopped.
  pass_refused,         // A pass was refused.
  pass_restaged,        // A machine started with the chunks of an unfinished pass on its disk.
  pass_sliced,          // A pass was merged in slices.
  another_round,        // Leaves changed during a pass, so it needed another round.
  dead_row_named,       // A pass named the leaf of a dot that isn't live anywhere.
  run_pushed,           // A pushed row had several live dots.
  dead_run_pushed,      // A pushed row had several dots that were never live.
  range_removed,        // A pushed row removed a range of several dots.
  run_in_pass,          // A pass had a run of several dots.
  payload_left_out,     // A pass left out payloads that the asker had.
  message_continued,    // A message took several frames.
  tick_equal,           // A tick found that peers were equal (layer L0).
  replay_taken,         // Frames of an earlier connection were sent again and did no harm.
  damage_refused,       // Altered bytes were refused.
  link_fell_silent,     // A connection ended because one side received nothing for too long.
  two_connections,      // Two machines had two connections.
  writes_lost,          // A crash lost writes that weren't on disk.
  commit_failed,        // A commit failed and was undone.
  commit_lagged,        // A frame arrived while a commit still needed a second or more.
  room_again,           // A full disk had room again, and writing continued.
  read_failed,          // A read failed.
  transaction_failed,   // A transaction failed without any effect.
  clock_drift_noticed,  // A timestamp was too far in the future.
  actor_rotated,        // A machine wrote under a fresh actor.
  old_disk_caught_up,   // A machine with an older or empty disk got its data back.
  clone_wrote,          // A copied machine wrote while the original ran.
  core_agreed,          // Some machines agreed while the others were away.
  leaf_mended,          // A peer repaired a damaged leaf.
  resumed,              // A machine continued from a snapshot of its memory.
  resumed_twice,        // Two machines continued from the same snapshot.
  amnesia_noticed,      // A machine learned that peers know more changes of it than it does.
  work_moved,           // A machine moved its own changes to a fresh actor.
  sequence_moved,       // Content of a text or list moved to a fresh actor.
  dot_reuse_noticed,    // One dot was found at two rows.
  lie_told,             // A peer sent false data.
  lie_refused,          // A session ended because of false data.
  divergence_repaired,  // Equal versions with unequal states were found, and repaired in the end.
  seed_repeated,        // A machine seeded defaults that it had already.
  seed_made_again,      // A machine made a seed that was made before, without having it.
  hub_lost,             // A hub was lost for good.
  name_revoked,         // A hub heard that a name is revoked for good.
  greeting_refused,     // A hub refused a device without any access.
  carrier_demoted,      // A device lost the right to carry.
};
inline constexpr std::size_t mark_count = static_cast<std::size_t>(Mark::carrier_demoted) + 1;

const char* name(Mark mark);
// Returns whether the mark needs a fault that the seed never draws, or SimOptions::devices.
constexpr bool is_rare(Mark mark) {
  return mark == Mark::leaf_mended || (mark >= Mark::name_revoked && mark <= Mark::carrier_demoted);
}

// How often each mark was reached.
struct Marks {
  std::array<std::uint64_t, mark_count> counts{};

  void reach(Mark mark, std::uint64_t times = 1) { counts[static_cast<std::size_t>(mark)] += times; }
  std::uint64_t operator[](Mark mark) const { return counts[static_cast<std::size_t>(mark)]; }
  void add(const Marks& other) {
    for (std::size_t i = 0; i < mark_count; ++i) counts[i] += other.counts[i];
  }
};

}  // namespace syncline::sim
