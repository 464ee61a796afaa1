// ports::VolumeCopies, over the real and the simulated implementation.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/files/whole_file.h"
#include "containers/adapters/drives/drive_marker.h"
#include "containers/adapters/volume_copies/local_volume_copies.h"
#include "sim/containers/volumes/sim_volume_copies.h"
#include "tests/base/support/scratch.h"
#include "tests/containers/adapters/drives/drive_loop.h"

namespace adapters::volume_copies_contract_test {
namespace {

namespace fs = std::filesystem;
using container::Storage;
using core::Errc;
using core::Result;
using ports::Task;
using sim::SimData;

/// Keeps volumes in directories, as Docker's local driver does.
class DirectoryStore final : public ports::VolumeStore {
 public:
  explicit DirectoryStore(std::string root) : root_(std::move(root)) {}

  ports::StoredVolume& add(const std::string& name,
                           const ports::VolumeCopies::Labels& labels = {}) {
    const auto [volume, is_new] =
        volumes.try_emplace(name, ports::StoredVolume{name, labels, root_ + "/" + name + "/_data"});
    if (is_new) fs::create_directories(volume->second.path);
    return volume->second;
  }

  Task<Result<std::vector<ports::StoredVolume>>> list() override {
    co_return core::fail(Errc::invalid, "not used");
  }
  Task<Result<std::optional<ports::StoredVolume>>> find(std::string name) override {
    if (!volumes.contains(name)) co_return std::nullopt;
    co_return std::optional(volumes.at(name));
  }
  Task<Result<ports::StoredVolume>> create(std::string name,
                                           ports::VolumeCopies::Labels labels) override {
    co_return add(name, labels);
  }
  Task<Result<void>> remove(std::string name) override {
    volumes.erase(name);
    fs::remove_all(root_ + "/" + name);
    co_return Result<void>();
  }

  std::map<std::string, ports::StoredVolume> volumes;

 private:
  std::string root_;
};

/// The parameters: whether the adapter is the real one, and the storage's drive.
class VolumeCopiesTest : public testing::TestWithParam<std::tuple<bool, std::string>> {
 protected:
  VolumeCopiesTest() {
    fs::create_directories(drive_);
    drives_["d"] = {.path = drive_, .id = mark_drive(drive_).value()};
    files_.mounted = drives_;
  }

  static bool is_real() { return std::get<0>(GetParam()); }
  static Storage at(const std::string& path) { return {std::get<1>(GetParam()), path}; }

  ports::VolumeCopies& copies() {
    if (is_real()) return real_;
    return fake_;
  }

  std::string directory_of(const Storage& storage) {
    if (!storage.drive.empty()) return drive_ + "/" + storage.path;
    return store_.volumes.contains(storage.path) ? store_.volumes.at(storage.path).path : "";
  }

  void put(const Storage& storage, const SimData& data) {
    simulated_.provide(storage) = data;
    if (storage.drive.empty()) store_.add(storage.path);
    fs::create_directories(directory_of(storage));
    for (const auto& [name, bytes] : data)
      std::ofstream(directory_of(storage) + "/" + name) << bytes;
  }

  std::optional<SimData> get(const Storage& storage) {
    if (!is_real()) {
      const SimData* data = simulated_.data_of(storage);
      return data == nullptr ? std::nullopt : std::optional(*data);
    }
    if (!fs::exists(directory_of(storage))) return std::nullopt;
    SimData data;
    for (const auto& file : fs::directory_iterator(directory_of(storage))) {
      data[file.path().filename()] = read_file(file.path()).value().value();
    }
    return data;
  }

  std::string pack(const Storage& storage) {
    const auto reader = loop.wait(copies().pack(storage, ports::ArchiveUse::move)).value();
    for (std::string archive;;) {
      const std::string chunk = loop.wait(reader->read()).value();
      if (chunk.empty()) return archive;
      EXPECT_EQ(archive.size() % ports::kArchiveChunkBytes, 0U);
      archive += chunk;
    }
  }

  Result<void> stage(const Storage& storage, const std::string& archive) {
    TRY(const auto writer, loop.wait(copies().stage(storage, "s", ports::ArchiveUse::move,
                                                    ports::StagedShape::directory)));
    TRY_VOID(loop.wait(writer->write(archive)));
    TRY_VOID(loop.wait(writer->finish()));
    return {};
  }

  Result<void> publish(const Storage& storage) {
    return loop.wait(copies().publish(storage, "s", {}));
  }

  tests::DriveLoop loop;
  const SimData files{{"a", "1"}, {"big", std::string(ports::kArchiveChunkBytes + 7, 'x')}};
  const SimData others{{"b", "2"}};

 private:
  tests::Scratch scratch_;
  const std::string drive_ = scratch_.path() + "/drive";
  std::map<std::string, ports::HostDrive> drives_;
  AsioTimers timers_;
  DirectoryStore store_{scratch_.path()};
  LocalVolumeCopies real_{loop.loop.get_executor(), timers_, store_, [this] { return drives_; }};

  sim::SimWorld world_{1};
  sim::SimMachine machine_{world_};
  sim::SimHostFiles files_{world_, nullptr, machine_.missing_paths};
  sim::SimVolumes simulated_{world_, machine_, files_, nullptr};
  sim::SimVolumeCopies fake_{timers_, simulated_};
};

TEST_P(VolumeCopiesTest, StagedDataAppearsOnlyWhenItIsPublishedAndEachStepCanBeRepeated) {
  put(at("from"), files);
  put(at("other"), others);
  ASSERT_TRUE(stage(at("to"), pack(at("other"))));
  ASSERT_TRUE(stage(at("to"), pack(at("from"))));
  EXPECT_FALSE(get(at("to")));
  const auto staged = loop.wait(copies().digest(at("to"), "s")).value();
  EXPECT_EQ(staged, loop.wait(copies().digest(at("from"), "")).value());
  EXPECT_NE(staged, loop.wait(copies().digest(at("other"), "")).value());

  for (int repeats = 0; repeats < 2; ++repeats) ASSERT_TRUE(publish(at("to")));
  for (int repeats = 0; repeats < 2; ++repeats)
    ASSERT_TRUE(loop.wait(copies().erase(at("to"), "s")));
  EXPECT_TRUE(get(at("to")) == files);
  EXPECT_EQ(publish(at("to")).error().code, Errc::not_found);
}

TEST_P(VolumeCopiesTest, PublishingNeverOverwritesData) {
  put(at("from"), files);
  put(at("to"), others);
  ASSERT_TRUE(stage(at("to"), pack(at("from"))));
  EXPECT_EQ(publish(at("to")).error().code, Errc::conflict);
  EXPECT_EQ(get(at("to")), others);

  for (int repeats = 0; repeats < 2; ++repeats) {
    EXPECT_EQ(loop.wait(copies().retire(at("to"), ".old", true)), true);
  }
  ASSERT_TRUE(publish(at("to")));
  EXPECT_TRUE(get(at("to")) == files);
  EXPECT_EQ(get(at("to.old")), others);
}

TEST_P(VolumeCopiesTest, RetiringFreesTheNameAndReportsWhetherThereWasData) {
  put(at("from"), others);
  for (int repeats = 0; repeats < 2; ++repeats) {
    EXPECT_EQ(loop.wait(copies().retire(at("from"), ".old", false)), true);
  }
  EXPECT_FALSE(get(at("from")));
  EXPECT_EQ(get(at("from.old")), others);
  EXPECT_EQ(loop.wait(copies().retire(at("none"), ".old", false)), false);
}

TEST_P(VolumeCopiesTest, ATruncatedArchiveIsInvalid) {
  put(at("from"), others);
  const std::string archive = pack(at("from"));
  for (const std::size_t size : {std::size_t{1}, archive.size() / 2, archive.size() / 1024 * 512}) {
    const auto staged = stage(at("to"), archive.substr(0, size));
    ASSERT_FALSE(staged) << size;
    EXPECT_EQ(staged.error().code, Errc::invalid) << staged.error().context;
  }
}

TEST_P(VolumeCopiesTest, TheRootOfADriveIsNeverErasedAndAMissingDriveIsAnError) {
  put({"d", "path"}, others);
  EXPECT_EQ(loop.wait(copies().erase({"d", ""}, "")).error().code, Errc::invalid);
  EXPECT_EQ(loop.wait(copies().erase({"e", "path"}, "")).error().code, Errc::unavailable);
  EXPECT_EQ(get({"d", "path"}), others);
  ASSERT_TRUE(loop.wait(copies().erase({"d", "path"}, "")));
  EXPECT_FALSE(get({"d", "path"}));
}

INSTANTIATE_TEST_SUITE_P(Both, VolumeCopiesTest,
                         testing::Combine(testing::Bool(), testing::Values("", "d")));

}  // namespace
}  // namespace adapters::volume_copies_contract_test
