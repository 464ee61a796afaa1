#pragma once

#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "streams/ports/checked_reads.h"
#include "streams/ports/object_store.h"

namespace adapters {

class File;
class WorkerPool;

/// Objects as files below a directory, which several processes may share. An object is written to a
/// temporary file, synced, and linked to its name: link(2) is what makes only-if-absent true.
///
/// Must be destroyed before the executors of those who call it. A failed sync ends the process.
class FileStore final : public ports::ObjectStore, public ports::CheckedReads {
 public:
  /// Makes the directory if need be and removes what dead processes left half-written: those of
  /// this machine at once, others when nobody has written to it for ten minutes. An error names the
  /// directory and says what is wrong with it.
  static core::Result<std::unique_ptr<FileStore>> open(std::string root, std::size_t threads = 4);

  /// The directory as it is, for who only reads: makes and removes nothing.
  static core::Result<std::unique_ptr<FileStore>> open_as_found(std::string root,
                                                                std::size_t threads = 1);
  ~FileStore() override;

  ports::Task<core::Result<void>> put_if_absent(std::string name,
                                                std::vector<core::Bytes> parts) override;
  ports::Task<core::Result<core::Bytes>> get_range(std::string name, std::uint64_t position,
                                                   std::uint64_t length) override;
  ports::Task<core::Result<Content>> get_checked(std::string name,
                                                 std::vector<Range> ranges) override;
  ports::Task<core::Result<ports::ObjectInfo>> head(std::string name) override;
  ports::Task<core::Result<std::vector<ports::ObjectInfo>>> list(std::string prefix) override;
  ports::Task<core::Result<void>> remove(std::string name) override;
  ports::Task<core::Result<void>> remove_all(std::vector<std::string> names) override;

  /// Appends `trailer` to the file at `source`, whose bytes must be durable, and makes the file an
  /// object by a hard link. invalid: the file system cannot link it here, and it is unchanged.
  ports::Task<core::Result<void>> put_file(std::string name, std::string source,
                                           std::vector<core::Bytes> trailer);
  /// Returns the size of a file outside the store.
  ports::Task<core::Result<std::uint64_t>> size_of_file(std::string path);

 private:
  FileStore(std::string root, std::size_t threads);

  std::string path_of(const std::string& name) const { return root_ + "/" + name; }
  core::Error failure(const char* what, const std::string& path, int error) const;
  core::Error failure_to_read(const std::string& name, int error) const;
  bool has_vanished() const;
  void clean();
  int make_parent(const std::string& path);
  void forget_folders();

  core::Result<void> put(const std::string& name, const std::vector<core::Bytes>& parts,
                         const std::string& source);
  core::Result<File> link_temporary(const std::string& source, std::string& path) const;
  core::Result<File> make_temporary(std::string& path) const;
  core::Result<void> write_temporary(const File& file, const std::string& path,
                                     const std::vector<core::Bytes>& parts) const;
  core::Result<core::Bytes> get(const std::string& name, std::uint64_t position,
                                std::uint64_t length) const;
  core::Result<Content> gather(const std::string& name, const std::vector<Range>& ranges,
                               const std::shared_ptr<char[]>& memory) const;
  core::Result<std::uint64_t> size_of(const std::string& name) const;
  core::Result<std::vector<ports::ObjectInfo>> list_now(const std::string& prefix) const;
  int list_folder(const std::string& folder, const std::string& prefix,
                  std::vector<ports::ObjectInfo>& found) const;
  core::Result<void> remove_now(const std::vector<std::string>& names);

  std::string root_;
  std::string temporary_;  // Directory of temporary files; `~` is in no object's name.
  std::string kernel_;     // Part of their names.
  std::mutex mutex_;
  std::set<std::string> durable_folders_;  // Their entries in their parents are synced.
  std::unique_ptr<WorkerPool> pool_;       // Last: its threads use the rest.
};

}  // namespace adapters
