#include "bridges/s3/s3.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <utility>

#include "bridges/s3/s3_answers.h"
#include "bridges/s3/s3_client.h"
#include "net/crypto/pem_text.h"
#include "store/system/files.h"
#include "sync/state/sha256.h"

namespace syncline {
namespace {

using bridges::S3Client;
using Method = bridges::Http::Method;

constexpr std::size_t page_bytes_max = std::size_t{8} << 20;
constexpr std::size_t name_bytes_max = 255;

// Older libcurls sign a path as it is, so names have only characters that need no escape.
bool is_plain_path(const std::string& path) {
  const std::vector<std::string> parts = absl::StrSplit(path, '/');
  const auto is_name = [](const std::string& part) {
    return part.find_first_not_of('.') != std::string::npos;
  };
  return path.size() <= name_bytes_max && bridges::escaped_path(path) == path &&
         std::all_of(parts.begin(), parts.end(), is_name);
}

bool is_bucket_url(const std::string& url) {
  if (!url.starts_with("https://") && !url.starts_with("http://")) return false;
  const std::vector<std::string> parts = absl::StrSplit(url.substr(url.find("//") + 2), '/');
  const bool has_host = !parts[0].empty() && parts[0].front() != ':';
  return has_host && parts.size() <= 2 && url.find_first_of("@?#") == std::string::npos &&
         std::all_of(url.begin(), url.end(), absl::ascii_isgraph) &&
         (parts.size() == 1 || is_plain_path(parts[1]));
}

std::string query_value(const std::string& text) {
  return absl::StrReplaceAll(bridges::escaped_path(text), {{"/", "%2F"}});
}

// Leaves out the owner, and the objects of hubs whose prefixes lie inside this one.
bool is_file_name(std::string_view name) {
  return std::count(name.begin(), name.end(), '/') == 2 &&
         name.find_first_not_of("0123456789abcdef/") == std::string_view::npos;
}

// Returns the query for the page after this one. The parameters are sorted, because older libcurls sign them
// in the given order.
std::string listing_query(const std::string& prefix, const bridges::S3Page& page) {
  const std::string query = "list-type=2&prefix=" + query_value(prefix);
  if (page.next.empty()) return "?" + query;
  // libcurl 8.14 to 8.18 sign a plus wrongly. Objects of others may have one too, so those are listed again.
  const auto last = std::find_if(page.objects.rbegin(), page.objects.rend(), [](const auto& object) {
    return bridges::escaped_path(object.first) == object.first;
  });
  if (page.next.find('+') != std::string::npos && last != page.objects.rend())
    return absl::StrCat("?", query, "&start-after=", query_value(last->first));
  return absl::StrCat("?continuation-token=", query_value(page.next), "&", query);
}

// Some servers answer a range with the status 200, so only the headers and the length tell what has come.
bool has_asked_range(const S3Client::Reply& reply, std::uint64_t offset, std::size_t size) {
  const std::uint64_t end = offset + reply.body.size();
  if (reply.content_range.empty()) return offset == 0 || reply.body.size() == size;
  const std::string range = absl::StrCat("bytes ", offset, "-", end - 1, "/");
  return reply.body.size() == size ? reply.content_range.starts_with(range)
                                   : reply.content_range == absl::StrCat(range, end);
}

class S3Storage final : public FileStorage {
 public:
  S3Storage(const S3Options& options, std::string authority_pem)
      : client_(options, std::move(authority_pem)), prefix_(options.prefix + "/"), owner_(options.owner) {}

  Result<void> put(const std::string& name, const std::string& path, std::uint64_t size) override {
    if (auto owned = claim_prefix(); !owned) return owned;
    const auto file = os::File::open(path, os::File::Use::read);
    if (!file) return failure(Errc::storage, path + " can't be read: " + file.error().message());
    bool is_read = true;
    const auto from_file = [&](std::uint64_t offset, std::span<char> out) {
      out = out.first(static_cast<std::size_t>(std::min<std::uint64_t>(out.size(), size - offset)));
      is_read = file->read_at(static_cast<std::int64_t>(offset), out);
      return is_read ? std::optional(out.size()) : std::nullopt;
    };
    Result<void> stored = put_object(name, {from_file, size}, name.substr(name.rfind('/') + 1));
    if (!is_read) return failure(Errc::storage, path + " can't be read");
    return stored;
  }

  Result<std::optional<std::string>> read(const std::string& name, std::uint64_t offset,
                                          std::size_t size) override {
    auto reply = client_.send({.target = target_of(name),
                               .range = absl::StrCat(offset, "-", offset + size - 1),
                               .answer_bytes_max = size});
    if (!reply) return tl::unexpected(reply.error());
    // A proxy's 404 or a missing bucket says nothing about the file.
    if (reply->code == "NoSuchKey") return std::optional<std::string>();
    if (reply->status == 416) return std::optional(std::string());
    if (!reply->is_success()) return client_.refusal(*reply);
    if (!has_asked_range(*reply, offset, size))
      return client_.trouble("sends other bytes than were asked for: let it and its proxy support ranges");
    reply->body.resize(std::min(reply->body.size(), size));
    return std::optional(std::move(reply->body));
  }

  Result<void> remove(const std::string& name) override {
    if (auto owned = claim_prefix(); !owned) return owned;
    const auto reply = client_.send({.method = Method::remove, .target = target_of(name)});
    if (!reply) return tl::unexpected(reply.error());
    if (!reply->is_success() && reply->code != "NoSuchKey") return client_.refusal(*reply);
    return {};
  }

  Result<void> list(const Visit& visit) override {
    if (auto owned = claim_prefix(); !owned) return owned;
    for (std::string query = listing_query(prefix_, {});;) {
      const auto reply = succeed({.target = query, .answer_bytes_max = page_bytes_max});
      if (!reply) return tl::unexpected(reply.error());
      const auto page = bridges::S3Page::parse(reply->body);
      if (!page || (!page->next.empty() && listing_query(prefix_, *page) == query))
        return client_.trouble("doesn't list its objects as S3 does: check that its URL names a bucket");
      for (const auto& [key, size] : page->objects)
        if (key.starts_with(prefix_) && is_file_name(key.substr(prefix_.size())))
          visit(key.substr(prefix_.size()), size);
      if (page->next.empty()) return {};
      query = listing_query(prefix_, *page);
    }
  }

  void interrupt() override { client_.interrupt(); }

  Result<void> probe() override {
    if (auto owned = claim_prefix(); !owned) return owned;
    const std::lock_guard lock(claiming_);
    return put_owner();
  }

 private:
  std::string target_of(const std::string& name) const { return absl::StrCat("/", prefix_, name); }

  Result<S3Client::Reply> succeed(const S3Client::Ask& ask) {
    auto reply = client_.send(ask);
    if (reply && !reply->is_success()) return client_.refusal(*reply);
    return reply;
  }

  // Not all servers check the hash, and the caller is about to delete its copy. So it asks for the size.
  Result<void> put_object(const std::string& name, const bridges::Http::Source& body,
                          const std::string& hash) {
    auto reply = succeed({.method = Method::put, .target = target_of(name), .body = body, .body_hash = hash});
    if (reply) reply = succeed({.method = Method::head, .target = target_of(name)});
    if (!reply) return tl::unexpected(reply.error());
    if (reply->content_length == std::to_string(*body.size)) return {};
    return client_.trouble("hasn't kept a whole file that it accepted: check its server");
  }

  // Asks each time, so that a hub also stops if another one has replaced it.
  Result<void> claim_prefix() {
    auto owner = read("owner", 0, name_bytes_max);
    if (!owner) return tl::unexpected(owner.error());
    if (*owner == owner_) return {};
    const std::lock_guard lock(claiming_);
    owner = read("owner", 0, name_bytes_max);  // Another thread may have been writing it.
    if (!owner) return tl::unexpected(owner.error());
    if (*owner == owner_) return {};
    if (!owner->value_or("").empty())
      return client_.trouble(absl::StrCat(
          "has another hub's files under ", prefix_,
          ": give each hub its own prefix, or if that hub is gone, delete the object ", prefix_, "owner"));
    return put_owner();
  }

  Result<void> put_owner() {
    const auto from_name = [this](std::uint64_t offset, std::span<char> out) {
      return std::optional(owner_.copy(out.data(), out.size(), static_cast<std::size_t>(offset)));
    };
    return put_object("owner", {from_name, owner_.size()}, hash_text(Sha256::of(owner_)));
  }

  S3Client client_;
  const std::string prefix_;  // Ends with a slash.
  const std::string owner_;
  std::mutex claiming_;
};

}  // namespace

Result<std::shared_ptr<FileStorage>> open_s3_storage(S3Options options) {
  for (std::string* const text : {&options.url, &options.prefix})
    text->erase(text->find_last_not_of('/') + 1);
  if (!is_bucket_url(options.url))
    return failure(
        Errc::invalid_argument,
        absl::StrCat("the bucket's URL ", bridges::shown_address(options.url),
                     " must look like https://HOST/BUCKET or https://BUCKET.HOST, without credentials"));
  for (const auto& [what, text] : {std::pair("prefix", &options.prefix), std::pair("region", &options.region),
                                   std::pair("owner", &options.owner)}) {
    if (is_plain_path(*text)) continue;
    return failure(
        Errc::invalid_argument,
        absl::StrCat(
            "the bucket's ", what, " \"", *text,
            "\" must have 1 to 255 letters, digits, - _ or dots, with single slashes between names"));
  }
  if (const auto keys = bridges::read_s3_credentials(options.credentials_file); !keys)
    return tl::unexpected(keys.error());
  Result<std::string> authority;
  if (!options.authority_file.empty()) authority = read_pem("authority", options.authority_file);
  if (!authority) return tl::unexpected(authority.error());
  return os::make_for_this_process<S3Storage>(options, *std::move(authority));
}

}  // namespace syncline
