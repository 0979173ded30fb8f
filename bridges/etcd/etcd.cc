#include "bridges/etcd/etcd.h"

#include <mutex>
#include <utility>

#include "bridges/etcd/etcd_client.h"
#include "bridges/mirror/mirror_runner.h"
#include "bridges/plaintext.h"

namespace syncline {
namespace {

using bridges::Continuity;
using bridges::MirrorPlace;
using bridges::MirrorRunner;

// After this many checks, a mirror compares all values even without a sign of a restore. A proxy can hide
// those signs.
constexpr int quick_checks_max = 20;

// Copies what etcd has to the keyspace, piece by piece.
class Follower {
 public:
  Follower(const EtcdOptions& options, MirrorRunner& runner)
      : options_(options), runner_(runner), client_(options, [&runner] { return runner.stopping(); }) {}

  // Goes on until something fails.
  Error follow() {
    const auto place = runner_.copy().place();
    if (!place) return place.error();
    place_ = *place;
    for (;;) {
      if (const auto compared = compare(); !compared) return compared.error();
      if (const auto watched = watch(); !watched) return watched.error();
    }
  }

 private:
  // Finds out whether the keyspace has everything. Reads all keys if the history can't bring what is missing.
  Result<void> compare() {
    const auto summary = client_.summary(place_.revision);
    if (!summary) return tl::unexpected(summary.error());
    cluster_ = summary->header.cluster;
    // A restore may keep the cluster's id, and new writes bring the revision back. Only the values tell.
    const bool may_be_restored = client_.take_reconnected() || ++quick_checks_ > quick_checks_max;
    const bool is_other = place_.revision == 0 || place_.source != source();
    if (is_other || must_read_ || summary->header.revision < place_.revision) return read_all();
    if (may_be_restored) {
      const auto fits = fits_history();
      if (!fits) return tl::unexpected(fits.error());
      if (!*fits) return read_all();
    }
    const auto size = runner_.copy().size();
    if (!size) return tl::unexpected(size.error());
    is_complete_ = !summary->has_newer && summary->keys == *size;
    if (!is_complete_) return {};
    place_.revision = summary->header.revision;
    return runner_.keep(place_.source, place_.revision);
  }

  // The prefix belongs to the name, because the keyspace may have been filled with other options.
  std::string source() const { return cluster_ + " " + options_.prefix; }

  // Returns whether the keyspace has what etcd had at the copy's revision. Only then do later changes fit.
  Result<bool> fits_history() {
    quick_checks_ = 0;
    const auto then = client_.read_all(place_.revision);
    if (then) {
      auto is_equal = runner_.copy().equals(then->keys);
      if (is_equal && !*is_equal) continuity_ = Continuity::broken;
      return is_equal;
    }
    if (then.error().code == Errc::version_too_old) return false;
    return tl::unexpected(then.error());
  }

  Result<void> read_all() {
    const auto all = client_.read_all();
    if (!all) return tl::unexpected(all.error());
    cluster_ = all->header.cluster;
    place_ = {source(), all->header.revision, {}};
    is_complete_ = true;
    must_read_ = false;
    quick_checks_ = 0;
    return runner_.replace(place_.source, place_.revision, all->keys,
                           std::exchange(continuity_, Continuity::resumed));
  }

  Result<void> watch() {
    bool has_changed = false;
    const auto apply = [&](const etcd::Changes& changes) {
      has_changed = true;
      place_.revision = changes.revision;
      return changes.is_backlog ? runner_.apply_backlog(place_.source, changes.revision, changes.keys)
                                : runner_.apply(place_.source, changes.revision, changes.keys);
    };
    const auto period = bridges::usable_check_period(options_.check_period);
    const auto end = client_.watch({cluster_, place_.revision}, period, apply);
    if (!end) return tl::unexpected(end.error());
    const bool is_broken = *end != etcd::WatchEnd::time_is_over;
    // A failure brings a rest. Without it, the mirror could read all keys again and again.
    if (std::exchange(was_broken_, is_broken) && is_broken)
      return failure(Errc::network,
                     "etcd: twice in a row, the history was compacted or too large to follow; before 3.4.17, "
                     "etcd sends only 4 MiB at once");
    // If something was missing and no change brought it, the history can't explain the difference.
    must_read_ = is_broken || (!is_complete_ && !has_changed);
    return {};
  }

  const EtcdOptions& options_;
  MirrorRunner& runner_;
  etcd::EtcdClient client_;
  std::string cluster_;
  MirrorPlace place_;
  Continuity continuity_ = Continuity::resumed;  // Of the next read of all keys.
  bool is_complete_ = false;  // Whether the keyspace had everything when it was compared last.
  bool must_read_ = false;
  bool was_broken_ = false;  // Whether the last watch ended early.
  int quick_checks_ = 0;     // Since all values were compared.
};

}  // namespace

struct EtcdMirror::Impl final : bridges::MirrorRunner {
  Impl(const SharedReplica& its_replica, EtcdOptions its_options)
      : MirrorRunner(its_replica, its_options.keyspace, its_options.retry_max, its_options.confirm),
        options(std::move(its_options)),
        writer(options, [] { return false; }) {}

  Error follow() override { return Follower(options, *this).follow(); }

  const EtcdOptions options;
  std::mutex writing;  // Guards `writer`.
  etcd::EtcdClient writer;
};

Result<EtcdMirror> EtcdMirror::start(Replica& replica, EtcdOptions options) {
  if (options.servers.empty()) return failure(Errc::invalid_argument, "a mirror of etcd needs `servers`");
  if (const auto checked = etcd::check_login(options); !checked) return tl::unexpected(checked.error());
  if (const auto safe = bridges::check_encrypted_urls("etcd", options.servers, options.insecure_plaintext);
      !safe)
    return tl::unexpected(safe.error());
  auto impl = Dependent::launch<Impl>(SharedReplica(replica), std::move(options));
  if (!impl) return tl::unexpected(impl.error());
  return EtcdMirror(std::move(*impl));
}

EtcdMirror::EtcdMirror(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
EtcdMirror::EtcdMirror(EtcdMirror&&) noexcept = default;
EtcdMirror& EtcdMirror::operator=(EtcdMirror&&) noexcept = default;
EtcdMirror::~EtcdMirror() = default;

MirrorStatus EtcdMirror::status() const { return Impl::status_of(impl_.get()); }

Result<void> EtcdMirror::wait_for(std::int64_t revision, std::chrono::milliseconds timeout) const {
  return Dependent::with(impl_, [&](Impl& mirror) { return mirror.wait_for(revision, timeout); });
}

PendingCall EtcdMirror::wait_for_async(std::int64_t revision, std::chrono::milliseconds timeout,
                                       Completion<void> done) const {
  return Dependent::with(impl_, std::move(done), [&](Impl& mirror, Completion<void> taken) {
    return mirror.wait_for_async(revision, timeout, std::move(taken));
  });
}

Result<std::int64_t> EtcdMirror::put(std::string_view key, std::string_view value) {
  return Dependent::with(impl_, [&](Impl& mirror) {
    const std::lock_guard lock(mirror.writing);
    const std::int64_t copied = Impl::status_of(&mirror).revision;
    auto revision = mirror.writer.put(key, value);
    if (revision && *revision <= copied) mirror.doubt(copied);
    return revision;
  });
}

Result<std::int64_t> EtcdMirror::erase(std::string_view key) {
  return Dependent::with(impl_, [&](Impl& mirror) {
    const std::lock_guard lock(mirror.writing);
    const std::int64_t copied = Impl::status_of(&mirror).revision;
    auto revision = mirror.writer.erase(key);
    if (revision && *revision < copied) mirror.doubt(copied);  // Without such a key, it stays the same.
    return revision;
  });
}

}  // namespace syncline
