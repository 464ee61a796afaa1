#include <fmt/format.h>

#include <deque>
#include <set>

#include "sim/base/draw.h"
#include "tests/base/support/seeds.h"
#include "tests/streams/sim/backup/backup_site.h"
#include "tests/streams/sim/kafka/kafka_cluster.h"

// The real clients back up, restore and repair a cluster that loses data objects, while clients
// append and nodes fail.

namespace sim {
namespace backup_damage_sim_test {
namespace {

#if defined(__SANITIZE_ADDRESS__) || defined(__clang__)
constexpr std::uint64_t kDamageSeeds = 3;
#else
constexpr std::uint64_t kDamageSeeds = 20;
#endif
constexpr std::uint64_t kDamageSeedsToReachAll = 20;
constexpr core::NodeId kKilledCommand{50};

using Counts = std::map<std::string, std::uint64_t>;
using Missing = std::vector<stream::MissingRecords>;

bool covers(const Missing& missing, const std::string& name, core::Offset offset) {
  return std::ranges::any_of(missing, [&](const stream::MissingRecords& one) {
    return one.stream == name && one.base <= offset && offset < one.end.value_or(offset + 1);
  });
}

std::string value_at(const std::string& name, core::Offset offset) {
  return fmt::format("<{} {}>", name, offset);
}

class DamageRun {
 public:
  explicit DamageRun(std::uint64_t seed) : cluster(seed) {}
  ~DamageRun() {
    world_.kill(kClient);
    for (std::size_t i = 0; i < nodes_.size(); ++i) nodes_.node(i).process().crash();
  }

  void run() {
    for (const std::string name : {"a", "b", "c"}) {
      world_.spawn(kClient, fill(name, 5 + world_.random().below(150)));
    }
    world_.run_for(seconds(2));
    overlap_backups();
    backed_up_ = acknowledged_;
    check_backup(main_);
    world_.run_for(draw_time(world_.random(), milliseconds(1), seconds(2)));
    for (std::uint64_t left = 1 + world_.random().below(2); left > 0; --left) damage_object();
    world_.spawn(kClient, fill("late", 30));
    suffer();
    check_backup(new_site());
    check_backup(main_);
    EXPECT_TRUE(world_.run_until([this] { return std::ranges::includes(hit_streams_, writing_); },
                                 seconds(60)))
        << "an undamaged stream makes no progress";
    repair();
  }

  KafkaCluster cluster;

 private:
  ports::Task<void> fill(std::string name, std::uint64_t count) {
    writing_.insert(name);
    stream::CreateRequest creation;
    creation.name = name;
    creation.config.content_type = "text/plain";
    for (bool exists = false; !exists;) {
      co_await world_.pass(milliseconds(20));
      const auto created = co_await nodes_.create(creation);
      exists = created.has_value();
    }
    for (std::uint64_t sequence = 0; sequence < count;) {
      const stream::ProducerClaim claim{"p", 0, sequence};
      const stream::AppendRequest request = client_.request(name, value_at(name, sequence), claim);
      const auto reply = co_await nodes_.append(request);
      if (reply && (reply->status == stream::AppendStatus::appended ||
                    reply->status == stream::AppendStatus::duplicate)) {
        acknowledged_[name] = ++sequence;
      }
      co_await world_.pass(draw_time(world_.random(), milliseconds(1), milliseconds(300)));
    }
    writing_.erase(name);
  }

  void suffer() {
    cluster.suffer(seconds(2));
    world_.run_for(seconds(5));
  }

  BackupSite& new_site() {
    return sites_.emplace_back(nodes_, backups_, std::to_string(sites_.size()));
  }

  void overlap_backups() {
    const Counts before = acknowledged_;
    main_.transfer.bytes_per_s = 2'000;
    for (BackupSite::Outcome& outcome : overlapping_) {
      world_.spawn(kClient, main_.run_backup(world_.random().below(3), outcome));
      world_.run_for(draw_time(world_.random(), milliseconds(0), milliseconds(300)));
    }
    main_.transfer = {};
    suffer();
    ASSERT_TRUE(
        world_.run_until([this] { return overlapping_[0] && overlapping_[1]; }, seconds(120)));
    EXPECT_TRUE(*overlapping_[0] || *overlapping_[1]) << "neither backup has finished";
    for (const BackupSite::Outcome& outcome : overlapping_) {
      if (*outcome) {
        check_restore(main_, **outcome, before);
      } else {
        EXPECT_NE(outcome->error().context.find("a newer backup"), std::string::npos)
            << outcome->error().context;
        cluster.note("superseded");
      }
    }
  }

  void damage_object() {
    const stream::View& view = cluster.view();
    const auto extents = stream::live_extents(view);
    const auto& [id, live] = *std::next(
        extents.begin(), static_cast<std::ptrdiff_t>(world_.random().below(extents.size())));
    const stream::ObjectRow& row = *view.objects.find(id);
    const std::string name = name_of(stream::DataObject{view.nodes.cluster.identity, row.life, id});
    SimStore& store = nodes_.shared().store;
    if (!store.find(name) || world_.random().chance(40)) {
      store.erase(name);
    } else {
      store.flip(name, world_.random().below(row.bytes));
    }
    for (const stream::StreamExtent& one : live) {
      hit_.push_back({view.find(one.stream)->name, one.extent.base, one.extent.end});
      hit_streams_.insert(hit_.back().stream);
    }
  }

  /// Each acknowledged record is readable, or it was in a damaged object and is reported.
  void check_records(StreamAccess& access, const Counts& counts, const Missing& reported) {
    for (const auto& [name, count] : counts) {
      for (core::Offset offset = 0; offset < count; ++offset) {
        SCOPED_TRACE(value_at(name, offset));
        if (covers(reported, name, offset) || covers(abandoned_, name, offset)) {
          ASSERT_TRUE(covers(hit_, name, offset)) << "an intact record is reported as lost";
          continue;
        }
        const auto reply = read(access, name, offset);
        ASSERT_TRUE(reply) << reply.error().context;
        ASSERT_FALSE(reply->slices.empty());
        ASSERT_NE(reply->slices[0].batches.view().find(value_at(name, offset)), std::string::npos);
      }
    }
  }

  core::Result<stream::ReadReply> read(StreamAccess& access, const std::string& name,
                                       core::Offset offset) {
    for (int tries = 1;; ++tries) {
      auto reply = world_.run(kClient, access.read({name, stream::ReadStart::offset, offset, 1}));
      if (reply || !drivers::is_worth_retrying(reply.error()) || tries == 100) return reply;
      world_.run_for(milliseconds(100));
    }
  }

  void check_restore(BackupSite& site, const drivers::WrittenBackup& backup, const Counts& before) {
    const bool is_partial = backup.summary.is_partial;
    cluster.note(is_partial ? "partial" : "complete");
    EXPECT_EQ(is_partial, !backup.missing.empty());
    RestoredNode& copy =
        copies_.emplace_back(world_, static_cast<core::NodeId>(10 + copies_.size()));
    if (is_partial) {
      EXPECT_FALSE(copy.start(site.repository, backup.summary.id, false));
      EXPECT_EQ(std::ranges::count(cluster.view().backups.completed, backup.summary.id,
                                   &stream::CompletedBackup::id),
                0);
    }
    const auto started = copy.start(site.repository, backup.summary.id, is_partial);
    ASSERT_TRUE(started) << started.error().context;
    check_records(copy.process(), before, backup.missing);
    for (const stream::MissingRecords& lost : backup.missing) {
      const stream::ReadReply reply = read(copy.process(), lost.stream, lost.base).value();
      EXPECT_EQ(reply.status, stream::ReadStatus::lost);
      EXPECT_TRUE(reply.next == lost.end || covers(abandoned_, lost.stream, reply.next - 1));
    }
    StreamClient writer(world_, timers_, copy.process());
    for (const auto& one : before) {
      EXPECT_EQ(writer.append(one.first, "more").value().status, stream::AppendStatus::appended);
    }
    copy.process().crash();
  }

  Missing check_backup(BackupSite& site) {
    const Counts before = acknowledged_;
    const auto backup = site.back_up();
    EXPECT_TRUE(backup) << backup.error().context;
    if (!backup) return {};
    check_restore(site, *backup, before);
    return backup->missing;
  }

  void repair() {
    const Missing not_backed_up = check_backup(main_);
    main_.accepts_loss = world_.random().chance(50);
    world_.spawn(kKilledCommand, main_.run_repair());
    world_.run_for(draw_time(world_.random(), milliseconds(1), milliseconds(80)));
    world_.kill(kKilledCommand);
    if (world_.random().chance(30)) nodes_.node(0).process().crash();
    const auto report = main_.repair();
    ASSERT_TRUE(report) << report.error().context;
    if (!report->repaired.empty()) cluster.note("repaired");
    Missing reported;
    for (const stream::LostRange& range : report->abandoned) {
      cluster.note("split");
      EXPECT_TRUE(main_.accepts_loss && range.base >= backed_up_[range.stream]) << describe(range);
      reported.push_back({range.stream, range.base, range.end});
    }
    abandoned_ = reported;
    for (const stream::RepairTarget& target : report->unrepaired) {
      cluster.note("unrepaired");
      for (const stream::LostRange& range : target.ranges) {
        EXPECT_TRUE(!main_.accepts_loss || range.base >= backed_up_[range.stream])
            << describe(range);
        EXPECT_TRUE(covers(not_backed_up, range.stream, range.base)) << describe(range);
        reported.push_back({range.stream, range.base, range.end});
      }
    }
    check_records(nodes_, Counts(acknowledged_), reported);
    // A backup bypasses the caches that may hide damage from readers.
    for (const stream::MissingRecords& lost : check_backup(new_site())) {
      EXPECT_TRUE(covers(reported, lost.stream, lost.base)) << describe(lost);
    }
  }

  SimWorld& world_ = cluster.world;
  Cluster& nodes_ = cluster.nodes();
  SimTimers timers_{world_};
  StreamClient client_{world_, timers_, nodes_};
  BackupClient backups_{world_};
  std::deque<BackupSite> sites_;
  BackupSite& main_ = new_site();
  std::deque<RestoredNode> copies_;
  std::array<BackupSite::Outcome, 2> overlapping_;
  Counts acknowledged_;
  Counts backed_up_;  // In a complete backup from before the damage.
  Missing abandoned_;
  std::set<std::string> writing_;
  Missing hit_;  // All records of the damaged objects.
  std::set<std::string> hit_streams_;
};

TEST(BackupDamageSimTest, EveryAcknowledgedRecordIsReadableOrReportedAsLost) {
  Reached reached;
  const auto run_one = [](std::uint64_t seed, Reached& counts) {
    DamageRun run(seed);
    run.run();
    for (const auto& [what, times] : run.cluster.reached) counts[what] += times;
  };
  const std::uint64_t seeds = run_seeds(chosen_seeds(kDamageSeeds), reached, run_one);
  if (seeds < kDamageSeedsToReachAll) return;
  for (const char* what : {"superseded", "partial", "complete", "repaired", "unrepaired"}) {
    EXPECT_GT(reached[what], 0u) << what;
    RecordProperty(what, std::to_string(reached[what]));
  }
}

}  // namespace
}  // namespace backup_damage_sim_test
}  // namespace sim
