#include "tests/net/lives/keyring.h"

#include <fmt/core.h>

#include <algorithm>
#include <fstream>
#include <utility>

namespace syncline::lives {

Keyring::Keyring(Links links, std::string folder) : links_(links), folder_(std::move(folder)) {}

std::string Keyring::save(const std::string& name, const std::string& text) const {
  std::string path = folder_ + "/" + name;
  std::ofstream(path) << text;
  return path;
}

Security Keyring::issue(const Host& host) {
  if (links_ == Links::plain) return {};
  if (links_ == Links::secret) {
    std::string lines;
    for (const int number : issued_secrets_[host.name()] = secrets_)
      lines += fmt::format("{:064x}\n", number);
    return {.secret = save(host.name() + ".secret", lines)};
  }
  const bool is_hub = host.kind().is_hub;
  if (!certificates_.contains(host.name())) {
    // They date from yesterday, so that slow clocks accept them, too.
    constexpr std::chrono::hours day{24};
    virt::Machine& office = virt::Scheduler::get().process().machine();
    office.set_clock_lead(-day);
    if (!authority_) authority_ = make_authority(cluster, 400 * day).value();
    certificates_[host.name()] =
        make_certificate(*authority_, (is_hub ? "hub/" : "device/") + host.name(), 365 * day,
                         is_hub ? CertificateUse::hub : CertificateUse::device)
            .value();
    office.set_clock_lead(Micros(0));
  }
  const KeyPair& own = certificates_[host.name()];
  return {.authority = save("authority.pem", authority_->certificate),
          .certificate = save(host.name() + ".pem", own.certificate),
          .key = save(host.name() + ".key", own.key),
          .policy = is_hub ? save(host.name() + ".policy", policy_) : "",
          .rules = is_hub && !rules_.empty() ? save(host.name() + ".rules", rules_) : ""};
}

bool Keyring::admits(const Host& from, const Host& to) const {
  return links_ != Links::secret ||
         std::ranges::count(issued_secrets_.at(to.name()), issued_secrets_.at(from.name()).front()) > 0;
}

void Keyring::set_secrets(std::vector<int> numbers) {
  secrets_ = std::move(numbers);
  newest_secret_ = std::ranges::max(secrets_);
}

}  // namespace syncline::lives
