#include "streams/cli/retention_flags.h"

#include <limits>

#include "base/core/encoding/duration.h"

namespace app {

std::vector<FlagSpec> with_retention_flags(std::vector<FlagSpec> flags) {
  flags.push_back(without_variable(
      {"max-age", "DURATION", "", "Delete records that are older, such as 30d, or unlimited"}));
  flags.push_back(without_variable({"max-bytes", "BYTES", "",
                                    "Delete the oldest records of a stream or partition beyond "
                                    "this size, such as 100MiB, or unlimited"}));
  return flags;
}

core::Result<stream::Retention> retention_from(const Flags& flags) {
  stream::Retention retention;
  if (flags.text("max-age") == "unlimited") {
    retention.max_age_ms = stream::kUnlimitedRetention;
  } else if (flags.is_set("max-age")) {
    const auto ms = core::parse_duration_ms(flags.text("max-age"));
    if (!ms || *ms == 0 || *ms % 1'000 != 0 || *ms > std::uint64_t{stream::kMaxRetentionMs}) {
      return flags.refuse("max-age",
                          "must be unlimited, or whole seconds from 1s to 36500d with a unit");
    }
    retention.max_age_ms = static_cast<std::int64_t>(*ms);
  }
  if (flags.text("max-bytes") == "unlimited") {
    retention.max_bytes = stream::kUnlimitedRetention;
  } else if (flags.is_set("max-bytes")) {
    TRY(const std::uint64_t bytes,
        flags.bytes("max-bytes", 1, std::numeric_limits<std::int64_t>::max()));
    retention.max_bytes = static_cast<std::int64_t>(bytes);
  }
  return retention;
}

}  // namespace app
