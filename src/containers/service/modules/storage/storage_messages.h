#pragma once

#include <cstdint>
#include <string>

#include "containers/model/storage/disk_wipe.h"
#include "containers/service/modules/node_poll.h"

namespace drivers {

struct StorageCallLayout {
  std::uint8_t number = 0;
  container::SurveyRequest survey = {};
  std::string bucket = {};
  container::InventoryRequest inventory = {};
  container::WipeRequest wipe = {};
  container::Words confirmed = {};
  static constexpr std::size_t kFieldsAtFirst = 3;
};

struct StorageProgress {
  container::CephSetup setup;
  std::string problem;  // Why the node's latest step failed. Empty: none did.
};

template <class ReplyType, std::uint8_t kNumber>
struct StorageQuery {
  using Reply = ReplyType;
  static constexpr NodeCall<StorageCallLayout> kCall{NodeRequest::storage, kNumber};
};

// Release 0.4 rejects the numbers from 6 on.
using StorageProgressRequest = StorageQuery<StorageProgress, 0>;
using StorageClockRequest = StorageQuery<core::WallMs, 1>;
using ShortCephReportRequest = StorageQuery<container::CephReport, 3>;  // Release 0.4's fields.
using KeyringRequest = StorageQuery<std::string, 4>;  // The keyring of Ceph's administrator.
using CephReportRequest = StorageQuery<container::CephReport, 6>;
using ProtectDriveRequest =
    StorageQuery<bool, 9>;  // Runs the step protect_drive, and returns true.

struct HostSurveyRequest {
  container::SurveyRequest survey = {};
  using Reply = container::HostSurvey;
  static constexpr NodeCall<StorageCallLayout> kCall{NodeRequest::storage, 2};
};

struct BucketRequest {
  std::string name = {};  // Of the bucket to create.
  using Reply = container::BucketKeys;
  static constexpr NodeCall<StorageCallLayout> kCall{NodeRequest::storage, 5};
};

struct PoolRequest {
  std::string name = {};      // Of the pool to create.
  using Reply = std::string;  // The key of its user.
  static constexpr NodeCall<StorageCallLayout> kCall{NodeRequest::storage, 10};
};

struct HostInventoryRequest {
  container::InventoryRequest inventory = {};
  using Reply = container::HostInventory;
  static constexpr NodeCall<StorageCallLayout> kCall{NodeRequest::storage, 7};
};

struct DiskWipeRequest {
  container::WipeRequest wipe = {};
  container::Words confirmed = {};  // The node wipes the disk only if this is its plan.
  using Reply = container::CephChange;
  static constexpr NodeCall<StorageCallLayout> kCall{NodeRequest::storage, 8};
};

/// Allows for the longest call, a report whose two programs both time out.
inline constexpr core::Time kStorageCallTimeout = std::chrono::seconds(20);

}  // namespace drivers
