#include "containers/model/compose/keys/keys.h"

#include <fmt/format.h>

#include "containers/model/compose/syntax/nearest.h"

namespace container::compose {

bool check_map(const Place& place) {
  if (place.kind() == Kind::map) return true;
  place.refuse(place.kind() == Kind::null ? "has no value: leave the key out"
                                          : "must be a map, with a key on each line");
  return false;
}

void refuse_unsupported(const Place& value, Severity severity, std::string_view why) {
  const char* const what = severity == Severity::error ? "is not supported" : "is ignored";
  value.say_of_key(severity, fmt::format("{}{}{}", what, why.empty() ? "" : ": ", why));
}

void refuse_unknown(const Place& value, const std::vector<std::string_view>& known) {
  if (value.reading().has_said_enough(Severity::error)) return;
  const std::string_view meant = nearest(value.key(), known);
  value.say_of_key(Severity::error, meant.empty()
                                        ? "is not known here"
                                        : fmt::format("is not known here; is it `{}`?", meant));
}

}  // namespace container::compose
