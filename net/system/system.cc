#include "net/system/system.h"

#include <fcntl.h>
#include <uv.h>
#ifdef _WIN32
#include <io.h>
#include <wincrypt.h>
// OpenSSL has types with these names, and its users may be compiled together with this file.
#undef X509_NAME
#undef X509_EXTENSIONS
#undef PKCS7_SIGNER_INFO
#undef OCSP_REQUEST
#undef OCSP_RESPONSE
#else
#include <dlfcn.h>
#include <pthread.h>
#include <unistd.h>
#endif

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <memory>
#include <sstream>
#include <stdexcept>

#include "store/system/authority_bundle.h"

namespace syncline::os {
namespace {

// Like open(). The path is UTF-8 on Windows, too.
int open_for_reading(const std::string& path) {
#ifdef _WIN32
  std::wstring wide(path.size() + 1, L'\0');
  ::MultiByteToWideChar(CP_UTF8, 0, path.c_str(), -1, wide.data(), static_cast<int>(wide.size()));
  return ::_wopen(wide.c_str(), _O_RDONLY | _O_BINARY | _O_NOINHERIT);
#else
  return ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
#endif
}

}  // namespace

tl::expected<std::string, std::error_code> read_until_end(const std::string& path, std::size_t size_max) {
  const int descriptor = open_for_reading(path);
  if (descriptor < 0) return tl::unexpected(std::error_code(errno, std::generic_category()));
  std::string bytes;
  std::array<char, 16'384> part{};
  int error = 0;
  while (error == 0 && bytes.size() <= size_max) {
    const ssize_t size = ::read(descriptor, part.data(), sizeof part);
    if (size == 0) break;
    if (size > 0) bytes.append(part.data(), static_cast<std::size_t>(size));
    if (size < 0 && errno != EINTR) error = errno;
  }
  ::close(descriptor);
  if (error != 0) return tl::unexpected(std::error_code(error, std::generic_category()));
  return bytes;
}

tl::expected<void, std::string> replace_file(const std::string& path, std::string bytes) {
  const auto call = [](auto function, auto... arguments) {
    uv_fs_t request{};
    const int result = function(nullptr, &request, arguments..., nullptr);
    uv_fs_req_cleanup(&request);
    return result;
  };
  const std::string draft = path + ".new";
  const int file = call(uv_fs_open, draft.c_str(), UV_FS_O_WRONLY | UV_FS_O_CREAT | UV_FS_O_TRUNC, 0600);
  if (file < 0) return tl::unexpected<std::string>(uv_strerror(file));
  const uv_buf_t buffer = uv_buf_init(bytes.data(), static_cast<unsigned>(bytes.size()));
  int status = call(uv_fs_write, file, &buffer, 1U, 0);
  if (status >= 0)
    status = static_cast<std::size_t>(status) < bytes.size() ? UV_ENOSPC : call(uv_fs_fsync, file);
  call(uv_fs_close, file);
  if (status == 0) status = call(uv_fs_rename, draft.c_str(), path.c_str());
  if (status == 0) return {};
  call(uv_fs_unlink, draft.c_str());
  return tl::unexpected<std::string>(uv_strerror(status));
}

std::chrono::system_clock::time_point time_of_day() { return std::chrono::system_clock::now(); }

int fill_random(void* bytes, std::size_t size) {
#ifdef __APPLE__
  ::arc4random_buf(bytes, size);  // libuv would call getentropy(), which is private on iOS.
  return 0;
#else
  return uv_random(nullptr, nullptr, bytes, size, 0, nullptr);
#endif
}

// Not all ports have iconv, and paths have the only converter that standard C++ hasn't deprecated.
std::optional<std::string> utf8_of(const std::u16string& text) {
  try {
    const std::u8string converted = std::filesystem::path(text).u8string();
    return std::string(converted.begin(), converted.end());
  } catch (const std::runtime_error&) {
    return std::nullopt;
  }
}

bool has_variable(const char* name) { return std::getenv(name) != nullptr; }

std::vector<std::string> authority_files([[maybe_unused]] const std::string& usual_file) {
  std::vector<std::string> files;
#ifdef __linux__
  std::error_code error;
  if (std::filesystem::exists(usual_file, error)) return files;
  // Android 14 has moved its authorities. OpenSSL can't search these folders, whose names use an older hash.
  for (const char* const folder : {"/apex/com.android.conscrypt/cacerts", "/system/etc/security/cacerts"}) {
    for (std::filesystem::directory_iterator each(folder, error), end; !error && each != end;
         each.increment(error))
      files.push_back(each->path().string());
    if (!files.empty()) return files;
  }
  if (const char* const bundle = authority_bundle()) return {bundle};
#endif
  return files;
}

#ifdef __GLIBC__

namespace {

// Without that file or its line, glibc asks DNS.
bool has_dns_as_source() {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen("/etc/nsswitch.conf", "re"),
                                                             std::fclose);
  std::array<char, 1'024> buffer{};
  while (file && std::fgets(buffer.data(), sizeof buffer, file.get()) != nullptr) {
    std::string line(buffer.data(), std::strcspn(buffer.data(), "#"));
    std::ranges::replace_if(
        line, [](char each) { return each == ':' || each == '['; }, ' ');
    std::istringstream words(line);
    std::string word;
    if (!(words >> word) || word != "hosts") continue;
    while (words >> word)
      if (word == "dns" || word == "resolve") return true;
    return false;
  }
  return true;
}

}  // namespace

// glibc reports the outcome of the last source in nsswitch.conf, such as `myhostname`. That hides a failure
// of DNS. Before glibc 2.34, res_search() has another name and a library of its own.
bool confirms_unknown_name(const std::string& name) {
  using Search = int (*)(const char*, int, int, unsigned char*, int);
  constexpr int internet = 1;
  constexpr int ipv4_address = 1;
  static const auto search = [] {
    void* const library = ::dlopen("libresolv.so.2", RTLD_LAZY);
    void* const found = ::dlsym(library, "res_search");
    return reinterpret_cast<Search>(found != nullptr ? found : ::dlsym(library, "__res_search"));
  }();
  if (search == nullptr || !has_dns_as_source()) return true;
  std::array<unsigned char, 512> answer{};
  return search(name.c_str(), internet, ipv4_address, answer.data(), sizeof answer) < 0 &&
         (h_errno == HOST_NOT_FOUND || h_errno == NO_DATA);
}

#else

bool confirms_unknown_name(const std::string& /*name*/) { return true; }

#endif

#ifdef _WIN32

// Windows fetches most authorities at their first use, so a copy of its store would lack them.
bool trusts_server(const std::vector<std::string>& chain, const std::string& host) {
  const HCERTSTORE sent = ::CertOpenStore(CERT_STORE_PROV_MEMORY, 0, 0, 0, nullptr);
  if (sent == nullptr) return false;
  PCCERT_CONTEXT own = nullptr;
  for (const std::string& each : chain) {
    ::CertAddEncodedCertificateToStore(sent, X509_ASN_ENCODING, reinterpret_cast<const BYTE*>(each.data()),
                                       static_cast<DWORD>(each.size()), CERT_STORE_ADD_ALWAYS,
                                       &each == &chain.front() ? &own : nullptr);
  }
  std::string purpose = szOID_PKIX_KP_SERVER_AUTH;
  LPSTR purposes = purpose.data();
  CERT_CHAIN_PARA wanted{};
  wanted.cbSize = sizeof wanted;
  wanted.RequestedUsage = {USAGE_MATCH_TYPE_AND, {1, &purposes}};

  std::wstring name(host.begin(), host.end());  // Hosts are ASCII.
  SSL_EXTRA_CERT_CHAIN_POLICY_PARA server{};
  server.cbSize = sizeof server;
  server.dwAuthType = AUTHTYPE_SERVER;
  server.pwszServerName = name.data();
  CERT_CHAIN_POLICY_PARA policy{sizeof policy, 0, &server};
  CERT_CHAIN_POLICY_STATUS verdict{};
  verdict.cbSize = sizeof verdict;

  PCCERT_CHAIN_CONTEXT built = nullptr;
  const bool is_trusted =
      own != nullptr && ::CertGetCertificateChain(nullptr, own, nullptr, sent, &wanted, 0, nullptr, &built) &&
      built->TrustStatus.dwErrorStatus == CERT_TRUST_NO_ERROR &&
      ::CertVerifyCertificateChainPolicy(CERT_CHAIN_POLICY_SSL, built, &policy, &verdict) &&
      verdict.dwError == 0;
  if (built != nullptr) ::CertFreeCertificateChain(built);
  if (own != nullptr) ::CertFreeCertificateContext(own);
  ::CertCloseStore(sent, 0);
  return is_trusted;
}

#elif defined(__APPLE__)

namespace {

// Finds a public symbol of Security or of CoreFoundation, which it loads. So apps need to link neither.
template <class Type>
Type* of_security(const char* name) {
  static void* const framework =
      ::dlopen("/System/Library/Frameworks/Security.framework/Security", RTLD_LAZY);
  return reinterpret_cast<Type*>(framework == nullptr ? nullptr : ::dlsym(framework, name));
}

}  // namespace

// iOS doesn't list its authorities.
bool trusts_server(const std::vector<std::string>& chain, const std::string& host) {
  using Ref = const void*;
  using Owned = std::unique_ptr<const void, void (*)(Ref)>;
  constexpr std::uint32_t utf8 = 0x08000100;
  const auto release = of_security<void(Ref)>("CFRelease");
  const auto make_data = of_security<Ref(Ref, const char*, long)>("CFDataCreate");
  const auto make_text = of_security<Ref(Ref, const char*, std::uint32_t)>("CFStringCreateWithCString");
  const auto make_array = of_security<Ref(Ref, long, Ref)>("CFArrayCreateMutable");
  const auto retaining = of_security<const void>("kCFTypeArrayCallBacks");
  const auto append = of_security<void(Ref, Ref)>("CFArrayAppendValue");
  const auto make_certificate = of_security<Ref(Ref, Ref)>("SecCertificateCreateWithData");
  const auto make_policy = of_security<Ref(unsigned char, Ref)>("SecPolicyCreateSSL");
  const auto make_trust = of_security<std::int32_t(Ref, Ref, Ref*)>("SecTrustCreateWithCertificates");
  const auto evaluate = of_security<bool(Ref, Ref*)>("SecTrustEvaluateWithError");
  if (!release || !make_data || !make_text || !make_array || !retaining || !append || !make_certificate ||
      !make_policy || !make_trust || !evaluate)
    return false;

  const Owned certificates(make_array(nullptr, 0, retaining), release);
  const Owned name(make_text(nullptr, host.c_str(), utf8), release);
  if (!certificates || !name) return false;
  for (const std::string& each : chain) {
    const Owned data(make_data(nullptr, each.data(), static_cast<long>(each.size())), release);
    const Owned certificate(data ? make_certificate(nullptr, data.get()) : nullptr, release);
    if (!certificate) return false;
    append(certificates.get(), certificate.get());
  }
  const Owned policy(make_policy(1, name.get()), release);
  Ref made = nullptr;
  if (!policy || make_trust(certificates.get(), policy.get(), &made) != 0) return false;
  const Owned trust(made, release);
  return evaluate(trust.get(), nullptr);
}

#else

bool trusts_server(const std::vector<std::string>& /*chain*/, const std::string& /*host*/) { return false; }

#endif

#ifdef _WIN32  // It has no such signals.

void block_sigpipe_here() {}

#else

// On Apple's systems, the signal would go to the whole process. There, libuv sets SO_NOSIGPIPE instead,
// which accepted sockets inherit.
void block_sigpipe_here() {
  sigset_t pipe;
  sigemptyset(&pipe);
  sigaddset(&pipe, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &pipe, nullptr);
}

#endif

}  // namespace syncline::os
