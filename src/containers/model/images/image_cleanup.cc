#include "containers/model/images/image_cleanup.h"

#include <algorithm>

#include "base/core/encoding/codec.h"
#include "base/log/sealed.h"
#include "containers/model/spec/parts.h"

namespace container {
namespace {

constexpr std::uint8_t kOwnedImagesVersion = 1;

bool has_reference(const Words& references, const std::string& reference) {
  return std::ranges::find(references, reference) != references.end();
}

bool is_removable(const CleanupPolicy& policy, const std::string& id, const OwnedImage& image,
                  const CleanupInputs& inputs) {
  const auto present = inputs.present.find(id);
  if (present == inputs.present.end() || inputs.needed.contains(id)) return false;
  if (inputs.now_ms < image.used_ms + static_cast<core::WallMs>(policy.min_age_ms)) return false;
  return std::ranges::all_of(present->second, [&image](const std::string& reference) {
    return has_reference(image.references, reference);
  });
}

}  // namespace

void record_pull(OwnedImages& owned, const std::string& id, const ImageReferences& before,
                 const ImageReferences& after, core::WallMs now_ms) {
  const auto earlier = before.find(id);
  const bool is_new = earlier == before.end();
  if (!after.contains(id)) return;
  const auto is_sent_name = [](const std::string& name) {
    return name.starts_with(kSentImagePrefix);
  };
  if (!is_new && !owned.contains(id) && std::ranges::none_of(after.at(id), is_sent_name)) return;
  OwnedImage& image = owned[id];
  image.used_ms = now_ms;
  for (const std::string& reference : after.at(id)) {
    const bool is_added = is_new || !has_reference(earlier->second, reference);
    if (is_added && !has_reference(image.references, reference)) {
      image.references.push_back(reference);
    }
  }
}

std::set<std::string> images_in_specs(const State& state) {
  std::set<std::string> images;
  const auto add = [&images](const StackSpec& spec) {
    for (const auto& [name, service] : spec.services) images.insert(image_of(service));
  };
  for (const auto& [name, stack] : state.stacks) {
    add(stack.spec);
    for (const auto& version : stack.history) {
      if (version) add(version->spec);
    }
  }
  return images;
}

std::optional<std::string> plan_image_removal(const CleanupPolicy& policy, const OwnedImages& owned,
                                              const CleanupInputs& inputs) {
  if (!policy.threshold_percent || inputs.disk_percent <= *policy.threshold_percent) {
    return std::nullopt;
  }
  std::optional<std::string> oldest;
  for (const auto& [id, image] : owned) {
    if (!is_removable(policy, id, image, inputs)) continue;
    if (!oldest || image.used_ms < owned.at(*oldest).used_ms) oldest = id;
  }
  return oldest;
}

std::string encode_owned_images(const OwnedImages& owned) {
  return cmdlog::seal(kOwnedImagesVersion, core::encoded(owned));
}

core::Result<OwnedImages> decode_owned_images(std::string_view bytes) {
  TRY(const std::string_view body, cmdlog::unseal(kOwnedImagesVersion, kOwnedImagesVersion, bytes));
  return core::decoded<OwnedImages>(body);
}

}  // namespace container
