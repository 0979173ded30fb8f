#include "sync/transaction/work_of_others.h"

#include <algorithm>

#include "crdt/counter_logic.h"
#include "crdt/document/garbage.h"
#include "crdt/document/layout.h"
#include "crdt/sequence/list_logic.h"

namespace syncline {
namespace {

bool is_page_of_list(std::string_view leaf) {
  const std::string_view object = sequence::object_of_page(leaf);
  return !object.empty() && sequence::type_of(object) == Type::list;
}

// Returns whether the leaf only says something about other leaves: it has formats, or a counter's floor.
bool is_annotation(std::string_view leaf) {
  const auto object = object_leaf(leaf);
  return !sequence::object_of_page(leaf, sequence::LeafKind::spans).empty() ||
         (object && is_resettable_counter(object->type) &&
          leaf[object->prefix_size()] == counter::floor_mark);
}

// Returns what the keys of an element's register and content begin with.
std::string leaves_of_element(std::string_view list, const sequence::ElementDot& element) {
  const std::string name = sequence::element_name(element.id);
  return element.kind == sequence::ElementDot::Kind::value && !enclosing_document(list)
             ? sequence::value_leaf(sequence::place_of(list), name)
             : child_path(sequence::place_of(list), Type::list, name);
}

}  // namespace

WorkOfOthers::Verdict WorkOfOthers::write_check(Transaction& transaction, const std::string& leaf) {
  while (!lists_.empty() && prefix_end(lists_.begin()->first) <= leaf) lists_.erase(lists_.begin());
  Verdict verdict;
  for (const OwnedDot& each : dots_at(transaction, leaf)) {
    if (!writers_.begins(each.dot.actor)) continue;
    if (needs(transaction, leaf, each)) {
      verdict.keeps_some = true;
    } else {
      verdict.needless.push_back(each.dot);
    }
  }
  return verdict;
}

std::vector<WorkOfOthers::OwnedDot> WorkOfOthers::dots_at(const Transaction& transaction,
                                                          std::string_view leaf) {
  std::vector<OwnedDot> dots;
  transaction.for_each_live(leaf, [&](const LiveDotView& live) {
    dots.push_back({live.dot, live.stamp, std::string(live.bytes)});
  });
  return dots;
}

bool WorkOfOthers::needs(Transaction& transaction, const std::string& leaf, const OwnedDot& own) {
  if (const std::string_view object = sequence::object_of_page(leaf); !object.empty()) {
    if (sequence::header_from(own.run())) return true;
    const auto element = is_page_of_list(leaf) ? sequence::ElementDot::from(own.run()) : std::nullopt;
    return element && (was_only_moved(transaction, object, *element) ||
                       exists_under(transaction, leaves_of_element(object, *element)));
  }
  if (!enclosing_document(leaf)) return false;
  const document::Held held = document::Held::from(own.bytes);
  if (held.form > document::Form::counter) return false;
  std::string content = leaf;
  document::append_content(content, held.bytes);
  if (held.form == document::Form::object) content.push_back(static_cast<char>(Type::document));
  return exists_under(transaction, content);
}

// A scan must not read other leaves, so it stops at each leaf that needs a closer look.
bool WorkOfOthers::exists_under(Transaction& transaction, const std::string& prefix) {
  for (std::string from = prefix;;) {
    std::string found;
    transaction.scan_from(prefix, from, [&](std::string_view leaf, std::span<const LiveDotView> live) {
      // After the members of an object comes the content of other markers at its place.
      if (leaf.substr(prefix.size()).starts_with(document::content_mark)) return false;
      const auto is_foreign = [this](const LiveDotView& each) { return !writers_.begins(each.dot.actor); };
      if (is_page_of_list(leaf) || std::any_of(live.begin(), live.end(), is_foreign)) found = leaf;
      return found.empty();
    });
    if (found.empty()) return false;
    if (exists_at(transaction, found)) return true;
    from = found + '\0';
  }
}

bool WorkOfOthers::exists_at(Transaction& transaction, const std::string& leaf) {
  const std::string_view object = sequence::object_of_page(leaf);
  const auto is_their_work = [&](const OwnedDot& each) {
    if (!object.empty() && sequence::header_from(each.run())) return false;
    const bool is_foreign = !writers_.begins(each.dot.actor);
    if (!is_page_of_list(leaf)) return is_foreign;
    const auto element = sequence::ElementDot::from(each.run());
    // An object belongs to the writer of its presence.
    return element && element->kind != sequence::ElementDot::Kind::object &&
           (is_foreign || was_only_moved(transaction, object, *element));
  };
  const std::vector<OwnedDot> dots = dots_at(transaction, leaf);
  document::SourceOf source(transaction);
  return !is_annotation(leaf) && std::any_of(dots.begin(), dots.end(), is_their_work) &&
         !document::GarbageFinder(source).is_garbage(leaf);
}

// A moved value doesn't name its author. It counts as the work of others unless there is proof against that.
bool WorkOfOthers::was_only_moved(Transaction& transaction, std::string_view list,
                                  const sequence::ElementDot& position) {
  if (position.stamp == 0) return false;
  const InList& others = in_list(transaction, list);
  if (position.kind != sequence::ElementDot::Kind::value) return others.objects.contains(position.id);
  // Each writer's newest header stays for ever, so a list without one had no other writer.
  if (!others.has_dots || inserted_by_name(transaction).contains(position.id)) return false;
  const std::string_view carried =
      enclosing_document(list) ? document::Held::from(position).bytes : std::string_view(position.content);
  const std::vector<OwnedDot> sets = dots_at(transaction, leaves_of_element(list, position));
  return std::none_of(sets.begin(), sets.end(), [&](const OwnedDot& set) {
    return writers_.begins(set.dot.actor) && set.bytes == carried;
  });
}

const WorkOfOthers::InList& WorkOfOthers::in_list(Transaction& transaction, std::string_view list) {
  const auto [known, is_new] = lists_.try_emplace(std::string(list));
  InList& others = known->second;
  if (!is_new) return others;
  sequence::for_each_run(sequence::scan_of(transaction), list, sequence::LeafKind::content,
                         [&](const DotRun& run) {
                           if (writers_.begins(run.dot.actor)) return;
                           others.has_dots = true;
                           const auto element = sequence::ElementDot::from(run);
                           if (element && element->kind == sequence::ElementDot::Kind::presence)
                             others.objects.insert(element->id);
                         });
  return others;
}

const std::set<sequence::ElementId>& WorkOfOthers::inserted_by_name(const Transaction& transaction) {
  if (inserted_) return *inserted_;
  inserted_.emplace();
  transaction.for_each_logged(writers_, [this](std::string_view leaf, std::string_view payload) {
    const auto element =
        is_page_of_list(leaf) ? sequence::ElementDot::from({{}, {0, payload}}) : std::nullopt;
    if (element && element->stamp == 0) inserted_->insert(element->id);
  });
  return *inserted_;
}

}  // namespace syncline
