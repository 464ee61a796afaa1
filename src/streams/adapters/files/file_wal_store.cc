#include "streams/adapters/files/file_wal_store.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/adapters/files/whole_file.h"
#include "base/adapters/files/worker_pool.h"
#include "base/core/check.h"
#include "base/core/encoding/number.h"
#include "streams/adapters/files/file_wal.h"
#include "streams/adapters/files/wal_front.h"
#include "streams/adapters/files/wal_life_reader.h"
#include "streams/adapters/files/wal_thread.h"
#include "streams/adapters/wal_read_plan.h"

namespace adapters {
namespace {

using core::Errc;
using core::fail;

constexpr std::size_t kThreads = 2;  // Replay of one log beside reads of another.
constexpr int kMostLooks = 5;        // At a log whose owner removes what it needs no more.
constexpr const char* kSealed = "/sealed";
constexpr const char* kRemoving = ".removing";  // Behind the name of a directory.

/// Removes a directory and all in it, if it is there.
core::Result<void> clear(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (error) return disk_failure("cannot remove", path, error.value());
  return {};
}

/// A life's directory under another name, with all that a log needs. Nothing stays of a failed try.
core::Result<std::unique_ptr<WalSegmentWriter>> make_log(const std::string& making,
                                                         const SegmentHeader& header) {
  TRY_VOID(clear(making));
  if (const int error = make_directories(making); error != 0) {
    return disk_failure("cannot create WAL directory", making, error);
  }
  const WalOwner owner{header.origin.cluster, header.origin.life};
  core::Result<std::unique_ptr<WalSegmentWriter>> first = WalSegmentWriter::create(making, header);
  if (first) {
    if (auto made = create_front(making, owner); !made) {
      first = std::unexpected<core::Error>(std::move(made).error());
    }
  }
  if (!first) (void)clear(making);
  return first;
}

/// Beside who only looks the owner works on, and may remove a segment that was about to be opened.
template <typename Look>
auto look_patiently(const FileWalOptions& options, const Look& look) {
  for (int tries = 1;; ++tries) {
    auto seen = look(tries > 1);
    const bool may_pass = !seen && seen.error().code == Errc::unavailable;
    if (!may_pass || !options.is_only_looking || tries == kMostLooks) return seen;
  }
}

/// A writer that was killed before its sync leaves a record in the page cache, which a replay makes
/// visible. The newest segment may have been prepared ahead.
core::Result<void> sync_newest_segments(const std::string& directory) {
  TRY(std::vector<std::string> names, list_directory(directory));
  std::erase_if(names, [](const std::string& name) { return !segment_number(name); });
  std::ranges::sort(names, std::greater<>());
  names.resize(std::min<std::size_t>(names.size(), 2));
  for (const std::string& name : names) {
    const std::string path = fmt::format("{}/{}", directory, name);
    // The replay reports a segment that cannot be opened.
    const File segment = File::open(path, O_RDONLY);
    if (segment && ::fdatasync(segment.fd()) != 0 && errno != EROFS && errno != EINVAL) {
      return disk_failure("cannot sync", path, errno);
    }
  }
  return {};
}

}  // namespace

core::Result<std::unique_ptr<FileWalStore>> FileWalStore::open(std::string root,
                                                               core::Random random,
                                                               FileWalOptions options) {
  while (root.size() > 1 && root.ends_with('/')) root.pop_back();
  if (!options.report) options.report = [](const std::string& line) { spdlog::warn("{}", line); };
  options.segment_bytes = std::max<std::uint64_t>(options.segment_bytes, 8 * kWalBlock);
  options.segment_bytes -= options.segment_bytes % kWalBlock;
  std::optional<DirectoryLock> lock;
  if (!options.is_beside_its_owner) {
    TRY(lock,
        options.is_only_looking ? DirectoryLock::take_as_found(root) : DirectoryLock::take(root));
  }
  return std::unique_ptr<FileWalStore>(
      new FileWalStore(std::move(root), std::move(lock), random, std::move(options)));
}

FileWalStore::FileWalStore(std::string root, std::optional<DirectoryLock> lock, core::Random random,
                           FileWalOptions options)
    : root_(std::move(root)),
      lock_(std::move(lock)),
      options_(std::move(options)),
      random_(random),
      pool_(std::make_shared<WorkerPool>(kThreads)) {}

FileWalStore::~FileWalStore() = default;

std::string FileWalStore::node_path(core::NodeId node) const {
  return fmt::format("{}/{}", root_, raw(node));
}

std::string FileWalStore::path_of(core::Life life) const {
  return fmt::format("{}/{}", node_path(life.node), raw(life.epoch));
}

// ---- create and list
// -----------------------------------------------------------------------------

ports::Task<core::Result<core::WalPlace>> FileWalStore::claim(core::ClusterIdentity cluster,
                                                              core::StoreId fresh,
                                                              bool may_be_new) {
  auto work = [this, cluster, fresh, may_be_new] { return claim_now(cluster, fresh, may_be_new); };
  co_return co_await pool_->run(std::move(work));
}

core::Result<core::WalPlace> FileWalStore::claim_now(core::ClusterIdentity cluster,
                                                     core::StoreId fresh, bool may_be_new) {
  CHECK(cluster.is_known());
  const std::string path = root_ + "/marker";
  TRY(const auto bytes, read_file(path));
  core::Result<core::Marker> marker =
      bytes ? core::decode_marker(*bytes) : make_marker(cluster, fresh, may_be_new);
  if (!marker && bytes) {
    return fail(marker.error(), fmt::format("{}: {}", path, marker.error().context));
  }
  TRY(const core::Marker found, std::move(marker));
  if (found.kind != core::StoreKind::local_wal || found.cluster != cluster) {
    return fail(Errc::conflict,
                fmt::format("{} shows that this directory contains the {} of cluster {}, not the "
                            "write-ahead logs of cluster {}; check --wal",
                            path, name_of(found.kind), text_of(found.cluster), text_of(cluster)));
  }
  if (!options_.is_only_looking) TRY_VOID(sweep());
  cluster_ = cluster;
  std::error_code ignored;
  const std::string absolute = std::filesystem::absolute(root_, ignored).lexically_normal();
  return core::WalPlace{found.kind, "file://" + absolute, found.store};
}

core::Result<core::Marker> FileWalStore::make_marker(core::ClusterIdentity cluster,
                                                     core::StoreId fresh, bool may_be_new) const {
  if (!may_be_new) {
    return fail(Errc::not_found,
                fmt::format("{}/marker is missing: the directory is not the WAL directory of "
                            "cluster {}, or it was emptied; check --wal",
                            root_, text_of(cluster)));
  }
  std::error_code error;
  auto entry = std::filesystem::directory_iterator(root_, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    const std::string name = entry->path().filename();
    if (name == "lock" || name == "lost+found" || name.ends_with(kMaking)) continue;
    return fail(
        Errc::conflict,
        fmt::format("WAL directory {} has no marker file but is not empty (it contains {}); set "
                    "--wal to an empty directory or to this node's existing WAL directory",
                    root_, name));
  }
  if (error) return disk_failure("cannot list WAL directory", root_, error.value());
  const core::Marker marker{core::StoreKind::local_wal, cluster, fresh, ""};
  TRY_VOID(replace_file(root_, "marker", core::encode_marker(marker)));
  return marker;
}

/// What a crash left of logs in the making or being removed: as much space as whole logs, and
/// nobody would ever use it.
core::Result<void> FileWalStore::sweep() const {
  TRY(const std::vector<std::string> nodes, list_directory(root_));
  for (const std::string& node : nodes) {
    if (node.find_first_not_of("0123456789") != std::string::npos) continue;
    TRY(const std::vector<std::string> names, list_directory(root_ + "/" + node));
    for (const std::string& name : names) {
      if (!name.ends_with(kMaking) && !name.ends_with(kRemoving)) continue;
      TRY_VOID(clear(root_ + "/" + node + "/" + name));
    }
  }
  return {};
}

ports::Task<core::Result<std::unique_ptr<ports::Wal>>> FileWalStore::create(
    ports::WalOrigin origin) {
  auto work = [this, origin, salt = random_.next()] { return start(origin, salt); };
  CO_TRY(auto thread, co_await pool_->run(std::move(work)));
  std::unique_ptr<ports::Wal> wal = std::make_unique<FileWal>(std::move(thread), pool_);
  co_return wal;
}

/// The directory gets its name only with its first segment in it.
core::Result<std::shared_ptr<WalThread>> FileWalStore::start(const ports::WalOrigin& origin,
                                                             std::uint64_t salt) {
  CHECK(cluster_.is_known() && origin.cluster == cluster_);
  const core::Life life = origin.life;
  const std::string path = path_of(life);
  TRY(const bool is_over, exists(path));
  if (is_over) {
    return fail(Errc::conflict,
                fmt::format("WAL directory {} already exists: node {} has used this epoch before",
                            path, raw(life.node)));
  }
  SegmentHeader header;
  header.origin = origin;
  header.salt = salt;
  header.size = options_.segment_bytes;
  const std::string making = path + std::string(kMaking);
  TRY(auto first, make_log(making, header));
  sync_directory_or_die(making);
  if (::rename(making.c_str(), path.c_str()) != 0) {
    const int error = errno;
    (void)clear(making);
    return disk_failure("cannot create WAL directory", path, error);
  }
  sync_directory_or_die(node_path(life.node));
  first->moved_to(path);
  auto thread = std::make_shared<WalThread>(path, options_.segment_bytes, std::move(first));
  const std::lock_guard lock(mutex_);
  writers_[life] = thread;
  return thread;
}

ports::Task<core::Result<std::optional<ports::WalOrigin>>> FileWalStore::origin(core::Life life) {
  auto work = [this, life] {
    return look_patiently(options_, [&](bool) { return origin_now(life); });
  };
  co_return co_await pool_->run(std::move(work));
}

core::Result<std::optional<ports::WalOrigin>> FileWalStore::origin_now(core::Life life) const {
  TRY(const bool is_there, exists(path_of(life)));
  if (!is_there) return std::optional<ports::WalOrigin>();
  TRY(const auto reader, WalLifeReader::open(path_of(life), owner_of(life), options_.report,
                                             options_.is_only_looking, options_.defers_damage));
  return std::optional(reader->origin());
}

ports::Task<core::Result<std::vector<core::Life>>> FileWalStore::lives(core::NodeId node) {
  auto work = [this, node] { return list_lives(node); };
  co_return co_await pool_->run(std::move(work));
}

core::Result<std::vector<core::Life>> FileWalStore::list_lives(core::NodeId node) const {
  const std::string path = node_path(node);
  std::vector<core::Life> found;
  TRY(const bool is_there, exists(path));
  if (!is_there) {
    TRY(const bool has_root, exists(root_));
    if (!has_root) return disk_failure("cannot list WAL directory", root_, ENOENT);
    return found;
  }
  TRY(const std::vector<std::string> names, list_directory(path));
  for (const std::string& name : names) {
    const auto epoch = core::parse_number<std::uint64_t>(name);
    if (epoch) found.push_back(core::Life{node, core::Epoch{*epoch}});
  }
  std::sort(found.begin(), found.end());
  return found;
}

// ---- ended lives
// ---------------------------------------------------------------------------------

ports::Task<core::Result<void>> FileWalStore::take_over(core::Life ended) {
  auto work = [this, ended] { return seal(ended); };
  co_return co_await pool_->run(std::move(work));
}

/// The root is ours alone, so a writer is one of this process or is dead. The mark is for the next
/// process, which does not need it: a disk that takes no mark must not keep the log from its owner.
core::Result<void> FileWalStore::seal(core::Life ended) {
  std::shared_ptr<WalThread> writer;
  {
    const std::lock_guard lock(mutex_);
    if (const auto found = writers_.find(ended); found != writers_.end()) {
      writer = found->second.lock();
    }
  }
  if (writer) writer->fence();
  const std::string path = path_of(ended);
  TRY(const bool is_over, is_sealed(ended));
  if (is_over) return {};
  TRY(const bool is_there, exists(path));
  if (!is_there) {
    return fail(
        Errc::not_found,
        fmt::format(
            "WAL {} does not exist: it was removed, or its node used a different WAL directory",
            path));
  }
  TRY_VOID(sync_newest_segments(path));
  const File mark = File::open(path + kSealed, O_WRONLY | O_CREAT);
  const int error = errno;
  if (!mark && error != ENOSPC && error != EDQUOT && error != EROFS) {
    return disk_failure("cannot seal WAL", path + kSealed, error);
  }
  if (mark) {
    sync_or_die(mark.fd(), path + kSealed);
    sync_directory_or_die(path);
  }
  const std::lock_guard lock(mutex_);
  sealed_.insert(ended);
  return {};
}

core::Result<bool> FileWalStore::is_sealed(core::Life ended) {
  {
    const std::lock_guard lock(mutex_);
    if (sealed_.contains(ended)) return true;
  }
  return exists(path_of(ended) + kSealed);
}

core::Result<std::shared_ptr<WalLifeReader>> FileWalStore::reader_of(core::Life ended) {
  TRY(const bool is_over, is_sealed(ended));
  const std::lock_guard lock(mutex_);
  std::shared_ptr<WalLifeReader>& reader = readers_[ended];
  if (reader) return reader;
  const std::string path = path_of(ended);
  if (!is_over && !options_.is_only_looking) {
    return fail(
        Errc::invalid,
        fmt::format("WAL {} must be taken over (sealed) before it can be read or removed", path));
  }
  TRY(auto opened, WalLifeReader::open(path, owner_of(ended), options_.report,
                                       options_.is_only_looking, options_.defers_damage));
  reader = std::move(opened);
  return reader;
}

ports::Task<core::Result<std::vector<ports::WalRecord>>> FileWalStore::replay(
    core::Life ended, std::uint64_t from, std::size_t max_bytes) {
  auto work = [this, ended, from, max_bytes] {
    return look_patiently(options_, [&](bool is_again) {
      if (is_again) forget_reader(ended);
      return replay_now(ended, from, max_bytes);
    });
  };
  co_return co_await pool_->run(std::move(work));
}

core::Result<std::vector<ports::WalRecord>> FileWalStore::replay_now(core::Life ended,
                                                                     std::uint64_t from,
                                                                     std::size_t max_bytes) {
  TRY(const auto reader, reader_of(ended));
  return reader->read(from, max_bytes);
}

ports::Task<core::Result<std::uint64_t>> FileWalStore::trimmed_records(core::Life life) {
  auto work = [this, life] { return read_front(path_of(life), owner_of(life)); };
  CO_TRY(const WalFront front, co_await pool_->run(std::move(work)));
  co_return front.sequence;
}

void FileWalStore::forget_reader(core::Life ended) {
  const std::lock_guard lock(mutex_);
  readers_.erase(ended);
}

ports::Task<core::Result<std::vector<core::Bytes>>> FileWalStore::read(
    core::Life life, std::vector<ports::WalLocation> locations) {
  auto work = [this, life, locations = std::move(locations)] { return read_now(life, locations); };
  co_return co_await pool_->run(std::move(work));
}

core::Result<std::vector<core::Bytes>> FileWalStore::read_now(
    core::Life life, const std::vector<ports::WalLocation>& locations) const {
  std::vector<core::Bytes> found;
  std::string path;
  File file;
  for (const WalReadRun& run : plan_wal_reads(locations)) {
    std::string wanted = segment_path(life, run.file);
    if (path != wanted) {
      path = std::move(wanted);
      file = File::open(path, O_RDONLY);
    }
    if (!file) {
      if (errno == ENOENT) return fail(Errc::not_found, fmt::format("{} does not exist", path));
      return disk_failure("cannot read WAL segment", path, errno);
    }
    const std::shared_ptr<char[]> block(new char[run.length]);
    std::size_t got = 0;
    const int error = read_at(file.fd(), block.get(), run.length, run.position, got);
    if (error != 0 || got < run.length) {
      return fail(Errc::corrupt,
                  fmt::format("cannot read WAL segment {} at {}: {}", path, run.position + got,
                              error != 0 ? std::strerror(error) : "unexpected end of file"));
    }
    cut_wal_run(run, locations, core::Bytes(block, std::string_view(block.get(), got)), found);
  }
  return found;
}

ports::Task<core::Result<void>> FileWalStore::remove(core::Life ended) {
  auto work = [this, ended] { return remove_now(ended); };
  co_return co_await pool_->run(std::move(work));
}

/// The directory loses its name first, so that what a crash leaves of it is no log any more.
core::Result<void> FileWalStore::remove_now(core::Life ended) {
  const std::string path = path_of(ended);
  const std::string going = path + kRemoving;
  TRY(const bool is_there, exists(path));
  TRY(const bool is_over, is_sealed(ended));
  if (is_there && !is_over) {
    return fail(
        Errc::invalid,
        fmt::format("WAL {} must be taken over (sealed) before it can be read or removed", path));
  }
  {
    const std::lock_guard lock(mutex_);
    readers_.erase(ended);
    writers_.erase(ended);
  }
  if (is_there) {
    TRY_VOID(clear(going));
    if (::rename(path.c_str(), going.c_str()) != 0)
      return disk_failure("cannot remove", path, errno);
    sync_directory_or_die(node_path(ended.node));
  }
  return clear(going);
}

}  // namespace adapters
