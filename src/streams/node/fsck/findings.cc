#include "streams/node/fsck/findings.h"

#include <fmt/format.h>

#include <algorithm>

namespace drivers {
namespace {

// Everything may be concerned; a line stays one that can be read.
constexpr std::size_t kMostNames = 20;

std::string names_of(const std::vector<std::string>& streams) {
  std::string text = streams.size() == 1 ? " (stream " : " (streams ";
  for (std::size_t i = 0; i < std::min(streams.size(), kMostNames); ++i) {
    text += (i == 0 ? "" : ", ") + streams[i];
  }
  if (streams.size() > kMostNames) text += fmt::format(" and {} more", streams.size() - kMostNames);
  return text + ")";
}

}  // namespace

std::string line_of(const Finding& finding) {
  std::string line = finding.is_damage ? "damage: " : "note: ";
  line += finding.what;
  if (!finding.place.empty()) line += " " + finding.place;
  line += ": " + finding.rule;
  if (!finding.streams.empty()) line += names_of(finding.streams);
  std::replace(line.begin(), line.end(), '\n', ' ');
  return line + "\n";
}

std::string line_of(const admin::FsckCounts& counts) {
  return fmt::format(
      "checked {} log entries, {} write-ahead log records, {} data objects, {} bytes: {} damaged\n",
      counts.entries, counts.records, counts.objects, counts.bytes, counts.damaged);
}

std::string SeenDamage::key_of(const Finding& finding) {
  return finding.what + "\n" + finding.place + "\n" + finding.rule;
}

void FindingSink::add(const Finding& finding) {
  if (finding.is_damage) counts_.damaged += 1;
  if (written_) written_ = write_(finding);
}

}  // namespace drivers
