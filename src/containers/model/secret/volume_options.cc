#include "containers/model/secret/volume_options.h"

#include <fmt/format.h>

#include "base/core/encoding/codec.h"
#include "containers/model/spec/parts.h"

namespace container {
namespace {

void hide_value(std::string_view value, std::string& text) {
  constexpr std::size_t kMinSecretLength = 4;  // Shorter values would match parts of words.
  constexpr std::string_view kHidden = "***";
  if (value.size() < kMinSecretLength) return;
  for (std::size_t at = text.find(value); at != std::string::npos; at = text.find(value, at)) {
    text.replace(at, value.size(), kHidden);
  }
}

/// Docker rewrites a list such as `addr=nas,password=hunter2`, so each of its values is hidden too.
void hide_option(std::string_view option, std::string& text) {
  hide_value(option, text);
  for (std::size_t at = option.find('='); at != std::string_view::npos; at = option.find('=')) {
    option.remove_prefix(at + 1);
    hide_value(option.substr(0, option.find(',')), text);
  }
}

}  // namespace

std::string seal_volume_options(const SecretBox& secrets, const std::string& name,
                                const Texts& options) {
  return options.empty() ? "" : secrets.seal(place_of_volume(name), core::encoded(options));
}

core::Result<Texts> volume_options_of(const SecretBox& secrets, const std::string& name,
                                      const VolumeSpec& volume) {
  if (volume.sealed_options.empty()) return Texts();
  const auto text = secrets.open(place_of_volume(name), volume.sealed_options);
  if (text) return core::decoded<Texts>(*text);
  return core::fail(text.error(), fmt::format("cannot decrypt the driver_opts of volume {}: {}",
                                              name, text.error().context));
}

std::string hide_volume_options(const SecretBox& secrets, const std::string& stack_name,
                                const StackSpec& stack, const ServiceSpec& service,
                                std::string text) {
  for (const Mount& mount : service.mounts) {
    if (!has_driver(stack, mount)) continue;
    const Texts options = volume_options_of(secrets, volume_name(stack, stack_name, mount.source),
                                            stack.volumes.at(mount.source))
                              .value_or(Texts());
    for (const auto& [name, value] : options) {
      // These two say which share failed.
      if (name != "device" && name != "type") hide_option(value, text);
    }
  }
  return text;
}

}  // namespace container
