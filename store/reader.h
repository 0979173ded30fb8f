// Reads a keyspace at one moment.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../crdt/bytes.h"
#include "../crdt/crdt.h"
#include "../crdt/error.h"
#include "../crdt/leaf_access.h"
#include "../sync/keyspace_reading.h"
#include "key_range.h"

namespace syncline {

class Committer;
class Reader;

namespace detail {
// Decides when a Reader pauses for other reads, or gives up.
class ReadPacer {
 public:
  // Whether reads without the lock use a cache, too.
  enum class Cache { under_lock, shared };

  // Counts leaves. Returns false if the reader should call pause().
  virtual bool step(std::size_t leaves) = 0;
  // Runs other reads. Returns false if this read must give up instead.
  virtual bool pause() = 0;
  // Returns false if this read must give up instead.
  virtual bool may_change(Cache cache) = 0;

 protected:
  ~ReadPacer() = default;
};

// Stands in for the engine in a read that may only look at a cache.
class LeafFinder {
 public:
  // Returns the leaf's value, which is empty if the leaf is absent. Returns nothing if the cache can't tell.
  virtual std::optional<std::string_view> find(std::string_view leaf) const = 0;

 protected:
  ~LeafFinder() = default;
};

// Hides whole keys from a Reader. Each `leaf` may also be a prefix, which isn't hidden without a whole key.
class ReadScreen {
 public:
  virtual ~ReadScreen() = default;
  // Returns true only if the leaf is known to be shown. Reads nothing, so a scan may call it.
  virtual bool shows(std::string_view leaf) = 0;
  // The reader shows all keys during this call.
  virtual bool hides(Reader& reader, std::string_view leaf) = 0;
};
}  // namespace detail

// Reads like a Keyspace, but always at the same moment and without a Result. If the disk fails, the call that
// passed the Reader fails. Keyspace::read() and similar calls pass one to your function; it lives as long as
// the call. Your own types can use it as a LeafReader (crdt/leaf_access.h).
class Reader {
 public:
  template <class T>
  using View = typename T::template View<ReadHome<Reader>>;

  Reader(const KeyspaceReading& engine, const KeyspaceState& keyspace)
      : engine_(engine), keyspace_(keyspace) {}
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;

  View<Document> doc(std::string_view key) { return at<Document>(key); }
  View<PnCounter> counter(std::string_view key) { return at<PnCounter>(key); }
  View<OrSet<Value>> set(std::string_view key) { return at<OrSet<Value>>(key); }
  View<LwwMap<Value>> map(std::string_view key) { return at<LwwMap<Value>>(key); }
  View<LwwRegister<Value>> reg(std::string_view key) { return at<LwwRegister<Value>>(key); }
  View<Text> text(std::string_view key) { return at<Text>(key); }
  View<List> list(std::string_view key) { return at<List>(key); }
  template <class T>
  View<T> at(std::string_view key) {
    return View<T>(ReadHome<Reader>(*this, Place(key).path()));
  }

  // Returns a loop over the keys that have an object of any type. Each key comes once. A judged keyspace
  // shows its reserved keys only for a prefix that begins like them.
  KeyLoop<Reader, std::string> keys(const KeyRange& range = {}) { return {*this, range}; }
  // Like keys(), but yields each document with its key. Other keys don't count for the limit.
  KeyLoop<Reader, KeyedDocument<View<Document>>> docs(const KeyRange& range = {}) { return {*this, range}; }

  std::string_view keyspace_name() const { return keyspace_name_of(keyspace_); }
  // Like Keyspace::is_judged().
  bool is_judged() const { return engine_.records_edits(keyspace_name()); }
  // Returns what the replica has at this moment.
  Version version() const { return engine_.version(keyspace_); }
  // Returns a hash of version(), in constant time.
  std::uint64_t version_hash() const { return engine_.version_hash(keyspace_); }
  // Like these three calls of Keyspace, at this moment. After a restart, the log only reaches back before it
  // once the replica has written, connected, or run Keyspace::changes_since().
  SYNCLINE_EXPORT Result<std::vector<std::string>> changes_since(const Version& version) const;
  SYNCLINE_EXPORT Result<std::vector<std::string>> logged_changes_since(const Version& version) const;
  std::uint64_t repairs() const { return engine_.repairs(keyspace_) + engine_.restore_number(); }

  // Makes the rest of this read show the keys that have expired, but aren't erased yet (store/expiry.h).
  void show_expired() { screen_.reset(); }
  // Returns whether the key with which this leaf or path begins is hidden, because it has expired.
  bool hides(std::string_view leaf) const { return screen_ != nullptr && ask_screen(leaf); }

  // Calls see(const LiveDotView&) for each live dot of the leaf.
  template <class See>
  void for_each_live(std::string_view leaf, See&& see) {
    if ((!step() && !pause()) || hides(leaf)) return;
    auto value = cached_ == nullptr ? engine_.find(keyspace_, leaf) : find_cached(leaf);
    if (!value) {
      fail(std::move(value.error()));
    } else if (*value) {
      engine_.for_each_live(keyspace_, **value, see);
    }
  }

  // Calls visit(leaf, std::span<const LiveDotView>) for each leaf that starts with `prefix`, in leaf order,
  // until it returns false. `visit` must not read.
  template <class Visit>
  void scan(std::string_view prefix, Visit&& visit) {
    scan_from(prefix, prefix, visit);
  }
  // Like scan(), but starts at the first leaf that isn't below `from`. `from` must not be below `prefix`.
  template <class Visit>
  void scan_from(std::string_view prefix, std::string_view from, Visit&& visit) {
    if (!may_search() || (!step() && !pause()) || hides(prefix)) return;
    std::string paused_at;
    while (auto next = scan_part(prefix, from, visit)) {
      if (!go_on_at(*next)) return;
      from = paused_at = std::move(*next);
    }
  }
  // Like LeafSource::step_back().
  std::string step_back(std::string_view end, std::size_t count) const {
    return may_search() ? engine_.step_back(keyspace_, end, count) : std::string();
  }

  // Returns the index of the text or list with this leaf_prefix(). It is valid until the next call.
  const sequence::Index& index(std::string_view object) {
    if (!hides(object) && may_change(Cache::under_lock)) {
      auto found = engine_.index(keyspace_, object);
      if (found) return **found;
      fail(std::move(found.error()));
    }
    return *(empty_ = std::make_unique<sequence::Index>());
  }

  // Like document::Source::rendered(). A loop over documents renders small ones while it looks for them.
  std::string_view rendered(std::string_view path) const {
    return path == rendered_path_ ? std::string_view(rendered_json_) : std::string_view();
  }

  // Like KeyspaceReading::kept_sum() and keep_sum().
  std::optional<counter::Sum> kept_sum(std::string_view object) const {
    if (!may_search()) return counter::Sum();
    if (hides(object)) return std::nullopt;
    if (engine_.is_sum_behind(keyspace_, object) && !may_change(Cache::shared)) return counter::Sum();
    return engine_.kept_sum(keyspace_, object);
  }
  void keep_sum(std::string_view object) const {
    if (may_change(Cache::shared)) engine_.keep_sum(keyspace_, object);
  }

  // Returns the actor under which this replica writes here, or nothing before its first write.
  std::optional<ActorId> self() const { return engine_.own_actor(keyspace_); }

  // Returns the first failure of the disk. Don't use anything that was read since.
  const std::optional<Error>& error() const { return error_; }

 private:
  friend class Committer;
  friend class JudgeAccess;
  friend class KeyScreens;
  friend class Keyspace;
  friend class detail::KeyCursor;
  using Cache = detail::ReadPacer::Cache;

  void need_log_since(const Version& version) const;

  // Scans until a pause is due or the screen must read, and then returns the next leaf. No scan stays open
  // during a pause, so a store needn't expect calls in the middle of one.
  template <class Visit>
  std::optional<std::string> scan_part(std::string_view prefix, std::string_view from, Visit& visit) {
    std::optional<std::string> next;
    const bool is_nested = std::exchange(is_scanning_, true);
    const bool is_paced = !is_nested && pacer_ != nullptr;
    auto scanned = engine_.scan_prefix(
        keyspace_, prefix, from, [&](std::string_view leaf, std::string_view value) -> bool {
          if (!equal_bytes(leaf.substr(0, prefix.size()), prefix)) return false;
          if ((screen_ != nullptr && !screen_->shows(leaf)) || (is_paced && !count_leaf())) {
            next = leaf;
            return false;
          }
          engine_.read_live(keyspace_, value, live_);
          return visit(leaf, std::span<const LiveDotView>(live_));
        });
    is_scanning_ = is_nested;
    if (!scanned) fail(std::move(scanned.error())), next.reset();
    return next;
  }

  // Prepares the next part of a scan, and moves `leaf` behind a hidden key. Returns false if the scan ends.
  bool go_on_at(std::string& leaf) {
    if (screen_ == nullptr || screen_->shows(leaf)) return pause();
    if (ask_screen(leaf)) leaf = prefix_end(escaped_key_of(leaf));
    return !error_;
  }
  [[gnu::noinline]] bool ask_screen(std::string_view leaf) const {
    std::unique_ptr<detail::ReadScreen> screen = std::move(screen_);
    const bool is_hidden = screen->hides(const_cast<Reader&>(*this), leaf);
    screen_ = std::move(screen);
    return is_hidden;
  }

  Result<std::optional<std::string_view>> find_cached(std::string_view leaf) const {
    const std::optional<std::string_view> value = cached_->find(leaf);
    if (!value) may_search();
    return value && !value->empty() ? value : std::nullopt;
  }
  // Gives up if this read may only look at a cache.
  bool may_search() const { return cached_ == nullptr || may_change(Cache::under_lock); }

  bool step() { return pacer_ == nullptr || is_scanning_ || count_leaf(); }
  // Tells the pacer of several leaves at once, because a call for each would slow every scan.
  bool count_leaf() {
    constexpr std::size_t leaves_in_step = 8;
    return (++leaves_ % leaves_in_step != 0 && !error_) || pacer_->step(leaves_in_step);
  }
  bool pause() const { return pacer_->pause() || give_up(); }
  bool may_change(Cache cache) const { return pacer_ == nullptr || pacer_->may_change(cache) || give_up(); }
  // Ends the read like a failure of the disk. The keyspace then begins it again.
  bool give_up() const {
    fail({Errc::aborted, {}});
    return false;
  }
  void fail(Error error) const {
    if (!error_) error_ = std::move(error);
  }

  const KeyspaceReading& engine_;
  const KeyspaceState& keyspace_;
  std::vector<LiveDotView> live_;
  detail::ReadPacer* pacer_ = nullptr;
  const detail::LeafFinder* cached_ = nullptr;
  mutable std::unique_ptr<detail::ReadScreen> screen_;  // Null unless keys of this keyspace can expire.
  Committer* log_loader_ = nullptr;
  std::size_t leaves_ = 0;
  bool is_scanning_ = false;
  std::string rendered_path_, rendered_json_;  // Of the document that a loop has yielded last.
  mutable std::optional<Error> error_;
  std::unique_ptr<sequence::Index> empty_;  // Stands in for an index that is hidden or unreadable.
};

static_assert(LeafReader<Reader>);

}  // namespace syncline
