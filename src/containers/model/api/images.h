#pragma once

#include <cstdint>

#include "containers/model/api/common.h"

// Sent images and registry logins.

namespace api {

struct SentImage {
  std::string id;
  Strings nodes{};
};

struct NewImageUpload {
  std::uint64_t size;
};

struct ImageUpload {
  std::string upload;
  std::uint64_t max_chunk_bytes;
};

struct ImageChunk {
  std::uint64_t offset;
  std::string base64;
};

struct ImageChunkStored {
  std::uint64_t received;
};

struct ImageDistribution {
  Defaulted<std::string> upload;
};

struct DistributedImage {
  Inline<SentImage> image;
  bool ready;
};

struct NewRegistryLogin {
  std::string username;
  std::string password;
};

struct RegistryLogin {
  std::string registry;
  std::string username;
  Nullable<std::string> changed_at;
};

struct RegistryLoginList {
  std::vector<RegistryLogin> registries;
};

struct RegistryLogout {
  std::string registry;
};

}  // namespace api
