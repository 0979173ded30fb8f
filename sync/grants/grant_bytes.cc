#include "sync/grants/grant_bytes.h"

namespace syncline {
namespace {

constexpr unsigned grant_access_bits = 3;
constexpr unsigned grant_manages_bit = 4;
constexpr unsigned grant_shared_bit = 8;

}  // namespace

void put_grant_text(std::string& out, std::string_view text) {
  put_varint(out, text.size());
  out.append(text);
}

void put_grant(std::string& out, const Grant& grant) {
  put_grant_text(out, grant.keyspace);
  put_grant_text(out, grant.role);
  put_varint(out, grant.serial);
  put_varint(out, static_cast<unsigned>(grant.access) | (grant.manages ? grant_manages_bit : 0) |
                      (grant.is_shared ? grant_shared_bit : 0));
}

bool take_grant_text(ByteReader& in, std::string& text) {
  const auto size = in.varint();
  if (!size || *size > grant_text_bytes_max || *size > in.left()) return false;
  text = *in.take(*size);
  return true;
}

std::optional<Grant> take_grant(ByteReader& in) {
  Grant grant;
  if (!take_grant_text(in, grant.keyspace) || !take_grant_text(in, grant.role)) return std::nullopt;
  const auto serial = in.varint();
  const auto bits = in.varint();
  if (!serial || !bits || grant.keyspace.empty()) return std::nullopt;
  grant.serial = *serial;
  grant.access = static_cast<Access>(*bits & grant_access_bits);
  grant.manages = (*bits & grant_manages_bit) != 0;
  grant.is_shared = (*bits & grant_shared_bit) != 0;
  return grant;
}

}  // namespace syncline
