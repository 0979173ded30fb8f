#include "store/grants/grant_request.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "fmt/core.h"
#include "store/core/json/json.h"
#include "sync/grants/grant_bytes.h"

namespace syncline {
namespace {

// An answer is a series of items, each of which begins with one of these.
enum class AnswerItem : char {
  success = 1,
  error,
  grant,
  member,
  invitation,
  deleted,
  left,
  needs_owner,
  open_invitation
};
constexpr std::size_t answer_items_max = 65'536;

std::chrono::milliseconds clamped_ms(std::uint64_t count) {
  return std::chrono::milliseconds(static_cast<std::int64_t>(std::min<std::uint64_t>(count, INT64_MAX)));
}

bool take_grantee(ByteReader& in, Grantee& member) {
  auto& prefix = member.writes_as.bytes;
  if (!take_grant_text(in, member.user) || !take_grant_text(in, member.role) || in.left() < prefix.size())
    return false;
  std::memcpy(prefix.data(), in.take(prefix.size())->data(), prefix.size());
  return true;
}

bool take_open_invitation(ByteReader& in, OpenInvitation& open) {
  const auto expires = in.varint();
  open.expires = clamped_ms(expires.value_or(0));
  return expires && take_grant_text(in, open.id) && take_grant_text(in, open.role) &&
         take_grant_text(in, open.maker);
}

bool take_answer_item(ByteReader& in, GrantAnswer& answer) {
  switch (static_cast<AnswerItem>(in.take(1)->front())) {
    case AnswerItem::grant: {
      auto grant = take_grant(in);
      if (!grant) return false;
      answer.grants.push_back(std::move(*grant));
      return true;
    }
    case AnswerItem::member:
      return take_grantee(in, answer.members.emplace_back());
    case AnswerItem::invitation: {
      const auto expires = in.varint();
      answer.invitation.expires = clamped_ms(expires.value_or(0));
      return expires && take_grant_text(in, answer.invitation.code);
    }
    case AnswerItem::deleted:
      return take_grant_text(in, answer.deletion.deleted.emplace_back());
    case AnswerItem::left:
      return take_grant_text(in, answer.deletion.left.emplace_back());
    case AnswerItem::needs_owner:
      return take_grant_text(in, answer.deletion.needs_owner.emplace_back());
    case AnswerItem::open_invitation:
      return take_open_invitation(in, answer.invitations.emplace_back());
    default:
      return false;
  }
}

// The errors that an answer can have, by their numbers. Each other one counts as the first.
constexpr Errc answer_errors[] = {Errc::storage, Errc::denied,    Errc::invalid_argument,
                                  Errc::aborted, Errc::limit,     Errc::no_peer,
                                  Errc::timeout, Errc::disk_full, Errc::unsupported};

Json invitations_json(const std::vector<OpenInvitation>& invitations) {
  Json all = Json::array();
  for (const OpenInvitation& each : invitations)
    all.push_back({{"id", each.id},
                   {"role", each.role},
                   {"maker", each.maker.empty() ? Json() : Json(each.maker)},
                   {"expires_ms", each.expires.count()}});
  return {{"invitations", std::move(all)}};
}

Json members_json(const std::vector<Grantee>& members) {
  Json json = {{"members", Json::array()}, {"former", Json::array()}};
  for (const Grantee& each : members) {
    std::string digits;
    for (const std::uint8_t byte : each.writes_as.bytes) digits += fmt::format("{:02x}", byte);
    json[each.role.empty() ? "former" : "members"].push_back(
        {{"user", each.user}, {"role", each.role.empty() ? Json() : Json(each.role)}, {"writes_as", digits}});
  }
  return json;
}

}  // namespace

std::string request_bytes(const GrantRequest& request) {
  std::string bytes;
  put_varint(bytes, static_cast<std::uint64_t>(request.kind));
  put_varint(bytes, request.id);
  put_varint(bytes, static_cast<std::uint64_t>(std::max<std::int64_t>(request.ttl.count(), 0)));
  for (const std::string* const text : {&request.keyspace, &request.user, &request.role, &request.code})
    put_grant_text(bytes, *text);
  return bytes;
}

Result<GrantRequest> read_grant_request(std::string_view bytes) {
  ByteReader in(bytes);
  const auto kind = in.varint();
  const auto id = in.varint();
  const auto ttl = in.varint();
  if (!kind || !id || !ttl) return failure(Errc::malformed, "grants: a request is cut short");
  if (*kind == 0 || *kind > static_cast<std::uint64_t>(GrantRequest::Kind::revoke))
    return failure(Errc::unsupported, "the hub doesn't know this request about grants: upgrade it");
  GrantRequest request{.kind = static_cast<GrantRequest::Kind>(*kind), .ttl = clamped_ms(*ttl), .id = *id};
  for (std::string* const text : {&request.keyspace, &request.user, &request.role, &request.code})
    if (!take_grant_text(in, *text)) return failure(Errc::malformed, "grants: a request has a wrong text");
  return request;
}

std::string answer_bytes(const Result<GrantAnswer>& answer) {
  std::string bytes;
  const auto item = [&bytes](AnswerItem kind) -> std::string& { return bytes += static_cast<char>(kind); };
  if (!answer) {
    const auto place =
        static_cast<std::size_t>(std::ranges::find(answer_errors, answer.error().code) - answer_errors);
    put_varint(item(AnswerItem::error), place % std::size(answer_errors));
    put_grant_text(bytes, std::string_view(answer.error().detail).substr(0, grant_text_bytes_max));
    return bytes;
  }
  item(AnswerItem::success);
  for (const Grant& each : answer->grants) put_grant(item(AnswerItem::grant), each);
  for (const Grantee& each : answer->members) {
    put_grant_text(item(AnswerItem::member), each.user);
    put_grant_text(bytes, each.role);
    for (const std::uint8_t byte : each.writes_as.bytes) bytes.push_back(static_cast<char>(byte));
  }
  if (!answer->invitation.code.empty()) {
    put_varint(item(AnswerItem::invitation), static_cast<std::uint64_t>(answer->invitation.expires.count()));
    put_grant_text(bytes, answer->invitation.code);
  }
  for (const std::string& name : answer->deletion.deleted) put_grant_text(item(AnswerItem::deleted), name);
  for (const std::string& name : answer->deletion.left) put_grant_text(item(AnswerItem::left), name);
  for (const std::string& name : answer->deletion.needs_owner)
    put_grant_text(item(AnswerItem::needs_owner), name);
  for (const OpenInvitation& each : answer->invitations) {
    put_varint(item(AnswerItem::open_invitation), static_cast<std::uint64_t>(each.expires.count()));
    for (const std::string* const text : {&each.id, &each.role, &each.maker}) put_grant_text(bytes, *text);
  }
  return bytes;
}

Result<GrantAnswer> read_grant_answer(std::string_view bytes) {
  const auto wrong = [] { return failure(Errc::malformed, "the hub's answer about grants can't be read"); };
  if (bytes.empty()) return wrong();
  ByteReader in(bytes.substr(1));
  if (static_cast<AnswerItem>(bytes.front()) != AnswerItem::success) {
    const auto number = in.varint();
    std::string detail;
    if (!number || !take_grant_text(in, detail)) return wrong();
    return failure(answer_errors[*number < std::size(answer_errors) ? *number : 0], std::move(detail));
  }
  GrantAnswer answer;
  for (std::size_t items = 0; in.left() > 0; ++items)
    if (items == answer_items_max || !take_answer_item(in, answer)) return wrong();
  return answer;
}

std::string answer_json(const GrantRequest& request, const GrantAnswer& answer) {
  using Kind = GrantRequest::Kind;
  switch (request.kind) {
    case Kind::set:
    case Kind::remove:
      return dump_json({{"keyspace", request.keyspace},
                        {"user", request.user},
                        {"role", request.kind == Kind::set ? Json(request.role) : Json()}});
    case Kind::invite:
      return dump_json({{"code", answer.invitation.code}, {"expires_ms", answer.invitation.expires.count()}});
    case Kind::accept: {
      const std::string one = grants_json(answer.grants);
      return one.substr(1, one.size() - 2);
    }
    case Kind::members:
      return dump_json(members_json(answer.members));
    case Kind::delete_keyspace:
      return dump_json({{"deleted", request.keyspace}});
    case Kind::delete_user:
    case Kind::preview_user:
      return dump_json({{"deleted", answer.deletion.deleted},
                        {"left", answer.deletion.left},
                        {"needs_owner", answer.deletion.needs_owner}});
    case Kind::invitations:
      return dump_json(invitations_json(answer.invitations));
    case Kind::revoke:
      return dump_json({{"revoked", true}});
    case Kind::roles:
      break;
  }
  return fmt::format("{{\"grants\":{}}}", grants_json(answer.grants));
}

}  // namespace syncline
