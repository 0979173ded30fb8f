// The C functions for sizes, anchors and undo.
#include <absl/strings/escaping.h>

#include <algorithm>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <variant>

#include "bindings/call.h"
#include "bindings/handles.h"
#include "bindings/object.h"
#include "bindings/step.h"
#include "bindings/text_units.h"
#include "crdt/document/pointer.h"
#include "crdt/reading.h"
#include "crdt/text_history.h"
#include "store/core/operations/json.h"

using namespace syncline;
using namespace syncline::bindings;

namespace syncline::bindings {

// Returns the path of the leaves of the text at a place. In a document, first makes the place a text.
static std::string text_to_write(Transaction& transaction, const operations::Path& path, Type type,
                                 std::string_view pointer) {
  const auto target = path.to_write(transaction, {&type, 1}, operations::OtherTypes::ignore);
  if (type != Type::document || transaction.failed()) return target.place;
  document::SinkOf<Transaction> sink(transaction);
  return document::Writing(sink, Place::at(target.place), pointer).make_text();
}

// A text in an update.
class OpenText {
 public:
  OpenText(sl_update& update, std::string path) : update_(update), path_(std::move(path)) {}

  [[nodiscard]] TextWriter writer() const { return TextWriter({update_.transaction, Place::at(path_)}); }
  // The result is valid until the next read or write.
  [[nodiscard]] TextUnits units() const {
    return {update_.transaction.index(leaf_prefix(Place::at(path_), Type::text)), update_.positions};
  }

 private:
  sl_update& update_;
  std::string path_;
};

void apply_for_caller(sl_update& update, const operations::Operation& operation) {
  const auto* const splice = std::get_if<operations::SpliceText>(&operation.action);
  const auto* const mark = std::get_if<operations::MarkText>(&operation.action);
  if (update.positions == Positions::code_points || (splice == nullptr && mark == nullptr))
    return operations::apply(update.transaction, operation);
  const OpenText text(
      update, text_to_write(update.transaction, operation.path, operation.types.front(), operation.pointer));
  if (update.transaction.failed()) return;
  const TextUnits units = text.units();
  if (mark != nullptr)
    return text.writer().mark(units.range(mark->span.range), mark->span.attribute, mark->span.value,
                              mark->expand);
  const TextRange erased = units.range(splice->at.value_or(units.size()), splice->erased);
  text.writer().splice(erased.begin, erased.end - erased.begin, splice->inserted);
}

// A text or a collection at a place, or a place in a document.
class SequenceAddress {
 public:
  enum class Collections { refuse, accept };
  using Look = absl::FunctionRef<void(const sequence::Index&)>;

  // Refuses malformed arguments.
  SequenceAddress(sl_text place, sl_text type, sl_text pointer, Collections collections = Collections::refuse)
      : path_(parse_place(place)), type_(parse_type(type)), pointer_(view(pointer)) {
    const bool takes_all = collections == Collections::accept;
    const bool is_collection =
        type_ == Type::list || type_ == Type::lww_map || operations::is_set(type_) || is_map(type_);
    if (type_ != Type::text && type_ != Type::document && !(takes_all && is_collection))
      refuse_text(type, takes_all ? "text, list, document, or the type of a set or map" : "text or document");
    if (type_ != Type::document && !pointer_.empty())
      refuse("only a document takes a `pointer`: leave it empty");
    take(document::parse_pointer(pointer_));
  }

  template <LeafReader R>
  std::size_t size(R& reader, TypeChecks& checks, Positions positions) const {
    const auto place = path_.to_read(reader);
    if (!place) return 0;
    const std::size_t size = size_at(reader, Place::at(*place), positions);
    if (size == 0) checks.expect(reader, Place::at(*place), type_);
    return size;
  }

  // Calls `look` with the text. A plain string in a document reads like a text, and any other value like an
  // empty one.
  void read(Reader& reader, Look look) const {
    document::SourceOf<Reader> source(reader);
    const auto place = path_.to_read(reader);
    place ? read(source, Place::at(*place), look) : read_plain("", look);
  }

  std::string to_write(Transaction& transaction) const {
    return text_to_write(transaction, path_, type_, pointer_);
  }

 private:
  template <LeafReader R>
  std::size_t size_at(R& reader, Place place, Positions positions) const {
    if (!is_sequence(type_) && type_ != Type::document) return count_names(reader, place);
    document::SourceOf<R> source(reader);
    std::size_t size = type_ == Type::document ? document::Reading(source, place, pointer_).size() : 0;
    if (size != 0) return size;
    read(source, place, [&](const sequence::Index& index) {
      size = type_ == Type::list ? index.size() : TextUnits(index, positions).size();
    });
    return size;
  }

  // One name of a map may have objects of several types.
  template <LeafReader R>
  std::size_t count_names(R& reader, Place place) const {
    std::size_t count = 0;
    std::string last;
    const auto see = [&](std::string_view name, const auto& /*content*/) {
      if (count == 0 || name != last) ++count;
      last = name;
      return true;
    };
    is_map(type_) ? for_each_child(reader, place, type_, {}, see) : for_each_shown(reader, place, type_, see);
    return count;
  }

  void read(document::Source& source, Place place, Look look) const {
    if (type_ != Type::document) return look(source.index(leaf_prefix(place, type_)));
    const document::Reading reading(source, place, pointer_);
    if (const auto text = reading.text_path())
      return look(source.index(leaf_prefix(Place::at(*text), Type::text)));
    read_plain(reading.value().value_or(Value()).text().value_or(""), look);
  }
  static void read_plain(std::string_view string, Look look) {
    Text plain;
    static_cast<void>(plain.splice({}, 0, 0, string));
    look(sequence::Index::build(leaf_prefix({}, Type::text), sequence::scan_of(plain.state())));
  }

  operations::Path path_;
  Type type_;
  std::string pointer_;
};

// A TextHistory that any thread may use, and that forgets its steps if an update isn't committed.
class SharedHistory : public std::enable_shared_from_this<SharedHistory> {
 public:
  using Edit = absl::FunctionRef<void(TextHistory&, const OpenText&, TextRange)>;
  using Choose = absl::FunctionRef<TextRange(const TextUnits&)>;

  SharedHistory(SequenceAddress address, std::size_t steps_max)
      : address_(std::move(address)), history_(steps_max) {}

  // Calls `make` with the range that `choose` returns. That refuses wrong positions before the history sees
  // them, so that it keeps its steps.
  void edit(sl_update& update, Choose choose, Edit make) {
    if (update.on_failure == nullptr)
      refuse(
          "a history can't be used in a seed or an agreed change, because their writers run several times");
    const OpenText text(update, address_.to_write(update.transaction));
    if (update.transaction.failed()) return;
    const TextRange range = choose(text.units());
    update.on_failure->add([self = shared_from_this()] {
      const std::lock_guard lock(self->mutex_);
      self->history_.clear();
    });
    const std::lock_guard lock(mutex_);
    make(history_, text, range);
  }

  void end_step() {
    const std::lock_guard lock(mutex_);
    history_.end_step();
  }

 private:
  const SequenceAddress address_;
  std::mutex mutex_;
  TextHistory history_;
};

}  // namespace syncline::bindings

struct sl_history {
  std::shared_ptr<SharedHistory> shared;  // An update shares it, because the handle may be freed first.
};

namespace {

Side parse_side(sl_text side) {
  if (view(side) != "left" && view(side) != "right") refuse_text(side, "left or right");
  return view(side) == "left" ? Side::left : Side::right;
}

Anchor parse_anchor(sl_text text) {
  if (std::string bytes; absl::WebSafeBase64Unescape(std::string(view(text)), &bytes)) {
    if (const auto anchor = Anchor::from_bytes(bytes)) return *anchor;
  }
  refuse_text(text, "an anchor from sl_anchor()");
}

using Revert = absl::FunctionRef<std::optional<std::size_t>(TextHistory&, const TextWriter&)>;

sl_code revert_step(sl_update* update, sl_history* history, size_t* cursor, Revert revert) {
  return step(update, [&](Transaction& transaction) {
    std::optional<std::size_t> position;
    const auto nothing = [](const TextUnits&) { return TextRange{}; };
    required(history, "history")
        .shared->edit(*update, nothing, [&](TextHistory& steps, const OpenText& text, TextRange) {
          position = revert(steps, text.writer());
          if (position) position = text.units().shown(*position);
        });
    if (cursor != nullptr && !transaction.failed()) *cursor = position.value_or(SIZE_MAX);
  });
}

}  // namespace

sl_code sl_assign(sl_update* update, sl_text place, sl_text text, sl_text base) {
  return step(update, [&](Transaction& transaction) {
    const OpenText open(*update, text_to_write(transaction, parse_place(place), Type::text, {}));
    if (!transaction.failed()) open.writer().assign(view(text), view(base));
  });
}

sl_code sl_size(sl_keyspace* keyspace, sl_text place, sl_text type, sl_text pointer, size_t* size) {
  return call([&] {
    size_t& out = required(size, "size");
    const SequenceAddress address(place, type, pointer, SequenceAddress::Collections::accept);
    std::size_t found = 0;
    read_repeatable(keyspace, [&](Reader& reader) {
      found = address.size(reader, keyspace->type_checks, keyspace->positions);
    });
    out = found;
  });
}

sl_code sl_peek_size(sl_update* update, sl_text place, sl_text type, sl_text pointer, size_t* size) {
  return step(update, [&](Transaction& transaction) {
    size_t& out = required(size, "size");
    const SequenceAddress address(place, type, pointer, SequenceAddress::Collections::accept);
    const std::size_t found = address.size(transaction, update->type_checks, update->positions);
    if (!transaction.failed()) out = found;
  });
}

sl_code sl_anchor(sl_keyspace* keyspace, sl_text place, sl_text type, sl_text pointer, size_t at,
                  sl_text side, sl_bytes* anchor) {
  return call([&] {
    sl_bytes& out = required(anchor, "anchor");
    const SequenceAddress address(place, type, pointer);
    const Side beside = parse_side(side);
    Anchor found;
    take(unwrap(keyspace).read([&](Reader& reader) {
      address.read(reader, [&](const sequence::Index& index) {
        found = index.order.anchor(TextUnits(index, keyspace->positions).position(at), beside);
      });
    }));
    out = copy_out(absl::WebSafeBase64Escape(found.to_bytes()));
  });
}

sl_code sl_anchor_find(sl_keyspace* keyspace, sl_text place, sl_text type, sl_text pointer, sl_text anchor,
                       size_t* at) {
  return call([&] {
    size_t& out = required(at, "at");
    const SequenceAddress address(place, type, pointer);
    const Anchor wanted = parse_anchor(anchor);
    std::size_t found = 0;
    take(unwrap(keyspace).read([&](Reader& reader) {
      address.read(reader, [&](const sequence::Index& index) {
        const auto first = static_cast<std::size_t>(std::min<std::uint64_t>(wanted.position, index.size()));
        found = TextUnits(index, keyspace->positions).shown(index.order.find(wanted).value_or(first));
      });
    }));
    out = found;
  });
}

sl_code sl_history_open(sl_text place, sl_text type, sl_text pointer, size_t steps_max,
                        sl_history** history) {
  return catch_errors([&] {
    sl_history*& out = required(history, "history");
    out = new sl_history{std::make_shared<SharedHistory>(SequenceAddress(place, type, pointer), steps_max)};
  });
}

void sl_history_free(sl_history* history) { delete history; }

sl_code sl_history_splice(sl_update* update, sl_history* history, size_t at, size_t erased,
                          sl_text inserted) {
  return step(update, [&](Transaction&) {
    const std::string_view characters = view(inserted);
    const auto choose = [&](const TextUnits& units) { return units.range(at, erased); };
    required(history, "history")
        .shared->edit(*update, choose, [&](TextHistory& steps, const OpenText& text, TextRange range) {
          steps.splice(text.writer(), range.begin, range.end - range.begin, characters);
        });
  });
}

sl_code sl_history_mark(sl_update* update, sl_history* history, size_t begin, size_t end, sl_text attribute,
                        sl_text value, sl_text expand) {
  return step(update, [&](Transaction&) {
    const operations::MarkText mark = parse_mark({begin, end}, attribute, value, expand);
    const auto choose = [&](const TextUnits& units) { return units.range(mark.span.range); };
    required(history, "history")
        .shared->edit(*update, choose, [&](TextHistory& steps, const OpenText& text, TextRange range) {
          steps.mark(text.writer(), range, mark.span.attribute, mark.span.value, mark.expand);
        });
  });
}

sl_code sl_history_end_step(sl_history* history) {
  return catch_errors([&] { required(history, "history").shared->end_step(); });
}

sl_code sl_undo(sl_update* update, sl_history* history, size_t* cursor) {
  return revert_step(update, history, cursor,
                     [](TextHistory& steps, const TextWriter& text) { return steps.undo(text); });
}

sl_code sl_redo(sl_update* update, sl_history* history, size_t* cursor) {
  return revert_step(update, history, cursor,
                     [](TextHistory& steps, const TextWriter& text) { return steps.redo(text); });
}
