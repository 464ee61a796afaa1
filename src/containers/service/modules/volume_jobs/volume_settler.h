#pragma once

#include <map>
#include <set>
#include <string>

#include "containers/ports/volume_data.h"
#include "containers/service/modules/volume_jobs/job_context.h"

namespace drivers {

/// Renames the data of `staged` and `retiring` rows, and deletes what ended jobs have left staged.
class VolumeSettler {
 public:
  VolumeSettler(JobContext& context, ports::VolumeData& data) : context_(context), data_(data) {}

  /// Begins the renames that are this node's.
  void settle_rows(const container::State& view);

  /// Begins to delete the staged data of an ended job, unless a row still needs it.
  void clean_up(const container::State& view, core::Index id);

  /// Why the latest rename of the row failed; empty: none has.
  std::string problem(const container::VolumeKey& key) const;

 private:
  ports::Task<void> settle(container::VolumeKey key, container::VolumeRow row);
  ports::Task<core::Result<void>> rename(container::VolumeKey key, container::VolumeRow row);
  ports::Task<core::Result<void>> check_unused(container::Storage storage);
  ports::Task<void> erase_staged(core::Index id, container::VolumeJob job);

  JobContext& context_;
  ports::VolumeData& data_;
  std::map<container::VolumeKey, std::string> problems_;
  std::set<core::Index> cleaned_;  // Only saves work: a restarted daemon deletes again.
};

}  // namespace drivers
