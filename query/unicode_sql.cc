#include "query/unicode_sql.h"

#include <new>
#include <string>
#include <string_view>

#include "query/connection.h"
#include "query/unicode/collation.h"
#include "query/unicode/folding.h"
#include "query/unicode/words.h"

namespace syncline::querying {
namespace {

std::string_view text_of_sqlite(const void* bytes, int size) {
  if (bytes == nullptr) return {};
  return {static_cast<const char*>(bytes), static_cast<std::size_t>(size)};
}

template <std::string (*convert)(std::string_view), bool keeps_null>
void call_with_text(sqlite3_context* call, int /*count*/, sqlite3_value** arguments) try {
  if (keeps_null && sqlite3_value_type(arguments[0]) == SQLITE_NULL) return;
  const unsigned char* const text = sqlite3_value_text(arguments[0]);
  const std::string result = convert(text_of_sqlite(text, sqlite3_value_bytes(arguments[0])));
  // NOLINTNEXTLINE(performance-no-int-to-ptr): SQLite's macro.
  sqlite3_result_text64(call, result.data(), result.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
} catch (const std::bad_alloc&) {
  sqlite3_result_error_nomem(call);
}

// The tokenizer has an argument if a searched column is declared as JSON.
int create_tokenizer(void* /*context*/, const char** /*arguments*/, int count, Fts5Tokenizer** made) {
  static TextSource columns = TextSource::columns, json_columns = TextSource::json_columns;
  *made = reinterpret_cast<Fts5Tokenizer*>(count > 0 ? &json_columns : &columns);
  return SQLITE_OK;
}

int run_tokenizer(Fts5Tokenizer* tokenizer, void* context, int flags, const char* text, int size,
                  int (*take)(void*, int, const char*, int, int, int)) try {
  const TextSource source = (flags & FTS5_TOKENIZE_QUERY) != 0
                                ? TextSource::query
                                : *reinterpret_cast<const TextSource*>(tokenizer);
  int code = SQLITE_OK;
  split_into_tokens(text_of_sqlite(text, size), source,
                    [&](std::string_view token, std::size_t begin, std::size_t end) {
                      code = take(context, 0, token.data(), static_cast<int>(token.size()),
                                  static_cast<int>(begin), static_cast<int>(end));
                      return code == SQLITE_OK;
                    });
  return code == SQLITE_DONE ? SQLITE_OK : code;
} catch (const std::bad_alloc&) {
  return SQLITE_NOMEM;
}

// An SQLite without FTS5 still serves declarations that have no search.
int add_tokenizer_to(sqlite3* connection) {
  sqlite3_stmt* prepared = nullptr;
  const int code = sqlite3_prepare_v2(connection, "SELECT fts5(?)", -1, &prepared, nullptr);
  if (code != SQLITE_OK) return code == SQLITE_ERROR ? SQLITE_OK : code;
  const SqlStatement statement(prepared);
  fts5_api* api = nullptr;
  sqlite3_bind_pointer(prepared, 1, static_cast<void*>(&api), "fts5_api_ptr", nullptr);
  sqlite3_step(prepared);
  if (api == nullptr) return SQLITE_ERROR;
  fts5_tokenizer tokenizer{create_tokenizer, [](Fts5Tokenizer*) {}, run_tokenizer};
  return api->xCreateTokenizer(api, "syncline", nullptr, &tokenizer, nullptr);
}

}  // namespace

int add_unicode_to(sqlite3* connection) {
  const auto add_function = [connection](const char* name, auto* function) {
    return sqlite3_create_function(connection, name, 1, SQLITE_UTF8 | SQLITE_DETERMINISTIC, nullptr, function,
                                   nullptr, nullptr);
  };
  const auto compare = [](void*, int size_a, const void* a, int size_b, const void* b) {
    return compare_names(text_of_sqlite(a, size_a), text_of_sqlite(b, size_b));
  };
  int code = sqlite3_create_collation(connection, "unicode", SQLITE_UTF8, nullptr, compare);
  if (code == SQLITE_OK) code = add_function("all_words", &call_with_text<search_for_all_words, false>);
  if (code == SQLITE_OK) code = add_function("fold", &call_with_text<folded_text, true>);
  return code == SQLITE_OK ? add_tokenizer_to(connection) : code;
}

}  // namespace syncline::querying
