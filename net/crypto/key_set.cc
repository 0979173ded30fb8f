#include "net/crypto/key_set.h"

#include <fmt/core.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "absl/strings/escaping.h"
#include "crdt/document/json_tree.h"
#include "net/crypto/openssl.h"
#include "net/crypto/tokens.h"
#include "net/text/saved_text.h"

namespace syncline {
namespace {

using document::JsonKind;
using document::JsonNode;
using BigNumber = std::unique_ptr<BIGNUM, FreeWith<BN_free>>;
using KeyContext = std::unique_ptr<EVP_PKEY_CTX, FreeWith<EVP_PKEY_CTX_free>>;
using KeyParameters = std::unique_ptr<OSSL_PARAM_BLD, FreeWith<OSSL_PARAM_BLD_free>>;

// An algorithm of RFC 7518, 8037 or 9864. Those with a shared secret are missing on purpose: each hub could
// then make tokens.
struct SignatureAlgorithm {
  std::string_view name;
  std::string_view family;
  const char* digest = nullptr;
  std::size_t number_bytes = 0;  // Of each coordinate of an EC key, and of each half of its signatures.
};

constexpr std::array<SignatureAlgorithm, 12> signature_algorithms = {{{"RS256", "RSA", "SHA256"},
                                                                      {"RS384", "RSA", "SHA384"},
                                                                      {"RS512", "RSA", "SHA512"},
                                                                      {"PS256", "RSA", "SHA256"},
                                                                      {"PS384", "RSA", "SHA384"},
                                                                      {"PS512", "RSA", "SHA512"},
                                                                      {"ES256", "P-256", "SHA256", 32},
                                                                      {"ES384", "P-384", "SHA384", 48},
                                                                      {"ES512", "P-521", "SHA512", 66},
                                                                      {"Ed25519", "Ed25519"},
                                                                      {"Ed448", "Ed448"},
                                                                      {"EdDSA", "EdDSA"}}};
constexpr int rsa_bits_min = 2048;  // RFC 7518 demands it.
constexpr int rsa_bits_max = 8192;  // A stranger can make the hub check a signature.

const SignatureAlgorithm* find_algorithm(std::string_view SignatureAlgorithm::*field, std::string_view text) {
  for (const SignatureAlgorithm& each : signature_algorithms)
    if (each.*field == text) return &each;
  return nullptr;
}

const unsigned char* unsigned_bytes(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

BigNumber big_number_of(std::string_view bytes) {
  return BigNumber(BN_bin2bn(unsigned_bytes(bytes), static_cast<int>(bytes.size()), nullptr));
}

std::string key_text(const JsonNode& key, std::string_view name) {
  const JsonNode* const member = key.member(name);
  return member != nullptr && member->kind() == JsonKind::string ? member->string() : std::string();
}

// Returns an empty text for a malformed member. Some issuers pad it, or use the other alphabet.
std::string key_bytes(const JsonNode& key, std::string_view name) {
  std::string text = key_text(key, name);
  while (text.ends_with('=')) text.pop_back();
  std::replace(text.begin(), text.end(), '+', '-');
  std::replace(text.begin(), text.end(), '/', '_');
  return from_base64url(text).value_or("");
}

PrivateKey public_key_from(const char* type, const KeyParameters& builder) {
  const std::unique_ptr<OSSL_PARAM, FreeWith<OSSL_PARAM_free>> parameters(
      OSSL_PARAM_BLD_to_param(builder.get()));
  const KeyContext context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (parameters && context && EVP_PKEY_fromdata_init(context.get()) == 1)
    EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get());
  return PrivateKey(key);
}

Result<PrivateKey> rsa_key_of(const BigNumber& modulus, const BigNumber& exponent) {
  const KeyParameters builder(OSSL_PARAM_BLD_new());
  SYNCLINE_ASSERT(modulus && exponent && builder);
  if (const int bits = BN_num_bits(modulus.get()); bits < rsa_bits_min || bits > rsa_bits_max)
    return unusable(fmt::format("its n has {} bits, but needs {} to {}", bits, rsa_bits_min, rsa_bits_max));
  // With the exponent 1, each text is its own signature.
  if (BN_is_odd(exponent.get()) == 0 || BN_is_one(exponent.get()) == 1 || BN_num_bits(exponent.get()) > 64)
    return unusable("its e isn't an exponent of RSA");
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
  return public_key_from("RSA", builder);
}

Result<PrivateKey> read_rsa_key(const JsonNode& key) {
  return rsa_key_of(big_number_of(key_bytes(key, "n")), big_number_of(key_bytes(key, "e")));
}

// The certificate only wraps the key, so neither its issuer nor its dates count.
Result<PrivateKey> read_certified_key(const std::string& pem) {
  const Bio input(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  const Certificate certificate(PEM_read_bio_X509(
      input.get(), nullptr, [](char*, int, int, void*) { return -1; }, nullptr));
  const EVP_PKEY* const key = certificate ? X509_get0_pubkey(certificate.get()) : nullptr;
  const auto number = [key](const char* name) {
    BIGNUM* found = nullptr;
    if (key != nullptr) EVP_PKEY_get_bn_param(key, name, &found);
    return BigNumber(found);
  };
  const BigNumber modulus = number(OSSL_PKEY_PARAM_RSA_N);
  const BigNumber exponent = number(OSSL_PKEY_PARAM_RSA_E);
  if (!modulus || !exponent) return unusable("it isn't a certificate with an RSA key");
  return rsa_key_of(modulus, exponent);
}

// OpenSSL refuses a point that isn't on the curve.
Result<PrivateKey> read_ec_key(const JsonNode& key) {
  const std::string curve = key_text(key, "crv");
  const SignatureAlgorithm* const algorithm = find_algorithm(&SignatureAlgorithm::family, curve);
  if (algorithm == nullptr || algorithm->number_bytes == 0)
    return unusable("its crv isn't P-256, P-384 or P-521");
  std::string point = "\x04";
  for (const char* const name : {"x", "y"}) {
    const std::string bytes = key_bytes(key, name);
    if (bytes.empty() || bytes.size() > algorithm->number_bytes) return PrivateKey();
    point.append(algorithm->number_bytes - bytes.size(), '\0').append(bytes);  // Some issuers drop zeros.
  }
  const KeyParameters builder(OSSL_PARAM_BLD_new());
  SYNCLINE_ASSERT(builder != nullptr);
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  return public_key_from("EC", builder);
}

Result<PrivateKey> read_edwards_key(const JsonNode& key) {
  const std::string curve = key_text(key, "crv");
  if (curve != "Ed25519" && curve != "Ed448") return unusable("its crv isn't Ed25519 or Ed448");
  const std::string bytes = key_bytes(key, "x");
  return PrivateKey(EVP_PKEY_new_raw_public_key(curve == "Ed448" ? EVP_PKEY_ED448 : EVP_PKEY_ED25519, nullptr,
                                                unsigned_bytes(bytes), bytes.size()));
}

bool is_for_signatures(const JsonNode& key) {
  if (key.member("use") != nullptr && key_text(key, "use") != "sig") return false;
  const JsonNode* const operations = key.member("key_ops");
  return operations == nullptr ||
         std::any_of(operations->children().begin(), operations->children().end(),
                     [](const JsonNode& each) { return each.text() == "\"verify\""; });
}

bool key_fits(const KeySet::Key& key, const SignatureAlgorithm* algorithm,
              const std::optional<std::string>& id = {}) {
  if (algorithm == nullptr || (id && key.id && id != key.id)) return false;
  return (key.family == algorithm->family || general_algorithm(key.family) == algorithm->family) &&
         (key.algorithm.empty() || general_algorithm(key.algorithm) == general_algorithm(algorithm->name));
}

Result<KeySet::Key> named_key(Result<PrivateKey> handle, std::string family, std::string_view id) {
  ERR_clear_error();
  if (!handle) return tl::unexpected(handle.error());
  unsigned char* encoded = nullptr;
  const int size = *handle ? i2d_PUBKEY(handle->get(), &encoded) : 0;
  if (size <= 0) return unusable("its numbers aren't a public key");
  KeySet::Key key{
      .family = std::move(family),
      .fingerprint = hash_of_token({reinterpret_cast<const char*>(encoded), static_cast<std::size_t>(size)}),
      .handle = std::move(*handle)};
  OPENSSL_free(encoded);
  if (!id.empty()) key.id = id;
  return key;
}

Result<KeySet::Key> read_web_key(const JsonNode& json) {
  const std::string type = key_text(json, "kty");
  if (type != "RSA" && type != "EC" && type != "OKP") return unusable("its kty isn't RSA, EC or OKP");
  auto handle = type == "RSA"  ? read_rsa_key(json)
                : type == "EC" ? read_ec_key(json)
                               : read_edwards_key(json);
  auto key =
      named_key(std::move(handle), type == "RSA" ? type : key_text(json, "crv"), key_text(json, "kid"));
  if (!key || json.member("alg") == nullptr) return key;
  key->algorithm = key_text(json, "alg");
  if (key_fits(*key, find_algorithm(&SignatureAlgorithm::name, key->algorithm))) return key;
  return unusable("its alg isn't an algorithm for signatures by such a key");
}

bool is_certificate_text(const JsonNode& json) {
  return json.text().starts_with("\"-----BEGIN CERTIFICATE-----");
}

// A JWT has the two numbers of ECDSA side by side, but OpenSSL takes them in DER.
std::string ecdsa_in_der(std::string_view signature) {
  const std::unique_ptr<ECDSA_SIG, FreeWith<ECDSA_SIG_free>> numbers(ECDSA_SIG_new());
  SYNCLINE_ASSERT(numbers != nullptr);
  const std::size_t half = signature.size() / 2;
  ECDSA_SIG_set0(numbers.get(), big_number_of(signature.substr(0, half)).release(),
                 big_number_of(signature.substr(half)).release());
  std::string encoded(static_cast<std::size_t>(std::max(i2d_ECDSA_SIG(numbers.get(), nullptr), 0)), '\0');
  auto* out = reinterpret_cast<unsigned char*>(encoded.data());
  i2d_ECDSA_SIG(numbers.get(), &out);
  return encoded;
}

bool has_signed(EVP_PKEY* key, const SignatureAlgorithm& algorithm, std::string_view data,
                std::string_view signature) {
  const bool is_ecdsa = algorithm.number_bytes > 0;
  const auto size = is_ecdsa ? 2 * algorithm.number_bytes : static_cast<std::size_t>(EVP_PKEY_get_size(key));
  if (signature.size() != size) return false;
  const std::string encoded = is_ecdsa ? ecdsa_in_der(signature) : std::string(signature);
  const std::unique_ptr<EVP_MD_CTX, FreeWith<EVP_MD_CTX_free>> context(EVP_MD_CTX_new());
  EVP_PKEY_CTX* options = nullptr;  // `context` owns them.
  bool is_good = context && EVP_DigestVerifyInit_ex(context.get(), &options, algorithm.digest, nullptr,
                                                    nullptr, key, nullptr) == 1;
  if (is_good && algorithm.name.starts_with("PS")) {
    is_good = EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) > 0 &&
              EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) > 0;
  }
  is_good = is_good && EVP_DigestVerify(context.get(), unsigned_bytes(encoded), encoded.size(),
                                        unsigned_bytes(data), data.size()) == 1;
  ERR_clear_error();
  return is_good;
}

Result<std::span<const JsonNode>> keys_in(const JsonNode& root) {
  if (root.is_object()) {
    const JsonNode* const keys = root.member("keys");
    if (keys != nullptr && keys->is_array()) return keys->children();
    if (root.member("kty") != nullptr) return std::span(&root, 1);
    if (!root.children().empty() && is_certificate_text(root.children().front())) return root.children();
    if (root.member("jwks_uri") != nullptr)
      return unusable("it describes the issuer: use the URL in its jwks_uri instead");
  }
  return unusable("it isn't a key set: it must look like {\"keys\":[{\"kty\":...}]}");
}

}  // namespace

bool is_signature_algorithm(std::string_view name) {
  return find_algorithm(&SignatureAlgorithm::name, name) != nullptr;
}

Result<KeySet> KeySet::parse(std::string_view text) {
  if (text.size() > bytes_max) return unusable("it has more than 1 MiB, which no key set needs");
  const auto decoded = decode_saved_json(text);
  if (!decoded) return tl::unexpected(decoded.error());
  const auto tree = document::JsonTree::parse(*decoded, {.levels_max = 16, .values_max = 100 * keys_max});
  if (!tree && decoded->find("-----BEGIN") != std::string::npos)
    return unusable("it is PEM: save the keys as a JSON Web Key Set instead");
  if (!tree) return unusable("it isn't the JSON of a key set: " + tree.error().detail);
  const auto keys = keys_in(tree->root());
  if (!keys) return tl::unexpected(keys.error());
  if (keys->size() > keys_max) return unusable(fmt::format("it has more than {} keys", keys_max));
  KeySet set;
  std::size_t number = 0;
  for (const JsonNode& json : *keys) {
    ++number;
    const bool is_certificate = is_certificate_text(json);
    if (!is_certificate && !json.is_object()) return unusable(fmt::format("key {} isn't an object", number));
    if (is_certificate ? json.text().find("PRIVATE KEY") != std::string_view::npos
                       : json.member("d") != nullptr)
      return unusable(
          fmt::format("key {} is private, and hubs must not know it: save the public key", number));
    if (!is_certificate && !is_for_signatures(json)) continue;  // Many issuers also list keys for encryption.
    auto key = is_certificate ? named_key(read_certified_key(json.string()), "RSA", json.name())
                              : read_web_key(json);
    if (key) {
      set.keys_.push_back(std::move(*key));
    } else {
      set.warnings_.push_back(fmt::format("key {} is skipped, because {}", number, key.error().detail));
    }
  }
  return set;
}

Result<std::string> KeySet::verify(std::string_view algorithm, const std::optional<std::string>& id,
                                   std::string_view data, std::string_view signature) const {
  const SignatureAlgorithm* const found = find_algorithm(&SignatureAlgorithm::name, algorithm);
  bool has_key = false;
  for (const Key& key : keys_) {
    if (!key_fits(key, found, id)) continue;
    if (has_signed(key.handle.get(), *found, data, signature)) return key.fingerprint;
    has_key = true;
  }
  return failure(Errc::denied, has_key ? "the token's signature is wrong"
                                       : "the hub has no key for the token's kid and alg");
}

bool KeySet::contains(std::string_view fingerprint) const {
  return std::any_of(keys_.begin(), keys_.end(),
                     [&](const Key& key) { return key.fingerprint == fingerprint; });
}

bool KeySet::is_like(const KeySet& other) const {
  const auto are_alike = [](const Key& a, const Key& b) {
    return a.id == b.id && a.fingerprint == b.fingerprint;
  };
  return warnings_.size() == other.warnings_.size() &&
         std::is_permutation(keys_.begin(), keys_.end(), other.keys_.begin(), other.keys_.end(), are_alike);
}

bool KeySet::serves(std::string_view algorithm, const std::optional<std::string>& id) const {
  const SignatureAlgorithm* const found = find_algorithm(&SignatureAlgorithm::name, algorithm);
  return std::any_of(keys_.begin(), keys_.end(), [&](const Key& key) { return key_fits(key, found, id); });
}

std::optional<std::string> from_base64url(std::string_view text) {
  std::string bytes;
  if (!absl::WebSafeBase64Unescape({text.data(), text.size()}, &bytes) ||
      absl::WebSafeBase64Escape(bytes) != text)
    return std::nullopt;
  return bytes;
}

}  // namespace syncline
