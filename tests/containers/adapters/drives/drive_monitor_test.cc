#include <fcntl.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/stat.h>

#include <set>

#include "base/adapters/clock/asio_timers.h"
#include "containers/adapters/drives/drive_files.h"
#include "containers/adapters/drives/run_record.h"
#include "tests/base/support/scratch.h"
#include "tests/base/support/wait_until.h"
#include "tests/containers/adapters/drives/drive_loop.h"

namespace adapters::drive_monitor_test {
namespace {

namespace fs = std::filesystem;
using container::DriveState;
using testing::ElementsAre;
using testing::HasSubstr;

class DriveMonitorTest : public testing::Test, protected tests::DriveLoop {
 protected:
  DriveMonitorTest() {
    fs::create_directory(root);
    id = mark_drive(root).value();
    options.log_warning = [this](const std::string& line) { warnings.push_back(line); };
    restart();
    probe();
  }

  void restart(const std::optional<CephOptions>& ceph = {}) {
    files.emplace(loop.get_executor(), timers, options,
                  std::vector<DriveMount>{{"d", root, true, ceph}});
  }
  container::DriveStatus status() const { return files->statuses().at("d"); }
  DriveState probe(core::Time limit = std::chrono::minutes(1)) {
    wait(files->probe_all(limit));
    EXPECT_EQ(status().responds(), files->drives().contains("d"));
    return status().state;
  }

  /// Holds the lock of the probes, as the hung worker of an earlier daemon would.
  File block_probes() const {
    File lock = File::open(
        fmt::format("{}/d.{}.lock", options.run_dir, MountTable().containing(root).id), O_RDONLY);
    EXPECT_EQ(::flock(lock.fd(), LOCK_EX), 0);
    return lock;
  }

  static std::vector<pid_t> workers() {
    std::vector<pid_t> found;
    for (const std::string& name : list_directory("/proc").value_or(std::vector<std::string>())) {
      const std::string stat = tests::read_file("/proc/" + name + "/stat");
      for (const char state : {'R', 'S', 'D'}) {
        if (stat.find(fmt::format("(drive-worker) {} {} ", state, ::getpid())) == std::string::npos)
          continue;
        found.push_back(std::stoi(name));
      }
    }
    return found;
  }

  tests::Scratch scratch;
  const std::string root = fs::canonical(scratch.path()) / "drive";
  std::string id;
  std::vector<std::string> warnings;
  AsioTimers timers;
  DriveOptions options{.node = "a",
                       .keep_dir = scratch.path("kept"),
                       .run_dir = scratch.path("run"),
                       .hung_after = std::chrono::minutes(1)};
  std::optional<DriveFiles> files;
};

TEST_F(DriveMonitorTest, AHungDriveKeepsItsIdAcrossARestartAndALateProbeCounts) {
  File lock = block_probes();
  options.hung_after = std::chrono::milliseconds(10);
  restart();
  for (int i = 0; i < 3; ++i) EXPECT_EQ(probe(std::chrono::milliseconds(50)), DriveState::hung);
  EXPECT_EQ(status().id, id);
  EXPECT_GE(status().silent_ms, 150u);
  EXPECT_THAT(warnings, ElementsAre(HasSubstr("is not responding; check the storage")));
  const core::Time released = timers.now();
  lock.close();
  EXPECT_EQ(probe(), DriveState::mounted);
  const core::Time silence = core::from_ms(status().silent_ms.value());
  EXPECT_LE(silence, timers.now() - released + std::chrono::milliseconds(1));
  EXPECT_EQ(status().problem, "");
}

TEST_F(DriveMonitorTest, ALaterGenerationDoesNotCountAsASuccessfulProbe) {
  const std::string before = tests::read_file(scratch.path("run/d.probe"));
  ASSERT_TRUE(write_drive_mark(root, {std::string(32, 'a'), 2}));
  EXPECT_EQ(probe(), DriveState::mounted);
  EXPECT_EQ(status().id, id);
  EXPECT_EQ(tests::read_file(scratch.path("run/d.probe")), before);
}

TEST_F(DriveMonitorTest, AWorkerInheritsNothingAndIsReplacedAfterItsDeath) {
  const File inheritable(::open(root.c_str(), O_RDONLY));
  restart();
  probe();
  tests::wait_until([] { return workers().size() == 1; });
  const pid_t worker = workers().at(0);
  EXPECT_THAT(list_directory(fmt::format("/proc/{}/fd", worker)).value(),
              ElementsAre("0", "1", "2"));
  EXPECT_EQ(fs::read_symlink(fmt::format("/proc/{}/cwd", worker)), "/");
  File lock = block_probes();
  probe(std::chrono::milliseconds(10));
  ::kill(worker, SIGKILL);
  EXPECT_EQ(probe(), DriveState::unmounted);
  lock.close();
  EXPECT_EQ(probe(), DriveState::mounted);
}

TEST_F(DriveMonitorTest, AFlushOpensOnlyTheRegularFilesBelowItsPaths) {
  fs::create_directories(root + "/db/deep");
  for (const char* name : {"/db/deep/table", "/single", "/other"})
    tests::write_file(root + name, "x");
  fs::create_symlink(root + "/other", root + "/db/link");
  ASSERT_EQ(::mkfifo((root + "/db/pipe").c_str(), 0600), 0);  // Opening it would block.
  const File events(::inotify_init1(IN_NONBLOCK));
  std::map<int, std::string> watched;
  for (const char* name : {"/db/deep/table", "/single", "/other"}) {
    watched[::inotify_add_watch(events.fd(), (root + name).c_str(), IN_OPEN)] = name;
  }
  EXPECT_TRUE(wait(files->flush("d", {"db", "single", "missing/too"})));
  std::set<std::string> opened;
  for (inotify_event event{}; ::read(events.fd(), &event, sizeof event) > 0;)
    opened.insert(watched.at(event.wd));
  EXPECT_THAT(opened, ElementsAre("/db/deep/table", "/single"));
}

TEST_F(DriveMonitorTest, AFlushFailsOnABareMountPointAndOnAnotherDrive) {
  fs::remove_all(root + "/.clouduler");
  EXPECT_FALSE(wait(files->flush("d", {""})));
  EXPECT_TRUE(fs::is_empty(root));
  ASSERT_TRUE(mark_drive(root));
  EXPECT_EQ(wait(files->flush("d", {""})).error().code, core::Errc::conflict);
}

TEST_F(DriveMonitorTest, AManagedDriveRefusesAMountPointWithFiles) {
  restart(CephOptions{.config = scratch.path("conf")});
  EXPECT_FALSE(wait(files->mount("d")));
  EXPECT_EQ(probe(), DriveState::unmounted);
  EXPECT_THAT(status().problem, HasSubstr("is not an empty directory"));
  EXPECT_FALSE(wait(files->flush("d", {""})));
}

TEST_F(DriveMonitorTest, AnAdoptedClientIsKnownAtOnceAndDroppedIfItHasDied) {
  const CephMountRecord record{.path = root, .mount = {.path = root}, .client = "10.0.0.2:0/7"};
  ASSERT_TRUE(write_run_record(scratch.path("run/d.ceph"), core::encoded(record)));
  restart(CephOptions{.config = scratch.path("conf")});
  EXPECT_EQ(status().client, record.client);
  probe();
  loop.run();
  EXPECT_EQ(status().client, "");
  EXPECT_THAT(status().problem, HasSubstr("ceph-fuse has exited"));
}

TEST(MountTableTest, OptionalFieldsAndEscapesAreParsed) {
  EXPECT_THAT(parse_mount_table("7 1 0:5 / /a\\040b\\134 rw shared:1 master:2 - fuse.x x rw\n"
                                "8 1 8:1 /sub /c rw - ext4 /dev/sda1 rw\ntruncated"),
              ElementsAre(MountEntry{"7", "0:5", "/a b\\", "fuse.x", "x"},
                          MountEntry{"8", "8:1", "/c", "ext4", "/dev/sda1"}));
}

}  // namespace
}  // namespace adapters::drive_monitor_test
