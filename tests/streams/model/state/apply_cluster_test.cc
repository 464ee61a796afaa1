#include "streams/model/features.h"
#include "streams/model/state/ownership.h"
#include "streams/model/state/retention.h"
#include "tests/streams/model/state/apply_world.h"

namespace stream {
namespace {

constexpr Life kThird{.node = NodeId{3}, .epoch = Epoch{1}};

/// kLife is about to fail; kOther and kThird are there to take over.
class ApplyClusterTest : public ApplyTest {
 protected:
  ApplyClusterTest() { register_life(kThird); }

  void fence(Life life) {
    const cluster::FenceNode command{
        .by = kOther, .life = life, .beats = state.nodes.find(life.node)->beats};
    ASSERT_EQ(run(command).verdict, Verdict::applied);
  }
  void recover(Life life) {
    ASSERT_EQ(run(cluster::RecoverLife{.by = kOther, .ended = life, .of = life}).verdict,
              Verdict::applied);
  }
  StreamRelease release_of(StreamId id) {
    return {.stream = id,
            .epoch = row(id).epoch,
            .end = row(id).end,
            .ended = row(id).ended.has_value()};
  }
  ReleaseStreams release(StreamId id, Life by, Life of) {
    return {.life = by, .of = of, .streams = {release_of(id)}};
  }
  PlaceStreams place(std::vector<StreamId> ids, Life of) {
    return {.life = kOther, .of = of, .streams = std::move(ids), .at_ms = 9000};
  }
};

// ---- ReleaseStreams, P01 -----------------------------------------------------------------------

TEST_F(ApplyClusterTest, AnOwnerReleasesWhatIsAllCommitted) {
  const StreamId id = create_open("a");
  write(id, 10);
  ReleaseStreams early = release(id, kLife, kLife);
  early.streams[0].end = 12;  // It had two more records than the log knows of.
  EXPECT_EQ(refused(early), Verdict::changed_since);
  ReleaseStreams ended = release(id, kLife, kLife);
  ended.streams[0].ended = true;
  EXPECT_EQ(refused(ended), Verdict::changed_since);

  EXPECT_EQ(run(release(id, kLife, kLife)), (Outcome{Verdict::applied, 1}));
  EXPECT_FALSE(row(id).open);
  EXPECT_EQ(row(id).owner, kLife) << "it waits to be opened again, or placed";
  EXPECT_EQ(refused(release(id, kLife, kLife)), Verdict::redundant);
}

TEST_F(ApplyClusterTest, NobodyReleasesTheStreamsOfALiveNode) {
  const StreamId id = create_open("a");
  EXPECT_EQ(refused(release(id, kOther, kLife)), Verdict::changed_since);
}

// P02
TEST_F(ApplyClusterTest, ADeadNodesStreamsAreReleasedOnlyOnceItsLogsAreRecovered) {
  const StreamId id = create_open("a");
  fence(kLife);
  EXPECT_EQ(refused(release(id, kOther, kLife)), Verdict::changed_since);
  recover(kLife);
  EXPECT_EQ(run(release(id, kOther, kLife)).verdict, Verdict::applied);
  EXPECT_FALSE(row(id).open);
}

// P02
TEST_F(ApplyClusterTest, ALifeReleasesNothingBeforeItsEarlierLivesAreRecovered) {
  const StreamId id = create_open("a");
  const Life now{.node = NodeId{1}, .epoch = Epoch{2}};
  register_life(now);
  run(AdoptLife{.from = kLife, .to = now});
  EXPECT_EQ(refused(release(id, now, now)), Verdict::changed_since);
  ASSERT_TRUE(run(cluster::RecoverLife{.by = now, .ended = kLife}).holds());
  EXPECT_EQ(run(release(id, now, now)).verdict, Verdict::applied);
}

TEST_F(ApplyClusterTest, OnceItRegisteredAgainNobodyElseSpeaksForANode) {
  const StreamId id = create_open("a");
  const ObjectId object = ObjectId{run(ReserveObjects{.life = kOther, .at_ms = 5}).value};
  fence(kLife);
  CommitObject commit = commit_of(id, object, 0, 4);
  commit.life = kOther;
  commit.of = kLife;
  const ReleaseStreams late = release(id, kOther, kLife);
  recover(kLife);
  const Life now{.node = NodeId{1}, .epoch = Epoch{2}};
  register_life(now);
  EXPECT_EQ(refused(commit), Verdict::changed_since);
  EXPECT_EQ(refused(late), Verdict::changed_since);
  EXPECT_EQ(refused(place({id}, kLife)), Verdict::changed_since);
}

// ---- CommitObject for a dead node --------------------------------------------------------------

TEST_F(ApplyClusterTest, WhoeverRecoversADeadNodeCommitsWhatItsLogHeld) {
  const StreamId id = create_open("a");
  const ObjectId object = ObjectId{run(ReserveObjects{.life = kOther, .at_ms = 5}).value};
  CommitObject commit = commit_of(id, object, 0, 4);
  commit.life = kOther;
  commit.of = kLife;
  EXPECT_EQ(refused(commit), Verdict::changed_since) << "it is not dead";
  fence(kLife);
  EXPECT_EQ(run(commit).verdict, Verdict::applied);
  EXPECT_EQ(row(id).end, 4u);
}

TEST_F(ApplyClusterTest, ACommitGoesOnWithoutTheStreamsThatMoved) {
  const StreamId mine = create_open("mine");
  const StreamId moved = create("moved");
  ASSERT_TRUE(run(TransferStream{.life = kLife, .stream = moved, .to = kOther.node}).holds());
  ASSERT_TRUE(run(release(moved, kLife, kLife)).holds());
  const ObjectId object = reserve();
  CommitObject commit = commit_of(mine, object, 0, 4);
  commit.streams.push_back(commit_of(moved, object, 0, 4).streams[0]);
  EXPECT_EQ(run(commit).verdict, Verdict::applied);
  EXPECT_EQ(row(mine).end, 4u);
  EXPECT_EQ(row(moved).end, 0u);
}

// ---- PlaceStreams ------------------------------------------------------------------------------

// S17, P05
TEST_F(ApplyClusterTest, ClosedStreamsOfADeadNodeGoToTheLeastLoadedOnes) {
  state.nodes.cluster.format_level =
      feature::kRecordedLoss.level - 1;  // New streams are not open yet.
  std::vector<StreamId> ids;
  for (const char* name : {"a", "b", "c", "d", "e"}) ids.push_back(create(name));
  run(cluster::SetSlots{.by = kOther, .node = kThird.node, .slots = 4});
  EXPECT_EQ(refused(place(ids, kLife)), Verdict::changed_since) << "it is live";
  fence(kLife);
  EXPECT_EQ(run(place(ids, kLife)), (Outcome{Verdict::applied, 5}));
  EXPECT_EQ(state.owned[kOther].streams, 1u);
  EXPECT_EQ(state.owned[kThird].streams, 4u);
  EXPECT_FALSE(state.owned.contains(kLife));
  EXPECT_EQ(row(ids[0]).epoch, Epoch{1}) << "P03: every change of owner raises the epoch";
  EXPECT_EQ(refused(place(ids, kLife)), Verdict::redundant);
}

// S23, P03, P05
TEST_F(ApplyClusterTest, WhatWasOpenIsOpenAtItsNewOwnerAtTheNextEpoch) {
  state.nodes.cluster.format_level =
      feature::kRecordedLoss.level - 1;  // New streams are not open yet.
  const StreamId used = create_open("used");
  write(used, 10);
  const StreamId unused = create("unused");
  fence(kLife);
  recover(kLife);
  run(release(used, kOther, kLife));
  EXPECT_EQ(run(place({used, unused}, kLife)), (Outcome{Verdict::applied, 2}));
  const Life owner = row(used).owner;
  EXPECT_TRUE(row(used).open);
  EXPECT_EQ(row(used).opened_by, owner);
  EXPECT_EQ(row(used).epoch, Epoch{2});
  EXPECT_EQ(epoch_at(row(used), 9), Epoch{1});
  EXPECT_EQ(epoch_at(row(used), 10), Epoch{2}) << "what is written next";
  EXPECT_EQ(state.owned[owner].open, 1u);
  EXPECT_EQ(run(OpenStream{owner, used, 10}), (Outcome{Verdict::redundant, 2}));
  EXPECT_FALSE(row(unused).open) << "nobody may ever write to it";
}

// S19: what only its forks keep moves with them, and is destroyed with the last one.
TEST_F(ApplyClusterTest, ADeletedStreamOfADeadNodeGoesWithItsLastFork) {
  state.nodes.cluster.format_level =
      feature::kRecordedLoss.level - 1;  // New streams are not open yet.
  const StreamId parent = create_open("parent");
  const ObjectId object = write(parent, 10);
  const StreamId child = fork("child", parent, 5);
  remove(parent);
  fence(kLife);
  recover(kLife);
  ASSERT_TRUE(run(release(parent, kOther, kLife)).holds());
  EXPECT_EQ(run(place({parent, child}, kLife)), (Outcome{Verdict::applied, 2}));
  EXPECT_TRUE(row(parent).deleted);
  EXPECT_FALSE(row(parent).open) << "nobody writes to it";
  EXPECT_TRUE(state.nodes.is_live(row(parent).owner));
  EXPECT_EQ(object_state(object), ObjectState::committed) << "the fork reads it";
  ASSERT_TRUE(run(DeleteStream{.life = row(child).owner, .stream = child}).holds());
  EXPECT_FALSE(exists(parent));
  EXPECT_EQ(object_state(object), ObjectState::doomed);
}

// P02: a life without a log in the command log cannot be recovered, so nothing is open there.
TEST_F(ApplyClusterTest, NothingIsOpenAtANodeThatHasNoLogYet) {
  const StreamId id = create_open("a");
  fence(kLife);
  recover(kLife);
  run(release(id, kOther, kLife));
  for (const Life life : {kOther, kThird})
    create("of " + std::to_string(raw(life.node)), {.life = life, .name = ""});
  const NodeId fresh{9};
  run(cluster::RegisterNode{.node = fresh, .address = "x", .slots = 1'000, .token = 5});
  EXPECT_EQ(run(place({id}, kLife)), (Outcome{Verdict::applied, 1}));
  EXPECT_EQ(row(id).owner, (Life{fresh, Epoch{1}}));
  EXPECT_FALSE(row(id).open);
}

// S20
TEST_F(ApplyClusterTest, AnOpenStreamIsNotPlaced) {
  const StreamId id = create_open("a");
  fence(kLife);
  EXPECT_EQ(refused(place({id}, kLife)), Verdict::redundant);
}

TEST_F(ApplyClusterTest, WithoutALiveNodeNothingIsPlaced) {
  state.nodes.cluster.format_level =
      feature::kRecordedLoss.level - 1;  // New streams are not open yet.
  const StreamId id = create("a");
  fence(kLife);
  PlaceStreams command = place({id}, kLife);
  command.life = kThird;
  run(cluster::FenceSelf{kOther});
  EXPECT_EQ(run(command).verdict, Verdict::applied) << "the proposer itself is live";
  run(cluster::FenceSelf{kThird});
  EXPECT_EQ(refused(command), Verdict::not_live);
}

TEST_F(ApplyClusterTest, ANodeThatKeptToASlackLeftNoLaterUseUnknown) {
  state.nodes.cluster.format_level =
      feature::kRecordedLoss.level - 1;  // New streams are not open yet.
  std::vector<StreamId> ids;
  for (const std::uint64_t ttl_s : {5u, 50u, 500u}) {
    const CreateStream command{
        .life = kLife, .name = "", .config = {.content_type = "", .ttl_s = ttl_s}};
    ids.push_back(create(std::to_string(ttl_s), command));
  }
  fence(kLife);
  PlaceStreams command = place(ids, kLife);
  command.least_slack_ms = 2000;
  run(command);
  EXPECT_EQ(row(ids[0]).touched_ms, 2000) << "the least slack";
  EXPECT_EQ(row(ids[1]).touched_ms, 5000) << "a tenth of its TTL";
  EXPECT_EQ(row(ids[2]).touched_ms, 9000) << "no later than the placement";
}

TEST_F(ApplyClusterTest, UsesThatADeadNodeDidNotTellDoNotShortenATtl) {
  state.nodes.cluster.format_level =
      feature::kRecordedLoss.level - 1;  // New streams are not open yet.
  CreateStream command{.life = kLife, .name = "", .config = {.content_type = "", .ttl_s = 60}};
  const StreamId crashed = create("crashed", command);
  command.life = kThird;
  const StreamId left = create("left", command);
  fence(kLife);
  ASSERT_TRUE(run(cluster::RecoverLife{.by = kThird, .ended = kThird}).holds());
  run(cluster::FenceSelf{kThird});
  run(place({crashed}, kLife));
  run(place({left}, kThird));
  EXPECT_EQ(row(crashed).touched_ms, 9000);
  EXPECT_EQ(row(left).touched_ms, 0) << "that one said all it knew";
}

// ---- TransferStream ----------------------------------------------------------------------------

// Its owner may have readers at its end, and knows when it was used last.
TEST_F(ApplyClusterTest, AClosedStreamIsItsTargetsOnceItsOwnerReleasesIt) {
  state.nodes.cluster.format_level =
      feature::kRecordedLoss.level - 1;  // New streams are not open yet.
  const StreamId id = create("a");
  EXPECT_EQ(run(TransferStream{.life = kThird, .stream = id, .to = kOther.node}).verdict,
            Verdict::applied);
  EXPECT_EQ(row(id).owner, kLife);
  EXPECT_EQ(run(release(id, kLife, kLife)), (Outcome{Verdict::applied, 1}));
  EXPECT_EQ(row(id).owner, kOther);
  EXPECT_FALSE(row(id).open);
  EXPECT_TRUE(state.transfers.empty());
  EXPECT_EQ(refused(release(id, kLife, kLife)), Verdict::redundant);
}

TEST_F(ApplyClusterTest, AnOpenStreamIsItsTargetsOnceItsOwnerClosesIt) {
  const StreamId id = create_open("a");
  write(id, 3);
  const TransferStream command{.life = kThird, .stream = id, .to = kOther.node};
  EXPECT_EQ(run(command).verdict, Verdict::applied);
  EXPECT_EQ(refused(command), Verdict::redundant);
  EXPECT_EQ(row(id).owner, kLife);
  EXPECT_TRUE(state.transfers.contains(id));
  EXPECT_EQ(run(release(id, kLife, kLife)).verdict, Verdict::applied);
  EXPECT_EQ(row(id).owner, kOther);
  EXPECT_TRUE(state.transfers.empty());
  EXPECT_EQ(refused(OpenStream{.life = kLife, .stream = id, .start = 3}), Verdict::changed_since);
}

TEST_F(ApplyClusterTest, AStreamThatIsToGoIsNotOpenedAnew) {
  const StreamId id = create_open("a");
  const Life now{.node = NodeId{1}, .epoch = Epoch{2}};
  ASSERT_TRUE(run(TransferStream{.life = kThird, .stream = id, .to = kOther.node}).holds());
  register_life(now);
  run(AdoptLife{.from = kLife, .to = now});
  EXPECT_EQ(row(id).transfer, std::optional(kOther.node)) << "what was asked for stays";
  EXPECT_EQ(refused(OpenStream{.life = now, .stream = id}), Verdict::changed_since);
}

TEST_F(ApplyClusterTest, ATransferIsTakenBackByOneToItsOwner) {
  const StreamId id = create_open("a");
  run(TransferStream{.life = kThird, .stream = id, .to = kOther.node});
  EXPECT_EQ(run(TransferStream{.life = kThird, .stream = id, .to = kLife.node}).verdict,
            Verdict::applied);
  EXPECT_TRUE(state.transfers.empty());
  EXPECT_EQ(refused(TransferStream{.life = kThird, .stream = id, .to = kLife.node}),
            Verdict::redundant);
}

TEST_F(ApplyClusterTest, NothingIsTransferredToOrFromADeadNode) {
  const StreamId id = create_open("a");
  fence(kThird);
  EXPECT_EQ(refused(TransferStream{.life = kOther, .stream = id, .to = kThird.node}),
            Verdict::not_live);
  EXPECT_EQ(refused(TransferStream{.life = kOther, .stream = id, .to = NodeId{9}}),
            Verdict::not_live);
  fence(kLife);
  EXPECT_EQ(refused(TransferStream{.life = kOther, .stream = id, .to = kOther.node}),
            Verdict::changed_since);
}

// S18
TEST_F(ApplyClusterTest, APendingTransferOfADeadNodeGoesToItsTargetOnceRecovered) {
  const StreamId id = create_open("a");
  run(TransferStream{.life = kThird, .stream = id, .to = kThird.node});
  fence(kLife);
  recover(kLife);
  EXPECT_EQ(run(release(id, kOther, kLife)).verdict, Verdict::applied);
  EXPECT_EQ(row(id).owner, kThird);
}

// P01
TEST_F(ApplyClusterTest, IfTheTargetIsFencedTooTheStreamGoesAnywhere) {
  const StreamId id = create_open("a");
  run(TransferStream{.life = kThird, .stream = id, .to = kThird.node});
  fence(kLife);
  fence(kThird);
  recover(kLife);
  EXPECT_EQ(run(release(id, kOther, kLife)).verdict, Verdict::applied);
  EXPECT_EQ(run(place({id}, kLife)).verdict, Verdict::applied);
  EXPECT_EQ(row(id).owner, kOther);
  EXPECT_TRUE(state.transfers.empty());
}

TEST_F(ApplyClusterTest, AnOwnerWhoseTargetDiedKeepsTheStream) {
  const StreamId id = create_open("a");
  run(TransferStream{.life = kThird, .stream = id, .to = kThird.node});
  fence(kThird);
  EXPECT_EQ(run(release(id, kLife, kLife)).verdict, Verdict::applied);
  EXPECT_EQ(row(id).owner, kLife);
  EXPECT_EQ(run(OpenStream{.life = kLife, .stream = id}).verdict, Verdict::applied);
}

// ---- Who may say what --------------------------------------------------------------------------

// P14, S13
TEST_F(ApplyClusterTest, OnlyItsOwnerTrimsTouchesExpiresOrDeletesAStream) {
  const StreamId id = create_open("a");
  write(id, 5);
  EXPECT_EQ(refused(TrimStream{.life = kOther, .stream = id, .start = 2}), Verdict::changed_since);
  EXPECT_EQ(refused(DeleteStream{.life = kOther, .stream = id}), Verdict::changed_since);
  EXPECT_EQ(refused(ExpireStream{.life = kOther, .stream = id}), Verdict::changed_since);
  EXPECT_EQ(refused(TouchStreams{.life = kOther, .streams = {id}, .at_ms = {99}}),
            Verdict::redundant);
}

// ---- Placement of new streams ------------------------------------------------------------------

TEST_F(ApplyClusterTest, ACreatorStaysWhereItIsUnlessAnotherNodeIsLessLoadedEvenWithTheStream) {
  EXPECT_TRUE(may_keep(state, kLife));
  create("a");
  EXPECT_EQ(least_loaded(state), kOther);
  EXPECT_TRUE(may_keep(state, kLife)) << "one more than the others is no reason to move";
  create("b");
  EXPECT_FALSE(may_keep(state, kLife));
  EXPECT_TRUE(may_keep(state, kOther));
  fence(kThird);
  EXPECT_FALSE(may_keep(state, kThird));
}

TEST_F(ApplyClusterTest, AnObjectSaysWhichEntryDoomedIt) {
  state.applied = core::Index{41};
  const StreamId id = create_open("a");
  const ObjectId object = write(id, 5);
  remove(id);
  EXPECT_EQ(state.objects.find(object)->doomed_at, core::Index{42});
}

}  // namespace
}  // namespace stream
