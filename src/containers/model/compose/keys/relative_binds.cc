#include "containers/model/compose/keys/relative_binds.h"

#include <fmt/format.h>

#include <charconv>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/core/encoding/codec.h"
#include "containers/model/compose/keys/volumes.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/paths.h"
#include "containers/model/compose/project/project_paths.h"
#include "containers/model/compose/travel.h"

namespace container::compose {
namespace {

constexpr std::size_t kMaxFingerprintLength = 64;

/// Nodes create these entries on disk, so none may lead out of its directory.
bool is_valid_upload_entry(const Upload& upload, const std::string& path,
                           const UploadEntry& entry) {
  using EntryKind = UploadEntry::Kind;
  if (entry.mode > 0777 || entry.kind > EntryKind::symlink) return false;
  if (path.empty()) return entry.kind != EntryKind::symlink;
  if (normalised(path) != path || path.find('\0') != std::string::npos) return false;
  const std::size_t slash = path.rfind('/');
  const auto parent = upload.entries.find(slash == std::string::npos ? "" : path.substr(0, slash));
  return parent != upload.entries.end() && parent->second.kind == EntryKind::directory;
}

core::Result<Upload> decode_upload(const std::string& bytes) {
  auto upload = core::decoded<Upload>(bytes);
  if (!upload || upload->entries.size() > kMaxUploadEntries) {
    return core::fail(core::Errc::invalid, "the upload is malformed");
  }
  for (const auto& [path, entry] : upload->entries) {
    if (is_valid_upload_entry(*upload, path, entry)) continue;
    return core::fail(core::Errc::invalid, "the upload has the invalid entry " + shown(path));
  }
  return upload;
}

std::string shown_source(const std::string& path) {
  return shown(source_text(path));
}

class RelativeBinds {
 public:
  void note_written(const std::string& path) { written_.insert(path); }
  void count_mount(const std::string& path) { mounts_[path] += 1; }
  bool is_written(const std::string& path) const { return written_.contains(path); }

  void settle(const Place& place, Mount& mount) {
    const std::string path = mount.source;
    warn_of_overlap(place, path);
    if (written_.contains(path)) {
      settle_volume(place, path, mount);
    } else if (!settle_file(place, path, mount)) {
      settle_directory(place, path, mount);
    }
  }

 private:
  struct Source {
    core::Shared<Upload> upload;  // None: the source does not exist.
    std::size_t bytes = 0;
  };

  core::Result<Source> read_source(const Place& place, const std::string& path) {
    if (const auto known = sources_.find(path); known != sources_.end()) return known->second;
    auto file = place.reading().files(tree_upload_name(path));
    if (!file && file.error().code == core::Errc::limit && !is_written(path)) {
      file = place.reading().files(large_tree_name(path));
    }
    TRY_VOID(file);
    TRY(Upload upload, decode_upload(file->content));
    Source& source = sources_[path];
    if (!upload.entries.empty()) source = {std::move(upload), file->content.size()};
    return source;
  }

  static void reject(const Place& place, const std::string& path, const std::string& why) {
    place.refuse(fmt::format("cannot upload {} with the stack: {}", shown_source(path), why));
  }

  /// Nodes hash and unpack the upload for each mount, so every mount counts.
  void attach(const Place& place, const std::string& path, const Source& source, Mount& mount) {
    const bool is_read_only = !is_written(path);
    // A large directory leaves the smaller limit to writable sources, which are streamed otherwise.
    const bool is_large = is_read_only && bytes_ + source.bytes > kMaxUploadBytes;
    (is_large ? large_bytes_ : bytes_) += source.bytes;
    const std::size_t limit = is_read_only ? kMaxReadOnlyUploadBytes : kMaxUploadBytes;
    if (source.bytes == 0 || bytes_ + (is_read_only ? large_bytes_ : 0) <= limit) {
      mount.upload = source.upload;
      return;
    }
    reject(
        place, path,
        fmt::format("the {} exceed {} MiB in total, counting each mount; put the files into the "
                    "image with `build`, or on a drive",
                    is_read_only ? "read-only directories" : "relative bind mounts", limit >> 20));
  }

  /// Returns a written source that contains `path`, or that a read-only `path` contains.
  std::optional<std::string> find_overlap(const std::string& path) const {
    for (std::string above = path; !above.empty();) {
      const std::size_t slash = above.rfind('/');
      above.resize(slash == std::string::npos ? 0 : slash);
      if (written_.contains(above) && !(above.empty() && leaves_project(path))) return above;
    }
    if (written_.contains(path)) return std::nullopt;
    const std::string prefix = path.empty() ? "" : path + "/";
    for (auto it = written_.upper_bound(prefix); it != written_.end(); ++it) {
      if (!it->starts_with(prefix)) break;
      if (!path.empty() || !leaves_project(*it)) return *it;
    }
    return std::nullopt;
  }

  void warn_of_overlap(const Place& place, const std::string& path) const {
    const auto other = find_overlap(path);
    if (!other) return;
    place.warn(
        fmt::format("{} is a separate copy, so it does not show writes to {}: mount the "
                    "same source in both places to share the data",
                    shown_source(path), shown_source(*other)));
  }

  /// Returns the fingerprint of a source that the client streams instead of uploading it.
  static std::string read_fingerprint(const Place& place, const std::string& path) {
    const auto file = place.reading().files(streamed_upload_name(path));
    if (!file) return "";
    const std::string& text = file->content;
    const bool is_valid = !text.empty() && text.size() <= kMaxFingerprintLength &&
                          text.find_first_not_of("0123456789abcdef") == std::string::npos;
    if (is_valid) return text;
    reject(place, path,
           fmt::format("its fingerprint {} must have 1 to {} hexadecimal digits", shown(text),
                       kMaxFingerprintLength));
    return "";
  }

  /// All mounts of a source are either uploaded or streamed.
  void attach_seed(const Place& place, const std::string& path, Mount& mount) {
    if (const auto known = streamed_.find(path); known != streamed_.end()) {
      mount.streamed = known->second;
      return;
    }
    const auto source = read_source(place, path);
    const bool is_absent = !source && source.error().code == core::Errc::not_found;
    const bool is_large =
        source ? source->bytes > 0 && bytes_ + source->bytes * mounts_.at(path) > kMaxUploadBytes
               : source.error().code == core::Errc::limit;
    if (!announced_.contains(path) && (is_absent || is_large)) {
      mount.streamed = read_fingerprint(place, path);
    }
    if (!mount.streamed.empty()) {
      streamed_[path] = mount.streamed;
    } else if (source) {
      attach(place, path, *source, mount);
    } else if (!is_absent) {
      reject(place, path, source.error().context);
      announced_.insert(path);
    }
  }

  void settle_volume(const Place& place, const std::string& path, Mount& mount) {
    const std::string key = bind_volume_key(path);
    set_stack_volume(place, key, mount);
    mount.is_uncopied = true;  // A bind mount hides the image's files.
    attach_seed(place, path, mount);
    if (!announced_.insert(path).second) return;
    // Only the cluster knows whether the volume is new, and the deploy's volume plan reports that.
    const char* updates = "";
    if (!mount.streamed.empty()) {
      updates = ", and the source is too large for a deploy to apply its later changes";
    } else if (mount.upload) {
      updates =
          ", and a deploy updates only an unmodified volume of a stack that was created at format "
          "level 9 or later. Add :ro if the containers only read it";
    }
    place.warn(fmt::format("{} becomes the stack's volume {}: writes are not copied back{}",
                           shown_source(path), key, updates));
  }

  /// Returns false if the source is not a single file.
  static bool settle_file(const Place& place, const std::string& path, Mount& mount) {
    const std::string name = file_upload_name(path);
    auto file = place.reading().files(name);
    if (!file && file.error().code != core::Errc::limit) return false;
    if (!file) {
      reject(place, path, file.error().context);
    } else if (may_travel(place, file->content.size(), source_text(path))) {
      mount.source = name;
      mount.content = std::move(file->content);
      mount.is_executable = file->is_executable;
      const auto mode = place.reading().files(mode_upload_name(path));
      if (!mode) place.reading().shown_files.insert(name);
      if (mode && !mode->content.empty()) make_private(place, path, mode->content, mount);
    }
    return true;
  }

  /// Only an upload carries a mode and an owner.
  static void make_private(const Place& place, const std::string& path, const std::string& mode,
                           Mount& mount) {
    std::optional<UploadEntry> entry = parse_file_mode(mode);
    if (!entry) {
      reject(place, path, "its mode " + shown(mode) + " must be like `600 1000 1000`");
      return;
    }
    entry->content = std::exchange(mount.content, {});
    Upload upload;
    upload.entries[""] = std::move(*entry);
    mount.kind = MountKind::directory;
    mount.is_executable = false;
    mount.upload = std::move(upload);
  }

  void settle_directory(const Place& place, const std::string& path, Mount& mount) {
    mount.kind = MountKind::directory;
    mount.source = path.empty() ? "." : file_upload_name(path);
    const auto source = read_source(place, path);
    if (!source) {
      const auto file = place.reading().files(file_upload_name(path));
      const bool is_absent = source.error().code == core::Errc::not_found && !file;
      reject(place, path, (is_absent ? file.error() : source.error()).context);
    } else if (source->upload && source->upload->entries.at("").kind != kDirectoryEntry) {
      reject(place, path, "the file changed while it was read; retry");
    } else if (source->upload) {
      attach(place, path, *source, mount);
    } else if (leaves_project(path)) {
      place.warn(fmt::format("{} does not exist on this machine, so an empty directory is mounted",
                             shown_source(path)));
      Upload empty;
      empty.entries[""] = {.kind = kDirectoryEntry, .mode = 0755};
      mount.upload = std::move(empty);
    } else {
      reject(place, path, "no such file or directory");
    }
  }

  static constexpr UploadEntry::Kind kDirectoryEntry = UploadEntry::Kind::directory;

  std::set<std::string> written_;
  std::set<std::string> announced_;
  std::map<std::string, std::size_t> mounts_;  // Their number, by source.
  Texts streamed_;                             // Fingerprints by source.
  std::map<std::string, Source> sources_;
  std::size_t bytes_ = 0;
  std::size_t large_bytes_ = 0;  // Of the read-only mounts that are not in `bytes_`.
};

}  // namespace

std::optional<UploadEntry> parse_file_mode(std::string_view text) {
  UploadEntry entry;
  for (std::uint32_t* number : {&entry.mode, &entry.uid, &entry.gid}) {
    if (number != &entry.mode && !text.starts_with(' ')) return std::nullopt;
    if (number != &entry.mode) text.remove_prefix(1);
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *number,
                                              number == &entry.mode ? 8 : 10);
    if (error != std::errc()) return std::nullopt;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  }
  if (!text.empty() || entry.mode > 0777) return std::nullopt;
  return entry;
}

void settle_relative_binds(std::map<std::string, ReadService>& services) {
  RelativeBinds binds;
  for (const auto& [name, service] : services) {
    for (const Mount& mount : service.draft.spec.mounts) {
      if (mount.kind != MountKind::file) continue;
      binds.count_mount(mount.source);
      if (!mount.read_only) binds.note_written(mount.source);
    }
  }
  // Read-only sources cannot be streamed, so they have the first claim on the upload limit.
  std::vector<std::pair<const Place*, Mount*>> written;
  for (auto& [name, service] : services) {
    std::vector<Mount>& mounts = service.draft.spec.mounts;
    for (std::size_t i = 0; i < mounts.size(); ++i) {
      if (mounts[i].kind != MountKind::file) continue;
      if (binds.is_written(mounts[i].source)) {
        written.emplace_back(&service.draft.mount_places[i], &mounts[i]);
      } else {
        binds.settle(service.draft.mount_places[i], mounts[i]);
      }
    }
  }
  for (const auto& [place, mount] : written) binds.settle(*place, *mount);
}

}  // namespace container::compose
