// Has the last good keys of a provider, from a file or a URL. Any thread may call it.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "net/crypto/key_set.h"
#include "net/logins.h"

namespace syncline {

class KeySource {
 public:
  // What has changed since the last take_news().
  struct News {
    bool has_new_keys = false;
    std::string trouble;
  };

  // Reads the file, or the keys that were kept of the URL. Opens no socket. Fails with `invalid_argument`.
  static Result<std::unique_ptr<KeySource>> open(const JwtProvider& provider, const KeyFetching& fetching);
  virtual ~KeySource() = default;

  // Starts to fetch, if the source is a URL.
  virtual Result<void> start() { return {}; }
  // Waits until there are keys, or the first download has failed.
  virtual void wait(std::chrono::steady_clock::time_point /*until*/) {}
  // Asks for a download as soon as the rate allows, and doesn't wait for it.
  virtual void fetch_soon() {}
  // Reads the file again, if the source is one. Fails with `invalid_argument` if it has no usable key. While
  // it is missing or malformed, the old keys stay.
  virtual Result<void> read_file() { return {}; }
  // Returns what an operator should correct in the file.
  virtual std::vector<std::string> warnings() const { return {}; }

  const std::string& name() const { return name_; }
  std::shared_ptr<const KeySet> keys() const;
  LoginStatus::Keys status() const;
  News take_news();

 protected:
  KeySource(std::string name, std::vector<std::string> algorithms)
      : name_(std::move(name)), algorithms_(std::move(algorithms)) {}

  // Returns a complaint if no key of the set fits an allowed algorithm.
  std::optional<std::string> lack_in(const KeySet& set) const;
  // Takes keys into use. `trouble` is what is wrong nevertheless.
  void use(KeySet set, std::string trouble = {});
  // Notes why the old keys stay.
  void fail(const std::string& why);

 private:
  const std::string name_;
  const std::vector<std::string> algorithms_;
  mutable std::mutex mutex_;  // Guards the fields below.
  std::shared_ptr<const KeySet> keys_ = std::make_shared<KeySet>();
  std::string trouble_;
  std::uint64_t failures_ = 0;
  News news_;
};

}  // namespace syncline
