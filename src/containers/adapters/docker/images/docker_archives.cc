#include "containers/adapters/docker/images/docker_archives.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <sstream>

#include "base/ports/concurrency.h"
#include "containers/adapters/docker/docker_json.h"
#include "containers/adapters/docker/docker_request.h"
#include "containers/adapters/docker/images/archive_layout.h"
#include "containers/adapters/docker/images/docker_transfer.h"
#include "containers/ports/container_engine.h"

namespace adapters {

using core::Errc;
using core::Result;
using ports::Task;

namespace {

// The command log is on the same file system, and must not run out of space because of an image.
constexpr std::uint64_t kReservedDiskBytes = std::uint64_t{256} << 20;
constexpr std::size_t kMaxLoadOutputBytes = std::size_t{1} << 20;
// A large backlog of dirty pages would delay the syncs of the command log.
constexpr std::uint64_t kWritebackBytes = std::uint64_t{16} << 20;

struct SpoolFile {
  File file;
  std::string directory;
  std::uint64_t size = 0;
};
using SpoolPtr = std::shared_ptr<SpoolFile>;

Result<void> check_free_space(const std::string& directory, std::uint64_t bytes) {
  std::error_code error;
  const std::uint64_t available = std::filesystem::space(directory, error).available;
  if (error) return disk_failure("cannot inspect", directory, error.value());
  if (available > kReservedDiskBytes && bytes <= available - kReservedDiskBytes) return {};
  return core::fail(Errc::full,
                    fmt::format("not enough space for an image archive in {}: {} MiB are free, and "
                                "it needs {} MiB and a reserve of {} MiB",
                                directory, available >> 20, bytes >> 20, kReservedDiskBytes >> 20));
}

Result<SpoolPtr> open_spool(const std::string& directory, std::uint64_t size) {
  TRY_VOID(check_free_space(directory, size));
  TRY(File file, unnamed_file(directory));
  return std::make_shared<SpoolFile>(SpoolFile{std::move(file), directory, size});
}

Result<void> write_spool(const SpoolFile& spool, std::uint64_t offset, std::string_view bytes) {
  TRY_VOID(check_free_space(spool.directory, bytes.size()));
  if (const int error = write_all_at(spool.file.fd(), bytes, offset); error != 0) {
    return disk_failure("cannot write an image archive in", spool.directory, error);
  }
  if (offset / kWritebackBytes != (offset + bytes.size()) / kWritebackBytes) {
    start_writeback(spool.file);
  }
  return {};
}

Result<std::size_t> read_spool(const SpoolFile& spool, std::uint64_t offset, std::span<char> to) {
  std::size_t got = 0;
  if (const int error = read_at(spool.file.fd(), to.data(), to.size(), offset, got); error != 0) {
    return disk_failure("cannot read an image archive in", spool.directory, error);
  }
  return got;
}

/// Moves the next bytes of `pieces`, which is in reverse order, into the buffer.
Result<std::size_t> take_pieces(const SpoolFile& spool, std::vector<ArchivePiece>& pieces,
                                std::span<char> to) {
  for (; !pieces.empty(); pieces.pop_back()) {
    auto& [text, extent] = pieces.back();
    if (!text.empty()) {
      const std::size_t length = text.copy(to.data(), to.size());
      text.erase(0, length);
      return length;
    }
    if (extent.size == 0) continue;
    TRY(const std::size_t length,
        read_spool(spool, extent.offset, to.first(std::min<std::size_t>(to.size(), extent.size))));
    extent = {extent.offset + length, extent.size - length};
    return length;
  }
  return 0;
}

/// Docker reports a failed load in the body of a 200 response. With the containerd store, a layer
/// that does not match the configuration is reported only as a progress message.
Result<void> check_load_output(const std::string& output) {
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line);) {
    std::string error = error_in_progress(line);
    const std::string message = text_in(line, "stream");
    if (message.starts_with("Error unpacking image")) error = message.substr(0, message.find('\n'));
    if (!error.empty()) return core::fail(Errc::conflict, "Docker cannot load the image: " + error);
  }
  if (output.find("Loaded image") != std::string::npos) return {};
  return core::fail(Errc::unknown, "Docker did not confirm that it loaded the image");
}

Result<void> load_spool(const SpoolFile& spool, DockerTransfer transfer, const std::string& id,
                        const std::string& name) {
  TRY(const ArchiveLayout layout, read_archive_layout(spool.file.fd(), spool.size));
  if (layout.id != id) {
    return core::fail(Errc::invalid,
                      fmt::format("the archive contains image {} instead of {}", layout.id, id));
  }
  std::vector<ArchivePiece> pieces = repack_archive(layout, name);
  std::ranges::reverse(pieces);
  std::string output;
  transfer.produce = [&](std::span<char> to) { return take_pieces(spool, pieces, to); };
  transfer.consume = [&output](std::string_view bytes) {
    if (output.size() < kMaxLoadOutputBytes) output += bytes;
    return Result<void>();
  };
  TRY_VOID(run_transfer(transfer));
  return check_load_output(output);
}

Result<SpoolPtr> save_spool(const std::string& directory, DockerTransfer transfer) {
  TRY(SpoolPtr spool, open_spool(directory, 0));
  transfer.consume = [&spool](std::string_view bytes) {
    spool->size += bytes.size();
    return write_spool(*spool, spool->size - bytes.size(), bytes);
  };
  TRY_VOID(run_transfer(transfer));
  return spool;
}

}  // namespace

Result<File> unnamed_file(const std::string& directory) {
  std::string path = directory + "/clouduler-image-XXXXXX";
  File file(::mkostemp(path.data(), O_CLOEXEC));
  if (!file) return disk_failure("cannot create a temporary file in", directory);
  ::unlink(path.c_str());
  return file;
}

/// Work on other threads shares the file, because it continues if its caller is cancelled.
class DockerArchives::Archive final : public ports::ImageArchive {
 public:
  Archive(DockerArchives& owner, SpoolPtr spool) : owner_(owner), spool_(std::move(spool)) {}
  Archive(const Archive&) = delete;
  Archive& operator=(const Archive&) = delete;

  /// Closing the file frees its blocks, which can take seconds and must not stall the logic thread.
  ~Archive() override {
    auto release = [spool = std::move(spool_)]() mutable {
      spool.reset();
      return Result<void>();
    };
    ports::spawn(owner_.api_.executor(), owner_.chunks_.run(std::move(release)));
  }

  Task<Result<void>> write(std::uint64_t offset, std::string bytes) override {
    auto work = [spool = spool_, offset, chunk = std::move(bytes)] {
      return write_spool(*spool, offset, chunk);
    };
    co_return co_await owner_.chunks_.run(std::move(work));
  }

  Task<Result<std::string>> read(std::uint64_t offset, std::size_t length) override {
    auto work = [spool = spool_, offset, length]() -> Result<std::string> {
      std::string bytes(length, '\0');
      TRY(const std::size_t got, read_spool(*spool, offset, bytes));
      bytes.resize(got);
      return bytes;
    };
    co_return co_await owner_.chunks_.run(std::move(work));
  }

  std::uint64_t size() const override { return spool_->size; }

  Task<Result<void>> load(std::string id, std::string name) override {
    CO_TRY_VOID(co_await read(0, 0));  // Waits for the queued writes.
    DockerApi& api = owner_.api_;
    CO_TRY(const std::string version, co_await api.version());
    const DockerTransfer transfer{.socket_path = api.socket_path(),
                                  .target = version + "/images/load?quiet=1"};
    const std::string image = "/images/" + docker::encoded(name);
    CO_TRY(const bool was_present, co_await api.exists(image + "/json"));
    auto work = [spool = spool_, transfer, id, name] {
      return load_spool(*spool, transfer, id, name);
    };
    const Result<void> loaded = co_await owner_.transfers_.run(std::move(work));
    if (!loaded && !was_present && loaded.error().code == Errc::conflict) {
      // The containerd store keeps the name of an image that it could not unpack.
      (void)co_await api.tell(core::HttpMethod::remove, image, std::string(), 404,
                              ports::kChangeLimit);
    }
    co_return loaded;
  }

 private:
  DockerArchives& owner_;
  SpoolPtr spool_;
};

Task<Result<ports::ImageArchivePtr>> DockerArchives::create(std::uint64_t size) {
  auto work = [directory = directory_, size] { return open_spool(directory, size); };
  CO_TRY(SpoolPtr spool, co_await chunks_.run(std::move(work)));
  co_return ports::ImageArchivePtr(std::make_shared<Archive>(*this, std::move(spool)));
}

Task<Result<ports::ImageArchivePtr>> DockerArchives::save(std::string name) {
  CO_TRY(const std::string version, co_await api_.version());
  const DockerTransfer transfer{.socket_path = api_.socket_path(),
                                .target = version + "/images/get?names=" + docker::encoded(name)};
  auto work = [directory = directory_, transfer] { return save_spool(directory, transfer); };
  CO_TRY(SpoolPtr spool, co_await transfers_.run(std::move(work)));
  co_return ports::ImageArchivePtr(std::make_shared<Archive>(*this, std::move(spool)));
}

}  // namespace adapters
