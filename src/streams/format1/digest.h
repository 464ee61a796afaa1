#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "streams/model/producer/producer_table.h"

namespace format1 {

/// A summary of one stream's stored content. It is computed once from the old files and once from
/// the new ones, and does not depend on the order in which records are added.
struct Digest {
  std::uint64_t records = 0;
  std::uint64_t record_sum = 0;
  std::uint64_t producers = 0;

  void add_record(core::Offset offset, core::WallMs timestamp, std::string_view value);
  void set_producers(const stream::ProducerTable& table);
  bool operator==(const Digest&) const = default;
};

using Digests = std::map<core::StreamId, Digest>;

}  // namespace format1
