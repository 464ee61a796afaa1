#include "containers/service/api/asked.h"

#include <fmt/format.h>

namespace drivers {

using core::Errc;
using core::fail;

core::Result<std::optional<std::string>> text_in(const ApiJson& asked, const std::string& name) {
  const auto found = asked.find(name);
  if (found == asked.end() || found->is_null()) return std::nullopt;
  if (!found->is_string()) return fail(Errc::invalid, fmt::format("'{}' must be a string", name));
  return found->get<std::string>();
}

core::Result<void> check_names(const ApiJson& asked, std::initializer_list<const char*> names) {
  for (const auto& [name, value] : asked.items()) {
    bool is_known = false;
    for (const char* known : names) is_known = is_known || name == known;
    if (is_known) continue;
    std::string all;
    for (const char* known : names) all += (all.empty() ? "" : ", ") + std::string(known);
    return fail(Errc::invalid,
                fmt::format("unknown field '{}'; the valid fields are {}", name, all));
  }
  return {};
}

core::Error refusal(cmdlog::Verdict verdict, const std::string& what) {
  using cmdlog::Verdict;
  switch (verdict) {
    case Verdict::not_found: return {Errc::not_found, what + " does not exist"};
    case Verdict::exists: return {Errc::conflict, what + " already exists"};
    case Verdict::changed_since:
      return {Errc::conflict,
              what + " changed during this request; check the current state and retry"};
    case Verdict::not_live:
      return {Errc::unavailable, what + ": this node is restarting; retry shortly"};
    default: return {Errc::invalid, "the cluster rejected the change to " + what};
  }
}

}  // namespace drivers
