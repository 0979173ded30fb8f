// Makes the secrets and certificates that Security names. The program syncline-keys offers these functions on
// the command line.
//
// All results are texts to write into files. Any thread may call these functions. They fail with
// `invalid_argument`, and with `network` if the system has no random numbers.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "../crdt/error.h"
#include "../crdt/export.h"

namespace syncline {

// A certificate and its private key, both as PEM.
struct KeyPair {
  std::string certificate;
  std::string key;
};

// Makes a secret for Security::secret.
SYNCLINE_EXPORT Result<std::string> make_secret();
// Makes an authority, whose certificates let nodes join `cluster`. A name consists of up to 64 letters,
// digits and "-._".
SYNCLINE_EXPORT Result<KeyPair> make_authority(std::string_view cluster, std::chrono::seconds lifetime);
// What a certificate allows. A device can't pose as a hub, because it only has a certificate to dial with.
enum class CertificateUse { hub, device };
// Makes a certificate for a node of the authority's cluster. The name of a node may also contain '/'. Hubs
// still accept changes that the node wrote under its `former` names, at most 8.
SYNCLINE_EXPORT Result<KeyPair> make_certificate(const KeyPair& authority, std::string_view name,
                                                 std::chrono::seconds lifetime,
                                                 CertificateUse use = CertificateUse::hub,
                                                 const std::vector<std::string>& former = {});

// A new token, by which a device proves its name instead of a certificate.
struct NewToken {
  std::string device_file{};  // For Security::token.
  std::string hub_line{};     // A line for the file of Security::tokens. It doesn't give the token away.
};
// Makes a token that works until the end of `last_day`, in UTC. `former` is as for a certificate.
SYNCLINE_EXPORT Result<NewToken> make_token(std::string_view name, std::chrono::sys_days last_day,
                                            const std::vector<std::string>& former = {});

// What a file contains, without anything secret.
struct KeyContent {
  enum class Kind { secret, authority, certificate, key, token };
  Kind kind{};
  // "CLUSTER" or "CLUSTER/NODE". For a token, "NODE". For a secret, its label. Empty for a private key.
  std::string name;
  std::chrono::system_clock::time_point expires;  // Only for certificates and tokens.
  bool is_device = false;                         // The certificate is for a device.
  std::vector<std::string> former;                // Former names of the node.
};

// Lists the contents of a file with secrets, with tokens, or with certificates and keys as PEM.
SYNCLINE_EXPORT Result<std::vector<KeyContent>> inspect_keys(std::string_view text);

}  // namespace syncline
