#include "crdt/document/flat_rendering.h"

#include "crdt/bytes.h"
#include "crdt/document/json_scalars.h"
#include "crdt/document/layout.h"

namespace syncline::document {
namespace {

// Returns whether the register has an object, and no note in it hides members.
bool is_plain_object(std::span<const LiveDotView> live) {
  Held held;
  winner_of(live, held);
  return held.form == Form::object && (live.size() == 1 || !FormerEdits::of(live));
}

}  // namespace

bool FlatRenderer::begin(std::string_view path, std::span<const LiveDotView> live) {
  path_ = path;
  outer_.clear();
  json_[0] = '{';
  size_ = 1;
  return is_plain_object(live);
}

bool FlatRenderer::add(std::string_view leaf, std::span<const LiveDotView> live) {
  constexpr std::size_t step_bytes = 3;  // The type before a name, and the two bytes that end it.
  constexpr std::size_t punctuation_bytes = 8;
  while (!outer_.empty() && !leaf.starts_with(path_)) close_object();
  const std::string_view step = leaf.substr(path_.size());
  if ((live.size() != 1 && !is_plain_object(live)) || step.size() < step_bytes ||
      step[0] != static_cast<char>(Type::document))
    return false;
  const std::string_view name = step.substr(1, step.size() - step_bytes);
  const Held held = live.size() == 1 ? Held::from(live[0].bytes) : Held{Form::object, {}};
  if ((held.form != Form::value && held.form != Form::object) || plain_size(step.substr(1)) != name.size() ||
      size_ + name.size() + held.bytes.size() + outer_.size() + punctuation_bytes > json_.size())
    return false;
  ByteWriter out(json_.data() + size_);
  if (json_[size_ - 1] != '{') out.byte(',');
  out.byte('"');
  out.raw(name);
  out.raw("\":");
  if (held.form == Form::value) {
    out.raw(held.bytes);
  } else {
    out.byte('{');
    outer_.push_back(path_.size());
    path_ = leaf;
  }
  size_ += out.view().size();
  return true;
}

std::string_view FlatRenderer::finish() {
  while (!outer_.empty()) close_object();
  json_[size_] = '}';
  return {json_.data(), size_ + 1};
}

void FlatRenderer::close_object() {
  json_[size_++] = '}';
  path_.resize(outer_.back());
  outer_.pop_back();
}

}  // namespace syncline::document
