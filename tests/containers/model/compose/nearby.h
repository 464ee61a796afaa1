#pragma once

#include <filesystem>
#include <string>

#include "containers/model/compose/compose.h"
#include "tests/base/support/scratch.h"

namespace container::compose {

/// The files of a folder, as a compose file beside them sees them.
inline Files files_in(const std::filesystem::path& folder) {
  return [folder](const std::string& path) -> core::Result<NearbyFile> {
    const std::filesystem::path whole = folder / path;
    if (std::filesystem::is_directory(whole)) {
      return core::fail(core::Errc::invalid, "it is a directory");
    }
    if (!std::filesystem::exists(whole)) {
      return core::fail(core::Errc::not_found, "there is no such file");
    }
    return NearbyFile{tests::read_file(whole), path.ends_with(".sh")};
  };
}

}  // namespace container::compose
