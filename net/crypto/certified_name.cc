#include "net/crypto/certified_name.h"

#include <openssl/x509v3.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

namespace syncline {
namespace {

constexpr std::string_view scheme = "syncline://";

std::optional<CertifiedName> parse(std::string_view uri) {
  if (!uri.starts_with(scheme)) return std::nullopt;
  uri.remove_prefix(scheme.size());
  const std::size_t slash = uri.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  const std::string_view cluster = uri.substr(0, slash);
  const std::string_view name = uri.substr(slash + 1);
  if (!is_certifiable(cluster, false) || !is_certifiable(name, true)) return std::nullopt;
  return CertifiedName{std::string(cluster), std::string(name)};
}

}  // namespace

bool is_certifiable(std::string_view text, bool may_have_slashes) {
  return !text.empty() && text.size() <= 64 && std::all_of(text.begin(), text.end(), [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '.' || c == '_' || (c == '/' && may_have_slashes);
  });
}

std::string uri_of(const CertifiedName& name) { return std::string(scheme) + name.cluster + "/" + name.name; }

bool is_for_device(X509* certificate) {
  return (X509_get_extended_key_usage(certificate) & XKU_SSL_SERVER) == 0;
}

std::vector<CertifiedName> certified_names(const X509* certificate) {
  const std::unique_ptr<GENERAL_NAMES, FreeWith<GENERAL_NAMES_free>> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<CertifiedName> found;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()) && found.size() <= former_names_max; ++i) {
    const GENERAL_NAME* const each = sk_GENERAL_NAME_value(names.get(), i);
    if (each->type != GEN_URI) continue;
    // The text may contain a zero byte, so its length counts.
    const ASN1_IA5STRING* const uri = each->d.uniformResourceIdentifier;
    auto name = parse({reinterpret_cast<const char*>(ASN1_STRING_get0_data(uri)),
                       static_cast<std::size_t>(ASN1_STRING_length(uri))});
    // One authority may serve several clusters, but a name belongs to one.
    if (name && (found.empty() || name->cluster == found.front().cluster)) found.push_back(std::move(*name));
  }
  return found;
}

}  // namespace syncline
