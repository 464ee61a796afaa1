#include "streams/model/record/gather.h"

#include <fmt/format.h>

#include <utility>

#include "streams/model/record/record_batch.h"
#include "streams/model/record/record_reader.h"
#include "streams/model/record/unpack_batch.h"

namespace stream {
namespace {

/// Calls `use(value, owner)` for each record of the slice; the value lies in `owner`: the slice's
/// bytes, or those that a compressed batch became.
template <class Use>
core::Result<void> for_each_value(const BatchSlice& slice, Use use) {
  std::string_view rest = slice.batches.view();
  while (!rest.empty()) {
    TRY(const BatchHeader header, peek_batch(rest));
    if (header.base >= slice.end) break;
    const bool is_marker = (header.attributes & kControlBit) != 0;  // Of a transaction: no value.
    if (header.end > slice.first && !is_marker) {
      core::Bytes owner = slice.batches;
      std::string_view batch = rest;
      BatchHeader plain = header;
      if (header.is_compressed) {
        TRY(std::string unpacked, unpack_batch(rest));
        owner = core::Bytes(std::move(unpacked));
        batch = owner.view();
        plain.size = batch.size();
      }
      RecordReader reader(plain, batch);
      for (Record record; reader.next(record);) {
        if (record.offset < slice.first) continue;
        if (record.offset >= slice.end) break;
        use(record.value.value_or(std::string_view()), owner);
      }
      if (!reader.ok()) {
        return core::fail(core::Errc::corrupt,
                          fmt::format("the batch at offset {} has malformed records", header.base));
      }
    }
    rest.remove_prefix(header.size);
  }
  return {};
}

/// What stands for a value that is no JSON text, so that the array around it stays one.
constexpr std::string_view kNull = "null";

}  // namespace

core::Result<std::size_t> append_values(const BatchSlice& slice, Join join, std::string& out) {
  out.reserve(out.size() + slice.batches.size());
  std::size_t count = 0;
  const auto raw = [&](std::string_view value, const core::Bytes&) {
    out.append(value);
    count += 1;
  };
  const auto with_commas = [&](std::string_view value, const core::Bytes&) {
    if (count > 0) out.push_back(',');
    out.append(value.empty() ? kNull : value);
    count += 1;
  };
  if (join == Join::raw) {
    TRY_VOID(for_each_value(slice, raw));
  } else {
    TRY_VOID(for_each_value(slice, with_commas));
  }
  return count;
}

core::Result<void> ValueGather::add(const BatchSlice& slice) {
  return for_each_value(slice, [&](std::string_view value, const core::Bytes& owner) {
    if (join_ == Join::commas) {
      if (values_ > 0 || follows_) add_text(",");
      if (value.empty()) value = kNull;
    }
    values_ += 1;
    bytes_ += value.size();
    if (value.empty()) return;  // A null of Kafka's lies in nobody's bytes.
    const bool is_null = value.data() == kNull.data();
    if (value.size() < share_from_ || is_null) {
      const char* const owner_end = owner.data() + owner.size();
      copied_.append(value, is_null ? 0 : static_cast<std::size_t>(owner_end - value.end()));
      return;
    }
    copied_.flush(parts_);
    const auto position = static_cast<std::size_t>(value.data() - owner.data());
    parts_.push_back(owner.slice(position, value.size()));
  });
}

std::vector<core::Bytes> ValueGather::finish() {
  copied_.flush(parts_);
  bytes_ = 0;
  values_ = 0;
  return std::exchange(parts_, {});
}

}  // namespace stream
