// What a person can say about a file to import. The readers find out whatever is left open.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace syncline::service {

enum class ImportFormat { unknown, csv, json, json_lines, exported };

struct CsvOptions {
  std::optional<char> separator{};
  std::optional<char> decimal_mark{};
  std::optional<std::size_t> header_line{};
  std::optional<std::size_t> last_line{};
  std::vector<std::string> columns{};  // Their names. Without `header_line`, the file has no header then.
  std::vector<std::string> text_columns{};  // "*" means all.
  std::vector<std::string> nulls{};         // Cells that mean null, such as "NA".
  bool has_quotes = true;
  bool pads_rows = false;
  // What an apostrophe means where it may be a guard (csv_guards.h). With neither, such a cell is an error.
  bool has_guards = false;
  bool keeps_apostrophes = false;
};

struct ImportOptions {
  std::string file_name{};  // Its ending is a hint at the format.
  ImportFormat format = ImportFormat::unknown;
  std::string encoding{};                   // A name that iconv knows.
  std::optional<std::string> records{};     // The JSON Pointer to the records in a wrapper.
  std::optional<std::string> key_member{};  // A name or a JSON Pointer, or several with commas between.
  std::string key_prefix{};
  bool generates_keys = false;
  CsvOptions csv{};
  bool is_read_twice = false;  // ImportReader::read_again() will follow.
};

}  // namespace syncline::service
