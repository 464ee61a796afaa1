#pragma once

#include <map>
#include <string>

#include "base/core/result.h"
#include "containers/model/compose/syntax/place.h"
#include "containers/model/secret/secret_box.h"
#include "containers/model/state/state.h"

namespace drivers {

// A deploy with `keep_inputs` starts from the inputs of the deployed stack.

/// The unencrypted variables and files with which a compose file is parsed.
struct PlainInputs {
  container::Texts variables;
  std::map<std::string, container::compose::NearbyFile> files;  // By upload name.

  /// Implements container::compose::Files.
  core::Result<container::compose::NearbyFile> read(const std::string& name) const;
};

/// Decrypts the stack's inputs. Image IDs are left out, because set_image_ids() keeps them.
core::Result<PlainInputs> stored_inputs(const std::string& stack, const container::StackRow& row,
                                        const container::SecretBox& secrets);

/// Whether a built image of the stack has the default name that starts with the stack's name.
bool has_image_named_after_stack(const std::string& stack, const container::StackRow& row,
                                 const PlainInputs& stored);

/// Returns the counts that `service scale` set, for the services of `spec` whose count in the
/// compose file was not edited.
std::map<std::string, std::uint32_t> kept_replicas(const container::StackRow& row,
                                                   const PlainInputs& stored,
                                                   const container::StackSpec& spec);

}  // namespace drivers
