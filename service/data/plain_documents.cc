#include "service/data/plain_documents.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <string>

#include "crdt/document/rendering.h"
#include "crdt/document/snapshot.h"
#include "service/data/formats.h"
#include "store/core/reading/flat_documents.h"
#include "store/disk/leaf_group.h"
#include "store/disk/listed_leaves.h"

namespace syncline::service {
namespace {

// Has no leaves, and notes whether a reader wanted some.
class WithheldLeaves final : public document::Source {
 public:
  bool were_wanted() const { return were_wanted_; }

  const sequence::Index& index(std::string_view /*object*/) override {
    were_wanted_ = true;
    return empty_.emplace();
  }

 private:
  void each_live(std::string_view /*leaf*/, const See& /*see*/) override { were_wanted_ = true; }
  void each_leaf(std::string_view /*prefix*/, std::string_view /*from*/, const Visit& /*visit*/) override {
    were_wanted_ = true;
  }

  std::optional<sequence::Index> empty_;
  bool were_wanted_ = false;
};

bool may_mark_place(const LiveDotView& dot) {
  return dot.bytes.starts_with(static_cast<char>(document::Form::counter)) || may_be_whole(dot);
}

// Gathers the leaves of one document after the other.
class PlainDocumentScan {
 public:
  using Take = absl::FunctionRef<bool(std::string_view, std::string_view)>;

  explicit PlainDocumentScan(Take take) : take_(take) {}

  // Takes the next leaf. Returns false if the scan must end, without a call of end_document().
  bool add(std::string_view leaf, std::span<const LiveDotView> live) {
    const bool continues = leaves_ && leaf.starts_with(path_);
    if (!continues && !begin_document(leaf)) return false;
    if (std::ranges::any_of(live, may_mark_place)) return false;
    leaves_->add(leaf, live);
    dots_ += live.size();
    return dots_ <= dots_max;
  }

  // Hands out the gathered document. Returns whether the scan may go on.
  bool end_document() {
    if (!leaves_) return true;
    const auto json = document::render(others_, path_, *leaves_);
    return json && !others_.were_wanted() && take_(group_.key, *json);
  }

 private:
  // Bounds the work that is wasted on a document that turns out not to be plain.
  static constexpr std::size_t dots_max = 1'024;

  bool begin_document(std::string_view leaf) {
    const bool shares_key = leaves_ && leaf.starts_with(Place(group_.key).path());
    if (shares_key || !end_document() || parse_group(leaf, group_) == 0) return false;
    path_ = leaf_key(Place(group_.key), Type::document, {});
    leaves_.emplace();
    dots_ = 0;
    return leaf == path_;
  }

  Take take_;
  WithheldLeaves others_;
  LeafGroup group_;
  std::string path_;
  std::optional<document::Snapshot> leaves_;
  std::size_t dots_ = 0;
};

}  // namespace

void for_each_plain_document(Reader& reader, std::string_view prefix, std::string_view first_key,
                             absl::FunctionRef<bool(std::string_view, std::string_view)> take) {
  std::string escaped_prefix;
  append_escaped_prefix(escaped_prefix, prefix);
  bool goes_on = true;
  std::optional<std::string> last_flat;
  for_each_flat_document(
      reader, escaped_prefix, Place(first_key).path(),
      [&](std::string_view key, std::string_view json) {
        last_flat = key;
        return goes_on = take(key, json);
      },
      true);
  if (!goes_on || reader.error()) return;
  PlainDocumentScan scan(take);
  scan_listed(reader, reader.is_judged(), escaped_prefix,
              last_flat ? prefix_end(Place(*last_flat).path()) : Place(first_key).path(),
              [&](std::string_view leaf, std::span<const LiveDotView> live) {
                return goes_on = scan.add(leaf, live);
              });
  if (goes_on && !reader.error()) scan.end_document();
}

}  // namespace syncline::service
