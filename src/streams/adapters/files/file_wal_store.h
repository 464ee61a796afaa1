#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "base/adapters/files/directory_lock.h"
#include "base/core/random.h"
#include "streams/adapters/files/wal_segment_reader.h"
#include "streams/ports/wal.h"

namespace adapters {

class WalLifeReader;
class WalThread;
class WorkerPool;

struct FileWalOptions {
  /// Of a segment; a record that is larger gets a segment of its own.
  std::uint64_t segment_bytes = 64u << 20;
  /// Hears of what a human should know, in one line; may be called on any thread. Empty: spdlog.
  std::function<void(const std::string&)> report;
  /// Nothing is made, sealed or given back, and logs need not be taken over to be replayed. Only
  /// claim (of what has a marker), lives, origin, replay and read may be called.
  bool is_only_looking = false;
  /// With that: the process that has the directory lets this one look.
  bool is_beside_its_owner = false;
  bool defers_damage = false;  // See WalLifeReader::open.
};

/// Write-ahead logs in segment files below `{root}/{node}/{epoch}/`, for one process: the root is
/// locked. docs/internals/formats/wal.md has the format. A failed write or sync ends the process.
///
/// Must be destroyed before the executors of those who call it, and after the logs it made.
class FileWalStore final : public ports::WalStore {
 public:
  /// conflict: another process has the directory.
  static core::Result<std::unique_ptr<FileWalStore>> open(std::string root, core::Random random,
                                                          FileWalOptions options = {});
  ~FileWalStore() override;

  ports::Task<core::Result<core::WalPlace>> claim(core::ClusterIdentity cluster,
                                                  core::StoreId fresh, bool may_be_new) override;
  ports::Task<core::Result<std::unique_ptr<ports::Wal>>> create(ports::WalOrigin origin) override;
  ports::Task<core::Result<std::vector<core::Life>>> lives(core::NodeId node) override;
  ports::Task<core::Result<std::optional<ports::WalOrigin>>> origin(core::Life life) override;
  ports::Task<core::Result<void>> take_over(core::Life ended) override;
  ports::Task<core::Result<std::vector<ports::WalRecord>>> replay(core::Life ended,
                                                                  std::uint64_t from,
                                                                  std::size_t max_bytes) override;
  ports::Task<core::Result<std::uint64_t>> trimmed_records(core::Life life) override;
  ports::Task<core::Result<std::vector<core::Bytes>>> read(
      core::Life life, std::vector<ports::WalLocation> locations) override;
  ports::Task<core::Result<void>> remove(core::Life ended) override;

  std::uint64_t segment_bytes() const { return options_.segment_bytes; }
  std::string segment_path(core::Life life, std::uint64_t number) const {
    return path_of(life) + "/" + segment_name(number);
  }

 private:
  FileWalStore(std::string root, std::optional<DirectoryLock> lock, core::Random random,
               FileWalOptions options);

  std::string node_path(core::NodeId node) const;
  std::string path_of(core::Life life) const;

  WalOwner owner_of(core::Life life) const { return WalOwner{cluster_, life}; }

  core::Result<core::WalPlace> claim_now(core::ClusterIdentity cluster, core::StoreId fresh,
                                         bool may_be_new);
  core::Result<core::Marker> make_marker(core::ClusterIdentity cluster, core::StoreId fresh,
                                         bool may_be_new) const;
  core::Result<std::shared_ptr<WalThread>> start(const ports::WalOrigin& origin,
                                                 std::uint64_t salt);
  core::Result<std::optional<ports::WalOrigin>> origin_now(core::Life life) const;
  core::Result<void> sweep() const;
  core::Result<std::vector<core::Life>> list_lives(core::NodeId node) const;
  core::Result<void> seal(core::Life ended);
  core::Result<bool> is_sealed(core::Life ended);
  core::Result<std::shared_ptr<WalLifeReader>> reader_of(core::Life ended);
  core::Result<std::vector<ports::WalRecord>> replay_now(core::Life ended, std::uint64_t from,
                                                         std::size_t max_bytes);
  void forget_reader(core::Life ended);
  core::Result<std::vector<core::Bytes>> read_now(
      core::Life life, const std::vector<ports::WalLocation>& locations) const;
  core::Result<void> remove_now(core::Life ended);

  const std::string root_;
  const std::optional<DirectoryLock> lock_;
  const FileWalOptions options_;
  core::Random random_;
  core::ClusterIdentity cluster_;  // Unknown until claim(); nothing is called before.
  std::shared_ptr<WorkerPool> pool_;

  std::mutex mutex_;
  std::map<core::Life, std::weak_ptr<WalThread>> writers_;
  std::map<core::Life, std::shared_ptr<WalLifeReader>> readers_;
  std::set<core::Life> sealed_;  // By this process, whether or not the disk took the mark.
};

}  // namespace adapters
