#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/adapters/files/file.h"
#include "base/core/result.h"
#include "containers/model/compose/build_spec.h"

namespace app {

// The Docker of the machine on which the command line runs. These functions run the `docker`
// program without a shell, so DOCKER_HOST and Docker's contexts apply. They block.

/// The arguments of `docker build`. `home` replaces a leading `~`. An inline
/// Dockerfile is expected on stdin.
std::vector<std::string> build_arguments(const container::compose::BuildSpec& build,
                                         const std::string& tag,
                                         const std::string& project_directory,
                                         const std::string& home);

/// Builds an image, with BuildKit if Docker has it, and returns Docker's ID for the image. The
/// output goes to stderr. `tag` names the previous build, and moves unless this is a dry run.
core::Result<std::string> build_local_image(const container::compose::BuildSpec& build,
                                            const std::string& tag,
                                            const std::string& project_directory, bool is_dry_run);

/// Docker's ID for the image; none if Docker does not have it.
core::Result<std::optional<std::string>> find_local_image(const std::string& name);

/// The ID of the image `name` if Docker also has the image `older_id`, and created it before.
std::optional<std::string> find_newer_local_image(const std::string& name,
                                                  const std::string& older_id);

struct SavedImage {
  adapters::File file;  // Temporary.
  std::uint64_t size = 0;
  std::string id;  // The cluster's ID for the image, which can differ from Docker's.
};

core::Result<SavedImage> save_local_image(const std::string& docker_id);

}  // namespace app
