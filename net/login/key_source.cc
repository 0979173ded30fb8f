#include "net/login/key_source.h"

#include <fmt/format.h>

#include <utility>

#include "net/text/saved_text.h"
#include "net/web/fetched_keys.h"

namespace syncline {
namespace {

class KeysInFile final : public KeySource {
 public:
  explicit KeysInFile(const JwtProvider& provider) : KeySource(provider.keys, provider.algorithms) {}

  // Compares bytes, because a file can change twice within one tick of the file system's clock.
  Result<void> read_file() override {
    const std::lock_guard lock(reading_);
    const auto text = read_saved("the key set", name());
    const std::string& found = text ? *text : text.error().detail;
    if (found != seen_) complaint_ = take(text);
    seen_ = found;
    if (complaint_.empty()) return {};
    return failure(Errc::invalid_argument, complaint_);
  }

  std::vector<std::string> warnings() const override {
    std::vector<std::string> all = keys()->warnings();
    for (std::string& each : all) each = fmt::format("{}, {}", name(), each);
    return all;
  }

 private:
  // Returns a complaint, or an empty text. A set without keys counts, because an operator revokes keys so.
  std::string take(const Result<std::string>& text) {
    auto set = text.and_then(KeySet::parse);
    std::string complaint = set    ? lack_in(*set).value_or("")
                            : text ? name() + ": " + set.error().detail
                                   : text.error().detail;
    set ? use(std::move(*set), complaint) : fail(complaint);
    return complaint;
  }

  std::mutex reading_;               // Guards the fields below.
  std::optional<std::string> seen_;  // The bytes of the file, or why it couldn't be read.
  std::string complaint_;
};

}  // namespace

Result<std::unique_ptr<KeySource>> KeySource::open(const JwtProvider& provider, const KeyFetching& fetching) {
  if (is_url(provider.keys)) return FetchedKeys::open_url(provider, fetching);
  std::unique_ptr<KeySource> source = std::make_unique<KeysInFile>(provider);
  if (auto read = source->read_file(); !read) return tl::unexpected(std::move(read.error()));
  source->take_news();  // The first keys are no change.
  return source;
}

std::shared_ptr<const KeySet> KeySource::keys() const {
  const std::lock_guard lock(mutex_);
  return keys_;
}

LoginStatus::Keys KeySource::status() const {
  const std::lock_guard lock(mutex_);
  return {name_, keys_->size(), failures_, trouble_};
}

KeySource::News KeySource::take_news() {
  const std::lock_guard lock(mutex_);
  return std::exchange(news_, {});
}

std::optional<std::string> KeySource::lack_in(const KeySet& set) const {
  std::string names;
  for (const std::string& algorithm : algorithms_) {
    if (set.serves(algorithm)) return std::nullopt;
    names += (names.empty() ? "" : ", ") + algorithm;
  }
  return fmt::format("{} has no key for the algorithms {}{}", name_, names,
                     set.warnings().empty() ? "" : ": " + set.warnings().front());
}

void KeySource::use(KeySet set, std::string trouble) {
  const std::lock_guard lock(mutex_);
  if (!set.is_like(*keys_)) news_.has_new_keys = true;
  keys_ = std::make_shared<KeySet>(std::move(set));
  if (trouble != trouble_) news_.trouble = trouble;
  trouble_ = std::move(trouble);
}

void KeySource::fail(const std::string& why) {
  const std::lock_guard lock(mutex_);
  ++failures_;
  std::string trouble = why + (keys_->size() > 0 ? "; the old keys stay in use" : "; its users can't log in");
  if (trouble != trouble_) news_.trouble = trouble;
  trouble_ = std::move(trouble);
}

}  // namespace syncline
