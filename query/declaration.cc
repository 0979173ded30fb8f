#include "query/declaration.h"

#include <algorithm>
#include <initializer_list>
#include <set>
#include <span>
#include <utility>

#include "crdt/document/json_tree.h"
#include "crdt/document/pointer.h"
#include "crdt/reading.h"
#include "query/schema.h"
#include "sync/names/names.h"

namespace syncline {

// Remembers the first error, and goes on with empty values after it.
class DeclarationParser {
 public:
  explicit DeclarationParser(std::string_view json) : json_(json) {}

  Result<Declaration> parse() && {
    const auto tree = document::JsonTree::parse_as_written(json_, {.levels_max = 32, .values_max = 200'000});
    if (!tree) return tl::unexpected(tree.error());
    const Node& root = tree->root();
    check_object(root, "a declaration", {"keyspaces", "tables", "queries", "$schema"});
    if (const Node* const keyspaces = required(root, "keyspaces")) take_keyspaces(*keyspaces);
    if (const Node* const tables = required(root, "tables")) take_tables(*tables);
    if (const Node* const queries = member(root, "queries")) take_queries(*queries);
    if (error_) return tl::unexpected(std::move(*error_));
    return std::move(declaration_);
  }

 private:
  using Node = document::JsonNode;
  using Kind = document::JsonKind;
  using Nodes = std::span<const Node>;
  static constexpr std::size_t keyspace_bytes_max = 1'024;
  static constexpr std::size_t steps_max = 64;

  // ---- the parts ----

  void take_keyspaces(const Node& node) {
    std::vector<std::string>& names = declaration_.keyspaces_;
    std::vector<std::string>& prefixes = declaration_.keyspace_prefixes_;
    if (one_or_more(node).empty()) fail(place_of(node), "name at least one keyspace");
    for (const Node& each : one_or_more(node)) {
      const std::string name = text(each, "a keyspace");
      if (name.empty() || name.size() > keyspace_bytes_max) {
        fail(place_of(each), "the name of a keyspace must have 1 to 1024 bytes");
      } else if (name.find('*') < name.size() - 1) {
        fail(place_of(each), "a * may only stand at the end, as in \"shop/*\"");
      } else if (name.ends_with('*')) {
        prefixes.push_back(name.substr(0, name.size() - 1));
      } else {
        names.push_back(name);
      }
    }
    for (std::vector<std::string>* const list : {&names, &prefixes}) {
      std::sort(list->begin(), list->end());
      list->erase(std::unique(list->begin(), list->end()), list->end());
    }
  }

  void take_tables(const Node& node) {
    if (!check_object(node, "\"tables\"")) return;
    if (node.children().empty()) fail(place_of(node), "declare at least one table");
    std::set<std::string> taken;
    for (const Node& each : at_most(node.children(), Declaration::tables_max, "tables")) {
      const DeclaredTable& table = declaration_.tables_.emplace_back(table_of(each));
      for (const std::string& name : querying::names_of(table)) {
        if (querying::is_reserved_table(querying::folded(name)))
          fail(each.offset(), "the name " + shown(name) + " is reserved: choose another one");
        if (!taken.insert(querying::folded(name)).second)
          fail(each.offset(), "two tables need the name " + shown(name) + ": rename one");
      }
    }
    std::sort(declaration_.tables_.begin(), declaration_.tables_.end(),
              [](const DeclaredTable& a, const DeclaredTable& b) { return a.name < b.name; });
  }

  DeclaredTable table_of(const Node& node) {
    DeclaredTable table;
    table.name = node.name();
    check_name(node.name(), node.offset());
    check_object(node, "a table", {"prefix", "type", "all_keys", "columns", "indexes", "search", "elements"});
    if (const Node* const prefix = member(node, "prefix")) table.prefix = text(*prefix, "\"prefix\"");
    if (const Node* const all = member(node, "all_keys")) {
      if (all->kind() != Kind::boolean) fail(place_of(*all), "\"all_keys\" must be true or false");
      table.all_keys = all->text() == "true";
    }
    table.type = type_in(node);
    if (const Node* const columns = required(node, "columns")) take_columns(*columns, table);
    if (const Node* const indexes = member(node, "indexes"))
      for (const Node& index : at_most(list(*indexes, "\"indexes\""), Declaration::indexes_max, "indexes"))
        table.indexes.push_back(index_of(index, table));
    if (const Node* const search = member(node, "search")) take_search(*search, table);
    if (const Node* const elements = member(node, "elements")) take_elements(*elements, table);
    return table;
  }

  void take_columns(const Node& node, DeclaredTable& table) {
    std::set<std::string> taken;
    for (const Node& each : at_most(list(node, "\"columns\""), Declaration::columns_max, "columns")) {
      const DeclaredColumn& column = table.columns.emplace_back(column_of(each));
      const std::string name = querying::folded(column.name);
      if (name == "keyspace" || name == "key" || name == "rowid" || name == "oid" || name == "_rowid_") {
        fail(place_of(each), "every table has a column " + shown(name) +
                                 R"( already: use another name, as in {"name": "other", "path": "/)" + name +
                                 "\"}");
      }
      if (!taken.insert(name).second) fail(place_of(each), "two columns have the name " + shown(column.name));
    }
  }

  DeclaredColumn column_of(const Node& node) {
    DeclaredColumn column;
    const bool is_short = node.kind() != Kind::object;
    if (!is_short) check_object(node, "a column", {"name", "path", "type", "as", "collate"});
    if (const Node* const name = is_short ? &node : required(node, "name")) {
      column.name = text(*name, "the name of a column");
      check_name(column.name, place_of(*name));
    }
    const Node* const path = member(node, "path");
    if (path == nullptr && column.name.starts_with('/'))
      fail(place_of(node), R"(a pointer needs a name, as in {"name": "city", "path": "/address/city"})");
    column.path = path != nullptr ? path_of(*path) : std::vector<std::string>{column.name};
    column.type = type_in(node);
    if (const Node* const as = member(node, "as")) {
      const std::string word = text(*as, "\"as\"");
      if (word == "json" || word == "type") {
        column.as = word == "json" ? DeclaredColumn::As::json : DeclaredColumn::As::type;
      } else if (word != "value") {
        fail(place_of(*as), R"("as" must be "value", "json" or "type")");
      }
    }
    if (const Node* const collate = member(node, "collate")) {
      const std::string word = querying::folded(text(*collate, "\"collate\""));
      if (word == "unicode") {
        column.collation = DeclaredColumn::Collation::unicode;
      } else if (word != "binary") {
        fail(place_of(*collate), R"("collate" must be "unicode" or "binary")");
      }
    }
    return column;
  }

  std::vector<std::string> path_of(const Node& node) {
    std::vector<std::string> steps;
    if (node.kind() == Kind::array) {
      for (const Node& step : node.children()) {
        const bool is_position =
            step.kind() == Kind::number && step.text().find_first_not_of("0123456789") == std::string::npos;
        steps.push_back(is_position ? std::string(step.text()) : text(step, "a step of a path"));
      }
    } else if (auto parsed = document::parse_pointer(text(node, "\"path\""))) {
      steps = std::move(*parsed);
    } else {
      fail(place_of(node), R"("path" must be a JSON Pointer such as "/address/city", or an array of names)");
    }
    if (steps.size() > steps_max) fail(place_of(node), "a path may have at most 64 steps");
    return steps;
  }

  std::optional<Type> type_in(const Node& object) {
    const Node* const node = member(object, "type");
    if (node == nullptr) return std::nullopt;
    const std::optional<Type> type = type_of_name(text(*node, "\"type\""));
    if (!type) {
      fail(place_of(*node), shown(node->string()) +
                                R"( isn't a data type such as "document" or "pn_counter". )"
                                "Columns need no type, because each takes any value");
    }
    return type;
  }

  std::vector<std::string> index_of(const Node& node, const DeclaredTable& table) {
    if (one_or_more(node).empty()) fail(place_of(node), "an index needs at least one column");
    std::vector<std::string> names;
    for (const Node& each : at_most(one_or_more(node), Declaration::columns_max, "columns")) {
      const std::string name = querying::folded(text(each, "a column of an index"));
      add_once(names, name == "key" || name == "keyspace" ? name : declared_name(each, table), each);
    }
    return names;
  }

  void take_search(const Node& node, DeclaredTable& table) {
    for (const Node& each : at_most(one_or_more(node), Declaration::columns_max, "columns")) {
      const std::string name = querying::folded(text(each, "a column to search"));
      if (name == "rank" || name == querying::folded(table.name).append(querying::search_suffix))
        fail(place_of(each), "a search has its own column " + shown(name) + ": give yours another name");
      add_once(table.search, declared_name(each, table), each);
    }
  }

  void take_elements(const Node& node, DeclaredTable& table) {
    for (const Node& each : at_most(one_or_more(node), Declaration::elements_max, "columns with elements")) {
      text(each, "a column with elements");
      add_once(table.elements, declared_name(each, table), each);
    }
  }

  void take_queries(const Node& node) {
    if (!check_object(node, "\"queries\"")) return;
    for (const Node& each : node.children()) {
      check_name(each.name(), each.offset());
      declaration_.queries_[std::string(each.name())] = text(each, "a named query");
    }
  }

  // ---- checks ----

  std::string declared_name(const Node& node, const DeclaredTable& table) {
    const std::string name = querying::folded(node.string());
    for (const DeclaredColumn& column : table.columns)
      if (column.name.size() == name.size() && querying::folded(column.name) == name) return column.name;
    fail(place_of(node), shown(node.string()) + " isn't among the \"columns\" of " + shown(table.name));
    return {};
  }

  void add_once(std::vector<std::string>& names, std::string name, const Node& node) {
    if (std::find(names.begin(), names.end(), name) != names.end())
      fail(place_of(node), "the column " + shown(name) + " is listed twice");
    names.push_back(std::move(name));
  }

  void check_name(std::string_view name, std::size_t offset) {
    const auto is_control = [](char byte) {
      return static_cast<unsigned char>(byte) < ' ' || byte == '\x7f';
    };
    if (name.empty() || name.size() > Declaration::name_bytes_max ||
        std::any_of(name.begin(), name.end(), is_control))
      fail(offset, "a name must have 1 to 128 bytes, and no control character");
  }

  // Without `known`, members may have any names.
  bool check_object(const Node& node, const std::string& what,
                    std::initializer_list<std::string_view> known = {}) {
    if (node.kind() != Kind::object) {
      fail(place_of(node), what + " must be an object");
      return false;
    }
    std::set<std::string_view> seen;
    for (const Node& child : node.children()) {
      if (!seen.insert(child.name()).second) fail(child.offset(), shown(child.name()) + " is there twice");
      if (error_ || known.size() == 0 || std::find(known.begin(), known.end(), child.name()) != known.end())
        continue;
      std::string message = what + " has no member " + shown(child.name()) + ": use one of";
      for (const std::string_view name : known)
        if (!name.starts_with('$')) message.append(message.ends_with('"') ? ", " : " ").append(shown(name));
      fail(child.offset(), message);
    }
    return true;
  }

  static const Node* member(const Node& object, std::string_view name) {
    for (const Node& child : object.children())
      if (object.kind() == Kind::object && child.name() == name) return &child;
    return nullptr;
  }

  const Node* required(const Node& object, std::string_view name) {
    const Node* const found = member(object, name);
    if (found == nullptr) fail(place_of(object), "this object needs a member " + shown(name));
    return found;
  }

  std::string text(const Node& node, const std::string& what) {
    if (node.kind() != Kind::string) fail(place_of(node), what + " must be a string");
    return node.string();
  }

  Nodes list(const Node& node, const std::string& what) {
    if (node.kind() != Kind::array) fail(place_of(node), what + " must be an array");
    return node.children();
  }

  static Nodes one_or_more(const Node& node) {
    return node.kind() == Kind::array ? Nodes(node.children()) : Nodes(&node, 1);
  }

  Nodes at_most(Nodes nodes, std::size_t count, const std::string& what) {
    if (nodes.size() > count)
      fail(nodes[count].offset(), "there may be at most " + std::to_string(count) + " " + what);
    return error_ ? Nodes() : nodes;
  }

  static std::string shown(std::string_view name) {
    return querying::shown_text(name.size() <= 2 * Declaration::name_bytes_max ? name : "...");
  }

  std::size_t place_of(const Node& value) const {
    return static_cast<std::size_t>(value.text().data() - json_.data());
  }

  void fail(std::size_t offset, const std::string& why) {
    if (!error_) error_ = Error{Errc::invalid_argument, querying::place_in(json_, offset) + why};
  }

  std::string_view json_;
  Declaration declaration_;
  std::optional<Error> error_;
};

Result<Declaration> Declaration::from_json(std::string_view json) {
  if (json.size() > bytes_max) return failure(Errc::too_large, "a declaration may have at most 1 MiB");
  if (json.starts_with("\xff\xfe") || json.starts_with("\xfe\xff") || json.substr(0, 2).find('\0') < 2)
    return failure(Errc::invalid_argument, "line 1, column 1: the declaration is UTF-16: save it as UTF-8");
  if (json.starts_with("\xef\xbb\xbf")) json.remove_prefix(3);
  return DeclarationParser(json).parse();
}

Declaration Declaration::of_keys(std::string keyspace) {
  Declaration declaration;
  declaration.keyspaces_.push_back(std::move(keyspace));
  DeclaredTable& keys = declaration.tables_.emplace_back();
  keys.name = "keys";
  keys.all_keys = true;
  keys.columns.push_back({"type", {}, std::nullopt, DeclaredColumn::As::type});
  keys.columns.push_back({"value", {}, std::nullopt, DeclaredColumn::As::json});
  return declaration;
}

Declaration Declaration::only(std::string keyspace) const {
  Declaration narrow = *this;
  narrow.keyspaces_.clear();
  narrow.keyspaces_.push_back(std::move(keyspace));
  narrow.keyspace_prefixes_.clear();
  return narrow;
}

bool Declaration::covers(std::string_view keyspace) const {
  if (std::binary_search(keyspaces_.begin(), keyspaces_.end(), keyspace)) return true;
  if (keyspace.starts_with("syncline.") || has_votes(keyspace)) return false;
  return std::any_of(keyspace_prefixes_.begin(), keyspace_prefixes_.end(),
                     [keyspace](const std::string& prefix) { return keyspace.starts_with(prefix); });
}

}  // namespace syncline
