#include "app/container/deploy_progress.h"

#include <fmt/format.h>

namespace app {
namespace {

std::string text_in(const ApiJson& instance, const char* name) {
  const auto found = instance.find(name);
  return found != instance.end() && found->is_string() ? found->get<std::string>() : "";
}

/// `running on a`, `pending: no node has the drive 'fast'`.
std::string describe_instance(const ApiJson& instance) {
  std::string text = text_in(instance, "state");
  if (const std::string node = text_in(instance, "node"); !node.empty()) text += " on " + node;
  if (const std::string why = text_in(instance, "why"); !why.empty()) text += ": " + why;
  if (instance.value("outdated", false)) text += ": as before, until its turn comes";
  return text;
}

}  // namespace

std::string DeployProgress::look(const ApiJson& stack) {
  std::string news;
  open_.clear();
  bool has_failed = false;
  for (const ApiJson& instance : stack["instances"]) {
    const std::string id = text_in(instance, "id");
    const std::string state = text_in(instance, "state");
    const std::string now = describe_instance(instance);
    if (said_[id] != now) news += fmt::format("{}: {}\n", id, now);
    said_[id] = now;
    const bool is_up =
        (state == "running" || state == "completed") && !instance.value("outdated", false);
    if (!is_up) open_[id] = now;
    has_failed = has_failed || state == "failed";
  }
  end_ = has_failed ? End::failed : open_.empty() ? End::up : End::open;
  return news;
}

std::string DeployProgress::missing() const {
  std::string text = fmt::format("{} of {} up", said_.size() - open_.size(), said_.size());
  for (const auto& [id, state] : open_) text += fmt::format("; {}: {}", id, state);
  return text;
}

}  // namespace app
