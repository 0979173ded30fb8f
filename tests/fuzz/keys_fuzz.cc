// Fuzzes files with secrets, certificates and keys, and the names in certificates of peers.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "net/crypto/certified_name.h"
#include "net/keys.h"
#include "tests/fuzz/target.h"

namespace syncline::fuzz {
namespace {

// ---- certificates, by hand: OpenSSL draws random keys, and equal seeds must give equal inputs ----

// Returns a value as DER: its tag, its length and its bytes.
std::string der(int tag, const std::string& bytes) {
  std::string size{static_cast<char>(bytes.size())};
  if (bytes.size() > 0x7f)
    size = {'\x82', static_cast<char>(bytes.size() >> 8), static_cast<char>(bytes.size())};
  return static_cast<char>(tag) + size + bytes;
}
std::string sequence(const std::string& bytes) { return der(0x30, bytes); }
std::string oid(const std::string& bytes) { return der(0x06, bytes); }
std::string integer(char number) { return der(0x02, {number}); }

const std::string ec_key =
    sequence(oid("\x2a\x86\x48\xce\x3d\x02\x01") + oid("\x2a\x86\x48\xce\x3d\x03\x01\x07"));

const std::string soon = der(0x17, "261224000000Z");
const std::string never = der(0x18, "99991231235959Z");  // As RFC 5280 says it.

std::string private_key() {
  return sequence(integer(0) + ec_key + der(0x04, sequence(integer(1) + der(0x04, std::string(32, '\x11')))));
}

// Returns a certificate with these alternative names, which are a sequence of values. The signature and the
// public key are empty. Nobody checks them to list what a file contains.
std::string certificate(const std::string& names, const std::string& expires, bool authority) {
  const std::string signed_with = sequence(oid("\x2a\x86\x48\xce\x3d\x04\x03\x02"));
  const std::string subject = sequence(der(0x31, sequence(oid("\x55\x04\x0a") + der(0x0c, "shop"))));
  std::string extensions = sequence(oid("\x55\x1d\x11") + der(0x04, sequence(names)));
  if (authority) extensions += sequence(oid("\x55\x1d\x13") + der(0x04, sequence(der(0x01, "\xff"))));
  const std::string content = der(0xa0, integer(2)) + integer(1) + signed_with + subject +
                              sequence(expires + expires) + subject +
                              sequence(ec_key + der(0x03, {'\0', '\4'})) + der(0xa3, sequence(extensions));
  return sequence(sequence(content) + signed_with + der(0x03, {'\0'}));
}

std::string pem(std::string_view kind, std::string_view bytes) {
  static constexpr char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::string text = "-----BEGIN " + std::string(kind) + "-----";
  for (std::size_t at = 0; at < bytes.size(); at += 3) {
    if (at % 48 == 0) text += '\n';
    const auto byte = [&](std::size_t i) {
      return at + i < bytes.size() ? std::uint32_t{static_cast<std::uint8_t>(bytes[at + i])} : 0;
    };
    const std::uint32_t three = byte(0) << 16 | byte(1) << 8 | byte(2);
    const std::size_t used = 2 + std::min<std::size_t>(bytes.size() - at - 1, 2);
    for (std::size_t i = 0; i < 4; ++i) text += i < used ? digits[three >> (18 - 6 * i) & 63] : '=';
  }
  return text + "\n-----END " + std::string(kind) + "-----\n";
}

// ---- targets ----

bool is_name(std::string_view text) {
  return !text.empty() && text.size() <= 64 &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._/") ==
             std::string_view::npos;
}

bool inspect(std::string_view text) {
  const auto contents = inspect_keys(text);
  if (!contents) return false;
  EXPECT_FALSE(contents->empty());
  for (const KeyContent& each : *contents) {
    if (each.kind != KeyContent::Kind::certificate || each.name.empty()) continue;
    const std::size_t slash = std::min(each.name.find('/'), each.name.size());
    EXPECT_TRUE(is_name(each.name.substr(0, slash))) << each.name;
    EXPECT_TRUE(slash < each.name.size() && is_name(each.name.substr(slash + 1))) << each.name;
  }
  return true;
}

// Reads the alternative names of a peer's certificate, as a link does. Leaves out the rest of the
// certificate, because OpenSSL needs 50 times as long for that.
bool read_names(std::string_view names) {
  static const Certificate holder(X509_new());
  const std::unique_ptr<ASN1_OCTET_STRING, FreeWith<ASN1_OCTET_STRING_free>> value(ASN1_OCTET_STRING_new());
  const std::string bytes = sequence(std::string(names));
  ASN1_OCTET_STRING_set(value.get(), reinterpret_cast<const unsigned char*>(bytes.data()),
                        static_cast<int>(bytes.size()));
  if (X509_get_ext_count(holder.get()) == 0) {
    const std::unique_ptr<X509_EXTENSION, FreeWith<X509_EXTENSION_free>> extension(
        X509_EXTENSION_create_by_NID(nullptr, NID_subject_alt_name, 0, value.get()));
    X509_add_ext(holder.get(), extension.get(), -1);
  }
  X509_EXTENSION_set_data(X509_get_ext(holder.get(), 0), value.get());

  const std::vector<CertifiedName> found = certified_names(holder.get());
  ERR_clear_error();
  EXPECT_LE(found.size(), 1 + former_names_max);
  for (const CertifiedName& each : found) {
    EXPECT_TRUE(is_name(each.cluster) && is_name(each.name)) << uri_of(each);
    EXPECT_EQ(each.cluster, found.front().cluster);
    EXPECT_NE(names.find(uri_of(each)), std::string_view::npos);
  }
  return !found.empty();
}

std::string some_name(sim::Rng& rng) {
  static constexpr std::array uris = {"syncline://shop/till-1", "syncline://shop/edge/2", "syncline://shop",
                                      "https://shop.example/"};
  constexpr int uri = 0x86;
  constexpr int host = 0x82;
  return der(rng.one_in(4) ? host : uri, rng.pick(uris));
}

std::string some_names(sim::Rng& rng) { return some_name(rng) + some_name(rng); }

std::string names_of_a_node(sim::Rng& rng) { return der(0x86, "syncline://shop/ada") + some_name(rng); }

std::string some_file(sim::Rng& rng) {
  std::string text = "# A comment.\n";
  for (std::uint64_t left = 1 + rng.below(3); left > 0; --left) {
    switch (rng.below(4)) {
      case 0:
        text += pem("PRIVATE KEY", private_key());
        break;
      case 1:
        text += std::string(64, static_cast<char>('a' + rng.below(6))) + "\n";
        break;
      default:
        text += pem("CERTIFICATE", certificate(some_names(rng), rng.one_in(3) ? never : soon, rng.one_in(3)));
    }
  }
  return text;
}

// Returns a hub's list of tokens, or the file of a device.
std::string some_tokens(sim::Rng& rng) {
  static constexpr std::array ends = {" phone/ada 2027-12-23\n", " ada 2099-02-28 phone/a phone/b\n"};
  if (rng.one_in(3)) return "syncline_" + std::string(64, 'b') + rng.pick(ends);
  std::string text = "# Phones\n";
  for (char digit = 'a'; digit < static_cast<char>('b' + rng.below(4)); ++digit)
    text += std::string(64, digit) + rng.pick(ends);
  return text;
}

const AddTargets keys_added({{.name = "tokens", .run = inspect, .seed = some_tokens},
                             {.name = "names", .run = read_names, .seed = names_of_a_node, .bytes_max = 512},
                             {.name = "certificate",
                              .run =
                                  [](std::string_view names) {
                                    return inspect(
                                        pem("CERTIFICATE", certificate(std::string(names), soon, false)));
                                  },
                              .seed = some_names},
                             {.name = "keys", .run = inspect, .seed = some_file}});

}  // namespace
}  // namespace syncline::fuzz
