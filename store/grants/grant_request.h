// A request about grants and its answer, whichever interface makes it.
//
// Internal to store/, net/, service/ and bindings/.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "store/grants.h"

namespace syncline {

struct GrantRequest {
  // The numbers are part of the protocol.
  enum class Kind : std::uint8_t {
    set = 1,
    remove,
    invite,
    accept,
    members,
    delete_keyspace,
    delete_user,
    preview_user,
    roles,
    invitations,
    revoke
  };

  Kind kind = Kind::members;
  std::string keyspace{};
  std::string user{};
  std::string role{};
  std::string code{};
  std::chrono::milliseconds ttl{0};
  std::uint64_t id = 0;  // Random. A hub recognises by it that a device repeats a request.

  bool only_reads() const {
    return kind == Kind::members || kind == Kind::preview_user || kind == Kind::roles ||
           kind == Kind::invitations;
  }
};

struct GrantAnswer {
  std::vector<Grant> grants{};  // For `roles`, those of the user. Otherwise the caller's entry, if it is new.
  std::vector<Grantee> members{};
  Invitation invitation{};
  UserDeletion deletion{};
  std::vector<OpenInvitation> invitations{};
};

// Convert to and from the bytes on a link. Reading fails with `malformed`, or with the answer's own error.
SYNCLINE_EXPORT std::string request_bytes(const GrantRequest& request);
SYNCLINE_EXPORT Result<GrantRequest> read_grant_request(std::string_view bytes);
SYNCLINE_EXPORT std::string answer_bytes(const Result<GrantAnswer>& answer);
SYNCLINE_EXPORT Result<GrantAnswer> read_grant_answer(std::string_view bytes);

// Returns the answer as HTTP and C show it.
SYNCLINE_EXPORT std::string answer_json(const GrantRequest& request, const GrantAnswer& answer);

}  // namespace syncline
