// Fuzzes the configuration file of the daemon, its header Range, and the lists of its bucket.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <string_view>

#include "bridges/s3/s3_answers.h"
#include "net/text/printable.h"
#include "service/config/config_value.h"
#include "service/http/byte_range.h"
#include "tests/fuzz/target.h"

namespace syncline::fuzz {
namespace {

std::size_t config_depth_of(const service::ConfigValue& value) {
  std::size_t deepest = 0;
  for (const service::ConfigValue& child : value.children) {
    EXPECT_GT(child.line, 0U);
    deepest = std::max(deepest, 1 + config_depth_of(child));
  }
  return deepest;
}

bool read_config(std::string_view bytes) {
  const std::string shown = printable(bytes);
  EXPECT_EQ(printable(shown), shown);
  const auto root = service::parse_toml(bytes);
  if (!root) {
    EXPECT_TRUE(root.error().detail.starts_with("line ")) << root.error().detail;
    return false;
  }
  EXPECT_LE(config_depth_of(*root), (service::config_depth_max + 3) * (service::config_depth_max + 1));
  return true;
}

std::string some_config(sim::Rng& rng) {
  constexpr std::array<std::string_view, 9> values = {R"("caf\u00e9 \"[[.")",
                                                      "'C:\\data\\'",
                                                      "\"\"\"\n{\\\n  \u0436\"\"\"\"\"",
                                                      "'''#'\n'''''",
                                                      "-1_024",
                                                      "true # \"\u00e9",
                                                      "[1.5, [\"a\"],\n 2026-03-01T09:30:00Z]",
                                                      "{a.b = 1, '\u00e9' = {}}",
                                                      "0xff"};
  std::string text;
  for (std::uint64_t left = rng.below(8); left > 0; --left) {
    if (rng.one_in(4)) text += "[[bridge.\"a.b\"]]\r\n";
    text += "key-" + std::to_string(left) + " = " + std::string(rng.pick(values)) + "\n";
  }
  return text;
}

bool read_range(std::string_view bytes) {
  using service::ByteRange;
  for (const std::uint64_t total : std::array<std::uint64_t, 4>{0, 1, 1'000, UINT64_MAX}) {
    const ByteRange range = ByteRange::of(bytes, total);
    EXPECT_TRUE(range.offset <= total && range.size <= total - range.offset);
    EXPECT_TRUE(range.kind != ByteRange::Kind::part || range.size > 0);
    EXPECT_TRUE(range.kind != ByteRange::Kind::whole || range.size == total);
  }
  return ByteRange::of(bytes, 1'000).kind != ByteRange::Kind::whole;
}

std::string some_range(sim::Rng& rng) {
  constexpr std::array<std::string_view, 3> ends = {"999", "1000, ", "18446744073709551616"};
  std::string text = "bytes=";
  if (!rng.one_in(4)) text += std::to_string(rng.below(1'000));
  return text.append("-").append(rng.pick(ends));
}

bool read_bucket_listing(std::string_view bytes) {
  const auto page = bridges::S3Page::parse(bytes);
  if (!page) return false;
  for (const auto& object : page->objects) EXPECT_NE(bytes.find(object.first), std::string_view::npos);
  return true;
}

std::string some_bucket_listing(sim::Rng& rng) {
  std::string xml = "<ListBucketResult>";
  if (rng.one_in(2))
    xml += "<IsTruncated>true</IsTruncated><NextContinuationToken>a=</NextContinuationToken>";
  for (std::uint64_t left = rng.below(4); left > 0; --left)
    xml.append("<Contents><Key>hub/ab</Key><Size>").append(std::to_string(left)).append("</Size></Contents>");
  return xml + "</ListBucketResult>";
}

const AddTargets config_targets(
    {{.name = "config", .run = read_config, .seed = some_config},
     {.name = "range", .run = read_range, .seed = some_range},
     {.name = "bucket_listing", .run = read_bucket_listing, .seed = some_bucket_listing}});

}  // namespace
}  // namespace syncline::fuzz
