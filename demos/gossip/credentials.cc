#include "demos/gossip/credentials.h"

#include <errno.h>
#include <fmt/core.h>
#include <stdlib.h>
#include <unistd.h>
#include <string.h>

#include <filesystem>
#include <fstream>

namespace gossip {
namespace {

using syncline::Errc;
using syncline::failure;
using syncline::Result;

constexpr std::chrono::days certificate_lifetime{365};
constexpr const char* all_devices_write = "device/* * write\n";

Result<void> save_text(const std::string& path, const std::string& text) {
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  if (file << text << std::flush) return {};
  return failure(Errc::storage, fmt::format("{}: {}", path, ::strerror(errno)));
}

}  // namespace

Result<std::unique_ptr<Credentials>> Credentials::make(const std::string& cluster, std::size_t hubs,
                                                       std::size_t peers) {
  const auto authority = syncline::make_authority(cluster, certificate_lifetime);
  if (!authority) return tl::unexpected(authority.error());
  std::error_code ignored;  // Without a temporary folder, the current one serves.
  std::string folder = std::filesystem::temp_directory_path(ignored) / "gossip-keys-XXXXXX";
  if (::mkdtemp(folder.data()) == nullptr)
    return failure(Errc::storage,
                   fmt::format("{}: {}; set TMPDIR to another folder", folder, ::strerror(errno)));
  std::unique_ptr<Credentials> made(new Credentials(folder, hubs));
  auto ok = save_text(made->of(0).authority, authority->certificate);
  if (ok) ok = save_text(made->of(0).policy, all_devices_write);
  for (std::size_t peer = 0; ok && peer < peers; ++peer) ok = made->issue(*authority, peer);
  if (!ok) return tl::unexpected(ok.error());
  return made;
}

Credentials::~Credentials() {
  std::error_code ignored;
  std::filesystem::remove_all(folder_, ignored);
}

Result<void> Credentials::issue(const syncline::KeyPair& authority, std::size_t peer) const {
  const auto use = peer < hubs_ ? syncline::CertificateUse::hub : syncline::CertificateUse::device;
  const auto pair = syncline::make_certificate(authority, name_of(peer), certificate_lifetime, use);
  if (!pair) return tl::unexpected(pair.error());
  const auto saved = save_text(of(peer).certificate, pair->certificate);
  return saved ? save_text(of(peer).key, pair->key) : saved;
}

syncline::Security Credentials::of(std::size_t peer) const {
  return {.authority = folder_ + "/authority.pem",
          .certificate = fmt::format("{}/{}.pem", folder_, peer + 1),
          .key = fmt::format("{}/{}.key", folder_, peer + 1),
          .policy = peer < hubs_ ? folder_ + "/policy.txt" : ""};
}

std::string Credentials::name_of(std::size_t peer) const {
  return fmt::format("{}/{}", peer < hubs_ ? "hub" : "device", peer + 1);
}

Result<void> Credentials::revoke(std::size_t device) const {
  return save_text(of(0).policy, fmt::format("{}{} * none\n", all_devices_write, name_of(device)));
}

}  // namespace gossip
