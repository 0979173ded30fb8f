#include "store/disk/file/origin_check.h"

#include <algorithm>

namespace syncline {
namespace {

using OriginVerdict = StoreOrigin::Verdict;
using OriginEvidence = StoreOrigin::Evidence;

// A merge of the log writes to the database after the last commit.
constexpr std::chrono::seconds merge_time_max{10};
// The seal goes by the clock of this machine, and a file server by its own.
constexpr std::chrono::minutes file_clock_lead_max{1};

// Returns whether another program has set the database's time. This overrules each proof.
bool is_touched(const OriginFacts& facts) {
  if (!facts.has_votes || !facts.database) return false;
  if (facts.log) return facts.database->modified > facts.log->modified + merge_time_max;
  if (!facts.witness.is_closed || !facts.witness.file) return false;
  // A run renames its witness after its last write. One that can have no seal leaves an older witness.
  return facts.witness_has_other_time ||
         (facts.seal && !facts.witness_holds && facts.database->modified > facts.witness.file->changed);
}

bool is_written_after_seal(const OriginFacts& facts) {
  return facts.seal && facts.database && facts.database->modified > facts.seal->until + file_clock_lead_max;
}

bool has_new_stamp(const OriginFacts& facts) {
  if (!facts.note || !facts.stamp) return false;
  const FileStamp& noted = facts.note->stamp;
  return facts.stamp->inode != noted.inode ||
         (facts.stamp->born && facts.stamp->born->count() > noted.changed);
}

// A run makes its witness before it writes to the database. A copy in place makes the old witness anew.
bool has_new_witness(const OriginFacts& facts) {
  if (facts.witness.count > 1) return true;
  if (!facts.witness.file || !facts.witness.file->born || !facts.database) return false;
  return *facts.witness.file->born >
         std::max(facts.database->modified, facts.log.value_or(*facts.database).modified);
}

bool has_noted_stamp(const OriginFacts& facts) {
  if (!facts.note || !facts.stamp || !facts.is_noted) return false;
  const FileStamp& noted = facts.note->stamp;
  // chmod sets the change time, too. The witness then shows that no old files came back.
  const bool is_witnessed = facts.seal && facts.witness.file && facts.witness.file->born;
  return facts.stamp->modified.count() == noted.touched &&
         (facts.stamp->changed.count() == noted.changed || is_witnessed);
}

// A power failure may leave an old note. The seal then shows that nothing has changed the files since.
bool has_sealed_times(const OriginFacts& facts) {
  if (!facts.seal || !facts.database || !facts.note || facts.start == facts.seal->start) return false;
  const auto changed = std::max(facts.database->changed, facts.log.value_or(*facts.database).changed);
  return changed <= facts.seal->until && (facts.seal->is_closed || facts.log);
}

OriginEvidence why_unproven(const OriginFacts& facts) {
  if (!facts.start) return OriginEvidence::no_boot_id;
  if (!facts.note || !facts.stamp || facts.note->start != facts.start) return OriginEvidence::other_start;
  if (!has_fine_time(facts.note->stamp)) return OriginEvidence::coarse_times;
  return OriginEvidence::other_disk;
}

}  // namespace

OriginFacts OriginFacts::of(const std::string& path, std::optional<std::uint64_t> start) {
  constexpr std::size_t note_bytes_max = 1'024;
  OriginFacts facts{.start = start};
  // The last run may still be closing. Once its witness is closed, the database has its last time.
  facts.witness = VoteWitness::find(path);
  const auto note = os::File::open(path + "-id", os::File::Use::read);
  if (note) facts.note = ContinuationNote::from_text(note->read_beginning(note_bytes_max));
  if (facts.note) facts.stamp = os::facts_of(path + (facts.note->relies_on == 0 ? "-id1" : "-id2"));
  if (const auto real = os::real_path(path)) {
    facts.database = os::facts_of(*real);
    facts.log = os::facts_of(*real + "-wal");
  }
  facts.is_emptied = facts.database ? facts.database->size == 0 : os::exists(path + "-id");
  return facts;
}

StoreOrigin judge_origin(const OriginFacts& facts) {
  if (facts.is_declared) return {OriginVerdict::declared, OriginEvidence::mark};
  if (facts.is_backup) return {OriginVerdict::restored, OriginEvidence::backup};
  if (facts.is_new && facts.is_emptied) return {OriginVerdict::restored, OriginEvidence::emptied};
  if (facts.has_lost_commits) return {OriginVerdict::restored, OriginEvidence::lost_commits};
  if (facts.is_new) return {};
  const bool touched = is_touched(facts);
  if (!touched && facts.note_holds) return {OriginVerdict::same, OriginEvidence::note};
  if (!touched && facts.seal_holds) return {OriginVerdict::same, OriginEvidence::seal};
  if (!touched && facts.witness_holds) return {OriginVerdict::same, OriginEvidence::witness};
  if (has_new_stamp(facts)) return {OriginVerdict::copy, OriginEvidence::new_files};
  if (has_new_witness(facts)) return {OriginVerdict::copy, OriginEvidence::put_back};
  if (touched || is_written_after_seal(facts)) return {OriginVerdict::changed, OriginEvidence::touched};
  if (has_noted_stamp(facts) || has_sealed_times(facts))
    return {OriginVerdict::unproven, why_unproven(facts)};
  return {OriginVerdict::changed, OriginEvidence::side_files};
}

}  // namespace syncline
