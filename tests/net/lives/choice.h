#pragma once

#include <initializer_list>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

namespace syncline::lives {

// Returns the value that a word of a story stands for. Throws std::invalid_argument for an unknown word.
template <class T>
T choice(const std::string& word, std::initializer_list<std::pair<std::string_view, T>> choices) {
  for (const auto& [name, value] : choices)
    if (name == word) return value;
  throw std::invalid_argument("a story can't have the word \"" + word + "\" there");
}

}  // namespace syncline::lives
