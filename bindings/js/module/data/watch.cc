#include "bindings/js/module/data/watch.h"

#include <string>
#include <utility>

#include "bindings/js/module/boundary.h"
#include "crdt/reading.h"

// Tells JavaScript that the queue is no longer empty.
SYNCLINE_HOST(events_queued) void host_events_queued();

namespace syncline::web {
namespace {

Output queued_events;

Output& begin_batch(std::uint32_t keyspace_id, bool is_reset) {
  if (queued_events.written().empty()) host_events_queued();
  return queued_events.number(keyspace_id).flag(is_reset);
}

void write_optional(Output& out, const std::optional<Value>& value) {
  value ? out.value(*value) : out.none();
}

void write_text_edits(Output& out, const Event& event) {
  out.number(static_cast<double>(event.text.size()));
  for (std::size_t i = 0; i < event.text.size(); ++i) {
    const TextRange erased = event.text_utf16[i];
    out.number(static_cast<double>(erased.begin)).number(static_cast<double>(erased.end - erased.begin));
    out.text(event.text[i].inserted);
  }
  out.flag(event.has_new_spans);
}

void write_list_edits(Output& out, const Event& event) {
  out.begin_array();
  for (const ListEdit& edit : event.list) {
    out.begin_object().text("at").number(static_cast<double>(edit.at));
    out.text("erased").number(static_cast<double>(edit.erased)).text("inserted").begin_array();
    for (const ListItem& item : edit.inserted) {
      out.begin_object().text("id").text(item.id);
      item.type ? out.text("type").text(type_name(*item.type)) : out.text("value").value(item.value);
      out.end();
    }
    out.end().end();
  }
  out.end();
}

void write_event(Output& out, const Event& event) {
  out.text(event.key).number(static_cast<double>(event.type)).flag(!event.lacks_details);
  if (event.lacks_details) return;
  if (event.path.empty()) {
    out.none();
  } else {
    out.begin_array();
    for (const std::string& name : event.path) out.text(name);
    out.end();
  }
  if (event.type == Type::text) {
    write_text_edits(out, event);
  } else if (event.type == Type::list) {
    write_list_edits(out, event);
  } else if (event.type == Type::document) {
    out.json(event.patch);
    out.flag(event.only_conflicts);
  } else {
    event.type == Type::lww_map || is_map(event.type) ? out.text(event.element) : out.none();
    write_optional(out, event.before);
    write_optional(out, event.after);
  }
}

void write_batch(std::uint32_t keyspace_id, const EventBatch& batch) {
  Output& out = begin_batch(keyspace_id, false).flag(batch.local);
  // The id of this replica isn't worth the time that it would add to each keystroke.
  batch.origin && !batch.local ? out.text(to_string(*batch.origin)) : out.none();
  batch.time ? out.number(static_cast<double>(batch.time->count())) : out.none();
  out.number(static_cast<double>(batch.events.size()));
  for (const Event& event : batch.events) write_event(out, event);
}

}  // namespace

void Watch::begin(Keyspace& keyspace) {
  WatchOptions options;
  options.needs_details = [this](std::string_view key) {
    return any_prefix_of(wishes_, key, [](std::size_t) { return true; });
  };
  changes_ = keyspace.watch(
      {}, [this](const EventBatch& batch) { write_batch(keyspace_id_, batch); }, std::move(options));
  drops_ = keyspace.watch_drop([this] { begin_batch(keyspace_id_, true); });
}

void Watch::want_details(std::string_view prefix, bool is_wanted) {
  const auto wish = wishes_.try_emplace(std::string(prefix), 0).first;
  if (is_wanted) {
    ++wish->second;
  } else if (wish->second-- <= 1) {
    wishes_.erase(wish);
  }
}

// Answers the queued batches of all keyspaces, and empties the queue.
SYNCLINE_CALL(events_take) void events_take() { std::swap(answer(), queued_events); }

}  // namespace syncline::web
