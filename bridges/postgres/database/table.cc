#include "bridges/postgres/database/table.h"

#include <fmt/core.h>

#include <algorithm>

#include "bridges/postgres/database/quoting.h"

namespace syncline::postgres {

std::string Column::text_sql(std::string_view row) const {
  if (is_array || (base_type != "date" && !base_type.starts_with("timestamp")))
    return fmt::format("{}.{}::text", row, sql);
  const bool has_zone = base_type == "timestamptz";
  return fmt::format(R"(regexp_replace(to_json({}.{}{}) #>> '{{}}', 'T([^ ]+)', E' \\1{}'))", row, sql,
                     has_zone ? " AT TIME ZONE 'UTC'" : "", has_zone ? "+00" : "");
}

std::string Reference::join_sql(std::string_view child, std::string_view parent_row) const {
  std::string sql;
  for (std::size_t i = 0; i < columns.size(); ++i) {
    append_item(sql,
                fmt::format("{}.{} = {}.{}", parent_row, quoted_name(parent_columns[i]), child,
                            quoted_name(columns[i])),
                " AND ");
  }
  return sql;
}

const Column* Table::column(std::string_view name) const {
  const auto found = std::ranges::lower_bound(columns, name, std::less<>(), &Column::name);
  return found != columns.end() && found->name == name ? &*found : nullptr;
}

const Column* Table::edited_column(std::string_view member) const {
  const Column* found = column(member);
  if (const auto present = renamed.find(member);
      present != renamed.end() && (found == nullptr || !found->is_shown))
    found = column(present->second);
  return found != nullptr && found->is_shown ? found : nullptr;
}

bool Table::is_serial(std::size_t part) const {
  return (is_integer(key_types[part]) || key_types[part] == KeyType::numeric) &&
         !column(key[part])->next_id_sql.empty();
}

std::optional<std::size_t> Table::serial_part() const {
  for (std::size_t part = 0; part < key.size(); ++part)
    if (is_serial(part)) return part;
  return std::nullopt;
}

}  // namespace syncline::postgres
