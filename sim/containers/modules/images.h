#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "containers/ports/images.h"
#include "sim/containers/machine.h"

namespace sim {

/// The image ports of a simulated machine. An image has one name, and its local ID is `id-NAME`. A
/// valid archive starts with the ID of its image.
class SimImages final : public ports::LocalImages,
                        public ports::ImageArchives,
                        public ports::ImageRecordFile,
                        public ports::RegistryCheck {
 public:
  explicit SimImages(SimMachine& machine) : machine_(machine) {}

  std::map<std::string, std::string> contents;  // The archives of loaded images, by name.
  std::set<std::string> container_images;       // Names.
  std::uint32_t percent_per_image = 0;          // Of the disk.
  std::optional<std::string> record;
  std::string valid_password;

  ports::Task<core::Result<std::optional<std::string>>> find(std::string name) override {
    std::optional<std::string> id;
    if (machine_.images.contains(name)) id = "id-" + name;
    co_return id;
  }
  ports::Task<core::Result<References>> list() override {
    References images;
    for (const std::string& name : machine_.images) images["id-" + name].push_back(name);
    co_return images;
  }
  ports::Task<core::Result<std::set<std::string>>> in_use() override {
    std::set<std::string> ids;
    for (const std::string& name : container_images) ids.insert("id-" + name);
    co_return ids;
  }
  ports::Task<core::Result<void>> tag(std::string id, std::string name) override {
    if (!machine_.images.contains(id)) co_return core::fail(core::Errc::not_found, "no such image");
    machine_.images.insert(name);
    co_return core::Result<void>();
  }
  ports::Task<core::Result<void>> remove(std::string reference) override {
    machine_.images.erase(reference);
    co_return core::Result<void>();
  }
  ports::Task<core::Result<ports::DockerDisks>> disks() override {
    const std::uint64_t used =
        std::min<std::uint64_t>(machine_.images.size() * percent_per_image, 100);
    const ports::DiskSpace disk{.total_bytes = 100, .free_bytes = 100 - used};
    co_return ports::DockerDisks{disk, disk};
  }

  ports::Task<core::Result<ports::ImageArchivePtr>> create(std::uint64_t size) override {
    constexpr std::uint64_t kFreeBytes = 64 << 20;  // The archive is held in memory.
    if (size > kFreeBytes) co_return core::fail(core::Errc::full, "no space left on device");
    co_return ports::ImageArchivePtr(std::make_shared<Archive>(*this, std::string(size, '\0')));
  }
  ports::Task<core::Result<ports::ImageArchivePtr>> save(std::string name) override {
    if (!contents.contains(name)) co_return core::fail(core::Errc::not_found, "no such image");
    co_return ports::ImageArchivePtr(std::make_shared<Archive>(*this, contents.at(name)));
  }

  ports::Task<core::Result<std::optional<std::string>>> read() override { co_return record; }
  ports::Task<core::Result<void>> write(std::string bytes) override {
    record = std::move(bytes);
    co_return core::Result<void>();
  }

  ports::Task<core::Result<void>> verify(ports::RegistryCredentials credentials) override {
    if (credentials.password == valid_password) co_return core::Result<void>();
    co_return core::fail(core::Errc::unknown, "401 Unauthorized");
  }

 private:
  class Archive final : public ports::ImageArchive {
   public:
    Archive(SimImages& owner, std::string bytes) : owner_(owner), bytes_(std::move(bytes)) {}

    ports::Task<core::Result<void>> write(std::uint64_t offset, std::string bytes) override {
      bytes_.replace(offset, bytes.size(), bytes);
      co_return core::Result<void>();
    }
    ports::Task<core::Result<std::string>> read(std::uint64_t offset, std::size_t length) override {
      co_return bytes_.substr(offset, length);
    }
    std::uint64_t size() const override { return bytes_.size(); }
    ports::Task<core::Result<void>> load(std::string id, std::string name) override {
      if (!bytes_.starts_with(id)) co_return core::fail(core::Errc::invalid, "wrong image");
      owner_.machine_.images.insert(name);
      owner_.contents[name] = bytes_;
      co_return core::Result<void>();
    }

   private:
    SimImages& owner_;
    std::string bytes_;
  };

  SimMachine& machine_;
};

}  // namespace sim
