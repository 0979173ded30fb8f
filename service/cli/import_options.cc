#include "service/cli/import_options.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>

#include "service/import/messages.h"

namespace syncline::service {
namespace {

ImportFormat import_format_of(const CommandLine& line) {
  const std::string word = line.option("format");
  if (word.empty()) return ImportFormat::unknown;
  if (word == "csv" || word == "tsv") return ImportFormat::csv;
  if (word == "json") return ImportFormat::json;
  if (word == "jsonl") return ImportFormat::json_lines;
  if (word == "export") return ImportFormat::exported;
  throw line.wrong("format", "takes csv, tsv, json, jsonl or export, not " + cited(word));
}

std::optional<char> separator_option(const CommandLine& line) {
  const std::string word = line.option("separator", line.option("format") == "tsv" ? "tab" : "");
  if (word.empty()) return std::nullopt;
  if (word == "tab" || word == "\\t") return '\t';
  if (word.size() == 1 && word.find_first_of("\"\r\n") != 0 &&
      absl::ascii_isascii(static_cast<unsigned char>(word[0])))
    return word[0];
  throw line.wrong("separator", "takes tab, or one character like ';', not " + cited(word));
}

std::optional<char> decimal_option(const CommandLine& line) {
  const std::string word = line.option("decimal");
  if (word.empty()) return std::nullopt;
  if (word == "point" || word == ".") return '.';
  if (word == "comma" || word == ",") return ',';
  throw line.wrong("decimal", "takes point or comma, not " + cited(word));
}

}  // namespace

std::optional<std::size_t> counting_option(const CommandLine& line, std::string_view name) {
  if (!line.has(name)) return std::nullopt;
  if (std::size_t count = 0; absl::SimpleAtoi(line.option(name), &count) && count > 0) return count;
  throw line.wrong(name, "takes a number from 1 on, not " + cited(line.option(name)));
}

ImportOptions import_options_of(const CommandLine& line) {
  if (line.has("key-member") && line.has("generate-keys"))
    throw invalid("give either --key-member or --generate-keys");
  if (line.has("guard-text") && line.has("keep-apostrophes"))
    throw invalid("give either --guard-text or --keep-apostrophes");
  if (line.has("show") && !line.has("dry-run")) throw line.wrong("show", "needs --dry-run");
  const auto text = [&](std::string_view name) {
    return line.has(name) ? std::optional(line.option(name)) : std::nullopt;
  };
  return {.file_name = line.argument(1),
          .format = import_format_of(line),
          .encoding = line.option("encoding"),
          .records = text("records"),
          .key_member = text("key-member"),
          .key_prefix = line.option("key-prefix"),
          .generates_keys = line.has("generate-keys"),
          .csv = {.separator = separator_option(line),
                  .decimal_mark = decimal_option(line),
                  .header_line = counting_option(line, "header-line"),
                  .last_line = counting_option(line, "last-line"),
                  .columns = line.list("columns"),
                  .text_columns = line.list("text-columns"),
                  .nulls = line.list("null"),
                  .has_quotes = !line.has("no-quotes"),
                  .pads_rows = line.has("pad-rows"),
                  .has_guards = line.has("guard-text"),
                  .keeps_apostrophes = line.has("keep-apostrophes")}};
}

}  // namespace syncline::service
