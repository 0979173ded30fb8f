#include "store/disk/journal/journal_store.h"

#include <algorithm>
#include <memory>
#include <string>

#include "crdt/bytes.h"
#include "fmt/core.h"
#include "store/system/machine.h"

namespace syncline {
namespace {

// RecordSum::add() would notice this only after it has added a part of the record.
bool takes_back_too_much(const Record& record, const journal::RecordSum& sum) {
  for (auto part = record.keyspaces.begin(); part != record.keyspaces.end(); ++part) {
    if (part->log_taken_back == 0 || part->dropped) continue;
    const KeyspaceHead* const head = sum.head_of(part->name);
    const auto has_its_name = [&](const KeyspaceRecord& other) { return other.name == part->name; };
    if (head == nullptr || part->log_taken_back > head->log.size() ||
        std::any_of(record.keyspaces.begin(), part, has_its_name))
      return true;
  }
  return false;
}

}  // namespace

Result<journal::Frame> JournalStore::next_frame(std::string_view rest) const {
  auto frame = journal::read_frame(rest);
  if (frame && frame->kind == Frame::Kind::addition && frame->previous != checksum_)
    return failure(Errc::damaged, "the entry before it is missing");
  return frame;
}

Result<void> JournalStore::add(const Frame& frame, const SharedBytes& owner) {
  ByteReader body(frame.body);
  if (frame.kind == Frame::Kind::snapshot) {
    store_id_ = body.varint().value_or(0);
    if (store_id_ == 0) return failure(Errc::damaged, "it lacks the id of the store");
    sum_ = {};
  }
  checksum_ = frame.checksum;
  saved_cost_ += frame.size() + entry_cost_bytes;
  if (sum_.size_bytes() + body.left() > JournalOptions::bytes_limit + waste_bytes_min)
    return failure(Errc::too_large, "the journal has more than 1 GiB of data");
  return sum_.add(body.rest(), owner);
}

Result<void> JournalStore::read(std::string_view saved, const SharedBytes& owner,
                                JournalOptions::OnDamage on_damage) {
  using OnDamage = JournalOptions::OnDamage;
  for (std::string_view rest = saved; !rest.empty();) {
    const auto frame = next_frame(rest);
    // The first entry replaced others as a whole, so it can't be unfinished.
    const bool may_drop =
        !frame && frame.error().code == Errc::damaged &&
        (on_damage == OnDamage::keep_beginning ||
         (on_damage == OnDamage::drop_unfinished_end && checksum_ && journal::is_unfinished(rest)));
    if (may_drop) {
      bytes_dropped_ = rest.size();
      return {};
    }
    Result<void> added = frame ? add(*frame, owner) : tl::unexpected(frame.error());
    if (!added && added.error().code == Errc::damaged)
      return failure(Errc::damaged, fmt::format("the journal's entry at byte {} can't be read, because {}",
                                                saved.size() - rest.size(), added.error().detail));
    if (!added) return added;
    rest.remove_prefix(frame->size());
  }
  return {};
}

Result<void> JournalStore::open(std::string_view saved, const SharedBytes& owner,
                                const JournalOptions& options) {
  bytes_max_ = std::min(options.bytes_max, JournalOptions::bytes_limit);
  store_id_ = options.store_id;
  if (auto done = read(saved, owner, options.on_damage); !done) return done;
  while (store_id_ == 0)
    if (const auto drawn = os::draw_random(&store_id_, sizeof store_id_); !drawn)
      return tl::unexpected(drawn.error());
  if (options.may_be_copy || bytes_dropped_ > 0) {
    sum_.forget_writers();
    checksum_.reset();
  }
  return {};
}

void JournalStore::forget_unsaved() {
  unsaved_.clear();
  unsaved_bytes_ = 0;
}

Journal::Entry JournalStore::make_snapshot() {
  forget_unsaved();
  Journal::Entry entry{std::string(Frame::header_bytes, '\0'), true};
  entry.bytes.reserve(sum_.size_bytes() + sum_.size_bytes() / 16 + entry_cost_bytes);
  put_varint(entry.bytes, store_id_);
  sum_.append_record(entry.bytes);
  checksum_ = journal::seal_frame(entry.bytes, Frame::Kind::snapshot, 0);
  saved_cost_ = entry.bytes.size();
  return entry;
}

std::optional<Journal::Entry> JournalStore::take_entry(bool compacts) {
  const std::lock_guard lock(mutex_);
  if (compacts || !checksum_) return make_snapshot();
  if (unsaved_.empty()) return std::nullopt;
  saved_cost_ += unsaved_bytes_ + entry_cost_bytes;
  if (saved_cost_ > sum_.size_bytes() / 2 * 3 + waste_bytes_min) return make_snapshot();
  Journal::Entry entry;
  entry.bytes.reserve(unsaved_bytes_);
  for (const SharedBytes& frame : unsaved_) entry.bytes += *frame;
  forget_unsaved();
  return entry;
}

Result<Head> JournalStore::load() {
  Head head = sum_.head();
  head.store_id = store_id_;
  return head;
}

Result<void> JournalStore::commit(const Record& record) {
  const auto frame = std::make_shared<std::string>();
  frame->resize(Frame::header_bytes);
  journal::append_facts(*frame, record);
  std::size_t most_leaf_bytes = 0;
  for (const KeyspaceRecord& part : record.keyspaces) {
    std::size_t leaf_bytes = 0;
    for (const auto& [leaf, value] : part.leaves) leaf_bytes += LeafList::size_of(leaf, value);
    journal::begin_keyspace(*frame, part, leaf_bytes);
    for (const auto& [leaf, value] : part.leaves) LeafList::append(*frame, leaf, value);
    most_leaf_bytes = std::max(most_leaf_bytes, leaf_bytes);
  }
  const std::size_t body_bytes = frame->size() - Frame::header_bytes;
  const std::lock_guard lock(mutex_);
  if (takes_back_too_much(record, sum_))
    return failure(Errc::invalid_argument,
                   "the record takes back more than the log has: give a journal to one replica at a time");
  const bool grows =
      std::any_of(record.keyspaces.begin(), record.keyspaces.end(),
                  [](const KeyspaceRecord& part) { return !part.log.empty() || !part.leaves.empty(); });
  if (grows && sum_.size_bytes() + body_bytes > bytes_max_)
    return failure(Errc::disk_full, fmt::format("the journal would have more than {} bytes of data: drop a "
                                                "keyspace",
                                                bytes_max_));
  const std::uint64_t checksum = journal::seal_frame(*frame, Frame::Kind::addition, checksum_.value_or(0));
  // Leaves that stay in the frame keep all of it in memory.
  const bool is_mostly_leaves = most_leaf_bytes > body_bytes / 8 * 7;
  const Result<void> added = sum_.add(std::string_view(*frame).substr(Frame::header_bytes, body_bytes),
                                      is_mostly_leaves ? frame : nullptr);
  if (!added)
    return failure(Errc::invalid_argument, "no replica has made this record: " + added.error().detail);
  // If the application takes no entries for long, one snapshot replaces them.
  if (unsaved_bytes_ > sum_.size_bytes() + waste_bytes_min) {
    checksum_.reset();
    forget_unsaved();
  }
  if (!checksum_) return {};
  checksum_ = checksum;
  unsaved_bytes_ += frame->size();
  unsaved_.push_back(frame);
  return {};
}

Result<std::optional<std::string_view>> JournalStore::find(std::string_view keyspace, std::string_view leaf) {
  const PackedLeaves* const leaves = sum_.leaves_of(keyspace);
  return leaves == nullptr ? std::nullopt : leaves->find(leaf);
}

Result<void> JournalStore::scan(std::string_view keyspace, std::string_view from,
                                absl::FunctionRef<bool(std::string_view, std::string_view)> visit) {
  if (const PackedLeaves* const leaves = sum_.leaves_of(keyspace)) leaves->scan(from, visit);
  return {};
}

std::string JournalStore::step_back(std::string_view keyspace, std::string_view end, std::size_t count) {
  const PackedLeaves* const leaves = sum_.leaves_of(keyspace);
  return leaves == nullptr ? std::string() : std::string(leaves->step_back(end, count));
}

}  // namespace syncline
