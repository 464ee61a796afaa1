#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

#include "base/core/encoding/crc64.h"
#include "base/log/entry.h"
#include "streams/node/fsck/checker.h"

namespace drivers {
namespace {

using core::Index;

/// A log whose owner shortens it behind a newer snapshot while somebody reads it.
class ShortenedLog final : public ports::CommandLog {
 public:
  explicit ShortenedLog(std::size_t count, Index snapshot) {
    cmdlog::Replica<stream::Machine> replica;
    std::uint64_t checksum = 0;
    for (std::size_t i = 1; i <= count; ++i) {
      stream::Command command = cluster::Heartbeat{core::Life{core::NodeId{1}, core::Epoch{i}}};
      if (i == 1) {
        command = cluster::FoundCluster{.identity = core::ClusterIdentity{1, 2}, .label = "test"};
      }
      std::string payload = cmdlog::encode_entry(cmdlog::Service::stream, command);
      checksum = core::extend_crc64(checksum, payload);
      replica.apply(Index{i}, command, payload);
      replica.publish();
      entries_.push_back({Index{i}, std::move(payload), checksum});
      if (Index{i} != snapshot) continue;
      stream::SnapshotWriter writer(replica.state());
      while (!writer.step(100)) {
      }
      snapshot_ = {snapshot, checksum, std::move(writer).finish()};
    }
  }

  ports::Task<core::Result<std::vector<ports::LogEntry>>> read(Index after,
                                                               std::size_t limit) override {
    if (after < snapshot_.index && after > Index{0}) {
      is_shortened_ = true;
      co_return core::fail(core::Errc::not_found, "it was truncated");
    }
    std::vector<ports::LogEntry> found;
    for (const ports::LogEntry& entry : entries_) {
      if (entry.index > after && found.size() < std::min<std::size_t>(limit, 2)) {
        found.push_back(entry);
      }
    }
    co_return found;
  }
  ports::Task<core::Result<std::optional<ports::LogSnapshot>>> load_snapshot() override {
    if (!is_shortened_) co_return std::optional<ports::LogSnapshot>();
    co_return std::optional(snapshot_);
  }
  ports::Task<core::Result<Index>> append(std::vector<std::string>, ports::LogSpace) override {
    co_return core::fail(core::Errc::invalid, "it is only read");
  }
  ports::Task<core::Result<void>> wait(Index) override { co_return core::Result<void>(); }
  ports::Task<core::Result<void>> store_snapshot(ports::LogSnapshot) override {
    co_return core::fail(core::Errc::invalid, "it is only read");
  }
  ports::Task<core::Result<void>> truncate(Index) override {
    co_return core::fail(core::Errc::invalid, "it is only read");
  }

 private:
  std::vector<ports::LogEntry> entries_;
  ports::LogSnapshot snapshot_;
  bool is_shortened_ = false;
};

TEST(CheckerTest, ALogThatIsShortenedWhileItIsReadIsNotDamaged) {
  ShortenedLog log(9, Index{6});
  std::vector<std::string> lines;
  FindingSink sink([&lines](const Finding& one) -> core::Result<void> {
    lines.push_back(line_of(one));
    return {};
  });
  Checker checker(log, sink);
  boost::asio::io_context io;
  auto checking = boost::asio::co_spawn(io, checker.check_log(), boost::asio::use_future);
  io.run();
  EXPECT_TRUE(checking.get());
  EXPECT_THAT(lines, testing::IsEmpty());
  EXPECT_EQ(checker.log_audit().view()->applied, Index{9});  // Not the state of before.
  EXPECT_EQ(sink.counts().entries, 5U);                      // Two before the snapshot.
}

}  // namespace
}  // namespace drivers
