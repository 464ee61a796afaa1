#pragma once

#include "base/drivers/http/passing_exchange.h"

namespace drivers {

/// Whether an EventSource asks, as browsers have it. It takes every status but 200 for the last
/// word, and never comes again.
bool is_event_source(const core::HttpRequest& request);

/// For such a one: where others are told to try again soon, it gets a stream of no events that ends
/// at once, after which it does.
class PatientExchange final : public PassingExchange {
 public:
  /// `common_headers`: whole header lines for that empty response. They must outlive this.
  PatientExchange(ports::HttpExchange& exchange, std::string_view common_headers)
      : PassingExchange(exchange), common_headers_(common_headers) {}

  void respond(ports::HttpResponse response) override;

 private:
  std::string_view common_headers_;
};

}  // namespace drivers
