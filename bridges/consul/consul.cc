#include "bridges/consul/consul.h"

#include <algorithm>
#include <mutex>
#include <utility>
#include <vector>

#include "bridges/consul/consul_client.h"
#include "bridges/mirror/mirror_runner.h"
#include "bridges/plaintext.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

// The least time between two lists. Consul may answer at once, though it was asked to wait for a change.
constexpr milliseconds pause_after_change{50};
constexpr milliseconds pause_without_change{1'000};

// Copies the keys again after each change. Consul doesn't say what changed.
class ConsulFollower {
 public:
  ConsulFollower(const ConsulOptions& options, bridges::MirrorRunner& runner)
      : options_(options),
        runner_(runner),
        client_(options, [&runner] { return runner.stopping(); }),
        source_("consul " + options.prefix),
        period_(bridges::usable_check_period(options.check_period)) {}

  // Goes on until something fails.
  Error follow() {
    for (;;) {
      const auto asked_at = std::chrono::steady_clock::now();
      const auto found = client_.read_after(index_, period_);
      if (!found) return found.error();
      if (const auto copied = copy(*found); !copied) return copied.error();
      const bool has_changed = std::exchange(index_, found->index) != found->index;
      runner_.rest_until(asked_at +
                         (has_changed ? pause_after_change : std::min(period_, pause_without_change)));
    }
  }

 private:
  Result<void> copy(const consul::Found& found) {
    const auto is_allowed = client_.may_read(options_.prefix);
    if (!is_allowed) return tl::unexpected(is_allowed.error());
    if (!*is_allowed && found.keys.empty())
      return failure(Errc::denied, forbidden("the prefix \"" + options_.prefix + "\"") + ": give it `read`");
    if (options_.skip_forbidden) return copy_whole(found);

    const auto gone = sort_out_missing(found);
    if (!gone) return tl::unexpected(gone.error());
    if (*is_allowed && hidden_.empty() && !found.is_filtered) return copy_whole(found);
    const std::string what = hidden_.empty() ? "all keys under \"" + options_.prefix + "\""
                                             : std::to_string(hidden_.size()) +
                                                   " of the copied keys, such as \"" + hidden_.front() + "\"";
    return runner_.update_part(source_, found.keys, *gone,
                               {Errc::denied, forbidden(what) + ": give it `read`, or set skip_forbidden"},
                               period_);
  }

  Result<void> copy_whole(const consul::Found& found) {
    if (index_ == 0) return runner_.replace(source_, found.index, found.keys);
    if (found.index == index_) {
      // A restore or a new right can bring other keys with the same index.
      const auto is_equal = runner_.copy().equals(found.keys);
      if (!is_equal) return tl::unexpected(is_equal.error());
      if (*is_equal) return runner_.keep(source_, index_);
    }
    return runner_.update_to(source_, found.index, found.keys);
  }

  // Returns the copied keys that Consul no longer has. Puts those that it hides into `hidden_`.
  Result<std::vector<std::string>> sort_out_missing(const consul::Found& found) {
    auto missing = runner_.copy().missing_in(found.keys);
    if (!missing) return missing;
    std::sort(missing->begin(), missing->end());
    const std::vector<std::string> hidden_before = std::exchange(hidden_, {});
    std::vector<std::string> gone;
    // One key that is still hidden stands for the others, or else each change would cost a request for each.
    bool are_still_hidden = false;
    for (std::string& key : *missing) {
      const bool was_hidden = std::binary_search(hidden_before.begin(), hidden_before.end(), key);
      Result<bool> is_hidden = was_hidden && are_still_hidden;
      if (!*is_hidden && key.starts_with(options_.prefix)) is_hidden = client_.is_hidden(key, found.index);
      if (!is_hidden) return tl::unexpected(is_hidden.error());
      are_still_hidden = are_still_hidden || (was_hidden && *is_hidden);
      (*is_hidden ? hidden_ : gone).push_back(std::move(key));
    }
    return gone;
  }

  std::string forbidden(const std::string& what) const {
    return "Consul at " + bridges::shown_address(options_.server) + ": " +
           (options_.token.empty() ? "a client without a `token`" : "the token") + " may not read " + what;
  }

  const ConsulOptions& options_;
  bridges::MirrorRunner& runner_;
  consul::ConsulClient client_;
  const std::string source_;
  const milliseconds period_;
  std::int64_t index_ = 0;           // Of the last list.
  std::vector<std::string> hidden_;  // Copied keys that the token may no longer read, sorted.
};

}  // namespace

struct ConsulMirror::Impl final : bridges::MirrorRunner {
  Impl(const SharedReplica& its_replica, ConsulOptions its_options)
      : MirrorRunner(its_replica, its_options.keyspace, its_options.retry_max, its_options.confirm),
        options(std::move(its_options)),
        writer(options, [] { return false; }) {}

  Error follow() override { return ConsulFollower(options, *this).follow(); }

  const ConsulOptions options;
  std::mutex writing;  // Guards `writer`.
  consul::ConsulClient writer;
};

Result<ConsulMirror> ConsulMirror::start(Replica& replica, ConsulOptions options) {
  if (options.server.empty()) return failure(Errc::invalid_argument, "a mirror of Consul needs a `server`");
  if (const auto cleaned = consul::clean_token(options.token); !cleaned)
    return tl::unexpected(cleaned.error());
  if (const auto safe =
          bridges::check_encrypted_urls("Consul", {&options.server, 1}, options.insecure_plaintext);
      !safe)
    return tl::unexpected(safe.error());
  auto impl = Dependent::launch<Impl>(SharedReplica(replica), std::move(options));
  if (!impl) return tl::unexpected(impl.error());
  return ConsulMirror(std::move(*impl));
}

ConsulMirror::ConsulMirror(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
ConsulMirror::ConsulMirror(ConsulMirror&&) noexcept = default;
ConsulMirror& ConsulMirror::operator=(ConsulMirror&&) noexcept = default;
ConsulMirror::~ConsulMirror() = default;

MirrorStatus ConsulMirror::status() const { return Impl::status_of(impl_.get()); }

Result<void> ConsulMirror::put(std::string_view key, std::string_view value) {
  return Dependent::with(impl_, [&](Impl& mirror) {
    const std::lock_guard lock(mirror.writing);
    return mirror.writer.put(key, value);
  });
}

Result<void> ConsulMirror::erase(std::string_view key) {
  return Dependent::with(impl_, [&](Impl& mirror) {
    const std::lock_guard lock(mirror.writing);
    return mirror.writer.erase(key);
  });
}

}  // namespace syncline
