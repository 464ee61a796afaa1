#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "containers/model/api/common.h"

// The cluster's own storage.

namespace api {

struct StorageDisk {
  std::string device;  // Empty if its current name is unknown.
  Nullable<std::string> osd;
  std::string state;
  Nullable<std::uint64_t> total_bytes;
  Nullable<std::uint64_t> used_bytes;
  Added<Nullable<std::string>> kernel_name;
  Added<Nullable<std::string>> path;
  Added<Nullable<std::string>> serial;
  Added<std::string> uuid;
};

struct StorageHost {
  std::string node;
  std::string address;
  std::string monitor;
  std::string metadata_server;
  std::vector<StorageDisk> disks;
};

struct StorageProblem {
  std::string node;
  std::string text;
};

struct StorageStatus {
  std::string drive;
  std::string fsid;
  OneOf<"initializing", "healthy", "degraded", "unavailable", "unknown"> state;
  std::string summary;
  Nullable<std::uint64_t> copies;
  Nullable<std::uint64_t> rebuilt_percent;
  Nullable<std::uint64_t> total_bytes;
  Nullable<std::uint64_t> used_bytes;
  bool gateways;
  std::vector<StorageHost> hosts;
  Strings pending;
  std::vector<StorageProblem> problems;
  Strings warnings;
  Strings ceph_health;
  Added<Strings> ceph_errors;
};

struct Storage {
  bool configured;
  std::optional<Inline<StorageStatus>> status{};
};

/// The part that all requests for a change have.
struct StorageConsent {
  Defaulted<bool> dry_run{};
  std::optional<Strings> plan{};  // The plan of a dry run. Any other plan is then refused.
};

struct NodeDevice {
  std::string node;
  std::string device;
};

struct NewStorageDisks {
  std::vector<NodeDevice> disks;
  Inline<StorageConsent> consent{};
};

struct StorageRemoval {
  std::string node;
  std::optional<std::string> disk{};
  Inline<StorageConsent> consent{};
};

struct StorageReplacement {
  Inline<NodeDevice> disk;
  Defaulted<std::string> old{};
  Inline<StorageConsent> consent{};
};

struct StorageRestart {
  std::optional<std::string> node{};
  Inline<StorageConsent> consent{};
};

struct StorageWipe {
  Inline<NodeDevice> disk;
  Defaulted<std::string> destroy_all_data{};  // The fsid of the disk's Ceph cluster.
  Inline<StorageConsent> consent{};
};

struct PlainStorageChange {
  Inline<StorageConsent> consent{};
};

struct StoragePlan {
  Strings plan;
  Strings warnings;
};

struct NewStorageBucket {
  std::string name;
};

struct StorageBucket {
  std::string name;
  std::uint64_t port;
  std::string region;
  std::string access_key;
  std::string secret_key;
};

struct NewStoragePool {
  std::string name;
};

struct StoragePool {
  std::string name;    // Of the pool, and of the Ceph user that can access only it.
  std::string config;  // A ceph.conf for librados, with the monitors and the user's key.
};

}  // namespace api
