// The C functions for attached files.
#include <chrono>
#include <string>
#include <utility>

#include "bindings/call.h"
#include "bindings/handles.h"
#include "store/attachments.h"

using namespace syncline;
using namespace syncline::bindings;

struct sl_draft {
  AttachmentWriter writer;
};

namespace {

Attachment attachment_of(sl_keyspace* keyspace, sl_text reference) {
  Attachment file = unwrap(keyspace).file(view(reference));
  take(file.reference());
  take(unwrap(keyspace).read([](Reader&) {}));  // Reports a keyspace that is closed or dropped.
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

sl_code sl_uploaded(sl_keyspace* keyspace, uint32_t timeout_ms) {
  return call_and_wait([&] { take(unwrap(keyspace).uploaded(std::chrono::milliseconds(timeout_ms))); });
}

sl_code sl_file_status(sl_keyspace* keyspace, sl_text reference, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(attachment_json(attachment_of(keyspace, reference).status()));
  });
}

sl_code sl_file_request(sl_keyspace* keyspace, sl_text reference) {
  return call([&] { take(attachment_of(keyspace, reference).fetch()); });
}

sl_code sl_file_fetch(sl_keyspace* keyspace, sl_text reference, uint32_t timeout_ms) {
  return call_and_wait(
      [&] { take(attachment_of(keyspace, reference).fetch(std::chrono::milliseconds(timeout_ms))); });
}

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

sl_code sl_file_pin(sl_keyspace* keyspace, sl_text reference, int is_pinned) {
  return call([&] { take(attachment_of(keyspace, reference).pin(is_pinned != 0)); });
}

sl_code sl_file_evict(sl_keyspace* keyspace, sl_text reference) {
  return call([&] { take(attachment_of(keyspace, reference).evict()); });
}

sl_code sl_copy_file(sl_keyspace* keyspace, sl_text reference, sl_keyspace* from) {
  return call([&] { take(unwrap(keyspace).copy_file(attachment_of(from, reference))); });
}

sl_code sl_files(sl_replica* replica, sl_text keyspace, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    std::string all = "[";
    for (const AttachmentStatus& each : unwrap(replica).files().list(view(keyspace)))
      all.append(all.size() > 1 ? "," : "").append(attachment_json(each));
    out = copy_out(all + "]");
  });
}

sl_code sl_watch_files(sl_replica* replica, sl_watcher notify, void* context,
                       sl_subscription** subscription) {
  return call([&] {
    sl_subscription*& out = required(subscription, "subscription");
    required(notify, "notify");
    Subscription watch = unwrap(replica).files().watch([notify, context](const AttachmentStatus& status) {
      const std::string json = attachment_json(status);
      notify(context, {json.data(), json.size()});
    });
    out = new sl_subscription{.subscription = std::move(watch)};
  });
}
