// Writes the JSON of Python's plain values. It is only a short way: `_values.py` takes all that it declines,
// and explains what is wrong.
#pragma once

#include <array>
#include <charconv>
#include <cmath>
#include <string>
#include <string_view>

#include "bindings/python/native/interpreter.h"

namespace syncline::python {

class PlainJson {
 public:
  // Returns bytes, or None if it declines. With a `depth_max` of 0, it declines lists and dicts. Returns
  // False if those exceed the limits of `_values.py`.
  static PyObject* of(PyObject* value, int depth_max) {
    PlainJson json;
    try {
      if (json.add(value, depth_max))
        return PyBytes_FromStringAndSize(json.text_.data(), static_cast<Py_ssize_t>(json.text_.size()));
    } catch (const std::bad_alloc&) {
      return PyErr_NoMemory();
    }
    PyErr_Clear();
    return json.is_too_large() ? PyBool_FromLong(0) : new_none();
  }

 private:
  static constexpr std::size_t values_max = 4'000'000;
  static constexpr std::size_t bytes_max = std::size_t{128} << 20;

  // A small value may contain one part many times, so its JSON can outgrow the memory.
  bool is_too_large() const { return parts_ > values_max || (parts_ > 0 && text_.size() > bytes_max); }
  bool add_part(PyObject* value, int depth_left) {
    ++parts_;
    return !is_too_large() && add(value, depth_left);
  }

  // Runs no Python code, so containers can't change meanwhile.
  bool add(PyObject* value, int depth_left) {
    if (PyUnicode_CheckExact(value)) return add_string(value);
    if (PyLong_CheckExact(value)) {
      int overflow = 0;
      const long long integer = PyLong_AsLongLongAndOverflow(value, &overflow);
      add_number(integer);
      return overflow == 0;
    }
    if (PyFloat_CheckExact(value)) return add_real(PyFloat_AsDouble(value));
    if (value == Py_None || PyBool_Check(value)) {
      text_ += value == Py_None ? "null" : value == Py_True ? "true" : "false";
      return true;
    }
    if (depth_left == 0) return false;
    if (PyDict_CheckExact(value)) return add_dict(value, depth_left - 1);
    return PyList_CheckExact(value) && add_list(value, depth_left - 1);
  }

  template <class Number>
  std::string_view add_number(Number number) {
    std::array<char, 32> digits{};
    const char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr;
    const auto size = static_cast<std::size_t>(end - digits.data());
    text_.append(digits.data(), size);
    return std::string_view(text_).substr(text_.size() - size);
  }

  bool add_real(double real) {
    if (add_number(real).find_first_of(".e") == std::string_view::npos) text_ += ".0";
    return std::isfinite(real);
  }

  bool add_string(PyObject* string) {
    Py_ssize_t size = 0;
    const char* const data = PyUnicode_AsUTF8AndSize(string, &size);
    if (data == nullptr) return false;
    text_ += '"';
    for (const char c : std::string_view(data, static_cast<std::size_t>(size))) {
      const auto byte = static_cast<unsigned char>(c);
      if (byte < ' ') {
        text_.append(byte < 16 ? "\\u000" : "\\u001").push_back("0123456789abcdef"[byte % 16]);
        continue;
      }
      if (c == '"' || c == '\\') text_ += '\\';
      text_ += c;
    }
    text_ += '"';
    return true;
  }

  bool add_dict(PyObject* dict, int depth_left) {
    text_ += '{';
    PyObject* name = nullptr;
    PyObject* value = nullptr;
    for (Py_ssize_t at = 0; PyDict_Next(dict, &at, &name, &value) != 0;) {
      if (text_.back() != '{') text_ += ',';
      if (!PyUnicode_CheckExact(name) || !add_string(name)) return false;
      text_ += ':';
      if (!add_part(value, depth_left)) return false;
    }
    text_ += '}';
    return true;
  }

  bool add_list(PyObject* list, int depth_left) {
    text_ += '[';
    for (Py_ssize_t at = 0; at < PyList_Size(list); ++at) {
      if (at > 0) text_ += ',';
      if (!add_part(PyList_GetItem(list, at), depth_left)) return false;
    }
    text_ += ']';
    return true;
  }

  std::string text_;
  std::size_t parts_ = 0;
};

}  // namespace syncline::python
