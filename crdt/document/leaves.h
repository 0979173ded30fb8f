// The leaves of any home, behind virtual functions. So the rules of documents are compiled once, and not into
// each program that includes them.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../hlc.h"
#include "../leaf_access.h"
#include "../sequence/index.h"

namespace syncline::document {

// Whether a caller has all digits of long integers. JSON text may have passed through doubles.
enum class Integers { maybe_rounded, exact };

// What a caller says about its JSON. It borrows its parts.
struct Hints {
  std::string_view id_member{};          // Identifies elements, before the usual names.
  std::span<const std::string> whole{};  // Pointers to the parts that are one value.
  Integers integers = Integers::maybe_rounded;
  bool adds = false;  // Its numbers are computed from the base, so counters take their differences.
};

// A LeafReader.
class SYNCLINE_EXPORT Source {
 public:
  using See = std::function<void(const LiveDotView&)>;
  using Visit = std::function<bool(std::string_view, std::span<const LiveDotView>)>;

  Source() = default;
  Source(const Source&) = delete;
  Source& operator=(const Source&) = delete;
  virtual ~Source() = default;

  template <class Fn>
  void for_each_live(std::string_view leaf, Fn&& see) {
    each_live(leaf, std::ref(see));
  }
  template <class Fn>
  void scan(std::string_view prefix, Fn&& visit) {
    each_leaf(prefix, prefix, std::ref(visit));
  }
  template <class Fn>
  void scan_from(std::string_view prefix, std::string_view from, Fn&& visit) {
    each_leaf(prefix, from, std::ref(visit));
  }
  // Returns the index of a text or list. It is valid until the next call.
  virtual const sequence::Index& index(std::string_view object) = 0;
  // Returns the JSON of the document with this path if the home has it at hand, or else an empty view.
  virtual std::string_view rendered(std::string_view /*path*/) const { return {}; }
  // Notes that an object has edits of a former one (crdt/document/record_notes.h).
  void note_former_edits() { has_former_edits_ = true; }
  bool has_former_edits() const { return has_former_edits_; }

 private:
  bool has_former_edits_ = false;

  virtual void each_live(std::string_view leaf, const See& see) = 0;
  virtual void each_leaf(std::string_view prefix, std::string_view from, const Visit& visit) = 0;
};

// A SequenceAccess.
class SYNCLINE_EXPORT Sink : public Source {
 public:
  struct Slot {
    std::string leaf;
  };

  virtual ActorId self() const = 0;
  virtual std::uint64_t hlc() const = 0;
  virtual std::chrono::milliseconds drift_max() const = 0;
  virtual std::uint64_t next_counter() const = 0;
  // Returns whether the running change has made this live dot of a register or a counter.
  virtual bool has_written(const Dot& dot) const { return dot.counter == pending_counter; }
  // Returns false in an agreed keyspace, which can't hold texts and lists.
  virtual bool can_append() const = 0;
  virtual std::string& key_buffer() = 0;
  sequence::Index& index(std::string_view object) override = 0;
  virtual void fail(Error error) = 0;
  virtual bool failed() const = 0;
  // Announces that the whole document with this path is about to be erased.
  virtual void begin_erasure(std::string_view /*path*/) {}
  // Returns whether the document with this path reads as absent only because it has expired.
  virtual bool hides(std::string_view /*path*/) const { return false; }
  // The rows of a seed make its id, so a seed keeps the first rules: see crdt/document/README.md.
  bool is_seed() const { return hlc() == 0; }
  // Returns how many bytes a change may have. A document that is used alone has no limit, but only a budget.
  virtual std::size_t change_bytes_max() const { return std::size_t{256} << 20; }
  static constexpr std::size_t row_bytes = 16;  // What a row counts besides its leaf and its payload.

  // Returns false for a seed, and in an agreed keyspace.
  bool has_concurrent_writes() const { return !is_seed() && can_append(); }
  // These three work as in Transaction. A document that is used alone has no key that could be used again.
  virtual bool is_offline() const { return false; }
  virtual bool is_unsent(const Dot& /*dot*/) const { return false; }
  virtual bool takes_record_note(std::string_view /*leaf*/) const { return false; }

  // Begins a call of the document. What the hints borrow must outlive it.
  void begin_call(const Hints& hints) {
    hints_ = hints, call_counter_ = next_counter(), call_bytes_ = 0, has_dropped_edit_ = false;
    written_.clear();
  }
  const Hints& hints() const { return hints_; }
  // Returns a counter that no dot of this call is below, and that is above those of earlier changes.
  std::uint64_t call_counter() const { return call_counter_; }
  // Returns the leaves that this call has written, as far as they may need notes. Leaves out those below one.
  std::vector<std::string> take_written() { return std::exchange(written_, {}); }
  // Returns what the rows of this call take without their payloads.
  std::uint64_t call_bytes() const { return call_bytes_; }
  // Notes that this call has an edit that doesn't show, because its place was erased since the base.
  void note_dropped_edit() { has_dropped_edit_ = true; }
  bool has_dropped_edit() const { return has_dropped_edit_; }

  virtual void put(std::string_view leaf, std::uint64_t stamp, std::string_view bytes) = 0;
  virtual bool remove(std::string_view leaf) = 0;
  virtual void append(std::string_view leaf, const PayloadView& payloads, std::uint64_t count) = 0;
  virtual void remove(std::string_view leaf, const Dot& first, std::uint64_t count) = 0;
  // Like put(), but the given live dots of earlier changes stay, if the home can keep them.
  virtual void put_beside(std::string_view leaf, std::uint64_t stamp, std::string_view bytes,
                          std::span<const Dot> /*kept*/) {
    put(leaf, stamp, bytes);
  }

  static Slot open(std::string_view leaf) { return {std::string(leaf)}; }
  using Source::for_each_live;
  template <class Fn>
  void for_each_live(const Slot& slot, Fn&& see) {
    for_each_live(std::string_view(slot.leaf), see);
  }
  void put(const Slot& slot, std::uint64_t stamp, std::string_view bytes) { put(slot.leaf, stamp, bytes); }
  void put_beside(const Slot& slot, std::uint64_t stamp, std::string_view bytes, std::span<const Dot> kept) {
    put_beside(slot.leaf, stamp, bytes, kept);
  }
  bool remove(const Slot& slot) { return remove(slot.leaf); }
  void append(const Slot& slot, const PayloadView& payloads, std::uint64_t count) {
    append(slot.leaf, payloads, count);
  }
  void remove(const Slot& slot, const Dot& first, std::uint64_t count) { remove(slot.leaf, first, count); }

 protected:
  void count_row(std::string_view leaf, bool has_payload) {
    call_bytes_ += row_bytes + leaf.size();
    if (has_payload && (written_.empty() || !leaf.starts_with(written_.back())) &&
        (has_former_edits() || has_dropped_edit_ || is_offline()))
      written_.emplace_back(leaf);
  }

 private:
  Hints hints_;
  std::uint64_t call_counter_ = 0;
  std::vector<std::string> written_;
  std::uint64_t call_bytes_ = 0;
  bool has_dropped_edit_ = false;
};

static_assert(LeafReader<Source> && SequenceAccess<Sink>);

template <LeafReader R>
class SourceOf : public Source {
 public:
  explicit SourceOf(R& reader) : reader_(reader) {}

  const sequence::Index& index(std::string_view object) override {
    if constexpr (requires { reader_.index(object); }) {
      return reader_.index(object);
    } else {
      built_ = std::make_unique<sequence::Index>(sequence::Index::build(object, sequence::scan_of(reader_)));
      return *built_;
    }
  }
  std::string_view rendered([[maybe_unused]] std::string_view path) const override {
    if constexpr (requires { reader_.rendered(path); }) return reader_.rendered(path);
    return {};
  }

 private:
  void each_live(std::string_view leaf, const See& see) override { reader_.for_each_live(leaf, see); }
  void each_leaf(std::string_view prefix, std::string_view from, const Visit& visit) override {
    reader_.scan_from(prefix, from, visit);
  }

  R& reader_;
  std::unique_ptr<sequence::Index> built_;
};

template <SequenceAccess A>
class SinkOf final : public Sink {
 public:
  explicit SinkOf(A& access) : access_(access) {}

  ActorId self() const override { return access_.self(); }
  std::uint64_t hlc() const override { return access_.hlc(); }
  std::chrono::milliseconds drift_max() const override {
    if constexpr (requires { access_.drift_max(); }) return access_.drift_max();
    return Hlc::default_drift_max;
  }
  std::uint64_t next_counter() const override { return access_.next_counter(); }
  bool has_written(const Dot& dot) const override {
    if constexpr (requires { access_.has_written(dot); }) return access_.has_written(dot);
    return Sink::has_written(dot);
  }
  bool can_append() const override {
    if constexpr (requires { access_.can_append(); }) return access_.can_append();
    return true;
  }
  std::string& key_buffer() override { return access_.key_buffer(); }
  sequence::Index& index(std::string_view object) override { return access_.index(object); }
  void fail(Error error) override { access_.fail(std::move(error)); }
  bool failed() const override { return access_.failed(); }
  void begin_erasure([[maybe_unused]] std::string_view path) override {
    if constexpr (requires { access_.begin_erasure(path); }) access_.begin_erasure(path);
  }
  bool hides([[maybe_unused]] std::string_view path) const override {
    if constexpr (requires { access_.hides(path); }) return access_.hides(path);
    return false;
  }
  std::size_t change_bytes_max() const override {
    if constexpr (requires { access_.leaf_limits(); }) return access_.leaf_limits().change_bytes_max;
    return Sink::change_bytes_max();
  }
  bool is_offline() const override {
    if constexpr (requires { access_.is_offline(); }) return access_.is_offline();
    return false;
  }
  bool is_unsent([[maybe_unused]] const Dot& dot) const override {
    if constexpr (requires { access_.is_unsent(dot); }) return access_.is_unsent(dot);
    return false;
  }
  bool takes_record_note([[maybe_unused]] std::string_view leaf) const override {
    if constexpr (requires { access_.takes_record_note(leaf); }) return access_.takes_record_note(leaf);
    return false;
  }

 private:
  auto open_row(std::string_view leaf, std::size_t payload_bytes = 0) {
    count_row(leaf, payload_bytes > 0);
    return access_.open(leaf);
  }
  void put(std::string_view leaf, std::uint64_t stamp, std::string_view bytes) override {
    access_.put(open_row(leaf, bytes.size()), stamp, bytes);
  }
  void put_beside(std::string_view leaf, std::uint64_t stamp, std::string_view bytes,
                  [[maybe_unused]] std::span<const Dot> kept) override {
    if constexpr (requires { access_.put_beside(access_.open(leaf), stamp, bytes, kept); }) {
      access_.put_beside(open_row(leaf, bytes.size()), stamp, bytes, kept);
    } else {
      put(leaf, stamp, bytes);
    }
  }
  bool remove(std::string_view leaf) override { return access_.remove(open_row(leaf)); }
  void append(std::string_view leaf, const PayloadView& payloads, std::uint64_t count) override {
    access_.append(open_row(leaf, payloads.bytes.size()), payloads, count);
  }
  void remove(std::string_view leaf, const Dot& first, std::uint64_t count) override {
    access_.remove(open_row(leaf), first, count);
  }
  void each_live(std::string_view leaf, const See& see) override { access_.for_each_live(leaf, see); }
  void each_leaf(std::string_view prefix, std::string_view from, const Visit& visit) override {
    access_.scan_from(prefix, from, visit);
  }

  A& access_;
};

}  // namespace syncline::document
