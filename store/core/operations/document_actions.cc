#include "store/core/operations/document_actions.h"

#include "crdt/document.h"

namespace syncline::operations {
namespace {

// Does each kind of action to one place in a document.
class DocumentEditor {
 public:
  DocumentEditor(Transaction& transaction, Place place, const Operation& operation)
      : transaction_(transaction),
        place_(place),
        writer_(
            Document::Writer<Transaction>(WriteHome<Transaction>(transaction, place)).at(operation.pointer)),
        sink_(transaction),
        writing_(document::Writing(sink_, place, operation.pointer, operation.identified_by,
                                   operation.has_exact_integers ? document::Integers::exact
                                                                : document::Integers::maybe_rounded)
                     .with_whole(operation.whole)) {}

  void operator()(const PutJson& put) {
    if (!put.base) return writing_.put(put.json);
    is_saved_ = writing_.save(put.json, *put.base);
  }
  void operator()(const SetJson& set) { writing_.set_json(set.json); }
  void operator()(const PutJsonIfAbsent& put) { writing_.put_if_absent(put.json); }
  void operator()(const MergeJson& merge) {
    merge.needs_existing ? writing_.merge_existing(merge.json) : writing_.merge(merge.json);
  }
  void operator()(const PatchJson& patch) { writing_.patch(patch.json); }
  void operator()(const EraseJson& /*erase*/) { writing_.erase(); }
  void operator()(const InsertJson& insert) { writing_.insert(insert.at, insert.json); }
  void operator()(const MoveJson& move) { writing_.move(move.from, move.to); }

  void operator()(const MakeText& /*make*/) { writer_.declare_text(); }
  void operator()(const SpliceText& splice) {
    auto text = writer_.text();
    text.splice(splice.at ? *splice.at : text.size(), splice.erased, splice.inserted);
  }
  void operator()(const AssignText& assign) { writer_.text().assign(assign.text); }
  void operator()(const MarkText& mark) {
    writer_.text().mark(mark.span.range, mark.span.attribute, mark.span.value, mark.expand);
  }

  void operator()(const MakeCounter& /*make*/) { writer_.declare_counter(); }
  void operator()(const Add& add) { writer_.counter().add(add.by); }

  template <class Other>
  void operator()(const Other& /*action*/) {
    transaction_.fail(refused(Errc::wrong_type, "edit", Type::document, place_, "it has no such operation"));
  }

  [[nodiscard]] bool is_saved() const { return is_saved_; }

 private:
  Transaction& transaction_;
  Place place_;
  Document::Writer<Transaction> writer_;  // For texts and counters.
  document::SinkOf<Transaction> sink_;
  document::Writing writing_;
  bool is_saved_ = true;
};

}  // namespace

bool apply_to_document(Transaction& transaction, Place place, const Operation& operation) {
  DocumentEditor editor(transaction, place, operation);
  std::visit(editor, operation.action);
  return editor.is_saved();
}

}  // namespace syncline::operations
