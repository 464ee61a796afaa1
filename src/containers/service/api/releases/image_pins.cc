#include "containers/service/api/releases/image_pins.h"

#include <fmt/format.h>

#include <boost/asio/this_coro.hpp>
#include <map>
#include <string>
#include <utility>

#include "containers/service/task_group.h"

namespace drivers {
namespace {

using container::ServiceSpec;
using container::StackSpec;
using ports::Task;

bool needs_pin(const ServiceSpec& service) {
  return service.image_id.empty() && service.pull_policy != "never" &&
         service.image.find('@') == std::string::npos;
}

std::string digest_before(const StackSpec& before, const ServiceSpec& service) {
  const auto found = before.services.find(service.name);
  const bool is_same = found != before.services.end() && found->second.image == service.image;
  return is_same ? found->second.digest : "";
}

std::string unresolved_warning(const ServiceSpec& service, const std::string& error) {
  return fmt::format("warning: service {}: cannot resolve image {} in its registry ({}); {}",
                     service.name, service.image, error,
                     service.digest.empty()
                         ? std::string("each node uses the image that it has or can pull")
                         : "keeping the previously deployed " + service.digest);
}

}  // namespace

Task<PinnedStack> pin_images(ContainerService& service, StackSpec spec, StackSpec before) {
  const ports::asio::any_io_executor executor = co_await ports::asio::this_coro::executor;
  std::map<std::string, core::Result<std::string>> digests;  // By the image's name.
  for (const auto& [name, one] : spec.services) {
    if (needs_pin(one)) digests[one.image];
  }
  TaskGroup<std::string, core::Result<std::string>> lookups(executor);
  for (const auto& [image, digest] : digests) lookups.start(image, service.digest(image));
  const auto found = co_await lookups.results();
  for (const auto& [image, digest] : found) digests[image] = digest;

  PinnedStack pinned;
  for (auto& [name, one] : spec.services) {
    if (!needs_pin(one)) continue;
    const auto& digest = digests.at(one.image);
    one.digest = digest.value_or("");
    if (!one.digest.empty()) continue;
    one.digest = digest_before(before, one);
    pinned.warnings.push_back(unresolved_warning(one, digest ? "" : digest.error().context));
  }
  pinned.spec = std::move(spec);
  co_return pinned;
}

}  // namespace drivers
