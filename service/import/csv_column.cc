#include "service/import/csv_column.h"

#include "crdt/document/json_scalars.h"
#include "service/import/letters.h"

namespace syncline::service {
namespace {

constexpr std::size_t exact_digits_max = 15;  // JavaScript and spreadsheets may round a longer whole number.

std::string_view take_digits(std::string_view& rest) {
  std::size_t size = 0;
  while (size < rest.size() && rest[size] >= '0' && rest[size] <= '9') ++size;
  const std::string_view digits = rest.substr(0, size);
  rest.remove_prefix(size);
  return digits;
}

// Takes one of the signs from the front, and returns it. Returns an empty text if none is there.
std::string_view take_sign(std::string_view& rest, std::initializer_list<std::string_view> signs) {
  for (const std::string_view sign : signs) {
    if (!rest.starts_with(sign)) continue;
    rest.remove_prefix(sign.size());
    return sign;
  }
  return {};
}

// Appends the groups of thousands that follow the first one and its `gap`.
bool take_groups(std::string_view& rest, std::string_view gap, std::string& whole) {
  if (whole.empty() || whole.size() > 3) return false;
  do {
    const std::string_view group = take_digits(rest);
    if (group.size() != 3) return false;
    whole += group;
  } while (!take_sign(rest, {gap}).empty());
  return true;
}

bool is_exponent(std::string_view rest, bool needs_sign) {
  if (take_sign(rest, {"e", "E"}).empty() || (take_sign(rest, {"+", "-"}).empty() && needs_sign))
    return false;
  const std::size_t digits = take_digits(rest).size();
  return digits >= 1 && digits <= 3 && rest.empty();
}

bool is_boolean_cell(std::string_view cell) { return is_any_of(ascii_lower(cell), {"true", "false"}); }

// Recognises how accountants write a negative number: (89.2) or 89.2-.
bool is_booked_negative(std::string_view cell) {
  const bool has_brackets = cell.starts_with('(') && cell.ends_with(')');
  if (!has_brackets && !cell.ends_with('-')) return false;
  cell.remove_prefix(has_brackets ? 1 : 0);
  cell.remove_suffix(1);
  cell = without_padding(cell);
  return number_in_cell(cell, '.') || number_in_cell(cell, ',');
}

}  // namespace

std::optional<CellNumber> number_in_cell(std::string_view cell, char decimal_mark) {
  const std::string_view sign = take_sign(cell, {"-", "+", "\u2212"});
  std::string whole(take_digits(cell));
  const std::string_view gap =
      take_sign(cell, {decimal_mark == '.' ? "," : ".", " ", "'", "\u00a0", "\u202f", "\u2019"});
  if (!gap.empty() && !take_groups(cell, gap, whole)) return std::nullopt;
  const bool has_fraction = cell.starts_with(decimal_mark);
  if (has_fraction) cell.remove_prefix(1);
  const std::string_view fraction = take_digits(cell);
  const bool is_number =
      has_fraction ? !fraction.empty()
                   : !whole.empty() && whole.size() <= exact_digits_max && sign != "+" && gap != " ";
  if (!is_number || (whole.size() > 1 && whole.front() == '0')) return std::nullopt;
  if (!cell.empty() && (!gap.empty() || !is_exponent(cell, !has_fraction))) return std::nullopt;
  CellNumber number{sign.empty() || sign == "+" ? "" : "-", fraction, !gap.empty()};
  number.json.append(whole.empty() ? "0" : whole)
      .append(has_fraction ? "." : "")
      .append(fraction)
      .append(cell);
  return number;
}

void CsvColumn::see(std::string_view cell, std::size_t line) {
  ++cells_;
  has_only_booleans_ = has_only_booleans_ && is_boolean_cell(cell);
  const auto keep_first = [&](Example& example) {
    if (example.line == 0) example = {std::string(cell), line};
  };
  if (is_booked_negative(cell)) {
    ++booked_negatives_;
    keep_first(booked_negative_);
  }
  for (const char mark : {'.', ','}) {
    Reading& seen = mark == '.' ? with_point_ : with_comma_;
    const std::optional<CellNumber> number = number_in_cell(cell, mark);
    if (!number) {
      keep_first(seen.misfit);
      continue;
    }
    ++seen.numbers;
    if (number->has_groups) keep_first(seen.grouped);
    const std::size_t digits = number->fraction.size();
    if (digits == 0) continue;
    keep_first(seen.fraction);
    if (digits > 1 && number->fraction.ends_with('0')) keep_first(seen.final_zero);
    seen.fraction_digits_min = std::min(seen.fraction_digits_min, digits);
    seen.fraction_digits_max = std::max(seen.fraction_digits_max, digits);
  }
}

std::optional<char> CsvColumn::shown_mark() const {
  const char mark = fits('.') ? '.' : ',';
  return fits('.') != fits(',') && reading(mark).fraction.line != 0 ? std::optional(mark) : std::nullopt;
}

char CsvColumn::choose_mark(const Marks& marks) const {
  if (marks.given) return *marks.given;
  if (!fits('.') || !fits(',')) return with_comma_.numbers > with_point_.numbers ? ',' : '.';
  const bool has_commas = with_comma_.fraction.line != 0;
  const Example& doubt = has_commas ? with_comma_.fraction : with_point_.fraction;
  if (doubt.line == 0) return '.';
  // Where commas separate the cells, a point is a decimal point, unless another column speaks against it.
  const bool expects_point = marks.separator == ',' && !has_commas;
  if (expects_point && marks.shown != ',') return '.';
  if (!expects_point && marks.shown) return *marks.shown;
  throw wrong_line(doubt.line,
                   fmt::format("{} in the column {} is {} with --decimal point, and {} with --decimal comma: "
                               "pass one of them, or name the column in --text-columns",
                               cited(doubt.cell), cited(name_), number_in_cell(doubt.cell, '.')->json,
                               number_in_cell(doubt.cell, ',')->json));
}

void CsvColumn::settle(const Marks& marks, ImportNotes& notes) {
  if (is_empty()) return;
  if (has_only_booleans_) {
    type_ = Type::boolean;
    return;
  }
  mark_ = choose_mark(marks);
  const Reading& chosen = reading(mark_);
  const auto note = [&](const Example& example, std::string_view what) {
    notes.add(fmt::format("line {}: {} in the column {} {}", example.line, cited(example.cell), cited(name_),
                          what));
  };
  if (!fits(mark_)) {
    const bool is_code = has_only(chosen.misfit.cell, ascii_digits);
    const std::size_t numbers = std::max(with_point_.numbers, with_comma_.numbers);
    if (booked_negatives_ > 0 && 2 * (numbers + booked_negatives_) >= cells_)
      return note(booked_negative_,
                  "isn't read as a number, so the whole column stays text; if it is negative, write a minus "
                  "in front");
    if (!is_code && 2 * numbers >= cells_)
      note(chosen.misfit, "isn't read as a number, so the whole column stays text; see --null and --decimal");
    return;
  }
  // Such as the address 192.168.100.200.
  if (mark_ == ',' && chosen.fraction.line == 0 && !marks.given && marks.shown != ',')
    return note(chosen.grouped, "stays text; if its points group thousands, pass --decimal comma");
  type_ = Type::number;
  if (marks.given) return;
  // Prices have equally many digits behind the point, but the versions 3.1 and 3.10 don't.
  if (mark_ == '.' && chosen.final_zero.line != 0 && chosen.fraction_digits_min != chosen.fraction_digits_max)
    note(chosen.final_zero,
         "is read as a number; if its last zero matters, as in a version, pass --text-columns");
  const bool is_mark_guessed = marks.separator == ',' ? mark_ == ',' : fits('.') && fits(',');
  const Example& changed = is_mark_guessed && chosen.grouped.line == 0 ? chosen.fraction : chosen.grouped;
  if (changed.line != 0)
    note(changed, fmt::format("is read as {}; if that is wrong, pass --decimal or --text-columns",
                              json_of(changed.cell)));
}

std::string CsvColumn::json_of(std::string_view cell) const {
  const std::string_view bare = without_padding(cell);
  if (type_ == Type::boolean && is_boolean_cell(bare)) return ascii_lower(bare);
  if (type_ == Type::number) {
    if (auto number = number_in_cell(bare, mark_)) return std::move(number->json);
  }
  std::string json;
  document::append_string(json, cell);
  return json;
}

}  // namespace syncline::service
