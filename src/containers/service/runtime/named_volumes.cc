#include "containers/service/runtime/named_volumes.h"

#include <fmt/format.h>

#include <utility>

#include "containers/model/reconcile/labels.h"

namespace drivers {
namespace {

using container::kSingleFileLabel;

// The token of the seeding that was begun before the volume was created. The volume is incomplete
// only while the machine has a record of that token, so a lost record never overwrites data.
constexpr const char* kSeedLabel = "io.clouduler.volume.seed";

bool is_single_file(const container::Upload& upload) {
  const auto source = upload.entries.find("");
  return source != upload.entries.end() &&
         source->second.kind == container::UploadEntry::Kind::file;
}

}  // namespace

ports::Task<core::Result<std::string>> provide_named_volume(ports::VolumeStore& store,
                                                            ports::HostFiles& files,
                                                            NamedVolume wanted) {
  CO_TRY(auto volume, co_await store.find(wanted.name));
  if (!volume && wanted.upload) {
    wanted.labels[kSeedLabel] = wanted.token;
    if (is_single_file(*wanted.upload)) wanted.labels[kSingleFileLabel] = "true";
    CO_TRY_VOID(co_await files.begin_volume_seed(wanted.token));
  }
  if (!volume) {
    CO_TRY(volume, co_await store.create(wanted.name, wanted.labels));
  }
  const bool holds_file = volume->labels.contains(kSingleFileLabel);
  if (wanted.upload && is_single_file(*wanted.upload) != holds_file) {
    co_return core::fail(
        core::Errc::invalid,
        fmt::format("the volume {} holds a {}, but the bind's source is now a {}; rename the "
                    "source, or replace the volume with `stack deploy --new-volume`",
                    wanted.name, holds_file ? "file" : "directory",
                    holds_file ? "directory" : "file"));
  }
  if (volume->labels.contains(kSeedLabel)) {
    const std::string token = volume->labels.at(kSeedLabel);
    const auto seeded = co_await files.finish_volume_seed(token, volume->path, wanted.upload);
    if (!seeded) {
      co_return core::fail(seeded.error(), fmt::format("cannot seed the volume {}: {}", wanted.name,
                                                       seeded.error().context));
    }
  }
  if (!holds_file) co_return std::string();
  co_return volume->path + "/" + ports::kSingleFileName;
}

}  // namespace drivers
