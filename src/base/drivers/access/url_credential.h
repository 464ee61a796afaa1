#pragma once

#include <string>
#include <string_view>

#include "base/drivers/http/passing_exchange.h"

namespace drivers {

// A browser's EventSource cannot send headers, so it sends its JWT in the query parameter
// `access_token`. The parameter stays in the request, so redirects and relayed requests keep it.

/// Returns the value of the parameter, or an empty string.
std::string url_credential(std::string_view target);

/// Returns the target for the server log, without the parameter's value and what follows it.
std::string loggable_target(std::string_view target);

/// Forbids every cache to store the response, because a cache would store the URL with it.
class UncachedExchange final : public PassingExchange {
 public:
  using PassingExchange::PassingExchange;

  void respond(ports::HttpResponse response) override;
  void begin(ports::HttpResponse head) override;
};

}  // namespace drivers
