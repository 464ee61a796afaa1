#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/core/result.h"
#include "streams/format1/conversion.h"
#include "streams/format1/old_batch.h"
#include "streams/model/producer/producer_table.h"
#include "streams/model/state/view.h"

namespace format1 {

/// Packs batches into current data objects, writes them durably, and adds the objects and their
/// extents to a state. Holds at most one object in memory.
class ObjectPacker {
 public:
  /// `options` and `state` must outlive the packer.
  ObjectPacker(const Options& options, core::Life life, stream::View& state)
      : options_(options), life_(life), state_(state) {}

  /// Batches may come in any order. `producers` is stored with the batch, with the content that it
  /// has when the object is written.
  core::Result<void> add(core::StreamId id, const OldBatch& batch,
                         const std::shared_ptr<const stream::ProducerTable>& producers);

  /// Writes the batches that are still in memory.
  core::Result<void> flush();

 private:
  struct Run {
    std::string batches{};
    core::Offset end = 0;
    std::shared_ptr<const stream::ProducerTable> producers{};
  };

  const Options& options_;
  core::Life life_;
  stream::View& state_;
  std::map<core::StreamId, Run> runs_;
  std::size_t bytes_ = 0;  // Estimated memory of runs_.
};

/// Durably writes the file `name` below the directory `objects`, creating its directories.
core::Result<void> write_object(const std::string& objects, const std::string& name,
                                std::string_view bytes);

}  // namespace format1
