// Handles the requests that read data.
#include "service/api/reads.h"

#include <xxhash.h>

#include "calls/call.h"
#include "crdt/document/pointer.h"
#include "crdt/reading.h"
#include "net/crypto/identity.h"
#include "service/api/grant_requests.h"
#include "service/data/exact_json.h"
#include "service/data/formats.h"
#include "service/data/sequence_actions.h"
#include "service/data/typed_path.h"
#include "service/events/event_stream.h"
#include "store/core/operations/json.h"

namespace syncline::service {
namespace {

constexpr std::size_t page_bytes_max = std::size_t{4} << 20;  // Reading a page holds the replica's lock.
constexpr std::size_t changes_bytes_max = 16 * page_bytes_max;
constexpr std::size_t writes_max = 1'000;

JsonTypes types_asked(const Call& call) {
  return call.has("types") ? JsonTypes::always : JsonTypes::where_needed;
}

// Adds the live writes under a key to its form.
void add_writes(const Call& call, const Keyspace& keyspace, const std::string& key, Json& form) {
  std::map<ActorPrefix, std::string> names;
  for (const NodeInfo& node : call.daemon.node ? call.daemon.node->nodes() : std::vector<NodeInfo>())
    if (!node.name.empty() && (!call.caller.is_user() || node.name == call.caller.proof.name))
      names[actors_of(call.daemon.options.node.cluster, node.name)] = node.name;
  for (const auto& [prefix, user] : users_by_prefix(call)) names[prefix] = name_of_user(user);
  const std::optional<ActorId> own = keyspace.actor();
  const std::vector<LiveWrite> writes = operations::condensed(or_refuse(keyspace.describe(key)));
  const auto leaf_of = [&](std::size_t i) {
    return std::tie(writes[i].path, writes[i].type, writes[i].element);
  };
  form["writes_total"] = writes.size();
  form["writes"] = Json::array();
  for (std::size_t i = 0; i < std::min(writes.size(), writes_max); ++i) {
    Json& json =
        form["writes"].emplace_back(operations::write_to_json(key, writes[i], operations::Dialect::http));
    if (writes[i].type == Type::document) {  // Its element is a pointer, and its values are JSON texts.
      for (const std::string& step : or_refuse(document::parse_pointer(writes[i].element)))
        json["path"].push_back(member_name(step));
      for (Json& value : json["values"]) value = parse_exact(value.get<std::string>());
    } else {
      json["values"] = for_javascript(std::move(json["values"]));
    }
    json["concurrent"] =
        (i > 0 && leaf_of(i - 1) == leaf_of(i)) || (i + 1 < writes.size() && leaf_of(i + 1) == leaf_of(i));
    json["local"] = writes[i].dot.actor == own;
    ActorPrefix prefix;
    std::copy_n(writes[i].dot.actor.bytes.begin(), prefix.bytes.size(), prefix.bytes.begin());
    if (const auto name = names.find(prefix); name != names.end()) json["name"] = name->second;
  }
}

// Returns the path to the object that a parameter names. Without a value, it names the key's own object.
std::optional<operations::Path> path_asked(const Call& call, const char* parameter) {
  const auto text = call.request.parameter(parameter);
  if (!text) return std::nullopt;
  return operations::Path(call.required("key"), path_in(text->empty() ? Json::array() : parse_json(*text)));
}

Response get_key(const Call& call, const Keyspace& keyspace, const std::string& key) {
  TaggedForm read;
  const auto text = path_asked(call, "spans"), list = path_asked(call, "items");
  const JsonTypes types = types_asked(call);
  bool is_unchanged = false;
  or_refuse(keyspace.read([&](Reader& reader) {
    if (call.request.headers.contains("if-none-match") && !text && !list) {
      read.tag = key_tag(reader, key);
      is_unchanged = !read.tag.empty() && has_tag(call, read.tag);
      if (is_unchanged) return;
    }
    read = tagged_form(reader, key, types);
    if (read.form.is_null()) return;
    if (call.has("formats")) add_formats(reader, key, read.form);
    if (text) read.form["spans"] = for_javascript(operations::read_spans(reader, *text));
    if (list) read.form["items"] = for_javascript(operations::read_items(reader, *list));
  }));
  if (!is_unchanged && read.form.is_null()) throw not_found("key \"" + key + "\"");
  if (!is_unchanged && call.has("writes")) add_writes(call, keyspace, key, read.form);
  return tagged(call, read.tag, [&] { return json_text(read.form); });
}

// Returns the keyspace after catching up. Answers with 404 only after the members, or a device's hubs, have
// said that there is none.
Keyspace fresh_keyspace(const Call& call) {
  const std::string name = call.required("keyspace");
  const bool is_hub = call.daemon.options.node.attach.empty();
  if (is_hub && !is_agreed(name) && or_refuse(call.daemon.replica.members()).empty())
    throw invalid("fresh needs members to ask: see syncline members");
  auto found = or_refuse(call.daemon.replica.catch_up(name, call.wait_of("fresh")));
  if (!found)
    throw not_found(
        "keyspace \"" + name + "\"" +
        (is_agreed(name) ? ": if it is new, an operator must run syncline voters KEYSPACE --found" : ""));
  return std::move(*found);
}

// check_writable() looks at the files now, while health() alone knows only of earlier looks.
bool is_overwritten(Replica& replica) { return !replica.check_writable() && replica.health().is_overwritten; }

// Names the state that the reader sees. Versions don't show repairs.
std::string state_text(const Reader& reader) {
  return fmt::format("{} {}", reader.repairs(), calls::version_to_text(reader.version()));
}

// Returns the keys that have changed since a state_text(), or nothing if the replica can't tell.
std::optional<std::vector<std::string>> keys_changed_since(const Reader& reader, std::string_view state) {
  const std::size_t space = state.find(' ');
  const auto version = space != state.npos ? calls::version_from_text(state.substr(space + 1)) : std::nullopt;
  if (!version) throw invalid(R"("since" must be the "state" of a first page)");
  const Version now = reader.version();
  if (state.substr(0, space) != std::to_string(reader.repairs()) || !now.includes(*version))
    return std::nullopt;
  if (now == *version) return std::vector<std::string>();
  auto keys = reader.changes_since(*version);
  if (!keys && keys.error().code == Errc::version_too_old) return std::nullopt;
  return or_refuse(std::move(keys));
}

}  // namespace

Keyspace keyspace_to_read(const Call& call) {
  return call.has("fresh") ? fresh_keyspace(call) : call.keyspace();
}

std::optional<TagList> tags_in(const Call& call, std::string_view header) {
  if (!call.request.headers.contains(header)) return std::nullopt;
  if (auto tags = TagList::parse(call.request.header(header))) return tags;
  throw invalid(fmt::format(R"(the header {} takes * or a list of ETags, like "a", W/"b")", header));
}

bool has_tag(const Call& call, const std::string& tag) {
  // The whole answer is never wrong, so a malformed list is no error here.
  const auto tags = TagList::parse(call.request.header("if-none-match"));
  return tags && tags->matches(tag);
}

Response tagged(const Call& call, const std::string& tag, absl::FunctionRef<std::string()> body) {
  if (const auto wanted = tags_in(call, "if-match"); wanted && !wanted->matches(tag))
    throw Refusal(412, "changed", "the data has changed: read it again without If-Match");
  const std::string quoted = '"' + tag + '"';
  if (has_tag(call, tag)) return {.status = 304, .headers = {{"ETag", quoted}}};
  return {.body = body() + "\n", .headers = {{"ETag", quoted}}};
}

Response tagged_by_body(const Call& call, std::string body) {
  return tagged(call, fmt::format("{:016x}", XXH64(body.data(), body.size(), 0)),
                [&] { return std::move(body); });
}

Response get_page_of(const Call& call, const Keyspace& keyspace, PageOf content) {
  PageQuery query{.prefix = call.request.parameter("prefix").value_or(""),
                  .bytes_max = page_bytes_max,
                  .types = types_asked(call),
                  .content = content,
                  .has_formats = call.has("formats"),
                  .expiry = call.daemon.expiry_of(keyspace.name())};
  if (const auto after = call.request.parameter("after")) query.after = name_of(*after).value_or(*after);
  if (call.has("limit")) query.keys_max = call.count_of("limit");
  const auto read = [&] {
    KeyPage page;
    std::string state;
    Result<void> done = keyspace.read([&](Reader& reader) {
      page = read_page(reader, query);
      if (query.has_formats && !query.after && page.next)
        state = R"("state":)" + json_text(state_text(reader)) + ",";
    });
    // A row then fails its checksum because its pages come from two files, and no peer can repair that.
    if (!done && is_overwritten(call.daemon.replica))
      done.error().detail = "the store was overwritten, so reads may mix two states: run syncline doctor";
    or_refuse(std::move(done));
    const bool ends_export = query.has_formats && !page.next;
    return fmt::format(R"({{"{}":{{{}}},{}"next":{}{}}})", content == PageOf::keys ? "keys" : "documents",
                       page.members, state, page.next ? json_text(member_name(*page.next)) : "null",
                       ends_export && is_overwritten(call.daemon.replica) ? R"(,"overwritten":true)" : "");
  };
  // The digest is read first. If a change comes between, the caller's next request gets the data again.
  if (query.expiry == nullptr) return tagged(call, digest_text(keyspace.digests().state), read);
  return tagged_by_body(call, read());  // Keys expire without a change.
}

Response get_data(Call& call) {
  const Keyspace keyspace = keyspace_to_read(call);
  const auto key = call.request.parameter("key");
  return key ? get_key(call, keyspace, *key) : get_page_of(call, keyspace, PageOf::keys);
}

// It is no GET, because the state of a keyspace with many writers doesn't fit into a URL.
Response post_changes(Call& call) {
  const Json body = parse_json(call.request.body, 2);
  if (!has_members(body, {"since"})) throw invalid(R"(the body must be like {"since":STATE})");
  const std::string since = text_in(body, "since");
  const std::string prefix = call.request.parameter("prefix").value_or("");
  std::string members;
  or_refuse(call.keyspace().read([&](Reader& reader) {
    members.clear();
    const auto keys = keys_changed_since(reader, since);
    for (std::size_t i = 0; keys && i < keys->size() && members.size() <= changes_bytes_max; ++i) {
      const std::string& key = (*keys)[i];
      if (!key.starts_with(prefix)) continue;
      Json form = key_form(reader, key, JsonTypes::always);
      if (!form.is_null()) add_formats(reader, key, form);
      append_item(members, json_text(member_name(key)) + ":" + json_text(form));
    }
    if (!keys || members.size() > changes_bytes_max)
      throw Refusal(
          412, "changed",
          "too much has changed since the first page: try again, or export a backup with --from-backup");
  }));
  return {.body = fmt::format("{{\"keys\":{{{}}}}}\n", members)};
}

Response get_events(Call& call) {
  Daemon& daemon = call.daemon;
  // When a browser connects again, it keeps the query and sends its newer cursor in the header.
  std::string cursor(call.request.header("last-event-id"));
  if (cursor.empty()) cursor = call.request.parameter("from").value_or("");
  EventStream::Options options{call.request.parameter("prefix").value_or(""), cursor,
                               daemon.gate.watch(call.caller)};
  options.takes_edits = call.has("edits");
  options.takes_elements = call.request.parameter("edits") == "all";
  return event_response(std::make_shared<EventStream>(
      daemon.replica, daemon.journals.open(call.required("keyspace")), std::move(options)));
}

}  // namespace syncline::service
