#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "containers/model/spec/service_spec.h"

namespace container {

/// A file that lay beside a compose file and travelled with it.
struct StackFile {
  std::string content;
  bool is_sealed = false;  // At place_of_file(). All are but those that the stack shows anyway.
  bool is_executable = false;
  UploadRef stored = {};    // Replaces `content`.
  bool is_private = false;  // The stored bytes are not sealed, and a backup must seal them.
  bool operator==(const StackFile&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 3;
};

/// All that a stack was deployed with beside its compose file: with both the same deployment can be
/// made again.
struct StackInputs {
  Texts variables;                                     // Sealed, at place_of_variable().
  std::map<std::string, StackFile> files;              // By path beside the compose file.
  std::map<std::string, std::uint32_t> replicas = {};  // Set by `service scale`, by service.
  bool operator==(const StackInputs&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 2;
};

}  // namespace container
