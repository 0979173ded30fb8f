#include "service/attachments/file_routes.h"

#include <algorithm>

#include "service/api/backup_file.h"
#include "service/api/writes.h"
#include "service/attachments/media_types.h"

namespace syncline::service {
namespace {

constexpr std::size_t listed_files_max = 1'000;
constexpr std::size_t copied_part_bytes = std::size_t{1} << 20;

// Like or_refuse(), but answers a quota like that of writes.
template <class T>
T within_quota(Result<T> result) {
  if (!result && result.error().code == Errc::limit) throw Refusal(429, "limit", result.error().detail);
  return or_refuse(std::move(result));
}

Response file_status_response(const Attachment& file) {
  return {.body = attachment_json(file.status()) + "\n"};
}

Response list_files(const Call& call) {
  const std::size_t limit = call.has("limit") ? std::min(call.count_of("limit"), listed_files_max) : 100;
  std::vector<AttachmentStatus> all = call.daemon.replica.files().list(call.required("keyspace"));
  if (all.empty()) call.keyspace();
  if (call.caller.is_user())
    std::erase_if(all, [](const AttachmentStatus& each) { return each.is_unreferenced; });
  auto next = all.begin();
  if (call.has("after")) {
    const FileId after =
        or_refuse(FileReference::parse(call.required("after"))).in(call.required("keyspace"));
    next = std::find_if(next, all.end(), [&](const AttachmentStatus& each) { return after < each.file; });
  }
  Json files = Json::object();
  for (; next != all.end() && files.size() < limit; ++next)
    files[next->reference] = Json::parse(attachment_json(*next));
  return json_response(
      {{"files", files}, {"next", next == all.end() ? Json() : Json(std::prev(next)->reference)}});
}

std::string uploaded_type(const Request& request) {
  if (auto named = request.parameter("type")) return *std::move(named);
  const std::string essence = FileReference::essence_of(request.header("content-type"));
  if (essence == "multipart/form-data") throw invalid("the body is a form: send only the bytes of the file");
  // curl claims this type for any body.
  return std::string(essence == "application/x-www-form-urlencoded" ? "" : request.header("content-type"));
}

// Checks what it can before it creates the keyspace.
AttachmentWriter begin_upload(const Call& call, const std::string& type, std::optional<std::uint64_t> size) {
  admit(call);
  Replica& replica = call.daemon.replica;
  or_refuse(FileReference::check_type(type));
  if (const std::uint64_t most = replica.files().limits().file_bytes_max; size.value_or(0) > most)
    throw Refusal(
        Errc::too_large,
        fmt::format(
            "the file has {} bytes, and the limit is {}: send a smaller one, or raise --files-size-mib",
            *size, most));
  const std::string name = call.required("keyspace");
  const std::string uploader = call.caller.may(Access::carry, name) ? "" : call.caller.proof.name;
  if (!is_agreed(name) && !replica.find_keyspace(name)) {
    if (!uploader.empty()) call.daemon.quotas.take_keyspace(uploader, replica.now().monotonic);
    or_refuse(replica.keyspace(name).flush());
    call.daemon.journals.handle_created(name);
  }
  return within_quota(call.keyspace().begin_attach(type, {size, uploader}));
}

std::string finish_upload(const Call& call, AttachmentWriter& writer) {
  if (!call.daemon.gate.watch(call.caller)())
    throw Refusal(Errc::denied, "the token or its access has changed meanwhile: try again");
  return within_quota(writer.finish());
}

// Lasts as long as its connection, so a backup that is killed leaves no pause behind.
class DeletionPause final : public Stream {
 public:
  explicit DeletionPause(Subscription pause) : pause_(std::move(pause)) { ++file_backups; }
  ~DeletionPause() override { --file_backups; }
  std::optional<std::string> poll() override { return std::exchange(unsent_, {}); }

 private:
  Subscription pause_;
  std::string unsent_ = "{}\n";
};

}  // namespace

Attachment file_of(const Call& call, std::string_view keyspace_parameter) {
  const std::string keyspace = call.required(keyspace_parameter);
  Attachment file = call.daemon.replica.files().file(keyspace, call.required("file"));
  or_refuse(file.reference());
  // The files of work that was set aside outlast their keyspace.
  if (!call.daemon.replica.find_keyspace(keyspace) && !file.status().is_readable)
    throw call.missing_keyspace(keyspace);
  if (call.caller.is_user() && file.status().is_erased)
    throw not_found("such file in this keyspace: no value refers to it any more");
  return file;
}

Response get_files(Call& call) {
  if (call.has("fetch")) or_refuse(file_of(call).fetch());
  if (call.has("status") || call.has("fetch")) return file_status_response(file_of(call));
  return call.has("file") ? download_file(call) : list_files(call);
}

Response change_pin(Call& call) {
  const Attachment file = file_of(call);
  or_refuse(file.pin(call.request.method == "POST"));
  return file_status_response(file);
}

Response post_evict(Call& call) {
  const Attachment file = file_of(call);
  or_refuse(file.evict());
  return file_status_response(file);
}

// Keyspace::copy_file() wouldn't count towards the caller's quota.
Response post_copy_file(Call& call) {
  const std::string from = call.required("from");
  if (is_reserved(from) || !call.caller.may(Access::read, from))
    throw Refusal(Errc::denied,
                  fmt::format("the policy doesn't let '{}' read \"{}\"", call.caller.proof.name, from));
  const Attachment file = file_of(call, "from");
  if (!file.status().is_readable) throw not_found("such file here: fetch it first");
  const FileReference& reference = *file.reference();
  AttachmentWriter writer = begin_upload(call, reference.type, reference.size);
  for (std::uint64_t offset = 0; offset < reference.size; offset += copied_part_bytes)
    within_quota(writer.write(or_refuse(file.read(offset, copied_part_bytes))));
  if (finish_upload(call, writer) != reference.text())
    throw Refusal(Errc::damaged, "the file doesn't match its hash: run syncline scrub");
  return json_response({{"file", reference.text()}});
}

Response post_deletion_pause(Call& call) {
  return {.stream = std::make_shared<DeletionPause>(call.daemon.replica.files().pause_deletion())};
}

std::optional<Response> HttpUpload::take(std::string_view part, bool is_last) {
  if (!writer_) writer_ = begin_upload(call_, uploaded_type(call_.request), call_.request.length);
  within_quota(writer_->write(part));
  if (!is_last) return std::nullopt;
  return json_response({{"file", finish_upload(call_, *writer_)}});
}

}  // namespace syncline::service
