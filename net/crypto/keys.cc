#include "net/keys.h"

#include <fmt/core.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "net/crypto/certified_name.h"
#include "net/crypto/openssl.h"
#include "net/crypto/pem_text.h"
#include "net/crypto/secrets.h"
#include "net/crypto/tokens.h"
#include "net/text/saved_text.h"
#include "net/text/words.h"

namespace syncline {
namespace {

// A new certificate is already valid on machines whose clock is this much behind.
constexpr long clock_tolerance_seconds = 3600;

Bio reader(std::string_view text) { return Bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size()))); }

// Returns what `write` puts into a memory buffer.
template <class Write>
std::string pem(Write write) {
  const Bio bio(BIO_new(BIO_s_mem()));
  SYNCLINE_ASSERT(write(bio.get()) == 1);
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

void free_infos(STACK_OF(X509_INFO) * infos) { sk_X509_INFO_pop_free(infos, X509_INFO_free); }

// Returns the organisation in the subject, which is the cluster of an authority.
std::string organisation_of(const X509* certificate) {
  std::array<char, 256> text{};
  const int size = X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_organizationName,
                                             text.data(), static_cast<int>(text.size()));
  return size < 0 ? std::string() : std::string(text.data(), static_cast<std::size_t>(size));
}

// Never asks for a password on a terminal.
int no_password(char*, int, int, void*) { return -1; }

bool extend(X509* certificate, X509* issuer, int kind, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  const std::unique_ptr<X509_EXTENSION, FreeWith<X509_EXTENSION_free>> extension(
      X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str()));
  return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
}

// Counts whole days apart, because a `long` of 32 bits holds only 68 years of seconds.
bool set_end(X509* certificate, std::chrono::seconds lifetime) {
  constexpr std::int64_t day = 86'400;
  constexpr std::int64_t days_max = 10'000 * 366;  // No certificate can name a later year.
  const std::int64_t days = lifetime.count() / day;
  return days > -days_max && days < days_max &&
         X509_time_adj_ex(X509_getm_notAfter(certificate), static_cast<int>(days),
                          static_cast<int>(lifetime.count() % day), nullptr) != nullptr;
}

// Makes a certificate for `key` without extensions. The subject consists of one `field`, such as "CN".
Certificate draft(EVP_PKEY* key, const char* field, std::string_view subject, std::chrono::seconds lifetime) {
  Certificate certificate(X509_new());
  X509* const x = certificate.get();
  std::uint64_t serial = 0;
  const bool good = x != nullptr &&
                    RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof serial) == 1 &&
                    X509_set_version(x, X509_VERSION_3) == 1 &&
                    ASN1_INTEGER_set_uint64(X509_get_serialNumber(x), serial >> 1) == 1 &&
                    X509_gmtime_adj(X509_getm_notBefore(x), -clock_tolerance_seconds) != nullptr &&
                    set_end(x, lifetime) && X509_set_pubkey(x, key) == 1 &&
                    X509_NAME_add_entry_by_txt(X509_get_subject_name(x), field, MBSTRING_UTF8,
                                               reinterpret_cast<const unsigned char*>(subject.data()),
                                               static_cast<int>(subject.size()), -1, 0) == 1;
  return good ? std::move(certificate) : nullptr;
}

KeyPair to_pem(X509* certificate, EVP_PKEY* key) {
  return {.certificate = pem([&](BIO* bio) { return PEM_write_bio_X509(bio, certificate); }),
          .key = pem([&](BIO* bio) {
            return PEM_write_bio_PKCS8PrivateKey(bio, key, nullptr, nullptr, 0, nullptr, nullptr);
          })};
}

Result<std::string> random_digits() {
  std::array<unsigned char, 32> key{};
  if (RAND_bytes(key.data(), static_cast<int>(key.size())) != 1) {
    return failure(Errc::network, "the system has no random numbers");
  }
  std::string text;
  for (const unsigned char byte : key) text += fmt::format("{:02x}", byte);
  return text;
}

Result<void> check_names(std::string_view name, const std::vector<std::string>& former) {
  if (former.size() > former_names_max)
    return unusable(fmt::format("a node has at most {} former names", former_names_max));
  const auto wrong = std::find_if(former.begin(), former.end(),
                                  [](const std::string& each) { return !is_certifiable(each, true); });
  if (is_certifiable(name, true) && wrong == former.end()) return {};
  return unusable(
      fmt::format("'{}' can't be the name of a node: use letters, digits, '-', '.', '_' and '/', at most 64",
                  is_certifiable(name, true) ? std::string_view(*wrong) : name));
}

// Returns the contents of a file with secrets or tokens.
Result<std::vector<KeyContent>> inspect_text(std::string_view text) {
  using Kind = KeyContent::Kind;
  std::vector<KeyContent> contents;
  const auto add = [&](const Token& token) {
    contents.push_back(
        {.kind = Kind::token, .name = token.name, .expires = token.expires, .former = token.former});
  };
  LineReader first(text);
  const bool has_words = first.next();
  if (has_words && first.words().front().starts_with(token_prefix)) {
    const auto token = parse_token(text);
    if (!token) return tl::unexpected(token.error());
    add(*token);
  } else if (first.words().size() > 1) {
    const auto tokens = TokenList::parse(text);
    if (!tokens) return tl::unexpected(tokens.error());
    for (const Token& each : tokens->all()) add(each);
  } else {
    const auto secrets = parse_secrets(text);
    if (!secrets) return tl::unexpected(secrets.error());
    for (const Secret& secret : *secrets) contents.push_back({.kind = Kind::secret, .name = secret.label});
  }
  return contents;
}

Error no_certificate() {
  return Error{Errc::network, "the certificate can't be made: " + take_openssl_reason()};
}

}  // namespace

Result<std::string> make_secret() {
  auto digits = random_digits();
  return digits ? Result<std::string>(*digits + "\n") : digits;
}

Result<NewToken> make_token(std::string_view name, std::chrono::sys_days last_day,
                            const std::vector<std::string>& former) {
  const auto digits = random_digits();
  if (!digits) return tl::unexpected(digits.error());
  const std::string token = std::string(token_prefix) + *digits;
  const std::chrono::year_month_day day(last_day);
  std::string rest = fmt::format(" {} {:04}-{:02}-{:02}", name, static_cast<int>(day.year()),
                                 static_cast<unsigned>(day.month()), static_cast<unsigned>(day.day()));
  for (const std::string& each : former) rest += " " + each;
  NewToken made{token + rest + "\n", hash_of_token(token) + rest + "\n"};
  // Checks the names and the day.
  if (auto usable = TokenList::parse(made.hub_line); !usable) return tl::unexpected(usable.error());
  return made;
}

Result<KeyPair> make_authority(std::string_view cluster, std::chrono::seconds lifetime) {
  if (!is_certifiable(cluster, false)) {
    return unusable(
        fmt::format("'{}' can't be the cluster: use letters, digits, '-', '.' and '_', at most 64", cluster));
  }
  ERR_clear_error();
  const PrivateKey key(EVP_EC_gen("P-256"));
  const Certificate made = key ? draft(key.get(), "O", cluster, lifetime) : nullptr;
  X509* const x = made.get();
  // The subject must be there before the issuer is copied from it.
  if (!made || X509_set_issuer_name(x, X509_get_subject_name(x)) != 1 ||
      !extend(x, x, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") ||
      !extend(x, x, NID_key_usage, "critical,keyCertSign,cRLSign") ||
      !extend(x, x, NID_subject_key_identifier, "hash") || X509_sign(x, key.get(), EVP_sha256()) == 0) {
    return tl::unexpected(no_certificate());
  }
  return to_pem(x, key.get());
}

Result<KeyPair> make_certificate(const KeyPair& authority, std::string_view name,
                                 std::chrono::seconds lifetime, CertificateUse use,
                                 const std::vector<std::string>& former) {
  if (auto good = check_names(name, former); !good) return tl::unexpected(std::move(good.error()));
  const auto issuer_pem = decode_pem(authority.certificate);
  if (!issuer_pem) return unusable("the authority can't be used: " + issuer_pem.error().detail);
  const auto signer_pem = decode_pem(authority.key);
  if (!signer_pem) return unusable("the authority's key can't be used: " + signer_pem.error().detail);
  ERR_clear_error();
  const Certificate issuer(PEM_read_bio_X509(reader(*issuer_pem).get(), nullptr, no_password, nullptr));
  const PrivateKey signer(PEM_read_bio_PrivateKey(reader(*signer_pem).get(), nullptr, no_password, nullptr));
  if (!issuer || !signer || X509_check_ca(issuer.get()) != 1 ||
      X509_check_private_key(issuer.get(), signer.get()) != 1) {
    ERR_clear_error();
    return unusable(std::string("this isn't an authority and its key: ") +
                    (!issuer || X509_check_ca(issuer.get()) != 1 ? "the certificate is no authority's"
                     : !signer ? "the key is missing, damaged or protected by a password"
                               : "the key doesn't belong to the certificate"));
  }
  const std::string cluster = organisation_of(issuer.get());
  std::string names = "URI:" + uri_of({cluster, std::string(name)});
  for (const std::string& each : former) names += ",URI:" + uri_of({cluster, each});
  const PrivateKey key(EVP_EC_gen("P-256"));
  // Another field than the authority's, so that a node may have the name of its cluster.
  const Certificate made = key ? draft(key.get(), "CN", name, lifetime) : nullptr;
  X509* const x = made.get();
  if (!made || X509_set_issuer_name(x, X509_get_subject_name(issuer.get())) != 1 ||
      !extend(x, issuer.get(), NID_basic_constraints, "critical,CA:FALSE") ||
      !extend(x, issuer.get(), NID_key_usage, "critical,digitalSignature") ||
      !extend(x, issuer.get(), NID_ext_key_usage,
              use == CertificateUse::device ? "clientAuth" : "clientAuth,serverAuth") ||
      !extend(x, issuer.get(), NID_subject_alt_name, names) ||
      !extend(x, issuer.get(), NID_authority_key_identifier, "keyid") ||
      X509_sign(x, signer.get(), EVP_sha256()) == 0) {
    return tl::unexpected(no_certificate());
  }
  return to_pem(x, key.get());
}

Result<std::vector<KeyContent>> inspect_keys(std::string_view text) {
  using Kind = KeyContent::Kind;
  const auto decoded = decode_saved(text);
  if (decoded && decoded->find("-----BEGIN") == std::string::npos) return inspect_text(*decoded);
  const auto blocks = decode_pem(text);
  if (!blocks) return tl::unexpected(blocks.error());
  std::vector<KeyContent> contents;
  ERR_clear_error();
  const std::unique_ptr<STACK_OF(X509_INFO), FreeWith<free_infos>> found(
      PEM_X509_INFO_read_bio(reader(*blocks).get(), nullptr, no_password, nullptr));
  for (int i = 0; i < sk_X509_INFO_num(found.get()); ++i) {
    const X509_INFO* const info = sk_X509_INFO_value(found.get(), i);
    if (X509* const x = info->x509) {
      const bool authority = X509_check_ca(x) == 1;
      const auto names = certified_names(x);
      KeyContent& content = contents.emplace_back();
      content = {.kind = authority ? Kind::authority : Kind::certificate,
                 .name = authority       ? organisation_of(x)
                         : names.empty() ? ""
                                         : names.front().cluster + "/" + names.front().name,
                 .expires = time_of(X509_get0_notAfter(x)),
                 .is_device = !authority && is_for_device(x)};
      for (std::size_t each = 1; !authority && each < names.size(); ++each)
        content.former.push_back(names[each].name);
    }
    if (info->x_pkey != nullptr) contents.push_back({.kind = Kind::key});
  }
  if (contents.empty()) return unusable("it has no certificate, key or secret that can be read");
  return contents;
}

}  // namespace syncline
