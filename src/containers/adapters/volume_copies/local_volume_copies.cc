#include "containers/adapters/volume_copies/local_volume_copies.h"

#include <fmt/format.h>
#include <sys/socket.h>

#include <array>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <utility>

#include "base/adapters/await.h"
#include "base/ports/concurrency.h"
#include "containers/adapters/drives/drive_worker.h"
#include "containers/ports/volume_data.h"

namespace adapters {

using container::Storage;
using core::Errc;
using core::Result;
using ports::Task;

namespace {

constexpr const char* kStagingPrefix = "clouduler-staging-";
constexpr const char* kStagedForLabel = "io.clouduler.volume.staged-for";
constexpr const char* kRetiredFromLabel = "io.clouduler.volume.retired-from";

ports::VolumeCopies::Labels with_file_label(ports::VolumeCopies::Labels labels, bool is_file) {
  if (is_file) labels[container::kSingleFileLabel] = "true";
  return labels;
}

/// Points the task at the file inside a Docker volume that holds a single file.
CopyTask at_content(CopyTask task) {
  if (task.is_file) task.path += std::string("/") + ports::kSingleFileName;
  return task;
}

/// A worker that packs or extracts an archive, and the socket that carries the archive.
class ArchiveStream final : public ports::ArchiveReader, public ports::ArchiveWriter {
 public:
  ArchiveStream(const ports::asio::any_io_executor& executor, ports::Timers& timers)
      : socket_(executor), call_(std::make_shared<Call>(executor, timers)) {}
  ArchiveStream(const ArchiveStream&) = delete;
  ArchiveStream& operator=(const ArchiveStream&) = delete;
  ~ArchiveStream() override {
    call_->is_abandoned = true;
    call_->worker.abandon();
  }

  template <auto kOperation>
  Result<void> start(const CopyTask& task) {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
      return disk_failure("cannot create a socket for", task.path);
    }
    // With room for a chunk, neither process waits for the other within one.
    const int size = ports::kArchiveChunkBytes;
    for (const int end : ends) ::setsockopt(end, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof size);
    socket_.assign(ports::asio::local::stream_protocol(), ends[0]);
    call_->worker.set_output(File(ends[1]));
    ports::spawn(socket_.get_executor(),
                 run_call(call_, DriveOperations::request<run_copy_task<kOperation>>(task).bytes));
    return {};
  }

  Task<Result<std::string>> read() override {
    // After the end, Asio would wait for another event of the socket, and none follows.
    if (has_ended_) co_return std::string();
    std::string chunk(ports::kArchiveChunkBytes, '\0');
    const auto [error, count] =
        co_await ports::asio::async_read(socket_, ports::asio::buffer(chunk), &whole_chunk, kAwait);
    if (error) CO_TRY_VOID(co_await ports::decode_reply<void>(result()));
    has_ended_ = error.failed();
    chunk.resize(count);
    co_return chunk;
  }

  Task<Result<void>> write(std::string bytes) override {
    const auto [error, count] = co_await ports::asio::async_write(
        socket_, ports::asio::buffer(bytes), &whole_chunk, kAwait);
    if (!error) co_return Result<void>();
    CO_TRY_VOID(co_await result());
    co_return core::fail(Errc::invalid, "the archive is invalid: other data follows its end");
  }

  Task<Result<std::vector<std::string>>> finish() override {
    ::shutdown(socket_.native_handle(), SHUT_WR);
    co_return co_await ports::decode_reply<std::vector<std::string>>(result());
  }

 private:
  struct Call {
    Call(const ports::asio::any_io_executor& executor, ports::Timers& timers)
        : worker(executor, timers), ended(executor) {}

    DriveWorker worker;
    ports::Signal ended;
    std::optional<Result<std::string>> outcome;
    bool is_abandoned = false;
  };

  /// Asio's default would transfer 64 KiB with each system call.
  static std::size_t whole_chunk(const boost::system::error_code& error, std::size_t /*done*/) {
    return error ? 0 : ports::kArchiveChunkBytes;
  }

  static Task<void> run_call(std::shared_ptr<Call> call, std::string request) {
    if (call->is_abandoned) co_return;
    call->outcome = co_await call->worker.send(std::move(request), std::nullopt);
    call->worker.set_output(File());
    call->ended.notify_all();
  }

  Task<Result<std::string>> result() {
    const std::shared_ptr<Call> call = call_;
    while (!call->outcome) co_await call->ended.wait();
    co_return *call->outcome;
  }

  ports::asio::local::stream_protocol::socket socket_;
  std::shared_ptr<Call> call_;
  bool has_ended_ = false;
};

}  // namespace

Result<std::shared_ptr<ports::ArchiveReader>> pack_local_path(
    const ports::asio::any_io_executor& executor, ports::Timers& timers, std::string path) {
  CopyTask task{.path = std::move(path)};
  task.use = ports::ArchiveUse::user;
  const auto stream = std::make_shared<ArchiveStream>(executor, timers);
  TRY_VOID(stream->start<pack_storage>(task));
  return std::shared_ptr<ports::ArchiveReader>(stream);
}

Task<Result<CopyTask>> LocalVolumeCopies::locate(Storage storage, std::string staging,
                                                 bool allows_root) {
  CopyTask task;
  if (!storage.drive.empty()) {
    const std::map<std::string, ports::HostDrive> drives = drives_();
    if (!drives.contains(storage.drive)) {
      co_return core::fail(Errc::unavailable,
                           fmt::format("drive {} is currently unavailable", storage.drive));
    }
    if (storage.path.empty() && !allows_root) {
      co_return core::fail(Errc::invalid, fmt::format("the root of drive {} cannot be replaced or "
                                                      "deleted",
                                                      storage.drive));
    }
    task.drive = drives.at(storage.drive).path;
    task.drive_id = drives.at(storage.drive).id;
    task.path = storage.path.empty() ? task.drive : task.drive + "/" + storage.path;
    const std::string parent = task.path.substr(0, task.path.rfind('/'));
    if (!staging.empty()) task.other = fmt::format("{}/.{}{}", parent, kStagingPrefix, staging);
    co_return task;
  }
  CO_TRY(const auto volume, co_await store_.find(storage.path));
  if (volume && !volume->is_plain) {
    co_return core::fail(Errc::invalid,
                         fmt::format("the Docker volume {} has a driver or driver options, so its "
                                     "files are stored elsewhere",
                                     storage.path),
                         "copy them with the tools of that storage");
  }
  if (volume) task.path = volume->path;
  task.is_file = volume && volume->labels.contains(container::kSingleFileLabel);
  co_return task;
}

template <auto kOperation>
Task<std::invoke_result_t<decltype(kOperation), CopyTask>> LocalVolumeCopies::run(
    const CopyTask& task) {
  return call_new_worker(executor_, timers_,
                         DriveOperations::request<run_copy_task<kOperation>>(task));
}

Task<Result<CopyTask>> LocalVolumeCopies::locate_files(Storage storage) {
  CO_TRY(CopyTask task, co_await locate(storage, std::string(), true));
  if (task.path.empty()) {
    co_return core::fail(Errc::not_found, "the Docker volume " + storage.path + " does not exist");
  }
  co_return at_content(std::move(task));
}

Task<Result<CopyTask>> LocalVolumeCopies::locate_staging(Storage storage, std::string staging) {
  CO_TRY(CopyTask task, co_await locate(storage, staging));
  if (storage.drive.empty()) {
    const Labels labels{{kStagedForLabel, storage.path}};
    CO_TRY(const auto volume, co_await store_.create(kStagingPrefix + staging, labels));
    task.other = volume.path;
  }
  co_return task;
}

Task<Result<std::shared_ptr<ports::ArchiveReader>>> LocalVolumeCopies::pack(Storage storage,
                                                                            ports::ArchiveUse use) {
  CO_TRY(CopyTask task, co_await locate_files(std::move(storage)));
  task.use = use;
  const auto stream = std::make_shared<ArchiveStream>(executor_, timers_);
  CO_TRY_VOID(stream->start<pack_storage>(task));
  co_return std::shared_ptr<ports::ArchiveReader>(stream);
}

Task<Result<std::shared_ptr<ports::ArchiveWriter>>> LocalVolumeCopies::stage(
    Storage storage, std::string staging, ports::ArchiveUse use, ports::StagedShape shape) {
  CO_TRY(CopyTask task, co_await locate_staging(std::move(storage), std::move(staging)));
  task.use = use;
  task.shape = shape;
  const auto stream = std::make_shared<ArchiveStream>(executor_, timers_);
  CO_TRY_VOID(stream->start<stage_archive>(task));
  co_return std::shared_ptr<ports::ArchiveWriter>(stream);
}

Task<Result<container::TreeDigest>> LocalVolumeCopies::digest(Storage storage,
                                                              std::string staging) {
  CO_TRY(CopyTask task, co_await locate(storage, staging));
  if (storage.drive.empty() && !staging.empty()) {
    CO_TRY(const auto volume, co_await store_.find(kStagingPrefix + staging));
    if (!volume) co_return core::fail(Errc::not_found, "the staged data does not exist");
    task.other = volume->path;
  }
  task = at_content(std::move(task));
  co_return co_await run<digest_storage>(task);
}

Task<Result<void>> LocalVolumeCopies::publish(Storage storage, std::string staging, Labels labels) {
  CO_TRY(CopyTask task, co_await locate(storage, staging));
  if (storage.drive.empty()) {
    CO_TRY(const auto staged, co_await store_.find(kStagingPrefix + staging));
    if (!staged) co_return core::fail(Errc::not_found, "the staged data does not exist");
    const CopyTask look{.other = staged->path};
    CO_TRY(const auto shape, co_await run<find_staged>(look));
    const bool is_file = shape ? *shape == ports::StagedShape::file : task.is_file;
    if (!task.path.empty() && task.is_file != is_file) {  // Labels cannot be changed.
      CO_TRY_VOID(co_await run<erase_if_empty>(task));
      CO_TRY_VOID(co_await store_.remove(storage.path));
    }
    labels = with_file_label(std::move(labels), is_file);
    CO_TRY(const auto volume, co_await store_.create(storage.path, labels));
    task.path = volume.path;
    task.other = staged->path;
    task.is_file = is_file;
  }
  task = at_content(std::move(task));
  co_return co_await run<publish_staged>(task);
}

Task<Result<bool>> LocalVolumeCopies::retire(Storage storage, std::string suffix,
                                             bool is_replaced) {
  CO_TRY(CopyTask task, co_await locate(storage, std::string()));
  if (!storage.drive.empty()) {
    task.other = task.path + suffix;
    co_return co_await run<retire_storage>(task);
  }
  if (task.path.empty()) {
    CO_TRY(const auto retired, co_await store_.find(storage.path + suffix));
    co_return retired.has_value();
  }
  const Labels labels = with_file_label({{kRetiredFromLabel, storage.path}}, task.is_file);
  CO_TRY(const auto retired, co_await store_.create(storage.path + suffix, labels));
  task.other = retired.path;
  CO_TRY_VOID(co_await run<retire_storage>(task));
  if (is_replaced) co_return true;
  // A stopped foreign container can keep the empty volume.
  const auto removed = co_await store_.remove(storage.path);
  if (!removed && removed.error().code != Errc::conflict)
    co_return std::unexpected(removed.error());
  co_return true;
}

Task<Result<void>> LocalVolumeCopies::erase(Storage storage, std::string staging) {
  if (storage.drive.empty()) {
    std::string name = staging.empty() ? storage.path : kStagingPrefix + staging;
    // Docker blocks all requests for volumes while it deletes files.
    CO_TRY(const auto volume, co_await store_.find(name));
    const bool is_ours =
        volume && volume->is_plain &&
        (volume->labels.contains(kStagedForLabel) || volume->labels.contains(kRetiredFromLabel));
    if (is_ours) {
      const CopyTask task{.path = volume->path};
      CO_TRY_VOID(co_await run<erase_storage>(task));
    }
    co_return co_await store_.remove(std::move(name));
  }
  CO_TRY(CopyTask task, co_await locate(storage, staging));
  co_return co_await run<erase_storage>(task);
}

}  // namespace adapters
