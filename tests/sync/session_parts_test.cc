// The parts of a session, each alone: when it asks for passes, acknowledges changes, and admits requests.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sync/gossip/pass_needs.h"
#include "sync/gossip/pending_acks.h"
#include "sync/link/request_queue.h"
#include "sync/link/version_questions.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;
using testing::ElementsAre;

LinkVersion up_to(std::uint64_t counter) {
  LinkVersion version;
  version.raise(0, counter);
  return version;
}

TEST(PassNeeds, AsksOnceTheGraceIsOver) {
  PassNeeds needs;
  EXPECT_FALSE(needs.is_pass_due(milliseconds(1'000), milliseconds(200)));
  needs.set_behind(milliseconds(1'000), up_to(3));
  EXPECT_FALSE(needs.is_pass_due(milliseconds(1'199), milliseconds(200)));
  EXPECT_TRUE(needs.is_pass_due(milliseconds(1'200), milliseconds(200)));
  EXPECT_FALSE(needs.has_caught_up(up_to(2).known));
  EXPECT_TRUE(needs.has_caught_up(up_to(3).known));
}

TEST(PassNeeds, EachRepairWaitsTwiceAsLongAsTheOneBefore) {
  PassNeeds needs;
  milliseconds now{0};
  std::vector<milliseconds> pauses;
  for (int repair = 0; repair < 9; ++repair) {
    needs.want_repair(milliseconds(1'000));
    EXPECT_TRUE(needs.is_repair_due(now));
    needs.begin_repair(now);
    EXPECT_FALSE(needs.wants_repair());
    pauses.push_back(needs.repair_at() - now);
    now = needs.repair_at();
  }
  EXPECT_THAT(pauses, ElementsAre(milliseconds(1'000), milliseconds(2'000), milliseconds(4'000),
                                  milliseconds(8'000), milliseconds(16'000), milliseconds(32'000),
                                  milliseconds(60'000), milliseconds(60'000), milliseconds(60'000)));
  needs.set_repaired();
  needs.want_repair(milliseconds(1'000));
  needs.begin_repair(now);
  EXPECT_EQ(needs.repair_at() - now, milliseconds(1'000));
}

TEST(PassNeeds, AsksForAllLeavesAfterTwoMisses) {
  PassNeeds needs;
  needs.note_miss();
  EXPECT_FALSE(needs.needs_all());
  needs.note_miss();
  EXPECT_TRUE(needs.needs_all());
  needs.set_merged();
  EXPECT_FALSE(needs.needs_all());
  EXPECT_FALSE(needs.has_missed());
}

TEST(PendingAcks, OneAcknowledgementCoversSeveralChanges) {
  PendingAcks acks;
  EXPECT_TRUE(acks.is_idle());
  acks.add(7, milliseconds(20));
  acks.add(8, milliseconds(30));
  acks.add(7, milliseconds(40));
  EXPECT_FALSE(acks.is_due(milliseconds(19)));
  EXPECT_TRUE(acks.is_due(milliseconds(20)));
  acks.renumber(8, 2);
  EXPECT_THAT(acks.take(), ElementsAre(7U, 2U));
  EXPECT_TRUE(acks.is_idle());
}

TEST(PendingAcks, ADueAcknowledgementStaysDueUntilThereIsRoom) {
  PendingAcks acks;
  acks.add(7, milliseconds(20));
  acks.handle_due(milliseconds(20));
  EXPECT_FALSE(acks.due());
  EXPECT_TRUE(acks.is_due(milliseconds(0)));
  acks.put_back(acks.take(), milliseconds(50));  // Not on disk yet.
  EXPECT_FALSE(acks.is_due(milliseconds(49)));
  EXPECT_TRUE(acks.is_due(milliseconds(50)));
}

Ask ask(std::uint32_t keyspace, std::string leaf, std::string bytes) {
  return {keyspace, {}, std::move(leaf), std::move(bytes)};
}

TEST(RequestQueue, ANewerRequestReplacesOneForTheSameObject) {
  RequestQueue requests{milliseconds(0)};
  EXPECT_TRUE(requests.add(1, ask(1, "apples", "10")));
  EXPECT_TRUE(requests.add(1, ask(1, "pears", "5")));
  EXPECT_TRUE(requests.add(1, ask(1, "apples", "20")));
  EXPECT_EQ(requests.front().ask.bytes, "20");
  requests.pop();
  EXPECT_EQ(requests.front().ask.leaf, "pears");
  requests.pop();
  EXPECT_TRUE(requests.empty());
}

TEST(RequestQueue, RefusesMoreThanItsSize) {
  RequestQueue requests{milliseconds(0)};
  for (std::size_t i = 0; i < RequestQueue::size_max; ++i)
    ASSERT_TRUE(requests.add(1, ask(1, std::to_string(i), "")));
  EXPECT_FALSE(requests.add(1, ask(1, "one more", "")));
}

TEST(RequestQueue, AdmitsThePeersRequestsAtALimitedRate) {
  RequestQueue requests{milliseconds(0)};
  std::size_t admitted = 0;
  while (requests.admit(milliseconds(0))) ++admitted;
  EXPECT_EQ(admitted, RequestQueue::size_max);
  EXPECT_FALSE(requests.admit(RequestQueue::interval - milliseconds(1)));
  EXPECT_TRUE(requests.admit(RequestQueue::interval));
  EXPECT_FALSE(requests.admit(RequestQueue::interval));
}

TEST(VersionQuestions, MustAnswerUntilEachQuestionIsAnsweredOrForgotten) {
  VersionQuestions questions;
  questions.handle_question(1, 4);
  questions.handle_question(1, 5);
  questions.handle_question(2, 6);
  EXPECT_EQ(questions.take_answer_in_doubt(1), 5U);
  EXPECT_TRUE(questions.must_answer());
  questions.forget(2);
  EXPECT_FALSE(questions.must_answer());
  EXPECT_TRUE(questions.owe_again(1));
  EXPECT_TRUE(questions.must_answer());
  EXPECT_EQ(questions.take_answer(1), 5U);
  EXPECT_EQ(questions.take_answer(1), 0U);
  EXPECT_FALSE(questions.must_answer());
}

}  // namespace
}  // namespace syncline
