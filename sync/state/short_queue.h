// A queue with two ends that takes little memory while it is short.
//
// An idle keyspace keeps a few entries for ever, and there may be very many keyspaces. std::deque takes half
// a kilobyte for its first entry.
//
// Adding or removing an entry invalidates references to the others.
//
// Internal to sync/ and store/.
#pragma once

#include <cstddef>
#include <deque>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

namespace syncline {

template <class T>
class ShortQueue {
 public:
  std::size_t size() const { return many_ ? many_->size() : few_.size(); }
  bool empty() const { return !many_ && few_.empty(); }
  T& operator[](std::size_t at) { return many_ ? (*many_)[at] : few_[at]; }
  const T& operator[](std::size_t at) const { return many_ ? (*many_)[at] : few_[at]; }
  T& front() { return many_ ? many_->front() : few_.front(); }
  const T& front() const { return many_ ? many_->front() : few_.front(); }
  T& back() { return many_ ? many_->back() : few_.back(); }
  const T& back() const { return many_ ? many_->back() : few_.back(); }

  void push_back(T entry) {
    grow();
    many_ ? many_->push_back(std::move(entry)) : few_.push_back(std::move(entry));
  }
  void push_front(T entry) {
    grow();
    if (many_) return many_->push_front(std::move(entry));
    if (few_.empty()) return few_.push_back(std::move(entry));
    few_.push_back(std::move(few_.back()));
    for (std::size_t at = few_.size() - 2; at > 0; --at) replace(few_[at], std::move(few_[at - 1]));
    replace(few_.front(), std::move(entry));
  }
  void pop_front() {
    if (many_) {
      many_->pop_front();
    } else {
      for (std::size_t at = 1; at < few_.size(); ++at) replace(few_[at - 1], std::move(few_[at]));
      few_.pop_back();
    }
    shrink();
  }
  void pop_back() {
    many_ ? many_->pop_back() : few_.pop_back();
    shrink();
  }

 private:
  static constexpr std::size_t few_max = 16;

  // Replaces an entry and frees its memory. Assigning a short string to a long one would keep the long
  // buffer.
  static void replace(T& entry, T&& by) {
    std::destroy_at(&entry);
    std::construct_at(&entry, std::move(by));
  }
  void grow() {
    if (many_ || few_.size() < few_max) return;
    many_ = std::make_unique<std::deque<T>>(std::make_move_iterator(few_.begin()),
                                            std::make_move_iterator(few_.end()));
    few_ = {};
  }
  // Shrinks only at half the limit. Otherwise a queue that changes by one entry could move all of them each
  // time.
  void shrink() {
    if (!many_ || many_->size() > few_max / 2) return;
    few_.assign(std::make_move_iterator(many_->begin()), std::make_move_iterator(many_->end()));
    many_.reset();
  }

  std::vector<T> few_;
  std::unique_ptr<std::deque<T>> many_;  // Holds all entries once there are more than few_max.
};

}  // namespace syncline
