#include "streams/format1/journal.h"

#include <fmt/format.h>

#include <filesystem>
#include <set>
#include <system_error>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "base/core/encoding/codec.h"
#include "base/core/encoding/crc32c.h"
#include "base/core/marker.h"
#include "base/log/sealed.h"
#include "streams/format1/input_file.h"
#include "streams/format1/old_object.h"
#include "streams/model/object/data_object.h"

namespace format1 {
namespace {

namespace files = std::filesystem;

constexpr std::uint8_t kVersion = 1;
// Covers a segment's random salt, or a chain object's header with its payload checksum.
constexpr std::uint64_t kFingerprintBytes = 4096;

std::string parent_of(const std::string& path) {
  const std::string parent = files::path(path).parent_path();
  return parent.empty() ? "." : parent;
}

core::Result<std::uint32_t> fingerprint_of(const std::string& path) {
  TRY(const InputFile file, InputFile::open(path));
  TRY(const std::string head, file.read(0, kFingerprintBytes));
  return core::crc32c(head);
}

core::Result<void> sync_if_present(const std::string& directory) {
  TRY(const bool is_there, adapters::exists(directory));
  if (is_there) adapters::sync_directory_or_die(directory);
  return {};
}

core::Result<void> delete_tree(const std::string& path) {
  std::error_code error;
  files::remove_all(path, error);
  if (error) return std::unexpected(adapters::disk_error("cannot delete", path, error.value()));
  return sync_if_present(parent_of(path));
}

core::Result<void> delete_journal(const Stores& stores) {
  TRY_VOID(adapters::remove_file(journal_path(stores)));
  return sync_if_present(parent_of(stores.meta));
}

core::Result<void> delete_old_wals(const Stores& stores, const Journal& journal) {
  for (const WalFile& file : journal.wal_files) {
    const std::string path = stores.wal + "/" + file.path;
    TRY(const bool is_there, adapters::exists(path));
    if (!is_there) continue;
    TRY(const std::uint32_t fingerprint, fingerprint_of(path));
    if (fingerprint != file.fingerprint) {
      return core::fail(core::Errc::invalid,
                        path + " is not the file that was converted; check --wal");
    }
    TRY_VOID(adapters::remove_file(path));
  }
  TRY(const auto wals, list_old_wals(stores));
  for (const OldWal& wal : wals) {
    const std::string directory = stores.wal + "/" + wal.directory;
    if (!wal.files.empty()) {
      return core::fail(core::Errc::invalid,
                        fmt::format("{}/{} was not converted; check --wal, or move the file away",
                                    directory, wal.files.front()));
    }
    TRY_VOID(delete_tree(directory));
  }
  // An interrupted attempt may have deleted a directory without syncing its parent.
  std::set<std::string> nodes;
  for (const WalFile& file : journal.wal_files) nodes.insert(parent_of(parent_of(file.path)));
  for (const std::string& node : nodes) TRY_VOID(sync_if_present(stores.wal + "/" + node));
  return {};
}

/// A start only creates the marker in an empty directory, which format 1 did not require.
core::Result<void> mark_local_wal(const Options& options, const Journal& journal) {
  TRY(const bool is_marked, adapters::exists(options.stores.wal + "/marker"));
  if (is_marked) return sync_if_present(options.stores.wal);
  const core::Marker marker{core::StoreKind::local_wal, journal.identity, options.wal_id, ""};
  return adapters::replace_file(options.stores.wal, "marker", core::encode_marker(marker));
}

}  // namespace

std::string journal_path(const Stores& stores) {
  return stores.meta + ".conversion";
}

core::Result<std::optional<Journal>> read_journal(const Stores& stores) {
  TRY(const auto bytes, adapters::read_file(journal_path(stores)));
  if (!bytes) return std::nullopt;
  const auto journal = cmdlog::unseal(kVersion, kVersion, *bytes).and_then(core::decoded<Journal>);
  if (journal) return *journal;
  return corrupt_file(
      journal_path(stores),
      journal.error().context + ". Delete it; files of the interrupted conversion may then remain");
}

core::Result<Journal> write_journal(const Options& options, const OldStores& old) {
  Journal journal{.identity = options.identity, .next_object = old.state.next_object};
  for (const OldWal& wal : old.wals) {
    for (const std::string& name : wal.files) {
      WalFile file{.path = wal.directory + "/" + name};
      TRY(file.fingerprint, fingerprint_of(options.stores.wal + "/" + file.path));
      journal.wal_files.push_back(std::move(file));
    }
  }
  const std::string path = journal_path(options.stores);
  TRY_VOID(adapters::replace_file(parent_of(path), files::path(path).filename(),
                                  cmdlog::seal(kVersion, core::encoded(journal))));
  return journal;
}

core::Result<void> roll_back(const Stores& stores, const Journal& journal) {
  const std::string marker = core::marker_name(journal.identity, core::StoreKind::objects);
  // data_prefix() ends with a slash, which parent_of() removes.
  TRY_VOID(delete_tree(parent_of(stores.objects + "/" + stream::data_prefix(journal.identity))));
  TRY_VOID(delete_tree(parent_of(stores.objects + "/" + marker)));
  return delete_journal(stores);
}

core::Result<void> delete_old_files(const Options& options, const Journal& journal) {
  const Stores& stores = options.stores;
  const std::string marker =
      stores.objects + "/" + core::marker_name(journal.identity, core::StoreKind::objects);
  TRY(const bool is_marked, adapters::exists(marker));
  if (!is_marked) return core::fail(core::Errc::invalid, marker + " is missing; check --storage");
  TRY_VOID(delete_old_wals(stores, journal));
  if (!stores.is_wal_chain) TRY_VOID(mark_local_wal(options, journal));
  TRY(const auto objects, list_old_objects(stores.objects));
  for (const core::ObjectId id : objects) {
    if (id >= journal.next_object) continue;
    TRY_VOID(adapters::remove_file(old_object_path(stores.objects, id)));
  }
  TRY_VOID(sync_if_present(stores.objects + "/data"));
  return delete_journal(stores);
}

}  // namespace format1
