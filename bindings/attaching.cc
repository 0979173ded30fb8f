// The C functions for the bytes of attached files.
#include <string>
#include <utility>

#include "bindings/call.h"
#include "bindings/handles.h"
#include "store/attachments.h"
#include "store/core/keyspaces/keyspace_admin.h"

using namespace syncline;
using namespace syncline::bindings;

struct sl_draft {
  AttachmentWriter writer;
};

namespace {

Attachment attachment_of(sl_keyspace* keyspace, sl_text reference) {
  Attachment file = unwrap(keyspace).file(view(reference));
  take(file.reference());
  take(KeyspaceAdmin::check_open(unwrap(keyspace)));
  return file;
}

}  // namespace

sl_code sl_attach(sl_keyspace* keyspace, sl_text bytes, sl_text type, sl_bytes* reference) {
  return call([&] {
    sl_bytes& out = required(reference, "reference");
    out = copy_out(take(unwrap(keyspace).attach(view(bytes), view(type))));
  });
}

sl_code sl_draft_open(sl_keyspace* keyspace, sl_text type, sl_draft** draft) {
  return call([&] {
    sl_draft*& out = required(draft, "draft");
    out = new sl_draft{take(unwrap(keyspace).begin_attach(view(type)))};
  });
}

sl_code sl_draft_write(sl_draft* draft, sl_text bytes) {
  return call([&] { take(required(draft, "draft").writer.write(view(bytes))); });
}

sl_code sl_draft_finish(sl_draft* draft, sl_bytes* reference) {
  return call([&] {
    sl_bytes& out = required(reference, "reference");
    out = copy_out(take(required(draft, "draft").writer.finish()));
  });
}

void sl_draft_free(sl_draft* draft) { delete draft; }

sl_code sl_file_read(sl_keyspace* keyspace, sl_text reference, uint64_t offset, size_t size,
                     sl_bytes* bytes) {
  return call([&] {
    sl_bytes& out = required(bytes, "bytes");
    out = copy_out(take(attachment_of(keyspace, reference).read(offset, size)));
  });
}

sl_code sl_set_aside_file(sl_replica* replica, sl_text keyspace, sl_text reference, uint64_t offset,
                          size_t size, sl_bytes* bytes) {
  return call([&] {
    sl_bytes& out = required(bytes, "bytes");
    out = copy_out(take(unwrap(replica).files().file(view(keyspace), view(reference)).read(offset, size)));
  });
}

sl_code sl_copy_file(sl_keyspace* keyspace, sl_text reference, sl_keyspace* from) {
  return call([&] { take(unwrap(keyspace).copy_file(attachment_of(from, reference))); });
}
