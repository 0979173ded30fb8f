// Follows the keys at a URL. It has a thread of its own, so that no link waits for the provider or the disk.
#pragma once

#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>

#include "net/login/key_source.h"
#include "net/web/download.h"
#include "net/web/fetch_schedule.h"
#include "store/system/thread.h"

namespace syncline {

class FetchedKeys final : public KeySource {
 public:
  // See KeySource::open().
  static Result<std::unique_ptr<KeySource>> open_url(const JwtProvider& provider,
                                                     const KeyFetching& fetching);
  FetchedKeys(const JwtProvider& provider, const KeyFetching& fetching, DownloadRequest request);
  // Cancels a running download.
  ~FetchedKeys() override;

  Result<void> start() override;
  void wait(std::chrono::steady_clock::time_point until) override;
  void fetch_soon() override;

 private:
  void run();
  // Returns whether it got usable keys.
  bool fetch();
  Result<KeySet> usable_keys_in(const Result<std::string>& text) const;
  // Saves a key set for the next start. Returns a complaint, or an empty text.
  std::string keep(const std::string& text) const;

  const DownloadRequest request_;
  const std::string kept_file_;  // Empty if there is no folder.
  std::atomic<bool> stops_{false};
  std::mutex scheduling_;  // Guards `schedule_` and `has_tried_`.
  std::condition_variable changed_;
  FetchSchedule schedule_;
  bool has_tried_ = false;
  os::Thread thread_;
};

}  // namespace syncline
