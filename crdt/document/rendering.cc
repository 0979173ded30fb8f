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

class Renderer {
 public:
  using Leaves = Snapshot::Leaves;

  // With a `survey`, also fills that.
  Renderer(Source& source, std::string& out, Survey* survey = nullptr, std::string_view pointer = {})
      : source_(source), out_(out), survey_(survey), pointer_(pointer) {}

  // Appends the JSON of a place, whose leaves are given. Returns false if it is absent.
  bool add_place(std::string_view path, Leaves leaves, Held otherwise) {
    Held held = otherwise;
    const bool has_register = !leaves.empty() && leaves.front().key.size() == path.size();
    const LiveDotView* const winner = has_register ? winner_of(leaves.front().live, held) : nullptr;
    const Leaves below = leaves.subspan(has_register ? 1 : 0);
    const std::size_t begin = out_.size();
    add_held(path, below, held);
    if (held.form == Form::pieces && out_.size() == begin) add_held(path, below, otherwise);
    if (survey_ != nullptr && survey_->scope == Survey::Scope::writes && winner != nullptr)
      note_writes(path, leaves.front().live, *winner, below, begin);
    return out_.size() > begin;
  }

 private:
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

  void add_content(Form form, const std::string& content, Leaves below) {
    if (form == Form::array) return add_array(content, below);
    if (form == Form::pieces) return add_pieces(content.size(), Snapshot::below(below, content));
    const Place place = Place::at(content);
    if (form == Form::text) {
      append_string(out_, source_.index(leaf_prefix(place, Type::text)).text());
    } else {
      out_.append(std::to_string(counter_total(source_, Type::pn_counter, place).total));
    }
    if (survey_ != nullptr)
      survey_->typed_places.push_back(
          {pointer_, form == Form::text ? Type::text : Type::pn_counter, content});
  }

  void add_object(std::size_t path_size, Leaves leaves) {
    out_.push_back('{');
    while (!leaves.empty()) {
      const auto step = PathStep::at(leaves.front().key, path_size);
      const std::string_view path = leaves.front().key.substr(0, step ? step->end : std::string_view::npos);
      const Leaves member = take_place(leaves, path);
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
    const Leaves pages = take_place(leaves, sequence::leaves_of(object, sequence::LeafKind::content));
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
      if (leaves.empty() && elements[at].held.form == Form::value) {
        out_.append(elements[at].held.bytes);
      } else {
        append_element(path = content, elements[at].id);
        const bool is_next = !leaves.empty() && leaves.front().key.starts_with(path);
        add_place(path, is_next ? take_place(leaves, path) : Snapshot::below(leaves, path),
                  elements[at].held);
      }
      out_.push_back(',');
      pointer_.resize(pointer_size);
    }
    end_with(']');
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

  // Takes the leaves that begin with `path` from the front.
  static Leaves take_place(Leaves& leaves, std::string_view path) {
    std::size_t count = 0;
    while (count < leaves.size() && leaves[count].key.starts_with(path)) ++count;
    return std::exchange(leaves, leaves.subspan(count)).first(count);
  }

  void end_with(char bracket) {
    if (out_.back() == ',') out_.pop_back();
    out_.push_back(bracket);
  }

  // A write with the same result as the winner isn't lost. The winner's JSON is in `out_` from `begin` on.
  void note_writes(std::string_view path, std::span<const LiveDotView> live, const LiveDotView& winner,
                   Leaves below, std::size_t begin) {
    for (const LiveDotView& dot : live) {
      const Held held = Held::from(dot.bytes);
      if (held.form == Form::absent) continue;
      const auto time = Hlc::to_wall(dot.stamp);
      Write write{pointer_, dot.dot, time.count() != 0 ? std::optional(time) : std::nullopt, {}, false};
      if (dot.bytes != winner.bytes || held.form == Form::value)
        Renderer(source_, write.json).add_held(path, below, held);
      const bool is_default = dot.stamp == weakest_stamp && held.form != Form::value &&
                              held.bytes.starts_with(derived_id_mark) &&
                              (write.json == "0" || write.json == R"("")" || write.json == "[]");
      write.is_lost = dot.bytes != winner.bytes && !write.json.empty() && !is_default &&
                      write.json != std::string_view(out_).substr(begin);
      survey_->writes.push_back(std::move(write));
    }
  }

  Source& source_;
  std::string& out_;
  Survey* survey_;
  std::string pointer_;  // Of the current place. Only a survey keeps it.
};

}  // namespace

std::optional<std::string> render(Source& source, std::string_view path, Held otherwise) {
  if (const std::string_view json = source.rendered(path); !json.empty()) return std::string(json);
  return render(source, path, Snapshot(source, path), otherwise);
}

std::optional<std::string> render(Source& source, std::string_view path, const Snapshot& snapshot,
                                  Held otherwise) {
  constexpr std::size_t usual_name_bytes = 18;
  std::string json;
  json.reserve(snapshot.payload_bytes() + usual_name_bytes * snapshot.leaves().size());
  if (!Renderer(source, json).add_place(path, snapshot.leaves(), otherwise)) return std::nullopt;
  return json;
}

Survey survey(Source& source, const Spot& spot, std::string_view pointer, Survey::Scope scope) {
  const Snapshot snapshot(source, spot.path());
  std::string json;
  Survey found;
  found.scope = scope;
  Renderer(source, json, &found, pointer).add_place(spot.path(), snapshot.leaves(), spot.held());
  return found;
}

}  // namespace syncline::document
