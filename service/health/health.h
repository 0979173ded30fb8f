// How a daemon is, as one caller may see it. The library judges the replica. This adds the daemon's bridges,
// logins and files, and the age of its evidence.
//
// The status, the doctor, the metrics and the dashboard all show this one result.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "service/api/call.h"
#include "service/attachments/file_report.h"
#include "service/health/check.h"
#include "store/health/diagnosis.h"

namespace syncline::service {

// Returns the newest notices that the caller may see.
std::deque<RecentNotices::Dated> notices_for(const Call& call);
// Knows what absent hubs lack only in the keyspaces of `survey`.
Troubles troubles_of(const Diagnosis& diagnosis, const Survey& survey);

class Health {
 public:
  // `call` must outlive the result, and `survey` must come from it.
  Health(const Call& call, Survey survey);

  // ---- the verdicts ----
  const std::vector<Check>& checks() const { return checks_; }
  // Returns those of all checks, with advice that the caller can follow.
  std::vector<Remark> findings() const;
  bool is_well() const;
  // Returns whether all peers have equal data, and all hubs equal files.
  bool is_equal() const;
  // Like Node::wait_until_synced() since the request's mark. Also needs each known hub, and the attached
  // files. The parameter `strict` says which work counts that is refused, or that no peer takes.
  Result<void> check_mark() const;
  // Returns one sentence about the peers.
  std::string summary() const;

  // ---- what they rest on ----
  const Survey& survey() const { return survey_; }
  const Diagnosis& diagnosis() const { return diagnosis_; }
  const FileHealth& store() const { return store_; }
  // Has at most Census::keyspaces_max reports, and prefers those with findings.
  const std::vector<VoterReport>& voters() const { return voters_; }
  const std::vector<PassProgress>& passes() const { return passes_; }
  const std::vector<BridgeReport>& bridges() const { return bridges_; }
  const FilesReport& files() const { return files_; }

 private:
  // Which refused or unsent work keeps a mark from being reached. `all_work` includes that of devices.
  enum class Strictness : std::uint8_t { none, own_work, all_work };

  Strictness strictness() const;
  // Adds a check with the library's findings about it, and with the daemon's own ones, which get this code.
  void add(Claim claim, std::vector<Remark> own = {}, std::string_view code = {});
  void check_bridges();
  void check_setup();
  // Returns why equal versions aren't enough, or an empty text.
  std::string reservation() const;
  bool is_attaching() const;
  PointTerms terms_of_mark() const;
  std::shared_ptr<UnsentWork> work_of_mark() const;
  bool is_excused(const Survey::Peer& peer) const;

  const Call& call_;
  Daemon& daemon_;
  Survey survey_;
  Diagnosis diagnosis_;
  std::map<std::string_view, std::vector<Remark>> remarks_;  // Until their checks take them.
  std::vector<std::string> indirect_;  // The addresses of hubs that sync through others.
  FileHealth store_;
  std::vector<VoterReport> voters_;
  std::vector<PassProgress> passes_;
  std::vector<BridgeReport> bridges_;
  FilesReport files_;
  std::vector<Check> checks_;
};

}  // namespace syncline::service
