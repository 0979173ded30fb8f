#include "store/core/operations/operation.h"

#include <limits>

#include "crdt/reading.h"
#include "store/core/operations/document_actions.h"
#include "store/update.h"

namespace syncline::operations {
namespace {

// Does each kind of action to one object.
class ObjectWriter {
 public:
  ObjectWriter(Transaction& transaction, Place place, Type type)
      : transaction_(transaction), place_(place), type_(type) {}

  void operator()(const Add& add) const {
    if (is_resettable_counter(type_)) {
      counter_add(transaction_, type_, place_, add.by);
    } else if (add.by == std::numeric_limits<std::int64_t>::min()) {
      refuse("spend from", "spend at most 2^63 - 1 at once", Errc::overflow);
    } else if (is(Type::bounded_counter, "add to")) {
      add.by < 0 ? bounded_spend(transaction_, place_, -add.by) : bounded_add(transaction_, place_, add.by);
    }
  }

  void operator()(const GiveRights& give) const {
    if (is(Type::bounded_counter, "give from")) bounded_give(transaction_, place_, give.to, give.amount);
  }

  void operator()(const TakeOverRights& take) const {
    if (is(Type::bounded_counter, "take over in")) bounded_take_over(transaction_, place_, take.lost);
  }

  void operator()(const SetValue& set) const {
    const TypeTraits::Logic logic = traits_of(type_).logic;
    if (logic == TypeTraits::Logic::mv) {
      mv_set(transaction_, type_, place_, set.value);
    } else if (logic == TypeTraits::Logic::flag) {
      if (!set.value.boolean()) return refuse("set", "pass true or false");
      *set.value.boolean() ? flag_enable(transaction_, type_, place_)
                           : flag_disable(transaction_, type_, place_);
    } else if (is(Type::lww_register, "set")) {
      register_set(transaction_, place_, set.value);
    }
  }

  void operator()(const CountValue& count) const {
    const Value& value = count.value;
    if (type_ == Type::uniques) {
      uniques_add(transaction_, place_, value);
    } else if (is(Type::histogram, "count in")) {
      if (!value.real() && !value.integer()) return refuse("count in", "pass a number");
      histogram_add(transaction_, place_,
                    value.real() ? *value.real() : static_cast<double>(*value.integer()));
    }
  }

  void operator()(const InsertElement& insert) const {
    if (traits_of(type_).logic == TypeTraits::Logic::set || is(Type::or_set, "insert into"))
      set_insert(transaction_, type_, place_, insert.element.to_bytes());
  }

  void operator()(const EraseElement& erase) const {
    if (type_ == Type::g_set) return refuse("erase from", "it only grows");
    if (type_ == Type::rw_set || is(Type::or_set, "erase from"))
      set_erase(transaction_, type_, place_, erase.element.to_bytes());
  }

  void operator()(const SetFields& set) const {
    if (!is(Type::lww_map, "set a field of")) return;
    for (const auto& [name, value] : set.fields)
      if (!transaction_.failed()) map_set(transaction_, place_, name, value);
  }

  void operator()(const EraseName& erase) const {
    if (type_ == Type::or_map) {
      OrMap::Writer<Transaction>(home()).erase(erase.name);
    } else if (is(Type::lww_map, "erase from")) {
      map_remove(transaction_, place_, erase.name);
    }
  }

  void operator()(const SpliceText& splice) const {
    if (!is(Type::text, "splice")) return;
    TextWriter text(home());
    text.splice(splice.at ? *splice.at : text.size(), splice.erased, splice.inserted);
  }

  void operator()(const AssignText& assign) const {
    if (is(Type::text, "assign")) sequence::text_assign(transaction_, place_, assign.text);
  }

  void operator()(const MarkText& mark) const {
    const TextSpan& span = mark.span;
    if (is(Type::text, "mark"))
      sequence::text_mark(transaction_, place_, span.range, span.attribute, span.value, mark.expand);
  }

  void operator()(const InsertItem& insert) const {
    if (!is(Type::list, "insert into")) return;
    const std::size_t at = insert.at ? *insert.at : ListWriter(home()).size();
    sequence::list_insert(transaction_, place_, at, insert.value, insert.type);
  }

  void operator()(const EraseItem& erase) const {
    if (is(Type::list, "erase from"))
      sequence::list_erase(transaction_, place_, position_of(erase.element), 1);
  }

  void operator()(const SetItem& set) const {
    if (is(Type::list, "set an element of"))
      sequence::list_set(transaction_, place_, position_of(set.element), set.value);
  }

  void operator()(const MoveItem& move) const {
    if (is(Type::list, "move in"))
      sequence::list_move(transaction_, place_, position_of(move.element), move.to);
  }

  template <class ForDocument>
  void operator()(const ForDocument& /*action*/) const {
    refuse("edit", "this operation is for a document");
  }

 private:
  WriteHome<Transaction> home() const { return {transaction_, place_}; }
  std::size_t position_of(const ElementName& element) const { return element.position(transaction_, place_); }

  // Returns whether the object has this type. Fails the change if it has another one.
  bool is(Type needed, const char* verb) const {
    if (type_ != needed) refuse(verb, "this operation is for a type such as " + type_name(needed));
    return type_ == needed;
  }
  void refuse(const char* verb, const std::string& advice, Errc code = Errc::wrong_type) const {
    transaction_.fail(refused(code, verb, type_, place_, advice));
  }

  Transaction& transaction_;
  Place place_;
  Type type_;
};

}  // namespace

void apply(Transaction& transaction, const Operation& operation) { save(transaction, operation); }

bool save(Transaction& transaction, const Operation& operation) {
  if (operation.types.empty()) transaction.fail({Errc::invalid_argument, "an operation must name a type"});
  if (transaction.failed()) return false;
  Path::Target target;
  transaction.regardless_of_state(
      [&] { target = operation.path.to_write(transaction, operation.types, operation.others); });
  if (transaction.failed()) return false;
  const Place place = Place::at(target.place);
  if (target.type == Type::document) return apply_to_document(transaction, place, operation);
  std::visit(ObjectWriter(transaction, place, target.type), operation.action);
  return true;
}

}  // namespace syncline::operations
