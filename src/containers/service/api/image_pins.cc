#include "containers/service/api/image_pins.h"

#include <fmt/format.h>

#include <boost/asio/this_coro.hpp>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/ports/concurrency.h"
#include "base/ports/signal.h"

namespace drivers {
namespace {

using container::ServiceSpec;
using container::StackSpec;
using ports::Task;

/// Of questions that are asked side by side.
struct Answers {
  explicit Answers(ports::asio::any_io_executor executor) : done(std::move(executor)) {}
  std::map<std::string, std::string> digests;  // By the image's name.
  std::map<std::string, std::string> errors;   // By the image's name.
  std::size_t awaited = 0;
  ports::Signal done;
};

Task<void> ask(ContainerService& service, std::string image, std::shared_ptr<Answers> answers) {
  const auto digest = co_await service.digest(image);
  if (digest) {
    answers->digests[image] = *digest;
  } else {
    answers->errors[image] = digest.error().context;
  }
  answers->awaited -= 1;
  answers->done.notify_all();
}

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
  const auto answers = std::make_shared<Answers>(executor);
  for (const auto& [name, one] : spec.services) {
    if (needs_pin(one)) answers->digests[one.image];
  }
  answers->awaited = answers->digests.size();
  std::vector<std::string> images;
  for (const auto& [image, digest] : answers->digests) images.push_back(image);
  for (const std::string& image : images) {
    ports::spawn(executor, ask(service, image, answers));
  }
  while (answers->awaited > 0) co_await answers->done.wait();
  PinnedStack pinned;
  for (auto& [name, one] : spec.services) {
    if (!needs_pin(one)) continue;
    one.digest = answers->digests.at(one.image);
    if (!one.digest.empty()) continue;
    one.digest = digest_before(before, one);
    pinned.warnings.push_back(unresolved_warning(one, answers->errors[one.image]));
  }
  pinned.spec = std::move(spec);
  co_return pinned;
}

}  // namespace drivers
