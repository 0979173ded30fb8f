// The media types of attached files.
#pragma once

#include <absl/strings/ascii.h>

#include <string>
#include <string_view>

#include "sync/attachment.h"

namespace syncline::service {

struct MediaType {
  std::string_view ending;
  std::string_view type;
};

inline constexpr MediaType media_types[] = {
    {".png", "image/png"},     {".jpg", "image/jpeg"},        {".jpeg", "image/jpeg"},
    {".gif", "image/gif"},     {".webp", "image/webp"},       {".avif", "image/avif"},
    {".mp4", "video/mp4"},     {".m4a", "audio/mp4"},         {".webm", "video/webm"},
    {".weba", "audio/webm"},   {".mp3", "audio/mpeg"},        {".ogg", "audio/ogg"},
    {".ogv", "video/ogg"},     {".txt", "text/plain"},        {".csv", "text/csv"},
    {".html", "text/html"},    {".json", "application/json"}, {".pdf", "application/pdf"},
    {".svg", "image/svg+xml"}, {".zip", "application/zip"}};

// Returns the Content-Type under which a browser may show a file, or an empty text. It drops the claim's
// parameters, because a browser reads "image/png;a=b,text/html" as HTML.
inline std::string inline_type_for(std::string_view claim) {
  const std::string essence = FileReference::essence_of(claim);
  if (essence == "text/plain") return "text/plain; charset=utf-8";
  return FileReference::is_shown_inline(essence) ? essence : "";
}

// Returns the type that a file's name suggests, or an empty text.
inline std::string type_of_path(const std::string& path) {
  for (const MediaType& each : media_types)
    if (absl::AsciiStrToLower(path).ends_with(each.ending)) return std::string(each.type);
  return {};
}

}  // namespace syncline::service
