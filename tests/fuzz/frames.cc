#include "tests/fuzz/frames.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "tests/wire/raw_frames.h"

namespace syncline::fuzz {
namespace {

constexpr std::size_t word_bytes = 8;

std::uint64_t word_at(std::string_view bytes, std::size_t at) {
  std::uint64_t word = 0;
  for (std::size_t i = 0; i < word_bytes; ++i)
    word |= std::uint64_t{static_cast<std::uint8_t>(bytes[at + i])} << (8 * i);
  return word;
}

std::size_t words_in(std::size_t bytes) { return (bytes + word_bytes - 1) / word_bytes; }

// Changes the bytes of the last list in a Cap'n Proto message, and the size in the pointer that leads there.
// In most messages, this list has nearly all of the content. Returns false if there is no such list.
bool change_last_list(std::string& body, const ChangeBytes& change) {
  constexpr std::uint64_t kind_bits = 3;
  constexpr std::uint64_t list = 1;
  constexpr unsigned size_shift = 35;  // Three bits below it say that the elements are bytes.
  constexpr std::uint64_t of_bytes = 2;
  for (std::size_t at = 0; at + word_bytes <= body.size(); at += word_bytes) {
    const std::uint64_t pointer = word_at(body, at);
    const std::size_t begin = at + word_bytes * (1 + ((pointer & 0xffff'ffff) >> 2));
    const std::size_t size = pointer >> size_shift;
    const bool is_last = (pointer & kind_bits) == list && (pointer >> 32 & 7) == of_bytes &&
                         begin <= body.size() && words_in(begin + size) == words_in(body.size());
    if (!is_last) continue;
    std::string bytes = body.substr(begin);
    bytes.resize(size);  // Zeros at the end aren't sent.
    change(bytes);
    body.resize(begin);
    body += bytes;
    const std::uint64_t resized =
        (pointer & ((std::uint64_t{1} << size_shift) - 1)) | std::uint64_t{bytes.size()} << size_shift;
    body.replace(at, word_bytes, test::little_endian_word(resized));
    return true;
  }
  return false;
}

// Changes a body, but keeps its size and the pointers of its root if it is a Cap'n Proto message. A broken
// pointer ends in an exception, which is slow and reaches none of our code.
void change_between_pointers(std::string& body, const ChangeBytes& change) {
  const std::string before = body;
  change(body);
  if (before.size() < word_bytes || (word_at(before, 0) & 0xffff'ffff) != 0) return;
  const std::uint64_t root = word_at(before, 0);
  const std::size_t pointers = std::min<std::size_t>(word_bytes * (1 + (root >> 32 & 0xffff)), before.size());
  body.resize(before.size());
  before.copy(body.data(), word_bytes);
  before.copy(body.data() + pointers, word_bytes * (root >> 48), pointers);
}

// Returns the size of the first frame. The input must contain a header.
std::size_t first_frame_bytes(std::string_view input) {
  return std::clamp<std::size_t>(word_at(input, 0) & 0xff'ffff, test::frame_header_bytes, input.size());
}

// Returns a random frame with its header. Copies nothing, because fuzzing spends much of its time here.
std::string_view pick_frame(std::string_view input, sim::Rng& rng) {
  std::string_view picked;
  for (std::uint64_t seen = 1; input.size() >= test::frame_header_bytes; ++seen) {
    const std::size_t bytes = first_frame_bytes(input);
    if (rng.one_in(seen)) picked = input.substr(0, bytes);
    input.remove_prefix(bytes);
  }
  return picked;
}

}  // namespace

std::vector<Frame> split_frames(std::string_view input) {
  std::vector<Frame> frames;
  while (input.size() >= test::frame_header_bytes) {
    const std::size_t bytes = first_frame_bytes(input);
    frames.push_back({static_cast<std::uint8_t>(input[3]),
                      std::string(input.substr(test::frame_header_bytes, bytes - test::frame_header_bytes))});
    input.remove_prefix(bytes);
  }
  return frames;
}

std::string join_frames(const std::vector<Frame>& frames) {
  std::string input;
  for (const Frame& frame : frames) input += test::make_frame(frame.type, frame.body);
  return input;
}

void mutate_frames(std::string& input, const ChangeBytes& change, sim::Rng& rng) {
  const std::string_view frame = pick_frame(input, rng);
  if (frame.empty() || rng.one_in(50)) return change(input);  // Also damages headers.
  const auto place_of = [&](std::string_view part) {
    return part.empty() ? 0 : static_cast<std::size_t>(part.data() - input.data());
  };
  const std::size_t place = place_of(frame);
  if (rng.one_in(5)) {  // Removes, moves or copies the frame.
    const std::string copy(frame);
    const bool removes = !rng.one_in(3) && frame.size() < input.size();
    if (removes) input.erase(place, copy.size());
    if (!removes || rng.one_in(2)) input.insert(place_of(pick_frame(input, rng)), copy);
    return;
  }
  std::string body(frame.substr(test::frame_header_bytes));
  if (rng.one_in(64)) {
    change(body);
  } else if (rng.one_in(4) || !change_last_list(body, change)) {
    change_between_pointers(body, change);
  }
  input.replace(place, frame.size(), test::make_frame(static_cast<std::uint8_t>(frame[3]), body));
}

}  // namespace syncline::fuzz
