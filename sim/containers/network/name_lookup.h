#pragma once

#include <algorithm>
#include <vector>

#include "base/core/check.h"
#include "containers/model/network/network_plan.h"

namespace sim {

/// The records that a client of `first` can get from the chain of DNS servers that starts there.
inline std::vector<container::NameRecord> visible_records(
    const std::vector<container::NameView>& views, const container::NameView& first) {
  std::vector<container::NameRecord> records = first.records;
  if (first.next.empty()) return records;
  const auto next = std::ranges::find(views, first.next, &container::NameView::key);
  CHECK(next != views.end() && next->forwards == first.forwards);
  for (container::NameRecord& record : visible_records(views, *next)) {
    if (!std::ranges::binary_search(first.names, record.name)) records.push_back(std::move(record));
  }
  return records;
}

}  // namespace sim
