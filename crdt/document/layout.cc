#include "crdt/document/layout.h"

#include <algorithm>
#include <utility>

#include "crdt/document/fresh_list.h"
#include "crdt/document/pieces.h"

namespace syncline::document {

Held Held::from(std::string_view payload) {
  if (payload.empty() || payload.front() == record_note_mark) return {};
  const Form marker{payload.front()};
  if (marker < Form::object || marker > Form::pieces)
    return is_canonical(payload) ? Held{Form::value, payload} : Held();
  const std::string_view id = payload.substr(1);
  const bool fits =
      id.size() == (marker == Form::object ? 0 : content_id_bytes) && find_zero(id) == id.size();
  return fits ? Held{marker, id} : Held();
}

Held Held::from(const sequence::ElementDot& position) {
  return element_held(position.kind, position.content).value_or(Held{Form::value, "null"});
}

const LiveDotView* winner_of(std::span<const LiveDotView> live, Held& held, const FormerEdits* former) {
  const LiveDotView* winner = nullptr;
  for (const LiveDotView& dot : live) {
    if ((winner != nullptr && register_less(dot, *winner)) ||
        (former != nullptr && former->contains(dot.dot)))
      continue;
    if (const Held read = Held::from(dot.bytes); read.form != Form::absent) winner = &dot, held = read;
  }
  return winner;
}

Spot::Spot(Source& source, std::string path, std::size_t depth, Held otherwise,
           std::shared_ptr<const FormerEdits> former, Dot* naming)
    : path_(std::move(path)),
      depth_(depth),
      bytes_(otherwise.bytes),
      former_(std::move(former)),
      form_(otherwise.form),
      is_element_(otherwise.form != Form::absent) {
  read(source, otherwise, naming);
}

void Spot::read(Source& source, Held otherwise, Dot* naming) {
  NoteGlance notes;
  std::optional<LiveDotView> winner;
  source.for_each_live(path_, [&](const LiveDotView& dot) {
    if (dot.bytes.starts_with(record_note_mark)) return notes.see(dot);
    const bool is_former = former_ && former_->contains(dot.dot);
    has_losers_ = has_losers_ || winner || is_former;
    if (is_former || (winner && register_less(dot, *winner))) return;
    const Held read = Held::from(dot.bytes);
    if (read.form == Form::absent) return;
    winner = dot;
    write_ = dot.dot;
    stamp_ = dot.stamp;
    form_ = read.form;
    bytes_ = read.bytes;
  });
  const bool has_notes = notes.newest().counter != 0;
  if (naming != nullptr) *naming = has_notes ? notes.newest() : write_;
  if (has_notes && (form_ != Form::object || !notes.all_name(stamp_))) {
    source.scan(path_, [&](std::string_view /*leaf*/, std::span<const LiveDotView> live) {
      former_members_ = FormerEdits::of(live, former_.get());
      return false;
    });
  }
  if (former_members_ || (has_notes && has_losers_)) source.note_former_edits();  // A note may lack a marker.
  if (former_ && !former_members_) former_members_ = former_;
  if (form_ != Form::pieces || has_all_pieces(source, content())) return;
  form_ = otherwise.form;
  bytes_ = otherwise.bytes;
  has_losers_ = true;  // The next write removes the rest of the pieces.
}

Spot Spot::root(Source& source, Place document, Dot* naming) {
  std::string path = leaf_key(document, Type::document, {});
  const std::size_t depth = path_depth(path);
  Spot root(source, std::move(path), depth, {}, {}, naming);
  root.is_root_ = true;
  return root;
}

Spot Spot::member(Source& source, std::string_view name) const {
  return {source, child_path(Place::at(path_), Type::document, name), depth_ + 1, {}, former_members_};
}

void Spot::enter(Source& source, std::string_view name) {
  append_member(path_, name);
  ++depth_;
  bytes_.clear();
  write_ = {}, stamp_ = 0, form_ = Form::absent;
  is_element_ = is_root_ = has_losers_ = false;
  if (former_members_) former_ = std::move(former_members_);
  read(source, {}, nullptr);
}

Spot Spot::element(Source& source, const sequence::ElementDot& position) const {
  std::string path = content();
  append_element(path, position.id);
  return {source, std::move(path), content_depth() + 1, Held::from(position)};
}

Spot Spot::element(Source& source, std::size_t position) const {
  return element(source, elements(source).element_at(position));
}

std::string_view Spot::name() const {
  constexpr std::string_view step_end("\0\1", 2);
  const std::string_view path = std::string_view(path_).substr(0, path_.size() - step_end.size());
  return is_element_ ? std::string_view() : path.substr(path.rfind(step_end) + step_end.size() + 1);
}

Spot Spot::with_erased_content() const {
  Spot spot = *this;
  spot.bytes_ = "!erased!";  // No fresh or derived id has this sign.
  return spot;
}

std::string Spot::content() const {
  constexpr std::size_t two_steps_bytes = 32;
  std::string path;
  path.reserve(path_.size() + two_steps_bytes);
  append_content(path.append(path_), bytes_);
  return path;
}

const sequence::Index& Spot::elements(Source& source) const {
  return source.index(content() + static_cast<char>(Type::list));
}

void append_member(std::string& path, std::string_view name) {
  path.push_back(static_cast<char>(Type::document));
  append_escaped(path, name);
}

// An element that began as an array has no id, because its own is fresh.
void append_content(std::string& path, std::string_view id) {
  if (!id.empty()) append_escaped(path.append({static_cast<char>(Type::document), content_mark}), id);
}

void append_element(std::string& path, sequence::ElementId id) {
  path.push_back(static_cast<char>(Type::list));
  append_escaped(path, sequence::element_name(id));
}

std::optional<PathStep> PathStep::at(std::string_view leaf, std::size_t at) {
  for (std::size_t end = at + 1; end + 1 < leaf.size(); ++end) {
    if (leaf[end] == '\0' && leaf[end + 1] == '\1')
      return PathStep{Type{static_cast<std::uint8_t>(leaf[at])}, leaf.substr(at + 1, end - at - 1), end + 2};
  }
  return std::nullopt;
}

std::optional<std::string> PathStep::member_name() const {
  std::string plain;
  for (std::size_t at = 0; at < name.size(); at += name[at] == '\0' ? 2U : 1U) plain.push_back(name[at]);
  if (!is_member() || sequence::measure(plain).utf8 != plain.size()) return std::nullopt;
  return plain;
}

std::string pinned_step(sequence::ElementId id) { return '@' + sequence::element_name(id); }

namespace {

std::optional<std::size_t> position_in(const sequence::Index& elements, std::string_view step) {
  if (!step.starts_with('@')) return position_of(step, elements.size());
  const auto id = sequence::element_named(step.substr(1));
  return id ? elements.position_of(*id) : std::nullopt;
}

// Calls pass(steps left, position, id) for each element on the way.
template <class Pass>
Reach walk_steps(Source& source, Place document, Steps steps, const Pass& pass, Dot* naming = nullptr) {
  Reach reached{Spot::root(source, document, naming), {}};
  Spot& spot = reached.spot;
  for (; !steps.empty(); steps = steps.subspan(1)) {
    if (spot.form() == Form::object && spot.depth() < place_depth_max &&
        has_room(spot.path().size(), steps.front())) {
      spot.enter(source, steps.front());
    } else if (spot.form() == Form::array) {
      const sequence::Index& elements = spot.elements(source);
      const auto position = position_in(elements, steps.front());
      if (!position || *position >= elements.size()) break;
      const sequence::ElementDot& element = elements.element_at(*position);
      pass(steps.size(), *position, element.id);
      spot = spot.element(source, element);
    } else {
      break;
    }
  }
  reached.rest = steps;
  return reached;
}

}  // namespace

Reach reach(Source& source, Place document, Steps steps, Dot* naming) {
  return walk_steps(
      source, document, steps, [](auto...) {}, naming);
}

void name_elements(Source& source, Place document, std::span<std::string> steps, ElementNames names) {
  const auto is_pinned = [](const std::string& step) { return step.starts_with('@'); };
  if (names == ElementNames::positions && std::none_of(steps.begin(), steps.end(), is_pinned)) return;
  walk_steps(source, document, steps, [&](std::size_t left, std::size_t position, sequence::ElementId id) {
    steps[steps.size() - left] =
        names == ElementNames::positions ? std::to_string(position) : pinned_step(id);
  });
}

}  // namespace syncline::document
