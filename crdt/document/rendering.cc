#include "crdt/document/rendering.h"

#include <algorithm>
#include <utility>

#include "crdt/counter_logic.h"
#include "crdt/document/fresh_list.h"
#include "crdt/document/json_scalars.h"
#include "crdt/document/pieces.h"
#include "crdt/document/snapshot.h"

namespace syncline::document {
namespace {

// Reads a counter from the leaves that are copied already.
struct CopiedLeaves {
  Snapshot::Leaves leaves;

  template <class See>
  void for_each_live(std::string_view leaf, const See& see) const {
    scan(leaf, [&](std::string_view key, std::span<const LiveDotView> live) {
      if (key == leaf) std::ranges::for_each(live, see);
      return false;
    });
  }
  template <class Visit>
  void scan(std::string_view prefix, const Visit& visit) const {
    scan_from(prefix, prefix, visit);
  }
  template <class Visit>
  void scan_from(std::string_view prefix, std::string_view from, const Visit& visit) const {
    for (const Snapshot::Leaf& leaf : Snapshot::below(leaves, prefix))
      if (leaf.key >= from && !visit(leaf.key, leaf.live)) return;
  }
};

class Renderer {
 public:
  using Leaves = Snapshot::Leaves;

  // With a `survey`, also fills that.
  Renderer(Source& source, std::string& out, const FormerEdits* former, Survey* survey = nullptr,
           std::string_view pointer = {})
      : source_(source), out_(out), former_(former), survey_(survey), pointer_(pointer) {}

  // Appends the JSON of a place, whose leaves are given. Returns false if it is absent.
  bool add_place(std::string_view path, Leaves leaves, Held otherwise) {
    Held held = otherwise;
    const bool has_register = !leaves.empty() && leaves.front().key.size() == path.size();
    const LiveDotView* const winner = has_register ? winner_of(leaves.front().live, held, former_) : nullptr;
    const Leaves below = leaves.subspan(has_register ? 1 : 0);
    const std::size_t begin = out_.size();
    const bool may_have_notes = held.form == Form::object && has_register && leaves.front().live.size() > 1;
    may_have_notes ? add_named_object(path, leaves.front().live, below) : add_held(path, below, held);
    if (held.form == Form::pieces && out_.size() == begin) add_held(path, below, otherwise);
    if (survey_ != nullptr) {
      if (held.form == Form::value || held.form == Form::pieces) note_whole(begin);
      if (survey_->scope == Survey::Scope::writes && winner != nullptr)
        note_writes(path, leaves.front().live, *winner, below);
    }
    return out_.size() > begin;
  }

  void add_held(std::string_view path, Leaves below, Held held) {
    if (held.form == Form::value) {
      out_.append(held.bytes);
    } else if (held.form == Form::object) {
      add_object(path.size(), below);
    } else if (held.form != Form::absent) {
      std::string content(path);
      append_content(content, held.bytes);
      add_content(held.form, content, below);
    }
  }

 private:
  // Takes where one value begins in the output.
  void note_whole(std::size_t begin) {
    if (begin < out_.size() && (out_[begin] == '{' || out_[begin] == '[')) survey_->whole.push_back(pointer_);
  }

  void add_content(Form form, const std::string& content, Leaves below) {
    if (form == Form::array) {
      const FormerEdits* const former = std::exchange(former_, nullptr);  // They hide only members.
      add_array(content, below);
      former_ = former;
      return;
    }
    if (form == Form::pieces) return add_pieces(content.size(), Snapshot::below(below, content));
    const Place place = Place::at(content);
    if (form == Form::text) {
      append_string(out_, source_.index(leaf_prefix(place, Type::text)).text());
    } else {
      const CopiedLeaves counter{below};
      out_.append(std::to_string(counter_total(counter, Type::pn_counter, place).total));
    }
    if (survey_ != nullptr)
      survey_->typed_places.push_back(
          {pointer_, form == Form::text ? Type::text : Type::pn_counter, content});
  }

  void add_named_object(std::string_view path, std::span<const LiveDotView> live, Leaves below) {
    const auto inside = FormerEdits::of(live, former_);
    const FormerEdits* const outside = std::exchange(former_, inside ? inside.get() : former_);
    add_object(path.size(), below);
    former_ = outside;
  }

  void add_object(std::size_t path_size, Leaves leaves) {
    out_.push_back('{');
    while (!leaves.empty()) {
      const auto step = PathStep::at(leaves.front().key, path_size);
      const std::string_view path = leaves.front().key.substr(0, step ? step->end : std::string_view::npos);
      const Leaves member = Snapshot::take(leaves, path);
      const std::size_t before = out_.size(), pointer_size = pointer_.size();
      if (!step || !add_name(*step) || !add_place(path, member, {})) {
        out_.resize(before);
      } else {
        out_.push_back(',');
      }
      pointer_.resize(pointer_size);
    }
    end_with('}');
  }

  bool add_name(const PathStep& step) {
    if (survey_ == nullptr && step.is_member() && plain_size(step.name) == step.name.size()) {
      out_.push_back('"');
      out_.append(step.name).push_back('"');
    } else {
      const auto name = step.member_name();
      if (!name) return false;
      append_string(out_, *name);
      if (survey_ != nullptr) append_step(pointer_, *name);
    }
    out_.push_back(':');
    return true;
  }

  void add_array(const std::string& content, Leaves below) {
    const std::string object = content + static_cast<char>(Type::list);
    Leaves leaves = Snapshot::below(below, object);
    const Leaves pages = Snapshot::take(leaves, sequence::leaves_of(object, sequence::LeafKind::content));
    std::vector<sequence::ElementDot> positions;  // The elements may borrow these.
    const std::vector<Element> elements = elements_of(object, pages, positions);
    if (survey_ != nullptr && survey_->scope == Survey::Scope::arrays) {
      survey_->arrays.push_back({pointer_, {}});
      for (const Element& element : elements) survey_->arrays.back().steps.push_back(pinned_step(element.id));
    }
    std::string path;
    out_.push_back('[');
    for (std::size_t at = 0; at < elements.size(); ++at) {
      const std::size_t pointer_size = pointer_.size();
      if (survey_ != nullptr) append_step(pointer_, std::to_string(at));
      const std::size_t writes = survey_ != nullptr ? survey_->writes.size() : 0;
      if (leaves.empty() && elements[at].held.form == Form::value) {
        out_.append(elements[at].held.bytes);
        if (survey_ != nullptr) note_whole(out_.size() - elements[at].held.bytes.size());
      } else {
        append_element(path = content, elements[at].id);
        const bool is_next = !leaves.empty() && leaves.front().key.starts_with(path);
        add_place(path, is_next ? Snapshot::take(leaves, path) : Snapshot::below(leaves, path),
                  elements[at].held);
      }
      if (survey_ != nullptr && survey_->scope == Survey::Scope::writes && survey_->writes.size() == writes &&
          elements[at].held.form == Form::value)
        note_element(source_.index(object).element_at(at), elements[at].held.bytes);
      out_.push_back(',');
      pointer_.resize(pointer_size);
    }
    end_with(']');
  }

  // An element without a register has its value in its position, which its last move has written.
  void note_element(const sequence::ElementDot& position, std::string_view json) {
    const auto time =
        position.stamp > sequence::ElementDot::tied_stamp ? time_of(position.stamp) : std::nullopt;
    survey_->writes.push_back({pointer_, position.dot, time, std::string(json), false});
  }

  std::vector<Element> elements_of(const std::string& object, Leaves pages,
                                   std::vector<sequence::ElementDot>& positions) {
    std::vector<Element> elements;
    elements.reserve(pages.size() * sequence::page_dots(Type::list, sequence::LeafKind::content));
    FreshListReader fresh(object);
    const auto is_read = [&](const Snapshot::Leaf& page) {
      return fresh.read(page.key, page.live, elements);
    };
    if (std::all_of(pages.begin(), pages.end(), is_read)) return elements;
    elements.clear();
    const sequence::Index& index = source_.index(object);
    for (std::size_t at = 0; at < index.size(); ++at) positions.push_back(index.element_at(at));
    for (const sequence::ElementDot& position : positions)
      elements.push_back({position.id, Held::from(position)});
    return elements;
  }

  // Adds nothing unless the pieces make a whole value.
  void add_pieces(std::size_t content_size, Leaves pieces) {
    const std::size_t begin = out_.size();
    PieceChain chain(content_size);
    for (const Snapshot::Leaf& piece : pieces) {
      if (!chain.follow(piece.key, piece.live.back())) return out_.resize(begin);
      out_.append(piece.live.back().bytes);
    }
    if (!is_canonical(std::string_view(out_).substr(begin))) out_.resize(begin);
  }

  void end_with(char bracket) {
    if (out_.back() == ',') out_.pop_back();
    out_.push_back(bracket);
  }

  void note_writes(std::string_view path, std::span<const LiveDotView> live, const LiveDotView& winner,
                   Leaves below) {
    for (const LiveDotView& dot : live) {
      const Held held = Held::from(dot.bytes);
      if (held.form == Form::absent) continue;
      Write write{pointer_, dot.dot, time_of(dot.stamp), {}, false};
      if (dot.bytes != winner.bytes || held.form == Form::value)
        write.json = render_held(source_, path, below, held);
      survey_->writes.push_back(std::move(write));
    }
  }

  Source& source_;
  std::string& out_;
  const FormerEdits* former_;
  Survey* survey_;
  std::string pointer_;  // Of the current place. Only a survey keeps it.
};

std::optional<std::string> render_place(Source& source, std::string_view path, const Snapshot& snapshot,
                                        Held otherwise, const FormerEdits* former) {
  constexpr std::size_t usual_name_bytes = 18;
  std::string json;
  json.reserve(snapshot.payload_bytes() + usual_name_bytes * snapshot.leaves().size());
  if (!Renderer(source, json, former).add_place(path, snapshot.leaves(), otherwise)) return std::nullopt;
  return json;
}

}  // namespace

std::optional<std::string> render(Source& source, const Spot& spot) {
  if (spot.form() == Form::absent) return std::nullopt;
  if (spot.form() == Form::value) return std::string(spot.held().bytes);
  if (const std::string_view json = source.rendered(spot.path()); !json.empty()) return std::string(json);
  // A Spot doesn't parse pieces. Those of a lying peer may be complete, but no JSON.
  return render_place(source, spot.path(), Snapshot(source, spot.path()), spot.held(), spot.former_edits())
      .value_or("null");
}

std::optional<std::string> render(Source& source, std::string_view root) {
  if (const std::string_view json = source.rendered(root); !json.empty()) return std::string(json);
  return render(source, root, Snapshot(source, root));
}

std::optional<std::string> render(Source& source, std::string_view root, const Snapshot& snapshot) {
  return render_place(source, root, snapshot, {}, nullptr);
}

std::string render_held(Source& source, std::string_view path, Snapshot::Leaves below, Held held,
                        const FormerEdits* former) {
  std::string json;
  Renderer(source, json, former).add_held(path, below, held);
  return json;
}

std::size_t count_members(Source& source, const Spot& spot, std::size_t count_max) {
  if (spot.form() != Form::object) return 0;
  const std::string& path = spot.path();
  std::size_t count = 0;
  for (std::string from = path, member; count < count_max; from = prefix_end(member)) {
    std::optional<std::string> name;
    source.scan_from(path, from, [&](std::string_view leaf, std::span<const LiveDotView>) {
      const auto step = PathStep::at(leaf, path.size());
      if (!step) return true;
      member = leaf.substr(0, step->end);
      name = step->member_name();
      return false;
    });
    if (member < from) break;
    if (name && spot.member(source, *name).form() != Form::absent) ++count;
  }
  return count;
}

Survey survey(Source& source, const Spot& spot, std::string_view pointer, Survey::Scope scope) {
  const Snapshot snapshot(source, spot.path());
  std::string json;
  Survey found;
  found.scope = scope;
  Renderer(source, json, spot.former_edits(), &found, pointer)
      .add_place(spot.path(), snapshot.leaves(), spot.held());
  return found;
}

}  // namespace syncline::document
