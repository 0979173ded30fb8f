// Copies a keyspace from a keeper's journal to a front that doesn't have it. The front then stands where a
// full pass would have brought it, but nothing was encoded, staged or hashed. Both sides must run the same
// release. src/core/replication.ts calls it.
#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "bindings/js/module/boundary.h"
#include "store/core/links/pasted_keyspace.h"
#include "store/disk/journal/journal_store.h"
#include "sync/names/names.h"
#include "sync/state/keyspace_state.h"

namespace syncline::web {

// Input: a keyspace. Returns whether it gets a copy, which a small one does only if it `is_needed`. Answer: a
// record with its actors, version and digests.
SYNCLINE_CALL(copy_head) bool copy_head(const std::shared_ptr<JournalStore>* store, bool is_needed) {
  constexpr std::size_t leaves_min = 65'536;  // Beyond this, a pass leaves no names in the log either.
  const std::string_view name = Input().bytes();
  const KeyspaceHead* const head = (*store)->sum().head_of(name);
  if (head == nullptr || is_agreed(name) || has_votes(name)) return false;
  if (head->leaf_count <= leaves_min && !is_needed) return false;
  KeyspaceRecord part;
  part.actors = head->actors;
  part.version = head->version;
  part.frontier = head->frontier;
  part.digests = head->digests;
  std::string bytes;
  journal::append_facts(bytes, {});
  journal::begin_keyspace(bytes, part, 0);
  answer().bytes(bytes);
  return true;
}

// Input: a keyspace, and the leaf to go on with. Answer: some leaves, and the next one, which is empty at the
// end. Each leaf has the size of what its key shares with the one before, the rest of its key, and its value.
SYNCLINE_CALL(copy_leaves) void copy_leaves(const std::shared_ptr<JournalStore>* store) {
  constexpr std::size_t piece_bytes = std::size_t{384} << 10;
  Input in;
  const PackedLeaves& leaves = *(*store)->sum().leaves_of(in.bytes());
  std::string piece(piece_bytes, '\0');
  std::size_t size = 0;
  std::string_view before, next;
  leaves.scan(in.bytes(), [&](std::string_view leaf, std::string_view value) {
    if (const std::size_t most = leaf.size() + value.size() + 3 * varint_bytes_max;
        size + most > piece.size()) {
      if (size > 0) next = leaf;
      if (size > 0) return false;
      piece.resize(most);
    }
    const auto shared = static_cast<std::size_t>(
        std::mismatch(leaf.begin(), leaf.end(), before.begin(), before.end()).first - leaf.begin());
    ByteWriter out(piece.data() + size);
    out.varint(shared);
    for (const std::string_view text : {leaf.substr(shared), value}) {
      out.varint(text.size());
      out.raw(text);
    }
    size += out.view().size();
    before = leaf;
    return true;
  });
  answer().bytes({piece.data(), size}).bytes(next);
}

// Input: a keyspace, a loan, and the answer of copy_head() for that loan. Returns 0 if the front has the
// keyspace already. Otherwise, give all leaves to paste_leaves() before any other call.
SYNCLINE_CALL(paste_head) int paste_head(Replica* front) {
  Input in;
  const std::string_view name = in.bytes();
  if (front->find_keyspace(name)) return 0;
  const auto loan = Loan::from_bytes(in.bytes());
  auto read = journal::read_record(in.bytes());
  if (!loan || !read) return 0;
  static_cast<void>(front->keyspace(name));
  const PastedKeyspace pasted(*front, name);
  KeyspaceState* const keyspace = pasted.state();
  if (keyspace == nullptr) return 0;
  KeyspaceRecord& part = read->record.keyspaces.front();
  KeyspaceHead head;
  head.actors = std::move(part.actors);
  head.version = std::move(part.version);
  head.frontier = std::move(part.frontier);
  head.digests = part.digests;
  if (const auto restored = pasted.restore(head); !restored) return fail(restored.error());
  pasted.engine().borrow(*keyspace, *loan);
  return 1;
}

// Input: a keyspace, and leaves from copy_leaves().
SYNCLINE_CALL(paste_leaves) void paste_leaves(Replica* front) {
  Input in;
  const PastedKeyspace pasted(*front, in.bytes());
  const FoundLeaf absent;  // Without a position, the table appends ascending keys and needn't search.
  std::string leaf;
  for (TrustedReader piece(in.bytes()); !piece.done();) {
    leaf.resize(static_cast<std::size_t>(piece.varint()));
    leaf += piece.text();
    pasted.state()->put_counted(leaf, absent, piece.text());
  }
}

}  // namespace syncline::web
