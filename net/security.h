// What a node needs for encrypted links. docs/security.md explains the ways and the policy.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>

#include "wire/message.h"

namespace syncline {

// This node's certificate or token expires soon.
struct ExpiresSoon {
  std::chrono::system_clock::time_point when;
  int days = 0;  // 30, 7 or 1: it expires within so many days.
};

// Names one secret, or all three files of a certificate, or a token and its authority. Without any, links
// aren't encrypted.
struct Security {
  // Text with one or more secrets, each a line of 64 hexadecimal digits. Peers need one in common. A node
  // uses the first to dial, and accepts each.
  std::string secret;

  std::string authority;  // PEM, the certificates of the authorities. A peer's certificate must be from one.
  std::string certificate;  // PEM, this node's certificate. It names the cluster and the node.
  std::string key;          // PEM, the private key of `certificate`.

  // Text with a token, by which a device proves its name instead of a certificate. It needs `authority`.
  std::string token;
  // Text that lists the tokens of devices, for a hub with a certificate. Without it, each device needs a
  // certificate.
  std::string tokens;

  // Text that says what each device may do (net/policy.h). Only hubs need it. Without it, devices may do
  // nothing. It needs certificates, because a secret names nobody.
  std::string policy;
  // Decides what a device may do in a keyspace, instead of `policy`. Hubs may do everything. The node calls
  // it on its own thread, or on that of NodeOptions::loop, and holds no lock. So be quick: all links wait.
  //
  // The node asks when a device connects, when a new keyspace appears, after Node::reload(), and when you
  // call Node::check_access().
  //
  // The answer about "agreed/X" also holds for its votes, "votes/X". An answer about the votes can only raise
  // the access to them, and only if the device may read "agreed/X". With `write` there, it may ask for
  // changes.
  std::function<Access(std::string_view name, std::string_view keyspace)> access;

  // Called like `access` 30, 7 and 1 days before this node's certificate or token expires. The log says it,
  // too.
  std::function<void(const ExpiresSoon&)> on_expiry;

  bool enabled() const {
    return !secret.empty() || !authority.empty() || !certificate.empty() || !key.empty() || !token.empty();
  }
};

}  // namespace syncline
