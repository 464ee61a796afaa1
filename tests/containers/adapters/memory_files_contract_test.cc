// Files in memory, over the real and the simulated implementation.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <filesystem>

#include "containers/adapters/drives/tmpfs_files.h"
#include "sim/containers/memory_files.h"
#include "tests/base/support/scratch.h"

namespace adapters {
namespace {
namespace memory_files_contract_test {

using Paths = std::vector<std::string>;

class Place {
 public:
  virtual ~Place() = default;
  virtual ports::MemoryFiles& files() = 0;
  virtual Paths run(ports::Task<core::Result<Paths>> task) = 0;
  virtual void run(ports::Task<core::Result<void>> task) = 0;
};

class RealPlace final : public Place {
 public:
  ~RealPlace() override { ::umount2(folder_.c_str(), MNT_DETACH); }
  ports::MemoryFiles& files() override { return files_; }
  Paths run(ports::Task<core::Result<Paths>> task) override {
    return wait(std::move(task)).value();
  }
  void run(ports::Task<core::Result<void>> task) override {
    EXPECT_TRUE(wait(std::move(task)).has_value());
  }

 private:
  template <class T>
  T wait(ports::Task<T> task) {
    auto done = boost::asio::co_spawn(loop_, std::move(task), boost::asio::use_future);
    loop_.restart();
    loop_.run();
    return done.get();
  }

  tests::Scratch scratch_;
  const std::string folder_ = scratch_.path("memory");
  boost::asio::io_context loop_;
  TmpfsFiles files_{folder_};
};

class SimPlace final : public Place {
 public:
  ports::MemoryFiles& files() override { return files_; }
  Paths run(ports::Task<core::Result<Paths>> task) override {
    return world_.run(core::NodeId{1}, std::move(task)).value();
  }
  void run(ports::Task<core::Result<void>> task) override {
    EXPECT_TRUE(world_.run(core::NodeId{1}, std::move(task)).has_value());
  }

 private:
  sim::SimWorld world_{1};
  sim::SimMemoryFiles files_{world_};
};

class MemoryFilesContractTest : public testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    if (!GetParam()) {
      place_ = std::make_unique<SimPlace>();
    } else if (::geteuid() == 0) {
      place_ = std::make_unique<RealPlace>();
    } else {
      GTEST_SKIP() << "only root mounts memory";
    }
  }
  Paths put(const std::string& owner, std::vector<ports::MemoryFile> files) {
    return place_->run(place_->files().put(owner, std::move(files)));
  }
  Paths owners() { return place_->run(place_->files().owners()); }

  std::unique_ptr<Place> place_;
};

TEST_P(MemoryFilesContractTest, FilesAreThereUntilTheirOwnerIsRemoved) {
  EXPECT_EQ(owners(), Paths{});
  const Paths paths = put("a", {{.content = "1"}, {.content = "2"}});
  ASSERT_EQ(paths.size(), 2u);
  EXPECT_NE(paths[0], paths[1]);
  EXPECT_EQ(put("a", {{.content = "3"}}), Paths{paths[0]});
  put("b", {});
  EXPECT_THAT(owners(), testing::UnorderedElementsAre("a", "b"));
  place_->run(place_->files().remove("a"));
  place_->run(place_->files().remove("never-there"));
  EXPECT_EQ(owners(), Paths{"b"});
}

INSTANTIATE_TEST_SUITE_P(Real, MemoryFilesContractTest, testing::Values(true));
INSTANTIATE_TEST_SUITE_P(Simulated, MemoryFilesContractTest, testing::Values(false));

TEST(TmpfsFilesTest, OnlyWhoIsGivenAFileCanReadIt) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root mounts memory";
  RealPlace place;
  const Paths paths =
      place.run(place.files().put("a", {{.content = "text", .uid = 7, .gid = 8, .mode = 0640}}));
  struct stat file {};
  ASSERT_EQ(::stat(paths.at(0).c_str(), &file), 0);
  EXPECT_EQ(file.st_uid, 7u);
  EXPECT_EQ(file.st_gid, 8u);
  EXPECT_EQ(file.st_mode & 07777, 0640u);
  EXPECT_EQ(tests::read_file(paths.at(0)), "text");
  struct stat folder {};
  const std::string above = paths.at(0).substr(0, paths.at(0).rfind("/a/"));
  ASSERT_EQ(::stat(above.c_str(), &folder), 0);
  EXPECT_EQ(folder.st_mode & 07777, 0700u);
}

TEST(TmpfsFilesTest, NoNameLeadsOutOfItsFolder) {
  tests::Scratch scratch;
  const std::string folder = scratch.path("memory");
  std::filesystem::create_directories(folder + "/a");
  TmpfsFiles files(folder);
  boost::asio::io_context loop;
  for (const char* name : {"", ".", "..", "../memory", "a/../../memory"}) {
    auto done = boost::asio::co_spawn(loop, files.remove(name), boost::asio::use_future);
    loop.restart();
    loop.run();
    EXPECT_EQ(done.get().error().code, core::Errc::invalid) << name;
  }
  EXPECT_TRUE(std::filesystem::exists(folder + "/a"));
}

}  // namespace memory_files_contract_test
}  // namespace
}  // namespace adapters
