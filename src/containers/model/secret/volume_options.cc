#include "containers/model/secret/volume_options.h"

#include <fmt/format.h>

#include "base/core/encoding/codec.h"

namespace container {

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

}  // namespace container
