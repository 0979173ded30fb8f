#include "tests/net/lives/shrink.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace syncline::lives {
namespace {

class Shrinker {
 public:
  Shrinker(Story story, const std::function<bool(const Story&)>& fails)
      : story_(std::move(story)), fails_(fails) {}

  Story run() {
    cut_end();
    for (Story before; before != story_;) {
      before = story_;
      drop_machines();
      for (const std::size_t count : {4U, 1U}) drop_steps(count);
    }
    simplify_words();
    rename_machines();
    return story_;
  }

 private:
  bool take_if_fails(Story shorter) {
    if (!tried_.insert(text_of(shorter)).second || !fails_(shorter)) return false;
    story_ = std::move(shorter);
    return true;
  }

  Story without(std::size_t first, std::size_t count) const {
    Story rest;
    for (std::size_t i = 0; i < story_.size(); ++i)
      if (i < first || i >= first + count) rest.push_back(story_[i]);
    return rest;
  }

  void cut_end() {
    for (std::size_t count = story_.size() / 2; count > 0; count /= 2)
      if (count < story_.size()) take_if_fails(without(story_.size() - count, count));
  }

  void drop_machines() {
    for (char letter = 'z'; letter >= 'a'; --letter) {
      Story rest = story_;
      const auto names_it = [&](const Step& step) {
        return std::ranges::count(step.words, std::string(1, letter)) > 0;
      };
      if (std::erase_if(rest, names_it) > 0) take_if_fails(rest);
    }
  }

  void drop_steps(std::size_t count) {
    for (std::size_t end = story_.size(); end >= count; end -= count)
      take_if_fails(without(end - count, count));
  }

  void simplify_words() {
    const std::map<std::string, std::string> plainer = {{"ephemeral-file", "ephemeral"},
                                                        {"memory", "lasting"},
                                                        {"memory-device", "device"},
                                                        {"32s", "1s"},
                                                        {"13s", "1s"},
                                                        {"6s", "1s"},
                                                        {"3s", "1s"}};
    for (std::size_t i = 0; i < story_.size(); ++i) {
      if (story_[i].words.empty() || !plainer.contains(story_[i].words.back())) continue;
      Story other = story_;
      other[i].words.back() = plainer.at(story_[i].words.back());
      take_if_fails(other);
    }
  }

  // Names them in the order in which they appear, so that stories of one fault become equal.
  void rename_machines() {
    std::map<std::string, std::string> names;
    Story renamed = story_;
    for (Step& step : renamed)
      for (std::string& word : step.words)
        if (is_machine(word))
          word = names.try_emplace(word, 1, static_cast<char>('a' + names.size())).first->second;
    if (renamed != story_) take_if_fails(renamed);
  }

  Story story_;
  const std::function<bool(const Story&)>& fails_;
  std::set<std::string> tried_;
};

}  // namespace

Story shrink(Story story, const std::function<bool(const Story&)>& fails) {
  return Shrinker(std::move(story), fails).run();
}

}  // namespace syncline::lives
