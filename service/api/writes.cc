// Handles the requests that write data or hold keys.
#include "service/api/writes.h"

#include <absl/cleanup/cleanup.h>
#include <xxhash.h>

#include <set>

#include "calls/call.h"
#include "crdt/document/json_tree.h"
#include "net/admission/entrance.h"
#include "service/api/reads.h"
#include "service/api/seeding.h"
#include "service/data/document_puts.h"
#include "service/data/exact_json.h"
#include "store/core/keyspaces/keyspace_admin.h"
#include "sync/attachments/references.h"
#include "sync/own/printed_token.h"

namespace syncline::service {
namespace {

constexpr std::size_t once_bytes_max = 128;
constexpr milliseconds fetch_patience{5'000};

// Returns the keyspace of a write, or nothing if the write has to create it.
std::optional<Keyspace> keyspace_to_write(const Call& call, const Operations& operations) {
  const std::string name = call.required("keyspace");
  if (is_agreed(name) || operations.expects_a_key()) return call.keyspace();
  std::optional<Keyspace> found = call.daemon.replica.find_keyspace(name);
  if (found) return found;
  // A new copy would lack the data of the group that has this keyspace.
  if (Refusal missing = call.missing_keyspace(name); missing.status != 404) throw missing;
  return std::nullopt;
}

// Returns a hash of what the request writes. A retry may wait differently, and lay its JSON out differently.
// Stores keep these prints, so a change here would refuse the retries that span an upgrade.
std::string print_of_write(const Request& request) {
  std::string text = fmt::format("{} {}", request.method, request.path);
  for (const auto& [name, value] : request.query)
    if (name != "once" && name != "confirm" && name != "timeout")
      text += fmt::format(" {}={}:{}", name, value.size(), value);
  const auto json = document::JsonTree::parse(request.body);
  text.append("\n").append(json ? json->root().text() : std::string_view(request.body));
  return fmt::format("{:016x}", XXH3_64bits(text.data(), text.size()));
}

// Returns the token for Keyspace::update(). It has the caller's name, so that no caller can suppress the
// write of another.
std::optional<std::string> token_of(const Call& call) {
  if (!call.has("once") && call.request.header("idempotency-key").empty()) return std::nullopt;
  const std::string once =
      call.request.parameter("once").value_or(std::string(call.request.header("idempotency-key")));
  if (once.empty() || once.size() > once_bytes_max)
    throw invalid(fmt::format("once must have 1 to {} bytes", once_bytes_max));
  if (is_agreed(call.required("keyspace")))
    throw invalid("agreed keyspaces take no once: use If-Match or expect, which makes a repeated write fail");
  return PrintedToken{call.caller.proof.name + " " + once, print_of_write(call.request)}.text();
}

Quorum hubs_in(std::string_view count) {
  std::size_t hubs = 0;
  const char* const end = count.data() + count.size();
  if (std::from_chars(count.data(), end, hubs).ptr == end && hubs > 0 && hubs <= Quorum::hubs_max)
    return Quorum::hubs(hubs);
  throw invalid(fmt::format("confirm takes hubs:1 to hubs:{}, not \"hubs:{}\"", Quorum::hubs_max, count));
}

// Checks the quorum before the write, because a refusal promises that nothing changed.
std::optional<Quorum> quorum_of(const Call& call) {
  const auto text = call.request.parameter("confirm");
  if (!text) return std::nullopt;
  if (constexpr std::string_view hubs = "hubs:"; text->starts_with(hubs))
    return hubs_in(std::string_view(*text).substr(hubs.size()));
  const Quorum quorum = text == "majority" ? Quorum::majority()
                        : text == "all"    ? Quorum::all()
                                           : Quorum::members(call.count_of("confirm"));
  std::size_t members = 0;
  for (const Member& member : or_refuse(call.daemon.replica.members()))
    if (member.share.covers(call.required("keyspace"))) ++members;
  if (members > 0 && quorum.of(members) <= members) return quorum;
  throw invalid(
      fmt::format("confirm={} needs more than the {} members: see syncline members, or use confirm=hubs:1",
                  *text, members));
}

Refusal lost_lease() { return not_found("such lease: it was released or lost"); }

// Returns the id of the lease that the request names. The router has judged only the keyspace in the query.
std::string lease_of(const Call& call) {
  std::string id = call.required("lease");
  const auto keyspace = call.daemon.leases.keyspace_of(id);
  if (keyspace && !call.caller.may(Access::write, *keyspace)) throw lost_lease();
  return id;
}

// Accepts the members that a GET adds, so that a caller can write back what it has read.
void check_members(const Json& form) {
  constexpr std::string_view known[] = {"value", "type",  "formats", "places",
                                        "spans", "items", "writes",  "writes_total"};
  if (!form.contains("value")) return;  // Operations::write() has advice for that.
  for (const auto& member : form.items())
    if (std::find(std::begin(known), std::end(known), member.key()) == std::end(known))
      throw invalid(fmt::format("there is no member {:.100}: the body takes value, type, formats and places",
                                json_text(member.key())));
}

// Refuses a new reference to a file that is here only in another keyspace, which the caller may read.
// Copying the file would leak it, if a backend stores a reference that one of its users has sent.
void check_references(const Call& call) {
  if (call.request.body.find(FileReference::prefix) == std::string::npos) return;
  const std::string name = call.required("keyspace");
  const Attachments files = call.daemon.replica.files();
  std::vector<FileId> found;
  find_references(name, call.request.body, found);
  std::set<FileId> unknown;
  for (const FileId& file : found)
    if (!files.file(name, FileReference{file.hash, file.size}.text()).status().is_readable)
      unknown.insert(file);
  if (unknown.empty()) return;
  for (const AttachmentReport& other : files.reports()) {
    if (is_reserved(other.keyspace) || !call.caller.may(Access::read, other.keyspace)) continue;
    for (const AttachmentStatus& each : files.list(other.keyspace)) {
      const bool may_copy = each.is_readable && !(each.is_erased && call.caller.is_user());
      if (!may_copy || !unknown.contains({name, each.file.hash, each.file.size})) continue;
      throw invalid(fmt::format(R"(the file {} belongs to "{}", so "{}" would lack it: copy it first, )"
                                "with syncline file copy or POST /v1/files/copy",
                                each.reference, other.keyspace, name));
    }
  }
}

}  // namespace

void admit(const Call& call) {
  Daemon& daemon = call.daemon;
  const std::string name = call.required("keyspace");
  // The router judged the header, but a caller can take days to send the body.
  if (!daemon.gate.watch(call.caller)())
    throw Refusal(Errc::denied, "the token or its access has changed meanwhile: try again");
  for (const BridgeSettings& bridge : daemon.options.bridges.bridges) {
    if (bridge.kind.role != BridgeRole::mirror || bridge.keyspace != name) continue;
    throw Refusal(409, "bridge",
                  fmt::format("\"{}\" is the copy of a mirror, which would undo this write: change the key "
                              "in the system that it copies",
                              name));
  }
  if (call.caller.may(Access::carry, name)) return;
  daemon.quotas.take_write(call.caller.proof.name, call.request.body.size(), daemon.replica.now().monotonic);
}

Operations conditions_of(const Call& call, const std::string& key) {
  Operations operations;
  if (auto tags = tags_in(call, "if-match")) operations.expect(key, std::move(*tags));
  if (auto tags = tags_in(call, "if-none-match")) {
    if (tags->matches("")) throw invalid("If-None-Match needs * or a tag");
    operations.expect_none(key, std::move(*tags));
  }
  return operations;
}

CheckedWrite::CheckedWrite(const Call& call, Operations operations)
    : call_(call),
      operations_(std::move(operations)),
      token_(token_of(call)),
      quorum_(quorum_of(call)),
      timeout_(call.wait_of("timeout")),
      is_seed_(is_seed_request(call, operations_)),
      keyspace_(keyspace_to_write(call, operations_)),
      may_fetch_(!KeyspaceAdmin(call.daemon.replica).check_whole(call.required("keyspace"))) {
  check_references(call);
}

void CheckedWrite::apply(Update& update) {
  is_repeated_ = false;
  first_dot_ = {update.leaves().self(), update.leaves().next_counter()};
  if (judge_) update.leaves().submit_to(*judge_);
  // A seed must be the same on all replicas, so it can't depend on a clock.
  const Expiry* const expiry = is_seed_ ? nullptr : call_.daemon.expiry_of(update.leaves().keyspace_name());
  has_lost_ = !operations_.apply(update, expiry);
  if (!update.failed()) differing_ = operations_.differing_keys(update);
}

// Returns nothing if another caller or a peer was faster.
std::optional<Result<Version>> CheckedWrite::create_keyspace() {
  Daemon& daemon = call_.daemon;
  const std::string name = call_.required("keyspace");
  const std::string& caller = call_.caller.proof.name;
  const bool has_quota = !call_.caller.may(Access::carry, name);
  if (has_quota) daemon.quotas.take_keyspace(caller, daemon.replica.now().monotonic);
  bool is_created = false;
  const absl::Cleanup give_back = [&] {
    if (has_quota && !is_created) daemon.quotas.give_keyspace_back(caller);
  };
  const auto write = [this](Update& update) { apply(update); };
  std::optional<Result<Version>> written;
  daemon.journals.follow_creation(name, [&] {
    written = KeyspaceAdmin(daemon.replica).create(name, {write, token_, is_seed_});
    is_created = written && written->has_value() && !is_repeated_;
    return is_created;
  });
  keyspace_ = daemon.replica.find_keyspace(name);
  return written;
}

// Gets the keyspace back from the hubs that have it, if one can be reached.
void CheckedWrite::fetch() {
  Daemon& daemon = call_.daemon;
  const KeyspaceAdmin admin(daemon.replica);
  const std::string name = call_.required("keyspace");
  if (!admin.is_on_hub(name) && daemon.node) Entrance::of(*daemon.node).visit_hubs();
  if (!admin.is_on_hub(name)) return;
  if (!keyspace_) {
    if (!call_.caller.may(Access::carry, name))
      daemon.quotas.take_keyspace(call_.caller.proof.name, daemon.replica.now().monotonic);
    keyspace_ = daemon.replica.keyspace(name);
    daemon.journals.handle_created(name);
  }
  admin.wait_whole(name, std::min(timeout_, fetch_patience));
}

Result<Version> CheckedWrite::run() {
  Result<Version> written = attempt();
  // Only an open keyspace can confirm a repeated write.
  const bool needs_data = written ? is_repeated_ && quorum_ : written.error().code == Errc::no_peer;
  if (may_fetch_ && needs_data) {
    fetch();
    is_repeated_ = true;
    written = attempt();
  }
  if (written && token_ && is_repeated_ && keyspace_) check_saves();
  return written;
}

// A token keeps no result. So a repeated write tries its saves again, in an update that it aborts.
void CheckedWrite::check_saves() {
  const std::vector<operations::Operation> saves = operations_.saves();
  if (saves.empty()) return;
  static_cast<void>(keyspace_->update([&](Update& update) {
    for (const operations::Operation& save : saves)
      if (!operations::save(update.leaves(), save) && !update.failed()) has_lost_ = true;
    update.fail({Errc::aborted, "the saves were only tried"});
  }));
}

Result<Version> CheckedWrite::attempt() {
  while (!keyspace_)
    if (auto written = create_keyspace()) return *std::move(written);
  const auto write = [this](Update& update) { apply(update); };
  return is_seed_                       ? write_seed(call_, *keyspace_, write, is_repeated_)
         : is_agreed(keyspace_->name()) ? keyspace_->agree(write, timeout_)
         : token_                       ? keyspace_->update(*token_, write)
                                        : keyspace_->update(write);
}

bool CheckedWrite::run_async(Completion<Version> done) {
  if (!keyspace_ || (token_ && !operations_.saves().empty())) return false;
  const auto write = [this](Update& update) {
    try {
      apply(update);
    } catch (const std::exception& error) {
      thrown_ = std::current_exception();
      update.fail({Errc::invalid_argument, error.what()});
    }
  };
  token_ ? keyspace_->update_async(*token_, write, std::move(done))
         : keyspace_->update_async(write, std::move(done));
  return true;
}

Response CheckedWrite::answer(const Result<Version>& written) {
  if (thrown_) std::rethrow_exception(thrown_);
  if (!written && written.error().code == Errc::aborted)
    throw Refusal(412, "changed", written.error().detail);
  const Version version = or_refuse(written);
  Json answer = {{"repeated", is_repeated_}};
  if (!differing_.empty()) answer["reads_as"] = call_.has("key") ? differing_.front() : differing_;
  if (!is_repeated_)  // Otherwise the records have the keys of the first attempt.
    for (const std::string& key : operations_.sealed_keys()) answer["sealed"].push_back(member_name(key));
  if (has_lost_) {
    answer["saved"] = false;
    answer.emplace("warning",
                   "the edited place was erased since the base was read, and stays so: put it without a base "
                   "to create it");
  }
  // Without a change, the version would name the edit of another caller.
  if (first_dot_ && version.contains(*first_dot_) &&
      call_.daemon.replica.is_judged(call_.required("keyspace")))
    answer["version"] = calls::version_to_text(version);
  if (!quorum_) return json_response(answer);
  if (!keyspace_) throw Refusal(Errc::timeout, "the keyspace was dropped after the write");
  const auto reached = keyspace_->confirm(version, *quorum_, timeout_);
  if (!reached) throw Refusal(Errc::timeout, reached.error().detail);  // Whatever failed, the write stays.
  answer.update({{"held_by", reached->held_by}, {"of", reached->of}});
  return json_response(answer);
}

Operations write_key(Call& call) {
  admit(call);
  const Request& request = call.request;
  const std::string key = call.required("key");
  Operations operations = conditions_of(call, key);
  if (request.method == "DELETE") {
    call.keyspace();  // A removal creates no keyspace.
    operations.erase(key);
  } else {
    const Json form = parse_writes(request.body);
    check_members(form);
    operations.write(key, form, request.method == "PUT" ? JsonWrite::replace : JsonWrite::patch);
  }
  return operations;
}

Operations post_update(Call& call) {
  admit(call);
  std::optional<Operations> puts = parse_document_puts(call.request.body);
  Operations operations = puts ? *std::move(puts) : Operations::parse(parse_writes(call.request.body));
  if (call.request.header("prefer").find("exact-integers") != std::string_view::npos)
    operations.take_integers_as_exact();
  return operations;
}

Response post_hold(Call& call) {
  LentLeases& leases = call.daemon.leases;
  const milliseconds asked = call.daemon.replica.now().monotonic;
  milliseconds granted = asked;
  std::optional<LentLeases::Grant> grant;
  if (call.has("lease")) {
    grant = leases.renew(lease_of(call), asked);
  } else {
    if (!is_agreed(call.required("keyspace")))
      throw invalid("only keyspaces that begin with agreed/ have leases");
    if (leases.size() >= LentLeases::count_max)
      throw Refusal(Errc::limit, "this daemon holds too many leases: release some");
    admit(call);
    const milliseconds ttl = parse_duration("ttl", call.request.parameter("ttl").value_or("10s"));
    const Value value = call.request.parameter("value").value_or(call.caller.proof.name);
    Lease lease = or_refuse(call.keyspace().hold(call.required("key"), value, ttl, call.wait_of("timeout")));
    if (!call.daemon.gate.watch(call.caller)())
      throw Refusal(Errc::denied, "the token or its access has changed during the wait: try again");
    granted = call.daemon.replica.now().monotonic;
    grant = leases.add(call.required("keyspace"), std::move(lease), ttl, granted);
  }
  if (!grant) throw lost_lease();
  // The caller counts from when it sent the request. Its clock may run 5 % slow, and ours 5 % fast.
  const milliseconds valid = (granted - asked + grant->valid) * 9 / 10;
  return json_response({{"lease", grant->id}, {"fence", grant->fence}, {"valid_ms", valid.count()}});
}

Response delete_hold(Call& call) {
  if (!call.daemon.leases.take(lease_of(call))) throw lost_lease();
  return json_response(Json::object());
}

}  // namespace syncline::service
