#include "crdt/document/json_tree.h"

#include <algorithm>
#include <charconv>

#include "crdt/bytes.h"
#include "crdt/document/json_scalars.h"

namespace syncline::document {

// Builds a tree in two steps. The first finds the values, which then refer to the input. The second writes
// the canonical text, and makes them refer to that.
class JsonParser {
 public:
  JsonParser(std::string_view json, JsonLimits limits, bool as_written = false)
      : json_(json), rest_(json), limits_(limits), as_written_(as_written) {}

  Result<JsonTree> parse() && {
    if (json_.size() > JsonTree::bytes_max) return failure(Errc::too_large, "JSON of more than 2 GiB");
    if (rest_.starts_with("\xef\xbb\xbf")) rest_.remove_prefix(3);
    constexpr std::size_t usual_values = 20, usual_value_bytes = 20, guessed_max = 250'000;
    if (rest_.starts_with('{') || rest_.starts_with('[')) {
      open_.reserve(usual_values);
      tree_.nodes_.reserve(std::clamp(json_.size() / usual_value_bytes, usual_values, guessed_max));
    }
    JsonNode root;
    if (!take_value(root, 0) || (skip_space() && !expected("the end"))) return tl::unexpected(*error_);
    tree_.nodes_.push_back(root);
    if (as_written_) {
      for (JsonNode& node : tree_.nodes_) node.children_ = tree_.nodes_.data() + node.first_;
      return std::move(tree_);
    }
    tree_.text_.resize(json_.size());  // The canonical text is never longer.
    out_ = tree_.text_.data();
    write(tree_.nodes_.back());
    return std::move(tree_);
  }

 private:
  // Returns whether anything follows.
  bool skip_space() {
    const auto is_space = [](char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; };
    while (!rest_.empty() && is_space(rest_.front())) rest_.remove_prefix(1);
    return !rest_.empty();
  }
  std::string_view read_since(const char* begin) const {
    const auto size = static_cast<std::size_t>(rest_.data() - begin);
    return {begin, size};
  }
  bool take(char c) {
    if (!skip_space() || rest_.front() != c) return false;
    rest_.remove_prefix(1);
    return true;
  }
  [[gnu::cold]] bool fail(Errc code, const std::string& why) {
    const std::string_view read = json_.substr(0, json_.size() - rest_.size());
    const auto line = std::count(read.begin(), read.end(), '\n') + 1;
    const std::size_t column = read.size() - (read.rfind('\n') + 1) + 1;
    error_ = Error{code, "line " + std::to_string(line) + ", column " + std::to_string(column) + ": " + why};
    return false;
  }
  [[gnu::cold]] bool expected(const std::string& what) {
    return fail(Errc::invalid_argument,
                rest_.empty() ? "the JSON ends too early" : "invalid JSON, expected " + what);
  }

  bool take_value(JsonNode& node, std::size_t level) {
    if (++values_ > limits_.values_max)
      return fail(Errc::too_large, "JSON with more than " + std::to_string(limits_.values_max) + " values");
    if (take('{')) return take_children(node, JsonKind::object, level + 1);
    if (take('[')) return take_children(node, JsonKind::array, level + 1);
    if (rest_.starts_with('"')) return take_string(node);
    if (const std::size_t size = number_size(rest_)) return take_scalar(node, JsonKind::number, size);
    if (rest_.starts_with("true")) return take_scalar(node, JsonKind::boolean, 4);
    if (rest_.starts_with("false")) return take_scalar(node, JsonKind::boolean, 5);
    return rest_.starts_with("null") ? take_scalar(node, JsonKind::null, 4) : expected("a value");
  }

  bool take_scalar(JsonNode& node, JsonKind kind, std::size_t size) {
    node.kind_ = kind;
    set_text(node, rest_.substr(0, size));
    rest_.remove_prefix(size);
    return true;
  }

  bool take_string(JsonNode& node) {
    const char* const quote = rest_.data();
    std::string_view content;
    if (!take_content(content)) return false;
    node.kind_ = JsonKind::string;
    if (content.data() == quote + 1 || as_written_) {
      set_text(node, read_since(quote));
    } else {
      std::string canonical;
      append_string(canonical, content);
      set_text(node, tree_.escaped_.front() = std::move(canonical));
    }
    return true;
  }

  // Takes a string. Its content is a part of the input, or else the first of the tree's escaped strings.
  bool take_content(std::string_view& content) {
    rest_.remove_prefix(1);
    for (std::string* unescaped = nullptr;;) {
      content = rest_.substr(0, plain_size(rest_));
      rest_.remove_prefix(content.size());
      if (unescaped != nullptr) content = unescaped->append(content);
      if (rest_.starts_with('"')) return rest_.remove_prefix(1), true;
      if (!rest_.starts_with('\\')) return expected("UTF-8, with control characters escaped");
      if (unescaped == nullptr) unescaped = &tree_.escaped_.emplace_front(content);
      if (!take_escape(rest_, *unescaped)) return expected("an escape for a whole character");
    }
  }

  bool take_name(JsonNode& member) {
    if (!skip_space() || rest_.front() != '"') return expected("a name in double quotes");
    const char* const quote = rest_.data();
    std::string_view name;
    if (!take_content(name)) return false;
    member.has_escaped_name_ = name.data() != quote + 1;
    member.name_ = name.data();
    member.name_size_ = static_cast<std::uint32_t>(name.size());
    return take(':') || expected("':'");
  }

  bool take_children(JsonNode& node, JsonKind kind, std::size_t level) {
    if (level > limits_.levels_max)
      return fail(Errc::too_large, "JSON with more than " + std::to_string(limits_.levels_max) + " levels");
    node.kind_ = kind;
    const char* const begin = rest_.data() - 1;
    const char end = node.is_object() ? '}' : ']';
    const std::size_t first = open_.size();
    if (!take(end)) {
      do {
        JsonNode child;
        skip_space();
        child.offset_ = static_cast<std::uint32_t>(rest_.data() - json_.data());
        if ((node.is_object() && !take_name(child)) || !take_value(child, level)) return false;
        open_.push_back(child);
      } while (take(','));
      if (!take(end)) return expected(std::string("',' or '") + end + '\'');
    }
    set_text(node, read_since(begin));
    close(node, std::span(open_).subspan(first));
    open_.resize(first);
    return true;
  }

  // Moves the children of an array or object into the tree.
  void close(JsonNode& node, std::span<JsonNode> children) {
    const bool is_sorted = node.is_object() && !as_written_;
    if (is_sorted) sort_members(children);
    node.first_ = static_cast<std::uint32_t>(tree_.nodes_.size());
    for (std::size_t i = 0; i < children.size(); ++i) {
      if (is_sorted && i + 1 < children.size() && children[i].name() == children[i + 1].name()) continue;
      tree_.nodes_.push_back(children[i]);
      node.levels_ = std::max(node.levels_, children[i].levels_);
      ++node.count_;
    }
    ++node.levels_;
  }

  // Keeps the order of equal names. For a record, inserting is faster than a sort that allocates.
  static void sort_members(std::span<JsonNode> members) {
    constexpr std::size_t record_members_max = 24;
    const auto by_name = [](const JsonNode& a, const JsonNode& b) {
      const bool differ_at_once = a.name_size_ > 0 && b.name_size_ > 0 && *a.name_ != *b.name_;
      return differ_at_once ? std::char_traits<char>::lt(*a.name_, *b.name_) : a.name() < b.name();
    };
    if (members.size() > record_members_max) return std::stable_sort(members.begin(), members.end(), by_name);
    for (std::size_t i = 1; i < members.size(); ++i) {
      if (!by_name(members[i], members[i - 1])) continue;
      const JsonNode member = members[i];
      std::size_t at = i;
      for (; at > 0 && by_name(member, members[at - 1]); --at) members[at] = members[at - 1];
      members[at] = member;
    }
  }

  void write(JsonNode& node) {
    const char* const begin = out_;
    if (node.is_array() || node.is_object()) {
      const std::span<JsonNode> children = std::span(tree_.nodes_).subspan(node.first_, node.count_);
      node.children_ = children.data();
      *out_++ = node.is_object() ? '{' : '[';
      for (JsonNode& child : children) {
        if (&child != children.data()) *out_++ = ',';
        if (node.is_object()) write_name(child);
        write(child);
      }
      *out_++ = node.is_object() ? '}' : ']';
    } else {
      write(node.text());
    }
    set_text(node, {begin, static_cast<std::size_t>(out_ - begin)});
  }

  void write_name(JsonNode& member) {
    const std::string_view name = member.name();
    if (!member.has_escaped_name_) {
      *out_++ = '"';
      member.name_ = out_;
      write(name);
      *out_++ = '"';
    } else {
      std::string quoted;
      append_string(quoted, name);
      write(quoted);
    }
    *out_++ = ':';
  }

  void write(std::string_view text) { out_ = copy_bytes(out_, text); }
  static void set_text(JsonNode& node, std::string_view text) {
    node.text_ = text.data();
    node.text_size_ = static_cast<std::uint32_t>(text.size());
  }

  std::string_view json_;
  std::string_view rest_;
  JsonLimits limits_;
  bool as_written_;
  JsonTree tree_;
  std::vector<JsonNode> open_;  // The children of the arrays and objects that haven't ended yet.
  std::size_t values_ = 0;
  char* out_ = nullptr;
  std::optional<Error> error_;
};

Result<JsonTree> JsonTree::parse(std::string_view json, JsonLimits limits) {
  return JsonParser(json, limits).parse();
}

Result<JsonTree> JsonTree::parse_as_written(std::string_view json, JsonLimits limits) {
  return JsonParser(json, limits, true).parse();
}

const JsonNode* JsonNode::member(std::string_view name) const {
  if (!is_object()) return nullptr;
  const auto all = children();
  const auto found = std::partition_point(all.begin(), all.end(),
                                          [name](const JsonNode& each) { return each.name() < name; });
  return found != all.end() && found->name() == name ? &*found : nullptr;
}

std::string JsonNode::string() const { return kind_ == JsonKind::string ? unquoted(text()) : std::string(); }

std::optional<std::int64_t> JsonNode::integer() const {
  std::int64_t number = 0;
  const auto read = std::from_chars(text_, text_ + text_size_, number);
  if (read.ec != std::errc() || read.ptr != text_ + text_size_ || text() == "-0") return std::nullopt;
  return number;
}

namespace {

bool is_array_of_numbers(std::string_view json) {
  for (char before = '['; json.starts_with(before); before = ',') {
    const std::size_t size = number_size(json.substr(1));
    if (size == 0) return false;
    json.remove_prefix(1 + size);
    if (json == "]") return true;
  }
  return false;
}

}  // namespace

bool is_canonical(std::string_view json) {
  if (json.empty()) return false;
  const bool is_plain_string =
      json.front() == '"' && json.back() == '"' && plain_size(json.substr(1)) + 2 == json.size();
  if (is_plain_string || number_size(json) == json.size() || json == "true" || json == "false" ||
      json == "null" || is_array_of_numbers(json))
    return true;
  const auto tree = JsonTree::parse(json);
  return tree && tree->root().text() == json;
}

bool are_equivalent(const JsonNode& a, const JsonNode& b) {
  if (a.kind() != b.kind()) return false;
  if (a.kind() == JsonKind::number) return are_equal_numbers(a.text(), b.text());
  if (a.levels() == 0) return a.text() == b.text();
  return std::equal(
      a.children().begin(), a.children().end(), b.children().begin(), b.children().end(),
      [](const JsonNode& x, const JsonNode& y) { return x.name() == y.name() && are_equivalent(x, y); });
}

}  // namespace syncline::document
