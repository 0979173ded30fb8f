// How arguments and answers cross between JavaScript and the module. src/core/ has the other side.
//
// Numbers and pointers are arguments of the exported function. JavaScript writes all other arguments to one
// buffer before the call, and reads the answer from another one afterwards. Both are series of items, each a
// Tag and its content. A call that fails returns -1, and its answer is the error's code and detail.
//
// The module has one thread. It calls JavaScript only through the functions that are marked SYNCLINE_HOST.
#pragma once

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "crdt/error.h"
#include "crdt/value.h"
#include "store/replica.h"

// Marks a function that JavaScript calls, and one that it provides.
#ifdef __wasm__
#define SYNCLINE_CALL(name) extern "C" __attribute__((export_name(#name)))
#define SYNCLINE_HOST(name) extern "C" __attribute__((import_module("host"), import_name(#name)))
#else  // For tools that read the sources.
#define SYNCLINE_CALL(name) extern "C"
#define SYNCLINE_HOST(name) extern "C"
#endif

namespace syncline::web {

// Begins an item. Numbers have 8 bytes. Texts, bytes and JSON have a size of 4 bytes, and then their content.
enum class Tag : std::uint8_t { none, null, no, yes, number, integer, text, bytes, json, array, object, end };

// Reads the arguments of the running call, in their order. What it returns is valid until the next call.
class Input {
 public:
  Input();

  // Returns a string as UTF-8, or the content of a Uint8Array.
  std::string_view bytes() {
    ++next_;
    return content();
  }
  Value value();

 private:
  template <class T>
  T fixed() {
    T read;
    std::memcpy(&read, next_, sizeof read);
    next_ += sizeof read;
    return read;
  }
  std::string_view content() {
    const auto size = fixed<std::uint32_t>();
    next_ += size;
    return {next_ - size, size};
  }

  const char* next_;
};

// Writes items for JavaScript.
class Output {
 public:
  Output& none() { return tag(Tag::none); }
  Output& flag(bool is_set) { return tag(is_set ? Tag::yes : Tag::no); }
  Output& number(double value);
  // Arrives as a number if that is exact, and else as a bigint.
  Output& integer(std::int64_t value);
  Output& text(std::string_view utf8) { return sized(Tag::text, utf8); }
  Output& bytes(std::string_view content) { return sized(Tag::bytes, content); }
  // Arrives parsed.
  Output& json(std::string_view content) { return sized(Tag::json, content); }
  Output& value(const Value& value);
  Output& begin_array() { return tag(Tag::array); }
  // Each member is a text() with its name, and then one item.
  Output& begin_object() { return tag(Tag::object); }
  // Ends an array or an object.
  Output& end() { return tag(Tag::end); }

  std::string_view written() const { return written_; }
  // Also frees the memory of a large answer.
  void clear();

 private:
  Output& tag(Tag tag) {
    written_.push_back(static_cast<char>(tag));
    return *this;
  }
  Output& sized(Tag kind, std::string_view content);

  std::string written_;
};

// Empties the answer of the running call, and returns it.
Output& answer();
// Answers with the error, and returns -1.
int fail(const Error& error);
// Returns 0, or else fails with the result's error.
template <class T>
int status(const Result<T>& result) {
  return result ? 0 : fail(result.error());
}

// Returns the options that every replica of the module needs: it starts no thread, and logs to the host.
ReplicaOptions host_options();

}  // namespace syncline::web
