// Fuzzes what a store reads from its files without SQLite: the write-ahead log, and the pages of a table.
#include <gtest/gtest.h>

#include "store/disk/file/cell_reader.h"
#include "store/disk/file/damage/first_page.h"
#include "store/disk/file/damage/frame_sum.h"
#include "store/disk/file/damage/log_check.h"
#include "store/disk/file/damage/table_walk.h"
#include "tests/fuzz/target.h"

namespace syncline::fuzz {
namespace {

// With the patches, SQLite must find each frame valid that the check has kept.
bool read_write_ahead_log(std::string_view input) {
  const auto read = [&](std::span<char> out, std::int64_t at) {
    return input.copy(out.data(), out.size(), static_cast<std::size_t>(at)) == out.size();
  };
  // Each page of the database is the input's last one, where no sum keeps the fuzzer from changing it.
  const auto read_database = [&](std::span<char> out, std::int64_t at) {
    const bool is_read = read(out, std::ssize(input) - std::ssize(out));
    store_page_sum(out, page_sum({out.data(), out.size()}, at));
    return is_read;
  };
  const CheckedLog checked = check_log(read, std::ssize(input), read_database, true).value();
  if (checked.pages.empty()) return false;
  std::string log(input);
  apply_patches(checked.patches, log, 0);
  FrameSum sum = FrameSum().after(log.substr(0, 24));
  for (std::size_t i = 0; i < checked.pages.size(); ++i) {
    const auto at = static_cast<std::size_t>(LogFrames::offset_of(i));
    sum = sum.after(log.substr(at, 8)).after(log.substr(at + 24, file_page_bytes));
    EXPECT_EQ(log.substr(at + 8, 16), log.substr(16, 8) + sum.to_bytes());
  }
  return checked.patches.empty();
}

std::string some_write_ahead_log(sim::Rng& rng) {
  std::string log("\x37\x7f\x06\x82\0\x2d\xe2\x18\0\0\x10\0\0\0\0\0the salt", 24);
  FrameSum sum = FrameSum().after(log);
  log += sum.to_bytes();
  for (int frames = 0; frames < 4; ++frames) {
    const std::string numbers{0, 0, 0, static_cast<char>(rng.between(1, 3)), 0, 0, 0, 3};
    std::string page(file_page_bytes, static_cast<char>(rng.below(14)));
    const std::string_view with_mark("\x0a\0\0\0\x01\0\0\0\0\x0a\x0e\x03\x13\x06log", 17);
    if (rng.below(2) == 0) with_mark.copy(page.data(), with_mark.size());
    sum = sum.after(numbers).after(page);
    log.append(numbers).append("the salt").append(sum.to_bytes()).append(page);
  }
  return log;
}

// Each 64 bytes are the beginning of a page.
bool read_table_pages(std::string_view input) {
  const auto read = [&](std::uint32_t number, std::string& page) {
    input.copy(page.data(), 64, std::size_t{number - 1} * 64);
    return PageState::whole;
  };
  bool is_whole = true;
  const auto visit = [&](const WalkedRow* row) {
    is_whole = is_whole && row != nullptr;
    return Result<void>();
  };
  EXPECT_TRUE(walk_table(2, static_cast<std::uint32_t>(input.size() / 64), read, visit));
  return is_whole;
}

// The third page is lost, and the second one is the pointer map. Each row with an even number counts as
// whole.
bool rescue_table_pages(std::string_view input) {
  const auto read = [&](std::uint32_t number, std::string& page) {
    input.copy(page.data(), 64, std::size_t{number - 1} * 64);
    return number == 3 ? PageState::lost : PageState::whole;
  };
  const auto is_even = [](const WalkedRow& row) { return row.columns[0].integer % 2 == 0; };
  bool has_row = false;
  const auto visit = [&](const WalkedRow* row) {
    has_row = has_row || row != nullptr;
    return Result<void>();
  };
  const CheckedRows rows{.have_rowids = !input.starts_with('i'), .is_whole = is_even};
  EXPECT_TRUE(rescue_table(3, static_cast<std::uint32_t>(input.size() / 64), read, rows, visit));
  return has_row;
}

// An inner page above a page with one row.
std::string some_table_pages(sim::Rng& rng) {
  const std::string inner{5, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 3};
  const std::string lowest{13, 0, 0, 0, 1, 0, 10, 0, 0, 10, 4, 1, 3, 0, 1, static_cast<char>(rng.next())};
  return std::string(192, '\0').replace(64, inner.size(), inner).replace(128, lowest.size(), lowest);
}

std::string some_lost_page(sim::Rng& rng) {
  const std::string lost{13, 0, 0, 0, 1, 0, 10, 0, 0, 10, 4, 2, 3, 0, 1, static_cast<char>(rng.next())};
  std::string pages = std::string(256, '\0').replace(128, lost.size(), lost);
  pages[55] = 3;  // The file has pointer maps.
  return pages;
}

// The model has one table. The second page is the pointer map.
bool remake_first_page(std::string_view input) {
  const auto read = [&](std::uint32_t number, std::string& page) {
    page.assign(file_page_bytes, '\0');
    input.copy(page.data(), 64, std::size_t{number - 1} * 64);
    return page[63] != 1;
  };
  const auto pages = static_cast<std::uint32_t>(input.size() / 64);
  const auto page = first_page_for(std::string(3 * file_page_bytes, 13), pages, read);
  if (!page) return false;
  const std::uint32_t trunk = number32(*page, 32), free = number32(*page, 36);
  EXPECT_LE(free, pages - 3);
  EXPECT_TRUE(free == 0 ? trunk == 0 : trunk > 3 && trunk <= pages);
  return true;
}

// The table has one page. The fourth page is free, and lists the fifth one.
std::string some_pages_without_first(sim::Rng& rng) {
  std::string pages(320, '\0');
  pages[0] = static_cast<char>(rng.next());
  pages[64] = 1;
  pages[69] = pages[74] = 2;
  pages[128] = 13;
  pages[199] = 1;
  pages[203] = 5;
  return pages;
}

const AddTargets page_targets(
    {{.name = "write_ahead_log",
      .run = read_write_ahead_log,
      .seed = some_write_ahead_log,
      .bytes_max = 17'000},
     {.name = "table_pages", .run = read_table_pages, .seed = some_table_pages, .bytes_max = 512},
     {.name = "first_page", .run = remake_first_page, .seed = some_pages_without_first, .bytes_max = 768},
     {.name = "lost_pages", .run = rescue_table_pages, .seed = some_lost_page, .bytes_max = 512}});

}  // namespace
}  // namespace syncline::fuzz
