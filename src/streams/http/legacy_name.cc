#include "streams/http/legacy_name.h"

#include <nlohmann/json.hpp>

#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/stored_name.h"
#include "streams/protocol/http/target.h"

namespace drivers {

core::HttpResponse answer_reserved() {
  return durable::answer_json(
      404, {{"error",
             {{"code", "NOT_FOUND"}, {"message", "this server does not support subscriptions"}}}});
}

ports::Task<std::optional<core::HttpResponse>> refuse_unless_stored(ServeThread& thread,
                                                                    std::string name,
                                                                    std::string_view target) {
  const auto facts = co_await thread.on_logic(thread.service().facts(name));
  // A corrupt stream exists, and it must be possible to delete it.
  if (facts || facts.error().code == core::Errc::corrupt) co_return std::nullopt;
  if (facts.error().code != core::Errc::not_found) {
    co_return durable::answer_error(facts.error(), target);
  }
  if (durable::public_name(name) != name) co_return answer_reserved();
  co_return durable::answer_text(400, durable::broken_name_rule(name));
}

}  // namespace drivers
