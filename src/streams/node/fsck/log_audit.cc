#include "streams/node/fsck/log_audit.h"

#include <fmt/format.h>

#include "base/core/encoding/crc64.h"
#include "base/log/entry.h"
#include "streams/model/state/check_view.h"

namespace drivers {
namespace {

Finding damaged_log(std::string place, std::string rule) {
  return Finding{true, "command log", std::move(place), std::move(rule), {}};
}

}  // namespace

std::vector<Finding> LogAudit::begin_with(const ports::LogSnapshot& snapshot) {
  last_ = snapshot.index;
  stored_ = computed_ = snapshot.checksum;
  const auto installed = replica_.install(snapshot.index, snapshot.checksum, snapshot.parts);
  is_whole_ = installed.has_value();
  if (installed) return {};
  return {damaged_log(fmt::format("snapshot {}", raw(snapshot.index)), installed.error().context)};
}

std::vector<Finding> LogAudit::add(const ports::LogEntry& entry) {
  std::vector<Finding> found;
  const bool follows = entry.index == next(last_);
  if (!follows) {
    found.push_back(
        damaged_log(fmt::format("entry {}", raw(next(last_))),
                    fmt::format("it is missing, but the later entry {} exists", raw(entry.index))));
    is_whole_ = false;
  }
  last_ = entry.index;
  const std::string place = fmt::format("entry {}", raw(entry.index));
  std::string broken;
  if (follows) {
    broken = broken_checksum(entry);
  } else {
    stored_ = computed_ = entry.checksum;  // What lies between them cannot be counted.
  }
  const auto command =
      cmdlog::decode_entry<stream::Command>(stream::Machine::kService, entry.payload);
  if (!command) {
    found.push_back(damaged_log(place, "it cannot be decoded: " + command.error().context));
    is_whole_ = false;
    return found;
  }
  // Its own checksum vouches for the entry, so what is damaged is only the one beside it.
  if (!broken.empty()) found.push_back(damaged_log(place, broken));
  if (!is_whole_) return found;
  replica_.apply(entry.index, *command, entry.payload);
  replica_.publish();
  return found;
}

/// A stored checksum that is damaged is found at its own entry, and not again at the next one.
std::string LogAudit::broken_checksum(const ports::LogEntry& entry) {
  const std::uint64_t from_stored = core::extend_crc64(stored_, entry.payload);
  const std::uint64_t from_computed = core::extend_crc64(computed_, entry.payload);
  const bool runs_on = entry.checksum == from_stored || entry.checksum == from_computed;
  computed_ = entry.checksum == from_stored ? from_stored : from_computed;
  stored_ = entry.checksum;
  if (runs_on) return {};
  return fmt::format(
      "the stored running checksum is {:016x}, but the checksum computed from the entries is "
      "{:016x}",
      entry.checksum, computed_);
}

std::vector<Finding> LogAudit::finish() const {
  const std::string broken = stream::broken_invariant(*view());
  if (broken.empty()) return {};
  return {damaged_log("state after its newest entry", broken)};
}

}  // namespace drivers
