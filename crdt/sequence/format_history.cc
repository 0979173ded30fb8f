#include "crdt/sequence/format_history.h"

#include <algorithm>
#include <set>

#include "crdt/sequence/spans.h"

namespace syncline::sequence {
namespace {

// Returns the value that both neighbours have for the attribute, or nothing if they differ.
std::optional<Value> shared_value(const ErasedFormats::Neighbours& neighbours, std::string_view attribute) {
  if (!neighbours) return std::nullopt;
  const auto value_in = [attribute](const std::vector<TextFormat>& formats) {
    const auto found = std::find_if(formats.begin(), formats.end(),
                                    [&](const TextFormat& format) { return format.attribute == attribute; });
    return found != formats.end() ? found->value : Value();
  };
  Value left = value_in(neighbours->first);
  return left == value_in(neighbours->second) ? std::optional(std::move(left)) : std::nullopt;
}

}  // namespace

std::vector<TextFormat> values_over(TextRange range, std::string_view attribute,
                                    const std::vector<TextFormat>& formats, Expand expand) {
  std::vector<TextFormat> values;
  const auto add_null_up_to = [&](std::size_t end) {
    if (range.begin < end) values.push_back({{range.begin, end}, std::string(attribute), {}, expand});
  };
  auto format = std::partition_point(formats.begin(), formats.end(), [attribute](const TextFormat& each) {
    return each.attribute < attribute;
  });
  for (; format != formats.end() && format->attribute == attribute; ++format) {
    add_null_up_to(format->range.begin);
    values.push_back(*format);
    range.begin = format->range.end;
  }
  add_null_up_to(range.end);
  return values;
}

std::vector<TextFormat> ErasedFormats::to_restore(std::size_t first, TextRange copies,
                                                  const std::vector<TextFormat>& inherited,
                                                  const Neighbours& neighbours) const {
  const std::size_t origin = at_ + first;
  std::vector<TextFormat> own = formats_within(formats_, {origin, origin + (copies.end - copies.begin)});
  for (TextFormat& format : own)
    format.range = {format.range.begin - origin + copies.begin, format.range.end - origin + copies.begin};
  std::set<std::string_view> attributes;
  for (const TextFormat& format : own) attributes.insert(format.attribute);
  for (const TextFormat& format : inherited) attributes.insert(format.attribute);

  std::vector<TextFormat> marks;
  for (const std::string_view attribute : attributes) {
    const std::vector<TextFormat> has = values_over(copies, attribute, inherited, Expand::after);
    const std::optional<Value> all = has.size() == 1 ? std::optional(has.front().value) : std::nullopt;
    if (all && all == shared_value(neighbours, attribute) && all != shared_value(neighbours_, attribute))
      continue;
    for (TextFormat& wanted : values_over(copies, attribute, own, Expand::after))
      if (all != wanted.value) marks.push_back(std::move(wanted));
  }
  return marks;
}

}  // namespace syncline::sequence
