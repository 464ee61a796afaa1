#include "containers/model/state/names.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <string>

#include "containers/model/state/instance_key.h"
#include "containers/model/state/node_facts.h"
#include "containers/model/state/seen.h"
#include "containers/model/state/settings.h"

namespace container {
namespace {

constexpr std::size_t kLongestName = 63;

bool is_letter_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

bool is_name(std::string_view name, std::string_view others) {
  const auto fits = [others](char c) {
    return is_letter_or_digit(c) || others.find(c) != std::string_view::npos;
  };
  return !name.empty() && name.size() <= kLongestName && is_letter_or_digit(name.front()) &&
         std::all_of(name.begin(), name.end(), fits);
}

/// The value among `all` that is called `text`.
template <class Value>
std::optional<Value> named(std::string_view text, std::initializer_list<Value> all) {
  const auto found =
      std::find_if(all.begin(), all.end(), [text](Value value) { return name_of(value) == text; });
  return found == all.end() ? std::nullopt : std::optional<Value>(*found);
}

}  // namespace

bool is_stack_name(std::string_view name) {
  return is_name(name, "-_");
}
bool is_service_name(std::string_view name) {
  return is_name(name, "-_.");
}
bool is_node_name(std::string_view name) {
  return is_name(name, "-_.");
}

std::string text_of(const InstanceKey& key) {
  return fmt::format("{}.{}.{}", key.stack, key.service, key.slot);
}

std::optional<InstanceKey> parse_instance_key(std::string_view text) {
  const std::size_t first = text.find('.');
  const std::size_t last = text.rfind('.');
  if (first == last) return std::nullopt;
  InstanceKey key{std::string(text.substr(0, first)),
                  std::string(text.substr(first + 1, last - first - 1)), 0};
  std::from_chars(text.data() + last + 1, text.data() + text.size(), key.slot);
  // One way to write it: no sign, no leading zero, nothing behind.
  const bool is_sound = is_stack_name(key.stack) && is_service_name(key.service) && key.slot != 0 &&
                        text_of(key) == text;
  return is_sound ? std::optional<InstanceKey>(std::move(key)) : std::nullopt;
}

const char* name_of(RunState state) {
  switch (state) {
    case RunState::pending: return "pending";
    case RunState::preparing: return "preparing";
    case RunState::starting: return "starting";
    case RunState::running: return "running";
    case RunState::unhealthy: return "unhealthy";
    case RunState::waiting: return "waiting";
    case RunState::stopped: return "stopped";
    case RunState::failed: return "failed";
    case RunState::completed: return "completed";
  }
  return "unknown";
}

const char* name_of(NodeRole role) {
  return role == NodeRole::voter ? "voter" : "learner";
}
std::optional<NodeRole> parse_node_role(std::string_view text) {
  return named(text, {NodeRole::learner, NodeRole::voter});
}

const char* name_of(Availability availability) {
  switch (availability) {
    case Availability::active: return "active";
    case Availability::paused: return "paused";
    case Availability::drained: return "drained";
  }
  return "unknown";
}
std::optional<Availability> parse_availability(std::string_view text) {
  return named(text, {Availability::active, Availability::paused, Availability::drained});
}

const char* name_of(Handover handover) {
  return handover == Handover::prompt ? "prompt" : "safe";
}
std::optional<Handover> parse_handover(std::string_view text) {
  return named(text, {Handover::safe, Handover::prompt});
}

}  // namespace container
