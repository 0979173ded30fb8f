#include "service/status/findings.h"

#include <gmock/gmock.h>

#include "service/health/check.h"
#include "service/health/stalls.h"
#include "service/status/expiring.h"
#include "service/status/passes.h"

namespace syncline::service {
namespace {

using namespace std::chrono_literals;

Survey::Peer lagging(std::string label, std::uint64_t changes, std::chrono::milliseconds since) {
  return {.label = std::move(label), .overall = {Standing::State::behind, PeerLag{changes, since}}};
}

TEST(Findings, TheSummaryNamesThePeerThatLacksMost) {
  const Survey survey{.peers = {lagging("edge-2", 3, 0s),
                                lagging("edge-3", 214, 6'800ms),
                                {.overall = {Standing::State::equal}}}};
  EXPECT_EQ(summary_of(survey, 10s), "2 of 4 replicas aren't in sync; edge-3 lacks 214 changes since 3.2 s");
}

TEST(Findings, EachTroubleHasWordsAndAdvice) {
  Survey survey{.peers = {lagging("catching up", 3, 0s), lagging("stuck", 1, 55min)}};
  survey.peers.back().stalls = {{"stuck", "", "shop", PeerGap::Kind::behind, 5min}};
  const Symptoms symptoms{.now = 1h,
                          .refusal = Error{Errc::disk_full, "no room"},
                          .free_bytes = 3 << 20,
                          .health = {.damaged_pages = 2, .quarantined = {{}, {}}},
                          .members = {{.id = "me", .self = true}, {.id = "typo"}},
                          .expires = 53h};
  std::vector<Finding> found;
  diagnose_store(symptoms, found);
  diagnose_damage(symptoms.health, found);
  diagnose_setup(symptoms, found);
  diagnose_peers(survey, symptoms.now, found);
  diagnose_stalls(survey, found);
  std::vector<std::string> words;
  for (const Finding& finding : found) {
    words.push_back(finding.what);
    EXPECT_NE(finding.advice, "");
  }
  EXPECT_THAT(words, testing::ElementsAre("The store takes no writes: no room",
                                          "The disk has only 3 MiB left", "2 pages of the store are damaged",
                                          "2 values are damaged and in quarantine",
                                          "This node's certificate or token expires in 2 d 4 h",
                                          "The member typo has never answered",
                                          R"(stuck lacks changes in "shop", and hasn't advanced for 5 min)"));
}

TEST(Findings, AClaimWithoutNewEvidenceBecomesOne) {
  Evidence evidence(0s);
  const auto check_at = [&](std::chrono::milliseconds now) {
    return Check({"store", "the store takes writes", 1min, "Check the disk."}, evidence.ages_of("store", now),
                 {});
  };
  EXPECT_FALSE(check_at(61s).is_well());
  evidence.note_verified("store", 60s);
  EXPECT_TRUE(check_at(2min).is_well());
  evidence.note_state("store", "half done", 2min);
  evidence.note_state("store", "half done", 3min);
  EXPECT_TRUE(check_at(3min).is_well());
  EXPECT_EQ(check_at(4min).findings().at(0).what, "For 2 min, nothing has shown that the store takes writes");
}

TEST(Findings, AMemberThatHoldsUpExpiryIsNamedAfterFiveMinutes) {
  const std::vector<ExpiryReport> reports = {{.keyspace = "busy", .horizon_age = 20s, .waiting_for = {"a"}},
                                             {.keyspace = "edge", .horizon_age = 5min, .waiting_for = {"b"}}};
  std::vector<Finding> found;
  diagnose_expiry(reports, found);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].what,
            R"(Expired keys in "edge" are hidden, but not erased: these members are 5 min behind: b)");
}

TEST(Findings, APassShowsItsBytesShareAndRate) {
  PassProgress pass{
      .keyspace = "orders", .bytes = 1'240'000'000, .bytes_per_second = 48'000'000, .share = 0.315};
  EXPECT_EQ(progress_text(pass), "Receiving orders: 1.2 GB, 31%, 48 MB/s");
  pass.share.reset();
  EXPECT_EQ(progress_text(pass), "Receiving orders: 1.2 GB, 48 MB/s");
}

TEST(Findings, PassesWithoutRoomGiveOneFinding) {
  const Error full{Errc::disk_full, "the disk is full"};
  std::vector<Finding> findings;
  diagnose_passes({{.keyspace = "a"}, {.keyspace = "b", .problem = full}, {.keyspace = "c", .problem = full}},
                  findings);
  ASSERT_EQ(findings.size(), 1U);
  EXPECT_EQ(findings[0].what, "The state of b and 1 more can't be received: the disk is full");
  EXPECT_THAT(findings[0].advice, testing::StartsWith("Make room"));
}

}  // namespace
}  // namespace syncline::service
