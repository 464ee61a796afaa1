#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "containers/ports/container_engine.h"

namespace adapters {

/// So many events Docker's process keeps, and forgets the oldest first. None of an earlier process.
constexpr std::size_t kEventsKept = 256;

struct ContainerEvent {
  std::string container;
  std::uint64_t at_ns = 0;  // Since 1970.
  bool is_exit = false;
};

/// Parses events, one per line. Skips incomplete lines.
std::vector<ContainerEvent> events_in(const std::string& lines);

/// Who ended each of `ids`, by the events of those containers, one a line, oldest first. Those of
/// whose end nothing is said are left out.
std::map<std::string, ports::EndedBy> endings_in(const std::string& events,
                                                 const std::vector<std::string>& ids);

/// Whether these are all events since the process began.
bool is_whole_past(const std::string& events);

}  // namespace adapters
