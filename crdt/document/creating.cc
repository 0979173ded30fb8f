#include "crdt/document/creating.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "crdt/counter_logic.h"
#include "crdt/document/costs.h"
#include "crdt/document/fresh_list.h"
#include "crdt/document/rendering.h"
#include "crdt/sequence/text_logic.h"
#include "crdt/stamp_limit.h"

namespace syncline::document {
namespace {

constexpr std::size_t element_step_bytes = 1 + 2 * sizeof(sequence::ElementId) + 2;

// Returns a number that no other creation at the same place has. Copies of a store have equal actors and
// counters, and seeds have no time. So the content goes into it, too.
std::uint64_t fresh_number(const Sink& sink, std::string_view json) {
  const ActorId self = sink.self();
  const std::uint64_t hash = mixed(mixed(sink.hlc(), self.view()), json);
  return sequence::stir(hash, sink.next_counter());
}

std::string marker_for(Form form, std::uint64_t number) {
  std::string marker(1, static_cast<char>(form));
  for (; marker.size() <= content_id_bytes; number /= 64)
    marker.push_back(static_cast<char>('0' + number % 64));
  return marker;
}

// The first half of a default's id is a hash of its JSON, by which readers tell whether it was edited.
constexpr std::uint64_t default_hash_end = std::uint64_t{1} << 24;

std::string fresh_marker(const Sink& sink, Form form, std::string_view json, bool is_default) {
  const std::uint64_t number = fresh_number(sink, json);
  return marker_for(form,
                    is_default ? number * default_hash_end + mixed(1, json) % default_hash_end : number);
}

void append_id(std::string& marker, std::uint64_t number, std::size_t bytes) {
  for (; bytes-- > 0; number /= 255) marker.push_back(static_cast<char>(1 + number % 255));
}

// The id of a new counter has its first number, by which a save tells that its base comes from another value.
constexpr char start_id_mark = '}';  // No other id begins with it.
constexpr std::size_t start_id_bytes = 3;
constexpr std::int64_t start_in_id_max = 255 * 255 * 255 / 2;

// Returns the marker of a text or a counter that no peer can make, too.
std::string own_marker(const Sink& sink, const Spot& spot, Form form, const JsonNode* base) {
  const std::string_view json = base != nullptr ? base->text() : "";
  const bool is_default = spot.stamp() == weakest_stamp;
  const auto start = form == Form::counter && base != nullptr ? base->integer() : std::nullopt;
  if (!start || *start < -start_in_id_max || *start > start_in_id_max || is_default ||
      !sink.has_concurrent_writes())
    return fresh_marker(sink, form, json, is_default);
  std::string marker{static_cast<char>(form), start_id_mark};
  append_id(marker, static_cast<std::uint64_t>(*start + start_in_id_max), start_id_bytes);
  append_id(marker, fresh_number(sink, json), content_id_bytes - 1 - start_id_bytes);
  return marker;
}

// The write that a container replaces. An absent place has none.
struct Replaced {
  Dot write;
  std::string_view bytes;
};

// Returns nothing if no peer can make the same container: a seed keeps its fresh ids, an agreed keyspace has
// no concurrent edits, and no peer has a base that the running change wrote. An empty base stands for an
// absent place.
std::optional<Replaced> shared_origin(const Sink& sink, const Spot& spot) {
  if (!sink.has_concurrent_writes()) return std::nullopt;
  const std::string_view held = spot.held().bytes;
  if (held == "0" || held == R"("")") return Replaced();
  if (spot.write().counter == pending_counter) return std::nullopt;
  return Replaced{spot.write(), held};
}

// Returns the marker that each replica makes for this state of the place. A counter gets a branch of its own.
std::string derived_marker(const Sink& sink, const Replaced& origin, Form form) {
  const std::uint64_t replaced =
      mixed(mixed(static_cast<std::uint64_t>(form), origin.write.actor.view()), origin.bytes);
  const std::size_t own_bytes = form == Form::counter ? branch_id_bytes : 0;
  std::string marker{static_cast<char>(form), derived_id_mark};
  append_id(marker, sequence::stir(replaced, origin.write.counter), content_id_bytes - 1 - own_bytes);
  const ActorId self = sink.self();
  append_id(marker,
            sequence::stir(sequence::stir(mixed(replaced, self.view()), sink.hlc()), sink.next_counter()),
            own_bytes);
  return marker;
}

// The writes of a register that stay beside a new one, and lose to it.
struct Losers {
  std::vector<Dot> dots;
  bool has_object = false;
  std::vector<std::string> content_ids;

  bool own(const PathStep& step) const {
    if (step.type != Type::document) return false;
    return step.is_member() ? has_object : std::ranges::count(content_ids, step.name.substr(1)) > 0;
  }
};

void remove_leaves_below(Sink& sink, std::string_view path, const Losers& losers = {}) {
  std::vector<std::string> leaves;
  sink.scan(path, [&](std::string_view leaf, std::span<const LiveDotView>) {
    const auto step = losers.dots.empty() ? std::nullopt : PathStep::at(leaf, path.size());
    if (leaf.size() > path.size() && !(step && losers.own(*step))) leaves.emplace_back(leaf);
    return true;
  });
  for (const std::string& leaf : leaves) sink.remove(leaf);
}

// Returns a stamp that beats what the register holds, as lww_put() does.
std::uint64_t winning_stamp(Sink& sink, const Spot& spot) {
  std::uint64_t stamp = sink.hlc();
  if (spot.form() != Form::absent && (spot.has_losers() || spot.stamp() >= stamp)) {
    sink.for_each_live(spot.path(), [&](const LiveDotView& seen) {
      if (seen.stamp < stamp || seen.stamp > stamp_limit(sink)) return;
      stamp = seen.dot.counter == pending_counter ? seen.stamp : sequence::stamp_above(stamp, seen.stamp);
    });
  }
  return stamp;
}

void write_register(Sink& sink, const Spot& spot, std::string_view payload, std::span<const Dot> kept = {}) {
  const std::uint64_t stamp = winning_stamp(sink, spot);
  kept.empty() ? sink.put(spot.path(), stamp, payload) : sink.put_beside(spot.path(), stamp, payload, kept);
}

// Returns the writes that must stay when `wanted`, which is JSON or a marker, replaces what the caller took
// for `seen`. Two objects with leaves would share their members, so none stays beside another.
Losers unseen_writes(Sink& sink, const Spot& spot, std::string_view wanted, std::string_view seen,
                     bool has_members = false) {
  constexpr std::size_t own_max = 8;  // An app may save again and again with its first base.
  const std::uint64_t stamp = winning_stamp(sink, spot);
  const bool has_seen_pieces = spot.form() == Form::pieces && render(sink, spot) == seen;
  std::vector<std::pair<Dot, std::string>> writes;
  sink.for_each_live(spot.path(), [&](const LiveDotView& live) {
    const Form form = Held::from(live.bytes).form;
    if (form == Form::absent || (form == Form::object && has_members)) return;
    if (has_seen_pieces && live.dot == spot.write()) return;
    if (live.stamp < stamp && !sink.has_written(live.dot) && live.bytes != seen && live.bytes != wanted)
      writes.emplace_back(live.dot, live.bytes);
  });
  Losers losers;
  std::size_t own = 0;
  for (auto write = writes.rbegin(); write != writes.rend(); ++write) {  // Each actor's newest comes first.
    if (write->first.actor == sink.self() && ++own > own_max) continue;
    losers.dots.push_back(write->first);
    const Held held = Held::from(write->second);
    if (held.form == Form::object) losers.has_object = true;
    if (held.form != Form::object && held.form != Form::value) losers.content_ids.emplace_back(held.bytes);
  }
  return losers;
}

// Leaves below a lone value are garbage at most, so replacing it by another value needn't look for them.
void replace_register(Sink& sink, const Spot& spot, std::string_view payload, Form form) {
  const bool was_value = (spot.form() == Form::value || spot.form() == Form::absent) && !spot.has_losers();
  if (form != Form::value || !was_value) remove_leaves_below(sink, spot.path());
  write_register(sink, spot, payload);
}

bool check_depth(Sink& sink, std::size_t depth) {
  if (depth > place_depth_max)
    sink.fail({Errc::too_large, "the document is inside too many maps for this value"});
  return depth <= place_depth_max;
}

// Writes a value below a place that has no leaves there. It walks the tree with one path, which it extends
// and cuts.
class Creator {
 public:
  // `json` is all that it will write, and `budget` what the rows of that may take.
  Creator(Sink& sink, std::string_view path, std::size_t depth, const JsonNode& json, std::uint64_t budget,
          std::uint64_t stamp)
      : sink_(sink), stamp_(stamp), costs_(sink, json), depth_(depth) {
    constexpr std::size_t usual_steps_bytes = 64;
    path_.reserve(path.size() + usual_steps_bytes);
    path_ = path;
    if (!sink.is_seed()) budget_ = budget;
  }

  // Returns how a value is stored at a place with a path of this size and depth.
  Form form_for(const JsonNode& json, std::size_t path_bytes, std::size_t depth, bool is_element) const {
    if (!json.is_whole() && (!budget_ || costs_.of_children(json, path_bytes) <= *budget_)) {
      if (json.is_object() && members_fit(json, path_bytes, depth)) return Form::object;
      if (json.is_array() && depth + 2 <= place_depth_max && !(is_element && costs_.is_point(json)) &&
          sink_.can_append())
        return Form::array;
    }
    return json.text().size() > piece_bytes_max ? Form::pieces : Form::value;
  }

  // Returns the payload of the register for a value. A marker is built in `buffer`.
  std::string_view payload_for(Form form, const JsonNode& json, bool is_absent, std::string& buffer) const {
    if (form == Form::value) return json.text();
    if (form == Form::object) return buffer.assign(1, static_cast<char>(form));
    if (is_absent && form == Form::array && json.children().empty() && sink_.has_concurrent_writes())
      return buffer = derived_marker(sink_, {}, form);
    return buffer = fresh_marker(sink_, form, json.text(), stamp_ == weakest_stamp);
  }

  // Writes what belongs below a register with this payload.
  void fill(Form form, std::string_view payload, const JsonNode& json) {
    if (form == Form::object) return add_members(json);
    if (form == Form::value || !check_depth(sink_, depth_)) return;
    const Descent content(*this);
    append_content(path_, payload.substr(1));
    form == Form::array ? add_elements(json) : add_pieces(json.text());
  }

  // Returns how an element of the list at the current path is stored.
  Form element_form(const JsonNode& json) const {
    return form_for(json, path_.size() + element_step_bytes, depth_ + 1, true);
  }

  // Writes what an element needs besides its dots in the list.
  void fill_element(sequence::ElementId id, Form form, const JsonNode& json) {
    if (form == Form::value) return;
    const Descent element(*this);
    append_element(path_, id);
    if (form == Form::pieces) return add_place(form, json);
    form == Form::object ? add_members(json) : add_elements(json);
  }

 private:
  // Goes one level down, and back up at its end.
  class Descent {
   public:
    explicit Descent(Creator& creator)
        : creator_(creator), path_size_(creator.path_.size()), budget_(creator.budget_) {
      ++creator.depth_;
    }
    Descent(const Descent&) = delete;
    Descent& operator=(const Descent&) = delete;
    ~Descent() {
      creator_.path_.resize(path_size_);
      creator_.budget_ = budget_;
      --creator_.depth_;
    }

   private:
    Creator& creator_;
    std::size_t path_size_;
    std::optional<std::uint64_t> budget_;
  };

  void add_place(Form form, const JsonNode& json) {
    std::string marker;
    const std::string_view payload = payload_for(form, json, true, marker);
    sink_.put(path_, stamp_, payload);
    fill(form, payload, json);
  }

  // Shares what the children's own rows leave of the budget equally, so that like children are stored alike.
  void share_budget(const JsonNode& parent) {
    if (!budget_ || costs_.of_all(parent, path_.size(), *budget_) <= *budget_) return budget_.reset();
    const auto sharers = std::count_if(parent.children().begin(), parent.children().end(),
                                       [](const JsonNode& child) { return child.levels() > 0; });
    *budget_ -= std::min(*budget_, costs_.of_children(parent, path_.size()));
    *budget_ /= std::max<std::uint64_t>(static_cast<std::uint64_t>(sharers), 1);
  }

  void add_members(const JsonNode& object) {
    share_budget(object);
    for (const JsonNode& json : object.children()) {
      if (sink_.failed()) return;
      const Descent member(*this);
      append_member(path_, json.name());
      add_place(form_for(json, path_.size(), depth_, false), json);
    }
  }

  // The elements get consecutive ids, which compress well. Their dots come first, so that they fill pages.
  void add_elements(const JsonNode& array) {
    if (array.children().empty() || sink_.failed()) return;
    share_budget(array);
    const sequence::ElementId first = fresh_number(sink_, array.text()) / 2;
    FreshListWriter list(sink_, path_);
    sequence::ElementId id = first;
    for (const JsonNode& json : array.children())
      if (!sink_.failed()) list.add(position_for(id++, element_form(json), json.text()));
    id = first;
    for (const JsonNode& json : array.children()) fill_element(id++, element_form(json), json);
  }

  void add_pieces(std::string_view json) {
    for (std::size_t number = 0; number * piece_bytes_max < json.size(); ++number) {
      const Descent piece(*this);
      append_member(path_, sequence::element_name(number));
      sink_.put(path_, 0, json.substr(number * piece_bytes_max, piece_bytes_max));
    }
  }

  Sink& sink_;
  const std::uint64_t stamp_;  // Of the registers.
  const Costs costs_;
  std::string path_;
  std::size_t depth_;
  std::optional<std::uint64_t> budget_;  // For the rows inside the next value. Empty if all of them fit.
};

void overwrite_within(Sink& sink, const Spot& spot, const JsonNode& json, std::uint64_t budget,
                      std::span<const Dot> kept = {}) {
  Creator creator(sink, spot.path(), spot.depth(), json, budget, sink.hlc());
  const Form form = creator.form_for(json, spot.path().size(), spot.depth(), spot.is_element());
  std::string marker;
  const std::string_view payload = creator.payload_for(form, json, spot.form() == Form::absent, marker);
  const bool is_default = spot.form() == Form::absent && json.text() == "[]" && sink.has_concurrent_writes();
  is_default ? sink.put(spot.path(), weakest_stamp, payload) : write_register(sink, spot, payload, kept);
  creator.fill(form, marker, json);
}

// A null that replaces a whole array or object is stored in pieces, so that the next one is whole, too.
bool is_whole_null(Sink& sink, const Spot& spot, const JsonNode& json) {
  if (json.kind() != JsonKind::null || !spot.is_one_value() || spot.is_element() ||
      spot.depth() + 2 > place_depth_max || !sink.has_concurrent_writes())
    return false;
  const std::string old = render(sink, spot).value_or("");
  return old.starts_with('{') || old.starts_with('[') || (spot.form() == Form::pieces && old == "null");
}

void write_whole_null(Sink& sink, const Spot& spot, const JsonNode& json, const Losers& losers = {}) {
  remove_leaves_below(sink, spot.path(), losers);
  const std::string marker = fresh_marker(sink, Form::pieces, json.text(), false);
  write_register(sink, spot, marker, losers.dots);
  Creator(sink, spot.path(), spot.depth(), json, 0, sink.hlc()).fill(Form::pieces, marker, json);
}

// Writes a value that changes nothing for a peer with a concurrent write. With `needs_leaves`, writes nothing
// unless it gets leaves. Returns its form.
Form write_weakly(Sink& sink, const Spot& spot, const JsonNode& json, std::uint64_t stamp,
                  bool needs_leaves) {
  Creator creator(sink, spot.path(), spot.depth(), json, row_budget(sink), stamp);
  const Form form = creator.form_for(json, spot.path().size(), spot.depth(), spot.is_element());
  if (needs_leaves && form != Form::object && form != Form::array) return form;
  remove_leaves_below(sink, spot.path());
  std::string marker;
  const std::string_view payload = creator.payload_for(form, json, spot.form() == Form::absent, marker);
  // The stamp of a record's marker names the record (crdt/document/record_notes.h).
  sink.put(spot.path(), form == Form::object && spot.is_root() ? sink.hlc() : stamp, payload);
  creator.fill(form, marker, json);
  return form;
}

// Writes a marker with the stamp of the value that it replaces. The place keeps its conflicts.
void declare_register(Sink& sink, const Spot& spot, std::string_view marker) {
  std::uint64_t stamp = weakest_stamp;
  std::string replaced;
  sink.for_each_live(spot.path(), [&](const LiveDotView& live) {
    if (live.dot != spot.write()) return;
    replaced = live.bytes;
    if (spot.has_losers() || !sink.has_written(live.dot)) stamp = std::max(stamp, live.stamp);
  });
  const Losers losers = spot.has_losers() ? unseen_writes(sink, spot, marker, replaced) : Losers();
  if (spot.has_losers()) ++stamp;  // A loser may have the winner's stamp.
  stamp = std::min(stamp, winning_stamp(sink, spot));
  remove_leaves_below(sink, spot.path(), losers);
  losers.dots.empty() ? sink.put(spot.path(), stamp, marker)
                      : sink.put_beside(spot.path(), stamp, marker, losers.dots);
}

}  // namespace

bool members_fit(const JsonNode& object, std::size_t path_bytes, std::size_t depth) {
  const auto members = object.children();
  return depth < place_depth_max &&
         std::all_of(members.begin(), members.end(),
                     [path_bytes](const JsonNode& each) { return has_room(path_bytes, each.name()); });
}

void overwrite(Sink& sink, const Spot& spot, const JsonNode& json) {
  if (is_whole_null(sink, spot, json)) return write_whole_null(sink, spot, json);
  if (json.levels() == 0 && json.text().size() <= piece_bytes_max)
    return replace_register(sink, spot, json.text(), Form::value);
  remove_leaves_below(sink, spot.path());  // This takes from the budget.
  overwrite_within(sink, spot, json, row_budget(sink));
}

void overwrite_whole(Sink& sink, const Spot& spot, const JsonNode& json) {
  if (is_whole_null(sink, spot, json)) return write_whole_null(sink, spot, json);
  remove_leaves_below(sink, spot.path());
  if (json.levels() == 0 && json.text().size() <= piece_bytes_max)
    return write_register(sink, spot, json.text());
  overwrite_within(sink, spot, json, 0);
}

void overwrite_unseen(Sink& sink, const Spot& spot, const JsonNode& json, std::string_view seen,
                      bool is_whole) {
  const Losers losers = unseen_writes(sink, spot, json.text(), seen, json.is_object() && !is_whole);
  if (is_whole_null(sink, spot, json)) return write_whole_null(sink, spot, json, losers);
  // An element that began as an array or object has no marker that could stay. Its caller has removed what it
  // has seen there.
  if (spot.write().counter != 0 || spot.is_one_value() || !is_whole)
    remove_leaves_below(sink, spot.path(), losers);
  if (json.levels() == 0 && json.text().size() <= piece_bytes_max)
    return write_register(sink, spot, json.text(), losers.dots);
  overwrite_within(sink, spot, json, is_whole ? 0 : row_budget(sink), losers.dots);
}

void write_default(Sink& sink, const Spot& spot, const JsonNode& json) {
  sink.has_concurrent_writes() ? void(write_weakly(sink, spot, json, weakest_stamp, false))
                               : overwrite(sink, spot, json);
}

bool is_unedited_default(Held marker, std::string_view json) {
  if (marker.bytes.starts_with(derived_id_mark)) return json == "0" || json == R"("")" || json == "[]";
  const std::string unedited = marker_for(marker.form, mixed(1, json) % default_hash_end);
  return marker.bytes.starts_with(unedited.substr(1, content_id_bytes / 2));
}

std::optional<std::int64_t> start_in(Held counter) {
  if (!counter.bytes.starts_with(start_id_mark)) return std::nullopt;
  std::int64_t number = 0;
  for (std::size_t at = start_id_bytes; at > 0; --at)
    number = number * 255 + static_cast<std::uint8_t>(counter.bytes[at]) - 1;
  return number - start_in_id_max;
}

bool unfold_element(Sink& sink, const Spot& element, const JsonNode& json) {
  if (!element.is_element() || json.levels() == 0 || !sink.has_concurrent_writes()) return false;
  const Form form = write_weakly(sink, element, json, std::max(element.stamp(), weakest_stamp), true);
  return form == Form::object || form == Form::array;
}

std::string convert_spot(Sink& sink, const Spot& spot, Form form, const JsonNode* base, Conversion reason,
                         const Dot* unfolded) {
  if (!check_depth(sink, spot.depth())) return Place().path();
  std::optional<Replaced> origin = shared_origin(sink, spot);
  if (unfolded != nullptr && !sink.has_written(*unfolded) && !(origin && origin->bytes.empty()))
    origin = Replaced{*unfolded, spot.held().bytes};
  const bool is_shared = origin.has_value();
  const std::string marker =
      is_shared ? derived_marker(sink, *origin, form) : own_marker(sink, spot, form, base);
  if (reason == Conversion::declaration && sink.has_concurrent_writes()) {
    declare_register(sink, spot, marker);
  } else {
    // Other languages write a text or a counter by a save and a conversion, so the save's conflicts stay.
    const bool follows_save = spot.has_losers() && sink.has_written(spot.write());
    const Losers losers = follows_save ? unseen_writes(sink, spot, marker, {}) : Losers();
    remove_leaves_below(sink, spot.path(), losers);
    write_register(sink, spot, marker, losers.dots);
  }
  std::string content = spot.path();
  append_content(content, std::string_view(marker).substr(1));
  const Place place = Place::at(content);
  if (form == Form::counter) {
    const std::int64_t start = base != nullptr ? base->integer().value_or(0) : 0;
    counter_add(sink, Type::pn_counter, place, start);
    if (is_shared) counter::write_branch(sink, {content, start});
  } else if (const std::string text = base != nullptr ? base->string() : ""; is_shared && !text.empty()) {
    sequence::Editor<Sink>(sink, place, Type::text).add_base(text);
  } else if (base != nullptr) {
    sequence::text_splice(sink, place, 0, 0, text);
  }
  return content;
}

bool begin_array_at(Sink& sink, const Spot& spot) {
  const std::optional<Replaced> origin = shared_origin(sink, spot);
  if (!origin || spot.depth() + 2 > place_depth_max) return false;
  replace_register(sink, spot, derived_marker(sink, *origin, Form::array), Form::array);
  return true;
}

void erase_spot(Sink& sink, const Spot& spot) {
  remove_leaves_below(sink, spot.path());
  sink.remove(spot.path());
}

void insert_element(Sink& sink, const Spot& array, std::size_t position, const JsonNode& json,
                    std::optional<sequence::ElementId> id) {
  if (!check_depth(sink, array.content_depth() + 1)) return;
  const std::string content = array.content();
  if (id) {  // An erased element with this id may have hidden edits.
    std::string path = content;
    append_element(path, *id);
    remove_leaves_below(sink, path);
    sink.remove(path);
  }
  Creator creator(sink, content, array.content_depth(), json, row_budget(sink), sink.hlc());
  const Form form = creator.element_form(json);
  const sequence::ElementDot dot =
      position_for(id ? *id : fresh_number(sink, json.text()), form, json.text());
  sequence::Editor<Sink> list(sink, Place::at(content), Type::list);
  if (!list.has(position, 0)) return;
  if (id) list.take_out(*id, true);
  if (dot.kind == sequence::ElementDot::Kind::object) list.add_presence(dot.id);
  list.place(position, dot);
  creator.fill_element(dot.id, form, json);
}

}  // namespace syncline::document
