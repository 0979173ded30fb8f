// A text that several people edit at once: Text.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "home.h"
#include "sequence/text_logic.h"
#include "standalone.h"

namespace syncline {

class TextHistory;

// Reads a text. Positions count code points. A position beyond the end means the end.
//
// The first call builds an index in O(size). Further calls take O(log size), plus what they return.
template <class Home>
class BasicTextView {
  template <class T>
  using Answer = typename Home::template Answer<T>;
  using Index = sequence::Index;
  using Length = sequence::Length;

 public:
  explicit BasicTextView(Home&& home) : home_(std::move(home)) {}

  // Returns the text as UTF-8.
  Answer<std::string> str() const { return slice(0, std::string::npos); }
  // Returns the number of code points.
  Answer<std::size_t> size() const {
    return look([](const Index& index) { return index.size(); });
  }
  // Returns at most `count` characters from position `at` on.
  Answer<std::string> slice(std::size_t at, std::size_t count) const {
    return look([&](const Index& index) {
      const std::size_t begin = std::min(at, index.size());
      return index.order.tree().text(begin, begin + std::min(count, index.size() - begin));
    });
  }
  // Returns the formats, sorted by attribute and position. O(marks · log size).
  Answer<std::vector<TextSpan>> spans() const {
    return detail::look_repeatable(home_, [](auto& reader, Place place) {
      const auto marks = sequence::read_marks(leaf_prefix(place, Type::text), sequence::scan_of(reader));
      return sequence::with_index(reader, place, Type::text,
                                  [&](const Index& index) { return sequence::spans_of(marks, index.order); });
    });
  }

  // Returns an anchor that stays beside the character on this side of the position.
  Answer<Anchor> anchor(std::size_t at, Side side = Side::left) const {
    return look([&](const Index& index) { return index.order.anchor(std::min(at, index.size()), side); });
  }
  // Returns where the anchor is now. If its character was deleted, that is where the character stood. If all
  // that was typed with the character is gone for good, or hasn't arrived yet, returns the anchor's first
  // position.
  Answer<std::size_t> find(const Anchor& anchor) const {
    return look([&](const Index& index) {
      return index.order.find(anchor).value_or(std::min<std::uint64_t>(anchor.position, index.size()));
    });
  }

  // Return a position in bytes of UTF-8, or in units of UTF-16 as JavaScript, Java and Qt count.
  Answer<std::size_t> utf8(std::size_t at) const { return convert(at, &Length::characters, &Length::utf8); }
  Answer<std::size_t> utf16(std::size_t at) const { return convert(at, &Length::characters, &Length::utf16); }
  // Convert the other way. An offset inside a character gives the position before the character.
  Answer<std::size_t> from_utf8(std::size_t at) const {
    return convert(at, &Length::utf8, &Length::characters);
  }
  Answer<std::size_t> from_utf16(std::size_t at) const {
    return convert(at, &Length::utf16, &Length::characters);
  }

 protected:
  Home home_;

 private:
  template <class Fn>
  auto look(const Fn& fn) const {
    return detail::look_repeatable(home_, [&](auto& reader, Place place) {
      return sequence::with_index(reader, place, Type::text, fn);
    });
  }
  Answer<std::size_t> convert(std::size_t at, std::size_t Length::*from, std::size_t Length::*to) const {
    return look([&](const Index& index) { return index.order.tree().prefix(from, at).*to; });
  }
};

// Writes a text within a change. A call fails the change with `invalid_argument` if it reaches beyond the
// end, or if new text isn't UTF-8.
template <LeafAccess A>
class BasicTextWriter : public BasicTextView<WriteHome<A>> {
 public:
  using BasicTextView<WriteHome<A>>::BasicTextView;  // Takes a WriteHome<A>.

  void insert(std::size_t at, std::string_view text) { splice(at, 0, text); }
  void erase(std::size_t at, std::size_t count = 1) { splice(at, count, {}); }
  // Replaces `erased` characters from `at` on. Returns false if it failed the change.
  bool splice(std::size_t at, std::size_t erased, std::string_view inserted) {
    return sequence::text_splice(this->home_.access(), this->home_.place(), at, erased, inserted);
  }
  // Makes the text read as given. Writes only what differs, so concurrent edits elsewhere stay in place.
  // Never splits a visible character, such as a flag. Returns whether anything differed. O(size).
  bool assign(std::string_view text) {
    return sequence::text_assign(this->home_.access(), this->home_.place(), text);
  }
  // Like assign(), but writes only what differs from `base`, which a text field showed before this edit. What
  // peers have typed since then stays.
  bool assign(std::string_view text, std::string_view base) {
    return sequence::text_assign(this->home_.access(), this->home_.place(), text, base);
  }

  // Gives the characters a format, such as mark({0, 5}, "bold", true). The format also covers what others
  // insert between them. Of concurrent values for one attribute, the later one wins. A format ends with
  // its last character: text that is typed in its place doesn't get it. O(log marks · log size), after a
  // first call that reads all marks.
  void mark(TextRange range, std::string_view attribute, const Value& value, Expand expand = Expand::after) {
    sequence::text_mark(this->home_.access(), this->home_.place(), range, attribute, value, expand);
  }
  // Takes a format away.
  void unmark(TextRange range, std::string_view attribute, Expand expand = Expand::after) {
    mark(range, attribute, Value(), expand);
  }
  // Like spans(), but returns only the parts in this range, of one attribute or of all, and how they expand.
  std::vector<TextFormat> formats(TextRange range, std::optional<std::string_view> attribute = {}) const {
    return sequence::text_formats(this->home_.access(), this->home_.place(), range, attribute);
  }

 private:
  friend class TextHistory;

  // Returns a flag that is set if this change ends without effect.
  std::shared_ptr<const bool> failure_flag() const {
    if constexpr (requires(A & access) { access.failure_flag(); }) return this->home_.access().failure_flag();
    return {};
  }
};

// Unicode text. Concurrent edits all take effect, and what two people type at one place doesn't interleave.
//
//   The text is "Hello". Ada appends " Ada" while Bob appends " Bob". After both merged, each reads
//   "Hello Ada Bob", or each reads "Hello Bob Ada".
//
//   Text ada, bob;
//   const auto hers = *ada.splice(a, 0, 0, "tea"), his = *bob.splice(b, 0, 0, "milk");
//   ada.merge(his), bob.merge(hers);  // Both: "teamilk", or both: "milktea".
//
// A deleted character leaves nothing behind. Each stretch of typing keeps a header of a few bytes, until a
// keyspace garbage-collects it. A keyspace needs about 2 bytes for a character. A Text that is used alone
// needs about 150, and shows a delta at its final place only after it has merged the earlier ones.
class Text : public Standalone<Text> {
 public:
  static constexpr Type type = Type::text;
  template <class Home>
  using View = BasicTextView<Home>;
  template <LeafAccess A>
  using Writer = BasicTextWriter<A>;

  // Calls `write` with a Writer<LeafEdit> and returns the delta of all that it wrote. `now` is the time of an
  // Hlc; only formats use it. On error nothing changed.
  template <class Fn>
  [[nodiscard]] Result<Text> update(const ActorId& actor, std::uint64_t now, Fn&& write) {
    return write_with<Writer<LeafEdit>>(actor, now, write);
  }
  // Like update() with one call of splice().
  [[nodiscard]] SYNCLINE_EXPORT Result<Text> splice(const ActorId& actor, std::size_t at, std::size_t erased,
                                                    std::string_view inserted);

  // A view is valid as long as the text.
  View<AloneHome> view() const& { return View<AloneHome>(home()); }
  View<AloneHome> view() const&& = delete;
  std::string str() const { return view().str(); }
  std::size_t size() const { return view().size(); }
};

}  // namespace syncline
