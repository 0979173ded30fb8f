// JSON that several people edit at once: Document.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "codec.h"
#include "counter.h"
#include "document/calls.h"
#include "home.h"
#include "standalone.h"
#include "text.h"

namespace syncline {

// The home of a text in a document (crdt/home.h). It follows its pointer at each read. A plain string reads
// like a text without formats, and any other value like an empty text.
template <class Home>
class DocumentTextHome {
 public:
  template <class T>
  using Answer = typename Home::template Answer<T>;

  DocumentTextHome(Home home, std::string pointer) : home_(std::move(home)), pointer_(std::move(pointer)) {}

  template <class Fn>
  auto look(Fn&& fn) const {
    return home_.look(at_text(fn));
  }
  template <class Fn>
  auto look_repeatable(const Fn& fn) const {
    return detail::look_repeatable(home_, at_text(fn));
  }

 private:
  template <class Fn>
  auto at_text(Fn& fn) const {
    return [this, &fn](auto& reader, Place document) {
      document::SourceOf source(reader);
      const document::Reading reading(source, document, pointer_);
      if (const auto path = reading.text_path()) return fn(reader, Place::at(*path));
      Text plain;
      static_cast<void>(plain.splice({}, 0, 0, reading.value().value_or(Value()).text().value_or("")));
      return fn(plain.state(), Place());
    };
  }

  Home home_;
  std::string pointer_;
};

// Reads a document, or one place in it.
template <class Home>
class BasicDocumentView {
  template <class T>
  using Answer = typename Home::template Answer<T>;

 public:
  explicit BasicDocumentView(Home&& home, std::string pointer = {})
      : home_(std::move(home)), pointer_(std::move(pointer)) {}

  // Returns the place that a JSON Pointer (RFC 6901) names from here, such as "/lines/0/item". The place
  // needn't exist. An invalid pointer reads as absent, and makes a write fail.
  BasicDocumentView at(std::string_view pointer) const {
    return BasicDocumentView(Home(home_), below(pointer));
  }

  // Returns the JSON without white space, with members in byte order, or nothing if the place is absent.
  // O(size of the JSON).
  Answer<std::optional<std::string>> json() const { return read(&document::Reading::json); }
  // Returns a string, a number, a boolean or null. Returns nothing if the place is absent, an array or an
  // object. A number that doesn't fit a Value is rounded; json() has all its digits.
  Answer<std::optional<Value>> value() const { return read(&document::Reading::value); }
  // Returns the JSON as a T, through its Codec (crdt/codec.h), or nothing if the place is absent. Fails with
  // `wrong_type` if the JSON doesn't fit. That fails no update or read around this call.
  template <class T>
  Result<std::optional<T>> get() const {
    std::string path;
    const Result<std::optional<std::string>> stored =
        detail::look_repeatable(home_, [&](auto& reader, Place place) {
          path = place.path();
          document::SourceOf source(reader);
          return document::Reading(source, place, pointer_).json();
        });
    if (!stored) return tl::unexpected(stored.error());
    if (!*stored) return {};
    Result<T> object = detail::decode_struct<T>(**stored);
    if (!object) return tl::unexpected(document::error_at("read", Place::at(path), pointer_, object.error()));
    return Result<std::optional<T>>(tl::in_place, std::in_place, std::move(*object));
  }
  Answer<bool> exists() const { return read(&document::Reading::exists); }
  // Returns the number of elements of an array, and 0 for anything else.
  Answer<std::size_t> size() const { return read(&document::Reading::size); }
  // Returns a view of a text, for its formats and anchors.
  BasicTextView<DocumentTextHome<Home>> text() const {
    return BasicTextView<DocumentTextHome<Home>>({home_, pointer_});
  }

  // Returns each write here and below that doesn't show as its writer meant it, even if the place is absent:
  // a value that lost against a concurrent one, an edit inside something that a peer erased or replaced, and
  // a line of a text that two saves have changed. set() ends them. O(size of the JSON).
  Answer<std::vector<DocumentConflict>> conflicts() const { return read(&document::Reading::conflicts); }
  // Returns the texts and counters here and below. O(size of the JSON).
  Answer<std::vector<TypedPlace>> typed_places() const { return read(&document::Reading::typed_places); }

  // Returns a pointer from the root that keeps leading here while elements move. It names each element by a
  // step such as "@5f0c2a9e41d7b368". Inside one value (see Document), positions stay. Returns nothing if the
  // place is absent.
  Answer<std::optional<std::string>> pinned() const { return read(&document::Reading::pinned); }
  // Returns where this element stands in its array, or nothing if the place is absent or no element.
  Answer<std::optional<std::size_t>> position() const { return read(&document::Reading::position); }
  // Returns such steps for the elements of the arrays here and below. O(size of the JSON).
  Answer<std::vector<PinnedArray>> arrays() const { return read(&document::Reading::arrays); }

 protected:
  const Home& home() const { return home_; }
  const std::string& pointer() const { return pointer_; }
  std::string below(std::string_view pointer) const {
    return pointer.empty() || pointer.front() == '/' ? std::string(pointer_).append(pointer)
                                                     : std::string(pointer);
  }

 private:
  template <class T>
  Answer<T> read(T (document::Reading::*call)() const) const {
    return detail::look_repeatable(home_, [&](auto& reader, Place place) {
      document::SourceOf source(reader);
      return (document::Reading(source, place, pointer_).*call)();
    });
  }

  Home home_;
  std::string pointer_;
};

// Writes a document, or one place in it, within a change. All JSON is text in UTF-8.
//
// A place can be written if its parent exists. That is never created on the way, so an edit of an erased
// record can't leave a part of one. In an array, the last step "-" means a new last element.
//
// A call fails the change with `invalid_argument` for invalid JSON, an invalid pointer or a missing parent,
// with `wrong_type` if the place holds another kind of value than the call needs, and with `too_large` for
// more than 512 levels.
template <LeafAccess A>
class BasicDocumentWriter : public BasicDocumentView<WriteHome<A>> {
 public:
  using BasicDocumentView<WriteHome<A>>::BasicDocumentView;  // Takes a WriteHome<A>.

  BasicDocumentWriter at(std::string_view pointer) const {
    BasicDocumentWriter inner(WriteHome<A>(this->home()), this->below(pointer));
    inner.id_member_ = id_member_;
    if (pointer.empty()) inner.whole_ = whole_;
    return inner;
  }
  // Returns a writer that recognises the objects in arrays by this member, before it tries the usual names.
  BasicDocumentWriter identified_by(std::string_view member) const {
    BasicDocumentWriter same = at({});
    same.id_member_ = member;
    return same;
  }
  // Returns a writer that stores these parts of its JSON as one value each, which never merges by parts. The
  // pointers begin at the JSON of the call, so {"/geo"} fits {"geo":{"lat":52.5,"lng":13.4}}.
  BasicDocumentWriter with_whole(std::vector<std::string> pointers) const {
    BasicDocumentWriter same = at({});
    same.whole_ = std::move(pointers);
    return same;
  }

  // Makes the place read as given. Writes only what differs, so concurrent edits of the rest survive. Texts
  // and counters keep their kind, and unchanged numbers their digits. A counter is assigned: it reads the new
  // number, plus the additions that this replica hasn't seen. O(size of the old and the new JSON).
  void put(std::string_view json) { Call(*this)->put(json); }
  // Writes a default, unless the place exists. It yields to each concurrent write. Returns whether it wrote.
  bool put_if_absent(std::string_view json) { return Call(*this)->put_if_absent(json); }
  // Writes only what differs from `base`, which the caller read earlier. What peers have changed since then
  // stays, as if both had written at the same time. Where both changed a value, the caller's wins, and
  // conflicts() has the other. An empty object or array as the base creates an absent place. Prefer save(),
  // which reports an edit that has lost.
  void put(std::string_view json, std::string_view base) { Call(*this)->put(json, base); }
  // Saves a form, like put() with a base. Pass no base if the place was absent. Returns false if the place,
  // or a part that the caller has edited, was erased since. That stays erased, with the edit in
  // conflicts(), and the rest is written.
  bool save(std::string_view json, std::optional<std::string_view> base) {
    return Call(*this)->save(json, base);
  }
  // Like save(), for two states of a struct. It keeps unknown members and fails like edit(), but may create
  // the place. A base that has only the struct's defaults counts as absent there.
  template <detail::NoJsonText T>
  bool save(const T& object, const std::optional<std::type_identity_t<T>>& base) {
    const Result<std::string> json = detail::encode_struct(object);
    const Result<std::string> before = base ? detail::encode_struct(*base) : std::string();
    if (!json || !before) return fail("save", (json ? before : json).error()), false;
    return Call(*this, document::Integers::exact)
        ->save_struct(*json, base ? std::optional<std::string_view>(*before) : std::nullopt,
                      detail::reread_struct<T>);
  }
  // Like put(), for a struct with a Codec (crdt/codec.h). It erases the members that the struct doesn't know,
  // so use edit() to change a record. A string always counts as JSON text.
  template <detail::NoJsonText T>
  void put(const T& object) {
    const Result<std::string> json = detail::encode_struct(object);
    json ? Call(*this, document::Integers::exact)->put(*json) : fail("put", json.error());
  }
  // Reads the place as a T, calls change(T&), and writes what that has changed. Members that T doesn't know
  // stay, at any depth. In an array they follow their element, which is recognised as in put(). Fails the
  // change like get(), with `invalid_argument` if the place is absent, and with `wrong_type` if T wouldn't
  // read the result back as changed. A counter gets the difference added. O(size of the JSON).
  template <class T, std::invocable<T&> Change>
  void edit(Change&& change) {
    static_assert(!detail::TakesCopy<Change, T>, "the function would change a copy: let it take a reference");
    const std::optional<std::string> stored = this->json();
    if (!stored) return fail("edit", {Errc::invalid_argument, "there is nothing; put a record there first"});
    Result<T> object = detail::decode_struct<T>(*stored);
    if (!object) return fail("edit", object.error());
    const Result<std::string> before = detail::encode_struct(*object);
    if (!before) return fail("edit", before.error());
    change(*object);
    const Result<std::string> after = detail::encode_struct(*object);
    if (!after) return fail("edit", after.error());
    Call(*this, document::Integers::exact)->edit_struct(*stored, *before, *after, detail::reread_struct<T>);
  }
  // Like put(), for a string, a number, a boolean or null. It writes even if the place has this value
  // already, and ends the conflicts at and below the place.
  void set(const Value& value) { Call(*this)->set(value); }
  // Like set(), for any JSON. Of an array or an object, it writes only what differs.
  void set_json(std::string_view json) { Call(*this)->set_json(json); }
  // Applies a JSON Merge Patch (RFC 7396): objects merge by member, and null erases one. Fails with
  // `invalid_argument` if the document is absent, so that it revives no erased record. To create a record and
  // keep members that this replica hasn't seen, call save() without a base.
  void merge(std::string_view patch) { Call(*this)->merge(patch); }
  // Like merge(), but also fails if the place is an absent member, instead of creating it.
  void merge_existing(std::string_view patch) { Call(*this)->merge_existing(patch); }
  // Applies a JSON Patch (RFC 6902), whose paths begin here. A failed `test` fails the change with `aborted`.
  void patch(std::string_view operations) { Call(*this)->patch(operations); }
  // Removes the place, with its conflicts. Returns whether it existed.
  bool erase() { return Call(*this)->erase(); }

  // Insert an element into an array. They create the array if the place is absent, and all replicas that
  // do so get the same array.
  void insert(std::size_t position, std::string_view json) { Call(*this)->insert(position, json); }
  void push_back(std::string_view json) { Call(*this)->insert(std::nullopt, json); }
  // Moves an element of an array, so that its position is `to` afterwards.
  void move(std::size_t from, std::size_t to) { Call(*this)->move(from, to); }

  // Make a string a Text, or an integer a counter, unless it is one already. Then concurrent edits all count.
  // An absent place begins empty or at 0. A null becomes an empty text, but no number. If two replicas
  // convert one place at the same time, the edits of both count.
  BasicTextWriter<A> text() { return writer<BasicTextWriter<A>>(Call(*this)->make_text()); }
  PnCounter::Writer<A> counter() { return writer<PnCounter::Writer<A>>(Call(*this)->make_counter()); }
  // Like text(), but is no edit. Unless this change has put the string, a concurrent write to the place wins.
  void declare_text() { Call(*this)->declare_text(); }
  // Like declare_text(), for a counter.
  void declare_counter() { Call(*this)->declare_counter(); }

 private:
  // Lives for one call.
  class Call {
   public:
    explicit Call(const BasicDocumentWriter& writer,
                  document::Integers integers = document::Integers::maybe_rounded)
        : sink_(writer.home().access()),
          writing_(
              document::Writing(sink_, writer.home().place(), writer.pointer(), writer.id_member_, integers)
                  .with_whole(writer.whole_)) {}
    const document::Writing* operator->() const { return &writing_; }

   private:
    document::SinkOf<A> sink_;
    document::Writing writing_;
  };

  void fail(std::string_view operation, const Error& error) const {
    this->home().access().fail(document::error_at(operation, this->home().place(), this->pointer(), error));
  }

  template <class Writer>
  Writer writer(const std::string& path) const {
    return Writer(WriteHome<A>(this->home().access(), Place::at(path)));
  }

  std::string id_member_;
  std::vector<std::string> whole_;
};

// Any JSON value. It reads back as it was put, with all digits of its numbers, and concurrent edits merge.
//
//   The order is {"status":"open","lines":["tea"]}. Ada pays it and adds jam, while Bob adds milk.
//   After both merged, it is paid, and has tea, jam and milk.
//
//   at the same time                 result
//   edits of different places        both take effect
//   two values for one place         the later one wins; conflicts() has the other
//   erase, and an edit inside        it is erased; conflicts() has the edit
//   two new objects for one place    they merge by member
//   two puts of new arrays           the later one wins whole
//   edits of one array               they merge as in a List
//
// Some arrays and objects are one value, which the later write replaces whole: those of with_whole(); an
// element that a put has replaced; points in an array, such as [151.2,-33.9]; what is nested deeper than 30
// objects or 15 arrays; arrays in an agreed keyspace; and parts of JSON that would otherwise be too large for
// a change.
//
// Memory: a leaf for each member, and one for 16 values in an array. docs/types/document.md has more.
class Document : public Standalone<Document> {
 public:
  static constexpr Type type = Type::document;
  template <class Home>
  using View = BasicDocumentView<Home>;
  template <LeafAccess A>
  using Writer = BasicDocumentWriter<A>;

  // Calls `write` with a Writer<LeafEdit> and returns the delta of all that it wrote. `now` is the time of an
  // Hlc. On error nothing changed.
  template <class Fn>
  [[nodiscard]] Result<Document> update(const ActorId& actor, std::uint64_t now, Fn&& write) {
    return write_with<Writer<LeafEdit>>(actor, now, write);
  }

  // A view is valid as long as the document.
  View<AloneHome> view() const& { return View<AloneHome>(home()); }
  View<AloneHome> view() const&& = delete;
  // Returns the JSON, or nothing before the first write and after an erasure.
  std::optional<std::string> json() const { return view().json(); }
};

}  // namespace syncline
