#include "sim/containers/volumes/sim_volume_copies.h"

#include <utility>

#include "base/core/encoding/codec.h"

namespace sim {

using container::Storage;
using core::Errc;
using core::Result;
using ports::Task;

namespace {

constexpr core::Time kCopyStepTime = std::chrono::milliseconds(10);
constexpr const char* kPublishedMark = "/published";  // The only file of a published staging.

}  // namespace

class SimVolumeCopies::Reader final : public ports::ArchiveReader {
 public:
  Reader(SimVolumeCopies& copies, Storage storage, std::string archive)
      : copies_(copies), storage_(std::move(storage)), archive_(std::move(archive)) {}

  Task<Result<std::string>> read() override {
    CO_TRY_VOID(co_await copies_.step(storage_));
    std::string chunk = archive_.substr(0, ports::kArchiveChunkBytes);
    archive_.erase(0, chunk.size());
    co_return chunk;
  }

 private:
  SimVolumeCopies& copies_;
  Storage storage_;
  std::string archive_;
};

class SimVolumeCopies::Writer final : public ports::ArchiveWriter {
 public:
  Writer(SimVolumeCopies& copies, Storage staging)
      : copies_(copies), staging_(std::move(staging)) {}

  Task<Result<void>> write(std::string bytes) override {
    CO_TRY_VOID(co_await copies_.step(staging_));
    if (copies_.is_full) co_return core::fail(Errc::full, "no space left on the simulated disk");
    archive_ += bytes;
    co_return Result<void>();
  }

  Task<Result<std::vector<std::string>>> finish() override {
    CO_TRY_VOID(co_await copies_.step(staging_));
    auto data = core::decoded<SimData>(archive_);
    if (!data) co_return core::fail(Errc::invalid, "the archive is invalid");
    if (copies_.corrupts && !data->empty()) data->erase(data->begin());
    copies_.volumes_.provide(staging_) = std::move(*data);
    co_return std::vector<std::string>();
  }

 private:
  SimVolumeCopies& copies_;
  Storage staging_;
  std::string archive_;
};

std::string SimVolumeCopies::archive_of(const SimData& data) {
  return core::encoded(data);
}

Storage SimVolumeCopies::staging_of(const Storage& storage, const std::string& staging) {
  return staging.empty() ? storage : Storage{storage.drive, "clouduler-staging-" + staging};
}

Task<Result<void>> SimVolumeCopies::step(Storage storage) {
  co_await timers_.sleep_until(timers_.now() + kCopyStepTime);
  co_return volumes_.check_access(storage);
}

Task<Result<std::shared_ptr<ports::ArchiveReader>>> SimVolumeCopies::pack(
    Storage storage, ports::ArchiveUse /*use*/) {
  CO_TRY_VOID(co_await step(storage));
  const SimData* data = volumes_.data_of(storage);
  if (data == nullptr) co_return core::fail(Errc::not_found, storage.path + " does not exist");
  co_return std::make_shared<Reader>(*this, storage, archive_of(*data));
}

Task<Result<std::shared_ptr<ports::ArchiveWriter>>> SimVolumeCopies::stage(
    Storage storage, std::string staging, ports::ArchiveUse /*use*/, ports::StagedShape /*shape*/) {
  CO_TRY_VOID(co_await step(storage));
  volumes_.provide(staging_of(storage, staging)) = SimData{{"incomplete", ""}};
  co_return std::make_shared<Writer>(*this, staging_of(storage, staging));
}

Task<Result<container::TreeDigest>> SimVolumeCopies::digest(Storage storage, std::string staging) {
  CO_TRY_VOID(co_await step(storage));
  const SimData* data = volumes_.data_of(staging_of(storage, staging));
  if (data == nullptr) co_return core::fail(Errc::not_found, storage.path + " does not exist");
  container::TreeDigest digest;
  for (const auto& [path, bytes] : *data) {
    container::ContentDigest content;
    content.add(0, bytes);
    digest.add({.path = path, .size = bytes.size(), .content = content.value()});
  }
  co_return digest;
}

Task<Result<void>> SimVolumeCopies::publish(Storage storage, std::string staging,
                                            Labels /*labels*/) {
  CO_TRY_VOID(co_await step(storage));
  SimData* staged = volumes_.data_of(staging_of(storage, staging));
  if (staged == nullptr) co_return core::fail(Errc::not_found, "the staged data does not exist");
  if (!staged->contains(kPublishedMark)) {
    SimData& data = volumes_.provide(storage);
    if (!data.empty()) co_return core::fail(Errc::conflict, storage.path + " holds other data");
    data = std::exchange(*staged, SimData{{kPublishedMark, ""}});
  }
  co_return co_await step(storage);
}

Task<Result<bool>> SimVolumeCopies::retire(Storage storage, std::string suffix, bool is_replaced) {
  CO_TRY_VOID(co_await step(storage));
  const Storage retired{storage.drive, storage.path + suffix};
  SimData* data = volumes_.data_of(storage);
  if (data != nullptr && volumes_.data_of(retired) == nullptr) {
    volumes_.provide(retired) = std::exchange(*data, SimData());
    if (!is_replaced || !storage.drive.empty()) volumes_.erase(storage);
  }
  CO_TRY_VOID(co_await step(storage));
  co_return volumes_.data_of(retired) != nullptr;
}

Task<Result<void>> SimVolumeCopies::erase(Storage storage, std::string staging) {
  CO_TRY_VOID(co_await step(storage));
  if (storage.path.empty()) co_return core::fail(Errc::invalid, "a drive's root cannot be deleted");
  if (storage.drive.empty() && staging.empty()) co_return co_await volumes_.remove(storage.path);
  volumes_.erase(staging_of(storage, staging));
  co_return Result<void>();
}

}  // namespace sim
