#include "crdt/sequence/mark_tree.h"

#include <algorithm>
#include <utility>

namespace syncline::sequence {
namespace {

std::pair<Label, Dot> key_of_entry(const MarkTree::Entry& entry) {
  return {entry.begin.label(), entry.mark->dot};
}

bool has_label(Labels labels, AnchorLine::Edge edge) {
  return labels.from <= edge.label() && edge.label() < labels.to;
}

template <class Link>
int height_below(const Link& link) {
  return link != nullptr ? link->height : 0;
}

}  // namespace

// ---- changing ----

void MarkTree::sum_up(Node& node) {
  node.height = 1 + std::max(height_below(node.left), height_below(node.right));
  node.first_end = node.last_end = node.entry.end;
  node.strongest = node.entry.mark;
  for (const Node* const child : {node.left.get(), node.right.get()}) {
    if (child == nullptr) continue;
    if (child->first_end.label() < node.first_end.label()) node.first_end = child->first_end;
    if (child->last_end.label() > node.last_end.label()) node.last_end = child->last_end;
    if (child->strongest->beats(*node.strongest)) node.strongest = child->strongest;
  }
}

// Lifts the child `up` into its parent's place.
void MarkTree::rotate(Link& link, Link Node::*up, Link Node::*down) {
  Link lifted = std::move((*link).*up);
  (*link).*up = std::move((*lifted).*down);
  sum_up(*link);
  (*lifted).*down = std::move(link);
  link = std::move(lifted);
  sum_up(*link);
}

void MarkTree::balance(Link& link) {
  const int leaning = height_below(link->right) - height_below(link->left);
  if (leaning >= -1 && leaning <= 1) return sum_up(*link);
  const auto high = leaning > 0 ? &Node::right : &Node::left;
  const auto low = leaning > 0 ? &Node::left : &Node::right;
  Link& child = (*link).*high;
  if (height_below((*child).*low) > height_below((*child).*high)) rotate(child, low, high);
  rotate(link, high, low);
}

void MarkTree::add(Link& link, const Entry& entry) {
  if (link == nullptr) {
    link = std::make_unique<Node>(Node{entry});
    return;
  }
  add(key_of_entry(entry) < key_of_entry(link->entry) ? link->left : link->right, entry);
  balance(link);
}

MarkTree::Entry MarkTree::take_first(Link& link) {
  if (link->left == nullptr) {
    const Link taken = std::move(link);
    link = std::move(taken->right);
    return taken->entry;
  }
  const Entry first = take_first(link->left);
  balance(link);
  return first;
}

void MarkTree::remove(Link& link, const Entry& entry) {
  if (link->entry.mark != entry.mark) {
    remove(key_of_entry(entry) < key_of_entry(link->entry) ? link->left : link->right, entry);
  } else if (link->right != nullptr) {
    link->entry = take_first(link->right);
  } else {
    const Link removed = std::move(link);
    link = std::move(removed->left);
    return;
  }
  balance(link);
}

// ---- searching ----

// `found` may make the search narrower. So the branch with the stronger mark comes first.
template <class Found>
void MarkTree::visit(const Node* node, const Search& search, const Found& found) const {
  const auto is_too_weak = [&search](const Mark& mark) {
    return search.weakest != nullptr && search.weakest->beats(mark);
  };
  if (node == nullptr) return;
  ++visits_;
  if (node->last_end.label() < search.end.from || node->first_end.label() >= search.end.to ||
      is_too_weak(*node->strongest))
    return;
  const Entry& entry = node->entry;
  if (has_label(search.begin, entry.begin) && has_label(search.end, entry.end) && !is_too_weak(*entry.mark))
    found(*entry.mark);
  const Node* first = entry.begin.label() >= search.begin.from ? node->left.get() : nullptr;
  const Node* second = entry.begin.label() < search.begin.to ? node->right.get() : nullptr;
  if (first != nullptr && second != nullptr && second->strongest->beats(*first->strongest))
    std::swap(first, second);
  visit(first, search, found);
  visit(second, search, found);
}

std::vector<const Mark*> MarkTree::all(const Search& search) const {
  std::vector<const Mark*> marks;
  visit(root_.get(), search, [&marks](const Mark& mark) { marks.push_back(&mark); });
  return marks;
}

const Mark* MarkTree::strongest(Search search) const {
  const Mark* best = nullptr;
  visit(root_.get(), search, [&](const Mark& mark) { search.weakest = best = &mark; });
  return best;
}

}  // namespace syncline::sequence
