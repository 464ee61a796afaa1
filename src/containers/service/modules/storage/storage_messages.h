#pragma once

#include <cstdint>
#include <string>

#include "base/core/encoding/codec.h"
#include "containers/model/storage/disk_wipe.h"
#include "containers/service/modules/node_poll.h"

namespace drivers {

/// The body of NodeRequest::storage. The numbers stay, and fields are only appended.
struct StorageCall {
  enum class Kind : std::uint8_t {
    progress,  // Returns a StorageProgress.
    clock,     // Returns the wall clock.
    survey,    // Returns a HostSurvey.
    report,    // Returns a CephReport with the fields of release 0.4.
    keyring,   // Returns the administrator's keyring.
    bucket,    // Creates `bucket`, and returns its BucketKeys.
    // Release 0.4 rejects the following kinds.
    full_report,  // Returns a CephReport.
    inventory,    // Returns a HostInventory.
    wipe,         // Returns a CephChange, and carries it out if its plan is `confirmed`.
    protect,      // Runs the step protect_drive, and returns true.
  };
  Kind kind = Kind::progress;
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

/// Allows for the longest call, a report whose two programs both time out.
inline constexpr core::Time kStorageCallTimeout = std::chrono::seconds(20);

template <class Reply>
ports::Task<core::Result<Reply>> call_storage(const ModuleContext& context, core::NodeId node,
                                              StorageCall call,
                                              core::Time timeout = kStorageCallTimeout) {
  CO_TRY(const std::string reply, co_await request_if_reachable(context, node, NodeRequest::storage,
                                                                core::encoded(call), timeout));
  co_return core::decoded<Reply>(reply);
}

}  // namespace drivers
