#include "crdt/text_history.h"

namespace syncline {

TextHistory::TextHistory(std::size_t steps_max) : steps_max_(std::max<std::size_t>(steps_max, 1)) {}

void TextHistory::clear() { *this = TextHistory(steps_max_); }

void TextHistory::join(std::shared_ptr<const bool> has_failed) {
  if (has_failed_ && *has_failed_) clear();
  has_failed_ = std::move(has_failed);
}

Anchor TextHistory::current(Anchor anchor, Side side) const {
  for (auto copy = copies_.end(); (copy = copies_.find(anchor.character)) != copies_.end();)
    anchor = copy->second;
  anchor.side = side;
  return anchor;
}

void TextHistory::begin_step() {
  undone_.clear();
  if (done_.size() >= steps_max_) done_.pop_front();
  done_.emplace_back();
  if (copies_.empty()) return;
  for (Step& step : done_) {
    for (auto& entry : step) {
      if (auto* const formatting = std::get_if<Formatting>(&entry)) {
        formatting->begin = current(formatting->begin, formatting->begin.side);
        formatting->end = current(formatting->end, formatting->end.side);
        continue;
      }
      Edit& edit = std::get<Edit>(entry);
      edit.before = current(edit.before, Side::left);
      edit.after = current(edit.after, Side::right);
      for (Anchor& each : edit.inserted) each = current(each, Side::right);
    }
  }
  copies_.clear();
}

}  // namespace syncline
