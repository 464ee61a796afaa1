#pragma once

#include <string>

#include "base/core/result.h"
#include "containers/model/secret/secret_box.h"
#include "containers/model/spec/service_spec.h"

namespace container {

// The `driver_opts` of a volume can hold a password, so a spec has them only encrypted.

/// Returns VolumeSpec::sealed_options for the Docker volume `name`. It is empty without options.
/// Equal options give equal results until the key is rotated.
std::string seal_volume_options(const SecretBox& secrets, const std::string& name,
                                const Texts& options);

/// corrupt: this node cannot decrypt the options.
core::Result<Texts> volume_options_of(const SecretBox& secrets, const std::string& name,
                                      const VolumeSpec& volume);

/// Hides the options of a service's volumes in an error of Docker or of a driver, which can repeat
/// them. Every viewer can read an instance's errors.
std::string hide_volume_options(const SecretBox& secrets, const std::string& stack_name,
                                const StackSpec& stack, const ServiceSpec& service,
                                std::string text);

}  // namespace container
