// The certificates and the policy of a run with hubs and devices. They are files in a temporary folder.
#pragma once

#include <syncline/net.h>

#include <cstddef>
#include <memory>
#include <string>

namespace gossip {

class Credentials {
 public:
  // Makes an authority, a certificate for each peer, and a policy that lets all devices write. The first
  // `hubs` peers are hubs.
  static syncline::Result<std::unique_ptr<Credentials>> make(const std::string& cluster, std::size_t hubs,
                                                             std::size_t peers);
  Credentials(const Credentials&) = delete;
  // Deletes the files.
  ~Credentials();

  // Returns the files of a peer.
  syncline::Security of(std::size_t peer) const;
  // Returns the name in a peer's certificate, such as "device/7".
  std::string name_of(std::size_t peer) const;
  // Writes a policy that gives this device no access. It counts at a hub once that hub reloads.
  syncline::Result<void> revoke(std::size_t device) const;

 private:
  Credentials(std::string folder, std::size_t hubs) : folder_(std::move(folder)), hubs_(hubs) {}
  syncline::Result<void> issue(const syncline::KeyPair& authority, std::size_t peer) const;

  const std::string folder_;
  const std::size_t hubs_;
};

}  // namespace gossip
