#pragma once

#include <cstdint>
#include <string>

namespace adapters {

enum class CephClientKind : std::uint8_t { automatic, kernel, fuse };

/// The `ceph` section of a drive's configuration.
struct CephOptions {
  std::string config = "/etc/ceph/ceph.conf";
  std::string user = "admin";   // Without "client.".
  std::string keyring = {};     // Empty: Ceph's search path.
  std::string filesystem = {};  // Empty: the cluster's default file system.
  std::string directory = "/";
  CephClientKind client = CephClientKind::automatic;
  bool operator==(const CephOptions&) const = default;
};

}  // namespace adapters
