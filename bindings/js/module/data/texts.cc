// The calls of texts and their histories. Each takes an Address first. Positions count units of UTF-16.
#include <optional>
#include <string>
#include <vector>

#include "bindings/js/module/data/address.h"
#include "bindings/js/module/keyspace_handle.h"
#include "crdt/text_history.h"
#include "fmt/core.h"

namespace syncline::web {
namespace {

using sequence::Index;
using sequence::Length;

// Returns the part of the text before an offset. An offset inside a character gives the part before that.
Length up_to_offset(const Index& index, std::size_t offset) {
  return index.order.tree().prefix(&Length::utf16, offset);
}

double offset_of(const Index& index, std::size_t position) {
  return static_cast<double>(index.order.tree().prefix(&Length::characters, position).utf16);
}

// Calls look(index, marks) with the text at the address. Like DocumentView::text(), reads a plain string in a
// document as a text without formats, and any other value there as an empty one.
int read_text(KeyspaceHandle& handle, const Address& address, bool needs_marks,
              absl::FunctionRef<void(const Index&, const std::vector<sequence::Mark>&)> look) {
  const std::string place = address.place();
  const Type type = address.is_in_document() ? Type::document : Type::text;
  return handle.read_object(Place::at(place), {&type, 1}, [&](document::Source& source) {
    const document::Reading reading(source, Place::at(place), address.pointer());
    if (const auto path = address.is_in_document() ? reading.text_path() : place) {
      const std::string object = leaf_prefix(Place::at(*path), Type::text);
      const auto marks = needs_marks ? sequence::read_marks(object, sequence::scan_of(source))
                                     : std::vector<sequence::Mark>();
      const Index& index = source.index(object);
      const bool has_text = index.size() > 0;
      look(index, marks);
      return has_text;
    }
    Text plain;
    static_cast<void>(plain.splice({}, 0, 0, reading.value().value_or(Value()).text().value_or("")));
    look(Index::build(leaf_prefix({}, Type::text), sequence::scan_of(plain.state())), {});
    return true;
  });
}

int read_text(KeyspaceHandle& handle, const Address& address, absl::FunctionRef<void(const Index&)> look) {
  return read_text(handle, address, false,
                   [&](const Index& index, const std::vector<sequence::Mark>&) { look(index); });
}

// A text in an open change.
class OpenText {
 public:
  OpenText(Transaction& transaction, Place place) : transaction_(transaction), place_(place) {}

  TextWriter writer() const { return TextWriter({transaction_, place_}); }
  const Index& index() const { return transaction_.index(leaf_prefix(place_, Type::text)); }

  // Returns the characters between two offsets. Fails the change if one isn't between two characters.
  std::optional<TextRange> characters(std::size_t begin, std::size_t end) const {
    const Index& text = index();
    const Length all = text.order.tree().length();
    if (end > all.utf16) return refuse(fmt::format("{} is beyond its length of {}", end, all.utf16));
    if (all.utf16 == all.characters) return TextRange{begin, end};
    const Length first = up_to_offset(text, begin);
    const Length last = begin == end ? first : up_to_offset(text, end);
    if (first.utf16 == begin && last.utf16 == end) return TextRange{first.characters, last.characters};
    return refuse(fmt::format("{} splits a surrogate pair", first.utf16 != begin ? begin : end));
  }

 private:
  std::nullopt_t refuse(const std::string& why) const {
    transaction_.fail(refused(Errc::invalid_argument, "edit", Type::text, place_, "position " + why));
    return std::nullopt;
  }

  Transaction& transaction_;
  Place place_;
};

// Calls `edit` with the text at the address. In a document, first makes the place a text.
int write_text(KeyspaceHandle& handle, const Address& address,
               absl::FunctionRef<void(const OpenText&)> edit) {
  return handle.write([&](Transaction& transaction) {
    if (address.is_key()) {
      handle.expect_type(transaction, address.key(), Type::text);
      if (!transaction.failed()) edit({transaction, address.key()});
      return;
    }
    handle.forget_type();
    std::string path =
        address.place_to_write(transaction, address.is_in_document() ? Type::document : Type::text);
    document::SinkOf sink(transaction);
    if (address.is_in_document())
      path = document::Writing(sink, Place::at(path), address.pointer()).make_text();
    if (!transaction.failed()) edit({transaction, Place::at(path)});
  });
}

}  // namespace

// ---- reading ----

SYNCLINE_CALL(text_read) int text_read(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  return read_text(*handle, {in, kind}, [](const Index& index) { answer().text(index.text()); });
}

SYNCLINE_CALL(text_length) int text_length(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  return read_text(*handle, {in, kind}, [](const Index& index) {
    answer().number(static_cast<double>(index.order.tree().length().utf16));
  });
}

// Answers the offset of the first character that the range touches, and all characters that it touches.
SYNCLINE_CALL(text_slice)
int text_slice(KeyspaceHandle* handle, Address::Kind kind, std::size_t begin, std::size_t end) {
  Input in;
  return read_text(*handle, {in, kind}, [&](const Index& index) {
    const Length first = up_to_offset(index, begin);
    answer()
        .number(static_cast<double>(first.utf16))
        .text(index.order.tree().text(first.characters, up_to_offset(index, end + 1).characters));
  });
}

SYNCLINE_CALL(text_spans) int text_spans(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  return read_text(*handle, {in, kind}, true,
                   [](const Index& index, const std::vector<sequence::Mark>& marks) {
                     Output& out = answer().begin_array();
                     for (const auto& [range, attribute, value] : sequence::spans_of(marks, index.order)) {
                       out.begin_object().text("begin").number(offset_of(index, range.begin));
                       out.text("end").number(offset_of(index, range.end));
                       out.text("attribute").text(attribute).text("value").value(value).end();
                     }
                     out.end();
                   });
}

// Answers the bytes of an anchor.
SYNCLINE_CALL(text_anchor)
int text_anchor(KeyspaceHandle* handle, Address::Kind kind, std::size_t at, Side side) {
  Input in;
  return read_text(*handle, {in, kind}, [&](const Index& index) {
    answer().bytes(index.order.anchor(up_to_offset(index, at).characters, side).to_bytes());
  });
}

// Takes the bytes of an anchor. Answers its offset, or none if they aren't an anchor.
SYNCLINE_CALL(text_find) int text_find(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const Address address(in, kind);
  const Result<Anchor> anchor = Anchor::from_bytes(in.bytes());
  return read_text(*handle, address, [&](const Index& index) {
    if (!anchor) return void(answer().none());
    const auto first = static_cast<std::size_t>(std::min<std::uint64_t>(anchor->position, index.size()));
    answer().number(offset_of(index, index.order.find(*anchor).value_or(first)));
  });
}

// ---- writing; `history` may be null ----

// Takes the text to insert.
SYNCLINE_CALL(text_replace)
int text_replace(KeyspaceHandle* handle, Address::Kind kind, TextHistory* history, std::size_t begin,
                 std::size_t end) {
  Input in;
  const Address address(in, kind);
  const std::string_view inserted = in.bytes();
  return write_text(*handle, address, [&](const OpenText& text) {
    const std::optional<TextRange> range = text.characters(begin, end);
    if (!range) return;
    if (history != nullptr)
      return history->splice(text.writer(), range->begin, range->end - range->begin, inserted);
    text.writer().splice(range->begin, range->end - range->begin, inserted);
  });
}

// Takes the whole new text. With `has_base`, also takes the text that the caller read earlier.
SYNCLINE_CALL(text_rewrite) int text_rewrite(KeyspaceHandle* handle, Address::Kind kind, bool has_base) {
  Input in;
  const Address address(in, kind);
  const std::string_view wanted = in.bytes();
  const std::string_view base = has_base ? in.bytes() : "";
  return write_text(*handle, address, [&](const OpenText& text) {
    has_base ? text.writer().assign(wanted, base) : text.writer().assign(wanted);
  });
}

// Takes the attribute and its value. Null takes the format away.
SYNCLINE_CALL(text_format)
int text_format(KeyspaceHandle* handle, Address::Kind kind, TextHistory* history, std::size_t begin,
                std::size_t end, Expand expand) {
  Input in;
  const Address address(in, kind);
  const std::string_view attribute = in.bytes();
  const Value value = in.value();
  return write_text(*handle, address, [&](const OpenText& text) {
    const std::optional<TextRange> range = text.characters(begin, end);
    if (!range) return;
    if (history != nullptr) return history->mark(text.writer(), *range, attribute, value, expand);
    text.writer().mark(*range, attribute, value, expand);
  });
}

// ---- histories ----

SYNCLINE_CALL(history_open) TextHistory* history_open(std::size_t steps_max) {
  return new TextHistory(steps_max);
}

SYNCLINE_CALL(history_close) void history_close(TextHistory* history) { delete history; }

SYNCLINE_CALL(history_end_step) void history_end_step(TextHistory* history) { history->end_step(); }

// Undoes or redoes a step. Answers the offset for the cursor, or none if there was no step.
SYNCLINE_CALL(history_revert)
int history_revert(KeyspaceHandle* handle, Address::Kind kind, TextHistory* history, bool is_redo) {
  Input in;
  return write_text(*handle, {in, kind}, [&](const OpenText& text) {
    const auto cursor = is_redo ? history->redo(text.writer()) : history->undo(text.writer());
    cursor ? answer().number(offset_of(text.index(), *cursor)) : answer().none();
  });
}

}  // namespace syncline::web
