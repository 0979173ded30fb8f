// Gives a column of a table one type, from all of its cells. So one postcode with a zero keeps all as text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "service/import/messages.h"

namespace syncline::service {

struct CellNumber {
  std::string json;           // It has all digits of the cell.
  std::string_view fraction;  // The digits behind the decimal mark. They refer to the cell.
  bool has_groups = false;    // Of thousands.
};

// Reads a number with this decimal mark. Returns nothing for other text, and for digits that are rather a
// code: 01067, +4930123, 12E3, or a whole number with more than 15 digits.
std::optional<CellNumber> number_in_cell(std::string_view cell, char decimal_mark);

// First see() takes all cells that aren't null, then settle() chooses the type, and then json_of() works.
class CsvColumn {
 public:
  enum class Type { text, boolean, number };
  // What is known about the decimal mark of the whole file.
  struct Marks {
    std::optional<char> given;  // By an option.
    std::optional<char> shown;  // By all columns that leave no doubt.
    char separator = ',';
  };

  explicit CsvColumn(std::string name) : name_(std::move(name)) {}

  void see(std::string_view cell, std::size_t line);
  // Returns the decimal mark if the cells leave no doubt about it.
  std::optional<char> shown_mark() const;
  // Throws a Refusal if the numbers can be read in two ways. Without this call, the column has text.
  void settle(const Marks& marks, ImportNotes& notes);

  const std::string& name() const { return name_; }
  bool is_empty() const { return cells_ == 0; }
  Type type() const { return type_; }
  std::string json_of(std::string_view cell) const;

 private:
  struct Example {
    std::string cell;
    std::size_t line = 0;  // 0 while there is no example.
  };
  // What the cells are with one decimal mark.
  struct Reading {
    std::size_t numbers = 0;
    Example misfit, fraction, grouped, final_zero;  // The first of each kind.
    std::size_t fraction_digits_min = SIZE_MAX, fraction_digits_max = 0;
  };

  const Reading& reading(char mark) const { return mark == '.' ? with_point_ : with_comma_; }
  bool fits(char mark) const { return reading(mark).numbers == cells_; }
  char choose_mark(const Marks& marks) const;

  std::string name_;
  std::size_t cells_ = 0;
  bool has_only_booleans_ = true;
  Reading with_point_, with_comma_;
  std::size_t booked_negatives_ = 0;  // Cells like (89.2) and 89.2-.
  Example booked_negative_;
  Type type_ = Type::text;
  char mark_ = '.';
};

}  // namespace syncline::service
