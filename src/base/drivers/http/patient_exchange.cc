#include "base/drivers/http/patient_exchange.h"

#include <string>
#include <utility>

namespace drivers {

/// Other clients of event streams go on after a 503 by themselves, and do not say `no-cache`.
bool is_event_source(const core::HttpRequest& request) {
  return request.method == core::HttpMethod::get &&
         request.fields.find("Accept") == "text/event-stream" &&
         request.fields.has_token("Cache-Control", "no-cache");
}

void PatientExchange::respond(ports::HttpResponse response) {
  if (response.status != 503) return PassingExchange::respond(std::move(response));
  core::HttpResponse empty;
  empty.status = 200;
  empty.headers.add_lines(common_headers_);
  empty.headers.add("Content-Type", "text/event-stream");
  empty.headers.add("Cache-Control", "no-store");
  empty.body.emplace_back(std::string("retry: 1000\n\n"));
  PassingExchange::respond(std::move(empty));
}

}  // namespace drivers
