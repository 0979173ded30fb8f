// Reads the XML in the answers of S3. The names that matter are hexadecimal, so nothing needs unescaping.
//
// Internal to bridges/s3/.
#pragma once

#include <absl/strings/numbers.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace syncline::bridges {

// Returns the content of the first element with this name, and removes all up to its end from `xml`.
inline std::optional<std::string_view> take_xml_element(std::string_view& xml, std::string_view name) {
  const std::string opening = std::string("<").append(name).append(">");
  const std::size_t begin = xml.find(opening);
  const std::size_t end = xml.find(std::string("</").append(name).append(">"), begin);
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view content = xml.substr(0, end).substr(begin + opening.size());
  xml.remove_prefix(end);
  return content;
}

// Returns the content of the first element with this name, or an empty text.
inline std::string xml_text(std::string_view xml, std::string_view name) {
  return std::string(take_xml_element(xml, name).value_or(""));
}

// One answer to ListObjectsV2.
struct S3Page {
  std::vector<std::pair<std::string, std::uint64_t>> objects;  // Keys and sizes.
  std::string next;                                            // Empty on the last page.

  // Returns nothing unless the text is a whole page, so that no other answer looks like an empty bucket.
  static std::optional<S3Page> parse(std::string_view xml) {
    if (xml.find("</ListBucketResult>") == std::string_view::npos) return std::nullopt;
    S3Page page;
    if (xml_text(xml, "IsTruncated") == "true") {
      page.next = xml_text(xml, "NextContinuationToken");
      if (page.next.empty()) return std::nullopt;
    }
    while (const auto object = take_xml_element(xml, "Contents")) {
      std::uint64_t size = 0;
      if (!absl::SimpleAtoi(xml_text(*object, "Size"), &size)) return std::nullopt;
      page.objects.emplace_back(xml_text(*object, "Key"), size);
    }
    return page;
  }
};

}  // namespace syncline::bridges
