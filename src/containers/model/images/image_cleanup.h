#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "base/core/time.h"
#include "containers/model/state/state.h"

namespace container {

struct CleanupPolicy {
  /// Images are removed while Docker's disk is fuller than this. None: never.
  std::optional<std::uint32_t> threshold_percent = 85;
  /// An image stays for this long after its last use. The time covers a deploy that has pulled or
  /// uploaded the image but is not in the command log yet.
  std::uint64_t min_age_ms = 3'600'000;
  bool operator==(const CleanupPolicy&) const = default;
};

/// An image that this node pulled or received. Stored: fields are only ever appended.
struct OwnedImage {
  Words references;  // The tags and digests that this node added, as Docker lists them.
  core::WallMs used_ms = 0;
  bool operator==(const OwnedImage&) const = default;
};

/// Both are keyed by Docker's local image ID.
using OwnedImages = std::map<std::string, OwnedImage>;
using ImageReferences = std::map<std::string, Words>;

/// Records a pull that resulted in image `id`, given Docker's images before and after it. An image
/// that was present before, and is not in `owned`, stays foreign unless it is a sent image. That
/// one was built on this machine, and becomes removable once it has lost its earlier names.
void record_pull(OwnedImages& owned, const std::string& id, const ImageReferences& before,
                 const ImageReferences& after, core::WallMs now_ms);

/// The images of all current and earlier versions of all stacks. This covers every standby and
/// every rollback.
std::set<std::string> images_in_specs(const State& state);

struct CleanupInputs {
  std::uint32_t disk_percent = 0;
  ImageReferences present;
  std::set<std::string> needed;  // The IDs of the images of containers and of images_in_specs().
  core::WallMs now_ms = 0;
};

/// The ID of the next image to remove: the least recently used one that is owned, not needed, old
/// enough, and has no reference that another user of Docker added.
std::optional<std::string> plan_image_removal(const CleanupPolicy& policy, const OwnedImages& owned,
                                              const CleanupInputs& inputs);

/// The stored form, with a version and a checksum.
std::string encode_owned_images(const OwnedImages& owned);
core::Result<OwnedImages> decode_owned_images(std::string_view bytes);

}  // namespace container
