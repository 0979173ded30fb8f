// The marks of one attribute, in a balanced tree that finds them by where they begin and end.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "crdt/sequence/anchor_line.h"
#include "crdt/sequence/spans.h"

namespace syncline::sequence {

// An AVL tree, sorted by where the marks begin. Each node knows the first end, the last end and the strongest
// mark below it, so a search skips the branches that can't have an answer.
class MarkTree {
 public:
  // The mark must live until remove() gets its entry.
  struct Entry {
    const Mark* mark;
    AnchorLine::Edge begin;
    AnchorLine::Edge end;
  };
  // Asks for the marks that begin and end within these labels.
  struct Search {
    Labels begin;
    Labels end;
    const Mark* weakest = nullptr;  // If set, leaves out the marks that this one beats.
  };

  // Both take O(log marks).
  void add(const Entry& entry) { add(root_, entry); }
  void remove(const Entry& entry) { remove(root_, entry); }

  // Returns the marks that match.
  std::vector<const Mark*> all(const Search& search) const;
  // Returns the matching mark that beats all other matching ones, or null.
  const Mark* strongest(Search search) const;

  // Returns how many nodes all searches have visited.
  std::uint64_t visits() const { return visits_; }

 private:
  struct Node;
  using Link = std::unique_ptr<Node>;
  struct Node {
    Entry entry;
    Link left{};
    Link right{};
    // Of this node and all below it:
    int height = 1;
    AnchorLine::Edge first_end = entry.end;
    AnchorLine::Edge last_end = entry.end;
    const Mark* strongest = entry.mark;
  };

  static void add(Link& link, const Entry& entry);
  static void remove(Link& link, const Entry& entry);
  static Entry take_first(Link& link);
  static void sum_up(Node& node);
  static void rotate(Link& link, Link Node::*up, Link Node::*down);
  static void balance(Link& link);
  template <class Found>
  void visit(const Node* node, const Search& search, const Found& found) const;

  Link root_;
  mutable std::uint64_t visits_ = 0;
};

}  // namespace syncline::sequence
