// The upload store, over the real and the simulated implementation.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <utility>

#include "containers/adapters/uploads/upload_directory.h"
#include "sim/containers/modules/upload_store.h"
#include "tests/base/support/place.h"
#include "tests/base/support/scratch.h"

namespace adapters {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

std::string upload_named(char digit) {
  std::string name(64, digit);
  return name;
}

struct RealUploads {
  template <class T>
  T run(ports::Task<T> task) {
    return place.run(std::move(task));
  }

  tests::Scratch scratch;
  tests::RealPlace place;
  UploadDirectory store{scratch.path("store"), scratch.path("files")};
};

struct FakeUploads {
  template <class T>
  T run(ports::Task<T> task) {
    return world.run(core::NodeId{1}, std::move(task));
  }

  sim::SimWorld world{1};
  sim::SimUploadStore store{world};
};

template <class Uploads>
class UploadStoreContractTest : public testing::Test {
 protected:
  Uploads uploads_;
};
using UploadStores = testing::Types<RealUploads, FakeUploads>;
TYPED_TEST_SUITE(UploadStoreContractTest, UploadStores, );

TYPED_TEST(UploadStoreContractTest, AFileIsReplacedWholeAndReadInRanges) {
  auto& at = this->uploads_;
  const std::string name = upload_named('a');
  EXPECT_EQ(at.run(at.store.read(name, 0, 1)).error().code, core::Errc::not_found);
  ASSERT_TRUE(at.run(at.store.write(name, "a much longer first content")));
  ASSERT_TRUE(at.run(at.store.write(name, "0123456789")));
  EXPECT_EQ(at.run(at.store.read(name, 0, UINT64_MAX)), "0123456789");
  EXPECT_EQ(at.run(at.store.read(name, 2, 3)), "234");
  EXPECT_EQ(at.run(at.store.read(name, 8, 3)), "89");
  EXPECT_EQ(at.run(at.store.read(name, UINT64_MAX, 3)), "");
}

TYPED_TEST(UploadStoreContractTest, FilesAreListedInOrderUntilTheyAreRemoved) {
  auto& at = this->uploads_;
  EXPECT_THAT(at.run(at.store.list()).value(), IsEmpty());
  EXPECT_TRUE(at.run(at.store.remove(upload_named('b'))));
  for (const char digit : {'c', '1', 'b'}) {
    ASSERT_TRUE(at.run(at.store.write(upload_named(digit), "x")));
  }
  EXPECT_TRUE(at.run(at.store.remove(upload_named('b'))));
  EXPECT_THAT(at.run(at.store.list()).value(), ElementsAre(upload_named('1'), upload_named('c')));
}

TYPED_TEST(UploadStoreContractTest, ANameThatIsNoDigestIsRefused) {
  auto& at = this->uploads_;
  for (const std::string& name : {std::string(), std::string("../key"), upload_named('.')}) {
    EXPECT_EQ(at.run(at.store.write(name, "x")).error().code, core::Errc::invalid);
    EXPECT_EQ(at.run(at.store.read(name, 0, 1)).error().code, core::Errc::invalid);
    EXPECT_EQ(at.run(at.store.remove(name)).error().code, core::Errc::invalid);
  }
}

TEST(UploadDirectoryTest, AnInterruptedWriteLeavesNothing) {
  RealUploads at;
  std::filesystem::create_directories(at.scratch.path("store"));
  std::ofstream(at.scratch.path("store/" + upload_named('a') + ".making")) << "half";
  EXPECT_THAT(at.run(at.store.list()).value(), IsEmpty());
  EXPECT_TRUE(std::filesystem::is_empty(at.scratch.path("store")));
}

TEST(UploadDirectoryTest, RemovingAnUploadRemovesOnlyItsUnpackedCopies) {
  RealUploads at;
  const std::string gone = upload_named('a');
  const std::string other = upload_named('b');
  for (const std::string& name : {gone, gone + ".removing", other}) {
    std::filesystem::create_directories(at.scratch.path("files/uploads/" + name + "/inner"));
  }
  std::filesystem::create_directory_symlink("../" + other,
                                            at.scratch.path("files/uploads/" + gone + "/link"));
  std::ofstream(at.scratch.path("files/" + gone + ".x")) << "script";
  ASSERT_TRUE(at.run(at.store.remove(gone)));
  std::vector<std::string> left;
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator(at.scratch.path("files"))) {
    left.push_back(entry.path().filename());
  }
  EXPECT_THAT(left, ElementsAre("uploads", other, "inner"));
}

}  // namespace
}  // namespace adapters
