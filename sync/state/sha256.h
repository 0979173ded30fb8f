// Computes the hash of a file, piece by piece.
#pragma once

#include <memory>
#include <string_view>

#include "crdt/export.h"
#include "wire/file_message.h"

namespace syncline {

class SYNCLINE_EXPORT Sha256 {
 public:
  using Maker = std::unique_ptr<Sha256> (*)();

  static std::unique_ptr<Sha256> begin();
  static FileHash of(std::string_view bytes);
  // Lets begin() use a faster implementation in this process. If `maker` returns null, it uses its own.
  static void prefer(Maker maker) noexcept;

  virtual ~Sha256() = default;
  virtual void add(std::string_view bytes) = 0;
  // Call it once.
  virtual FileHash finish() = 0;
};

}  // namespace syncline
