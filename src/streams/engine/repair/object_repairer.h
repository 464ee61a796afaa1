#pragma once

#include <map>
#include <optional>
#include <string>

#include "streams/engine/local_node.h"
#include "streams/model/repository/rebuild_plan.h"

namespace drivers {

/// The node's side of `admin repair`. It finds damaged objects and applies the replacements that a
/// client uploads. Every call may be repeated.
///
/// invalid: the replacement does not match. fenced: the upload has expired and must be sent again.
class ObjectRepairer {
 public:
  /// The damage of an object; none if all its live records are readable.
  using Damage = std::optional<stream::RepairTarget>;

  explicit ObjectRepairer(const LocalNode& local) : context_(local.context()) {}

  ports::Task<core::Result<stream::RepairScan>> scan(core::ObjectId from);
  core::Result<void> receive(const stream::RepairChunk& chunk);
  /// Returns the damage that the store has afterwards. Leaves an intact object alone.
  ports::Task<core::Result<Damage>> apply(stream::RepairOrder order);

  void expire_uploads();
  bool has_uploads() const { return !uploads_.empty(); }

 private:
  struct Upload {
    std::string bytes;
    core::Time used{0};
  };
  struct Inspection {
    Damage damage;
    std::optional<core::Bytes> stored;  // None: the object is missing.
  };

  ports::Task<core::Result<Inspection>> inspect(core::ObjectId id);
  ports::Task<core::Result<Damage>> replace(stream::RepairOrder order, core::Bytes bytes);
  ports::Task<core::Result<void>> put_back(Inspection found, core::Bytes bytes);
  /// Returns RebuildPlan::restorable.
  ports::Task<core::Result<std::vector<stream::LostRange>>> rebuild(Inspection found,
                                                                    core::Bytes bytes,
                                                                    bool accepts_loss);
  ports::Task<core::Result<void>> commit(stream::DataObject object,
                                         const stream::RebuildPlan& plan);

  EngineContext& context_;
  std::map<std::uint64_t, Upload> uploads_;
  bool is_applying_ = false;
};

}  // namespace drivers
