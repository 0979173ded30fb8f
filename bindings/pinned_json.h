// Reads a place in a document together with the identities of its elements.
#pragma once

#include <string>
#include <string_view>

#include "bindings/syncline.h"
#include "crdt/document/leaves.h"

namespace syncline::bindings {

// The outputs of sl_doc_get_pinned(). Both are empty for an absent place.
struct PinnedJson {
  std::string json, identities;

  // `path` is that of the document.
  static PinnedJson read(document::Source& leaves, std::string_view path, std::string_view pointer);
  void copy_to(sl_bytes* json_out, sl_bytes* identities_out) const;
};

}  // namespace syncline::bindings
