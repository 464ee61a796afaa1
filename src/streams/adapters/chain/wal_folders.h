#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/core/backoff.h"
#include "base/ports/timers.h"
#include "streams/adapters/wal_owner.h"
#include "streams/ports/shared_wal.h"

namespace adapters {

/// The base of the stores that keep each WAL in a folder `wal/{cluster}/{node}/{epoch}/` of an
/// object store. A folder has the object `origin`, numbered objects, and finally the object
/// `removed`. The derived class defines the content of the numbered objects.
class WalFolders : public ports::SharedWalStore {
 public:
  /// Tests the properties of the store on which the WAL depends.
  virtual ports::Task<core::Result<void>> probe();

  ports::Task<core::Result<core::WalPlace>> claim(core::ClusterIdentity cluster,
                                                  core::StoreId fresh, bool may_be_new) override;
  ports::Task<core::Result<std::vector<core::Life>>> lives(core::NodeId node) override;
  ports::Task<core::Result<std::vector<ports::ListedWal>>> list_all() override;
  ports::Task<core::Result<std::vector<core::Bytes>>> read(
      core::Life life, std::vector<ports::WalLocation> locations) override;
  ports::ObjectStore& objects() override { return store_; }

 protected:
  static constexpr std::size_t kReadsSideBySide = 64;

  /// `patience` limits the retries of a request that creates an object.
  WalFolders(ports::ObjectStore& store, ports::Timers& timers, core::Random random,
             core::WalPlace place, core::BackoffOptions patience);

  WalOwner owner_of(core::Life life) const { return WalOwner{cluster_, life}; }
  const std::string& url() const { return place_.url; }

  /// Creates the origin, followed by `suffix`. Errors are those of WalStore::create().
  ports::Task<core::Result<void>> create_folder(ports::WalOrigin origin, std::string suffix);
  ports::Task<core::Result<void>> mark_removed(core::Life life);

  ports::ObjectStore& store_;
  ports::Timers& timers_;
  core::Random random_;

 private:
  struct Folder {
    std::vector<ports::ObjectInfo> objects;
    bool is_removed = false;
  };

  /// Whether the removal of a WAL with these objects is incomplete.
  virtual bool has_leftovers(const std::vector<ports::ObjectInfo>& folder) const = 0;
  /// Returns fewer bytes than the location has if the stored data ends early.
  virtual ports::Task<core::Result<core::Bytes>> read_range(core::Life life,
                                                            ports::WalLocation range);

  ports::Task<core::Result<std::map<core::Life, Folder>>> list_folders(std::string prefix);
  ports::Task<core::Result<void>> put_until_clear(std::string name, std::string content);

  const core::WalPlace place_;
  const core::BackoffOptions patience_;
  core::ClusterIdentity cluster_;  // Unknown until claim().
  std::set<core::Life> created_;   // By this process.
};

}  // namespace adapters
