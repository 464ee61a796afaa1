#include "streams/model/repository/manifest.h"

#include <algorithm>

#include "base/core/encoding/codec.h"
#include "base/log/sealed.h"

namespace stream {
namespace {

constexpr std::uint8_t kRepositoryVersion = 1;
constexpr std::uint8_t kDamageManifestVersion = 2;

template <class T>
core::Result<T> decode_repository_object(std::string_view bytes, std::uint8_t newest) {
  TRY(const std::string_view body, cmdlog::unseal(kRepositoryVersion, newest, bytes));
  return core::decoded<T>(body);
}

}  // namespace

std::string encode_manifest(const BackupManifest& manifest) {
  const auto is_intact = [](const ManifestObject& object) {
    return object.state == CopyState::intact;
  };
  const bool is_plain =
      !manifest.summary.is_partial && std::ranges::all_of(manifest.objects, is_intact);
  return cmdlog::seal(is_plain ? kRepositoryVersion : kDamageManifestVersion,
                      core::encoded(manifest));
}

core::Result<BackupManifest> decode_manifest(std::string_view bytes) {
  TRY(auto manifest, decode_repository_object<BackupManifest>(bytes, kDamageManifestVersion));
  const bool has_loss = !manifest.losses.empty() || !manifest.truncated.empty();
  const CopyState worst = manifest.losses.empty() ? CopyState::salvaged : CopyState::missing;
  const auto is_allowed = [worst](const ManifestObject& object) { return object.state <= worst; };
  if (manifest.summary.is_partial != has_loss ||
      !std::ranges::all_of(manifest.objects, is_allowed)) {
    return core::fail(core::Errc::corrupt, "its list of losses contradicts its other fields");
  }
  return manifest;
}

std::string encode_string_list(const std::vector<std::string>& items) {
  return cmdlog::seal(kRepositoryVersion, core::encoded(items));
}

core::Result<std::vector<std::string>> decode_string_list(std::string_view bytes) {
  return decode_repository_object<std::vector<std::string>>(bytes, kRepositoryVersion);
}

}  // namespace stream
