#include "containers/model/compose/keys/keys.h"

#include <fmt/format.h>

#include <utility>

#include "base/core/nearest.h"

namespace container::compose {

bool check_map(const Place& place) {
  if (place.kind() == Kind::map) return true;
  place.refuse(place.kind() == Kind::null ? "the key has no value: add a value or remove the key"
                                          : "must be a map of keys and values");
  return false;
}

void refuse_unsupported(const Place& value, Severity severity, std::string_view why) {
  const char* const what =
      severity == Severity::error ? "this key is not supported" : "this key is ignored";
  value.say_of_key(severity, fmt::format("{}{}{}", what, why.empty() ? "" : ": ", why));
}

bool read_leniently(const Place& place, const std::function<void()>& read) {
  Reading& reading = place.reading();
  const std::size_t errors = reading.errors;
  const std::size_t warnings = reading.warnings;
  auto earlier = std::exchange(reading.messages, {});
  read();
  const bool is_valid = reading.errors == errors;
  reading.errors = errors;
  reading.warnings = warnings;
  for (Message& message : std::exchange(reading.messages, std::move(earlier))) {
    if (std::exchange(message.severity, Severity::warning) == Severity::error) {
      message.text = fmt::format("`{}` is ignored: {}", place.key(), message.text);
    }
    reading.say(std::move(message));
  }
  return is_valid;
}

void refuse_unknown(const Place& value, const std::vector<std::string_view>& known) {
  if (value.reading().has_said_enough(Severity::error)) return;
  const std::string_view meant = core::nearest(value.key(), known);
  value.say_of_key(Severity::error, meant.empty()
                                        ? "unknown key"
                                        : fmt::format("unknown key; did you mean `{}`?", meant));
}

}  // namespace container::compose
