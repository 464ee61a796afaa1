#include "streams/model/groups/group_record.h"

#include <fmt/format.h>

#include "base/core/encoding/codec.h"

namespace stream {
namespace {

constexpr char kGroupRecordVersion = 1;

}  // namespace

std::string encode_group_record(const GroupRecord& record) {
  return std::string(1, kGroupRecordVersion) + core::encoded(record);
}

core::Result<GroupRecord> decode_group_record(std::string_view bytes) {
  if (bytes.empty()) return core::fail(core::Errc::corrupt, "consumer group record is empty");
  if (bytes.front() != kGroupRecordVersion) {
    return core::fail(
        core::Errc::invalid,
        fmt::format("consumer group record has unsupported format version {}; this "
                    "release reads version {}",
                    static_cast<int>(bytes.front()), static_cast<int>(kGroupRecordVersion)));
  }
  return core::decoded<GroupRecord>(bytes.substr(1));
}

}  // namespace stream
