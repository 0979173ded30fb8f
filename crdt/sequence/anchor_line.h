// The anchors at which the marks of one text begin and end, in reading order.
//
// Each anchor gets a number, its *label*, so that comparing two costs nothing. Edits never change the order
// of anchors, so they cost nothing here.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "crdt/sequence/order.h"

namespace syncline::sequence {

using Label = std::uint64_t;
inline constexpr Label label_end = Label{1} << 62;

// The labels in [from, to).
struct Labels {
  Label from = 0;
  Label to = label_end;
};

// All calls must get the order of the same text. They take O(log anchors) searches in it.
class AnchorLine {
  struct Edges {
    Label label = 0;
    std::map<std::string, std::size_t, std::less<>> counts;  // Of the edges here, by attribute.
  };
  struct Less {
    using is_transparent = void;
    bool operator()(const Anchor& a, const Anchor& b) const { return line->order_->precedes(a, b); }
    bool operator()(const Anchor& a, std::size_t position) const { return line->order_->find(a) < position; }

    const AnchorLine* line;
  };
  using Anchors = std::map<Anchor, Edges, Less>;

 public:
  // An edge of a mark. It is valid until remove() gets it.
  class Edge {
   public:
    // add() may change labels, but never their order.
    Label label() const { return at_->second.label; }

   private:
    friend class AnchorLine;
    explicit Edge(Anchors::iterator at) : at_(at) {}

    Anchors::iterator at_;
  };

  AnchorLine() = default;
  AnchorLine(const AnchorLine&) = delete;
  AnchorLine& operator=(const AnchorLine&) = delete;

  // Adds an edge at an anchor that the order can find.
  Edge add(const Anchor& anchor, const std::string& attribute, const Order& order);
  void remove(Edge edge, std::string_view attribute);

  // Returns the label that parts the anchors before this position from all others. Those before have less.
  Label first_at(std::size_t position, const Order& order) const;
  // Returns the labels of the anchors from `first` to `last`. The order must be able to find both.
  Labels between(const Anchor& first, const Anchor& last, const Order& order) const;
  // Returns the attributes that have an edge from this position on, with a label below `end`.
  std::set<std::string_view> attributes_from(std::size_t position, Label end, const Order& order) const;

 private:
  Label label_at(Anchors::const_iterator at) const {
    return at == anchors_.end() ? label_end : at->second.label;
  }
  void give_label(Anchors::iterator added);

  mutable const Order* order_ = nullptr;  // That of the current call, because an Order can move.
  Anchors anchors_{Less{this}};
};

}  // namespace syncline::sequence
