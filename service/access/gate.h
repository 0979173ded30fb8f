// Decides who a caller is, and what the caller may do. Any thread may call it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/admission/credentials.h"
#include "net/names/users.h"
#include "service/data/refusal.h"
#include "service/http/message.h"
#include "store/replica.h"

namespace syncline::service {

struct Caller {
  // What its token proves. A caller that needs no token has no name, and may read and write all data.
  Proof proof;
  bool is_operator = false;              // May change members, voters and addresses.
  std::vector<std::string> keyspaces{};  // Those that its request uses; see Gate::watch().
  bool only_reads = false;

  // Returns whether the caller has only logged in. Anybody may be able to sign up, so reports show a user no
  // other users, no addresses and nothing about the disk.
  bool is_user() const { return !is_operator && proof.name.starts_with(user_prefix); }
  bool may(Access access, std::string_view keyspace) const { return proof.rules.of(keyspace) >= access; }
  // Returns whether a line of the policy says `none`. Operators need no access to the data of a keyspace that
  // they look after, but such a line stops them, too.
  bool is_shut_out_of(std::string_view keyspace) const {
    const AccessRules::Ruling ruling = proof.rules.ruling(keyspace);
    return ruling.rule && ruling.access == Access::none;
  }
  // Returns false if the message quotes the name of a keyspace that the caller may not read.
  bool may_see(std::string_view message) const;
};

class Gate {
 public:
  // Callers need tokens if `security` names a list of them, or lets users log in. `is_plain` says that the
  // daemon takes tokens without TLS of its own. `is_dev` is ServiceOptions::dev. Call reload() before
  // anything else.
  Gate(const Replica& replica, std::string cluster, Security security, std::vector<std::string> origins,
       bool is_plain = false, bool is_dev = false);

  // Reads the tokens and the policy. On error, the old ones stay.
  Result<void> reload();
  bool needs_tokens() const { return !security_.tokens.empty() || takes_logins(); }
  bool takes_logins() const { return security_.takes_logins(); }
  // Judges by the node's credentials from now on, so that callers and all devices meet the same files. If the
  // node reads no tokens itself, it gets those of the gate. Call it before other threads use the gate.
  void share(std::shared_ptr<Credentials> of_node);
  // Returns what is suspicious about the files in use.
  std::vector<std::string> warnings() const;
  // Returns the refusals and the keys of logins. Both are empty if users can't log in.
  LoginStatus login_status() const;

  // Throws a Refusal if a foreign web page made a browser send the request.
  void check_origin(const Request& request) const;
  // Returns whether the operator lets pages of this origin call the daemon.
  bool lists_origin(std::string_view origin) const;
  // These throw a Refusal unless the caller may do something.
  Caller identify(const Request& request) const;
  Caller identify_token(std::string_view token) const;
  // Returns a function that tells whether the caller's token and access are still as they were. Of its roles,
  // only those in Caller::keyspaces count. One thread may call it, while the gate lives.
  std::function<bool()> watch(const Caller& caller) const;

  static Refusal refusal_of(const Denial& denial);

 private:
  std::chrono::system_clock::time_point now() const;

  const Replica& replica_;
  const std::string cluster_;
  const Security security_;
  const std::vector<std::string> origins_;
  const bool is_plain_;
  const bool is_dev_;
  std::shared_ptr<Credentials> credentials_ = std::make_shared<Credentials>();
  bool node_reads_files_ = false;
};

// Returns whether a host is "localhost" or a loopback address.
bool is_this_machine(const std::string& host);

}  // namespace syncline::service
