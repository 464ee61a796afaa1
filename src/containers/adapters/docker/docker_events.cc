#include "containers/adapters/docker/docker_events.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <set>
#include <string_view>

#include "base/core/json/json_reader.h"

namespace adapters {

using Json = nlohmann::json;

namespace {

using ports::EndedBy;

/// Signals by which programs are told something else than to end: HUP, USR1, USR2, WINCH.
bool is_news(const std::string& signal) {
  constexpr std::array<std::string_view, 5> kNews{"0", "1", "10", "12", "28"};
  return std::find(kNews.begin(), kNews.end(), signal) != kNews.end();
}

/// The complete events among the lines.
std::vector<Json> parse_events(const std::string& lines) {
  std::vector<Json> events;
  for (std::size_t at = 0; at < lines.size();) {
    const std::size_t end = std::min(lines.find('\n', at), lines.size());
    Json event = core::json_or_null<Json>(std::string_view(lines).substr(at, end - at));
    at = end + 1;
    if (event.is_object() && event.contains("Actor")) events.push_back(std::move(event));
  }
  return events;
}

}  // namespace

std::vector<ContainerEvent> events_in(const std::string& lines) {
  std::vector<ContainerEvent> events;
  for (const Json& event : parse_events(lines)) {
    if (!event.contains("timeNano") || !event["timeNano"].is_number_unsigned()) continue;
    events.push_back({.container = event["Actor"].value("ID", ""),
                      .at_ns = event["timeNano"].get<std::uint64_t>(),
                      .is_exit = event.value("Action", "") == "die"});
  }
  return events;
}

std::map<std::string, EndedBy> endings_in(const std::string& events,
                                          const std::vector<std::string>& ids) {
  std::map<std::string, EndedBy> endings;
  std::set<std::string> told;  // To end, since they were started last.
  std::set<std::string> started;
  std::set<std::string> died;
  std::set<std::string> stopped;
  std::set<std::string> starved;
  // After a crash, Docker stops the remaining containers before it serves any request.
  bool is_serving = false;
  for (const Json& event : parse_events(events)) {
    const Json& actor = event["Actor"];
    const std::string id = actor.value("ID", "");
    const std::string what = event.value("Action", "");
    is_serving = is_serving || what == "start" || what.starts_with("exec_");
    if (std::find(ids.begin(), ids.end(), id) == ids.end()) continue;
    if (what == "start") {
      for (std::set<std::string>* since_start : {&told, &stopped, &starved}) since_start->erase(id);
      endings.erase(id);
      started.insert(id);
    } else if (what == "kill") {
      const Json about = actor.value("Attributes", Json::object());
      if (!is_news(about.value("signal", ""))) told.insert(id);
    } else if (what == "stop" && is_serving) {
      stopped.insert(id);
    } else if (what == "oom") {
      starved.insert(id);
    } else if (what == "die") {
      endings[id] = told.contains(id) ? EndedBy::engine : EndedBy::itself;
      died.insert(id);
    }
  }
  // Newer versions of Docker list an exit before they log `die`. The process that started a
  // container has also seen it exit.
  for (const std::string& id : started) {
    if (!died.contains(id)) endings[id] = told.contains(id) ? EndedBy::engine : EndedBy::itself;
  }
  // Docker logs `stop` before or after `die`, depending on its version.
  for (auto& [id, by] : endings) {
    if (by == EndedBy::engine && stopped.contains(id)) by = EndedBy::stop_request;
    if (by == EndedBy::itself && starved.contains(id)) by = EndedBy::out_of_memory;
  }
  return endings;
}

bool is_whole_past(const std::string& events) {
  const auto lines = std::count(events.begin(), events.end(), '\n');
  return static_cast<std::size_t>(lines) < kEventsKept;
}

}  // namespace adapters
