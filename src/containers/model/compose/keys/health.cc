#include <fmt/format.h>

#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/service.h"

namespace container::compose {
namespace {

/// Values that the file leaves out stay 0: Docker then uses the image's, or its own default.
struct HealthDraft {
  HealthCheck health{.test = {}, .interval_ms = 0, .timeout_ms = 0, .retries = 0};
  bool is_disabled = false;
  std::uint64_t start_interval_ms = 0;
};

void read_test(const Place& place, HealthDraft& draft) {
  Words& test = draft.health.test;
  if (place.kind() == Kind::text) {
    test = {"CMD-SHELL", place.node().text};
    return;
  }
  test = read_words(place);
  if (!test.empty() && test[0] != "CMD" && test[0] != "CMD-SHELL" && test[0] != "NONE") {
    place.refuse(fmt::format("must begin with CMD, CMD-SHELL or NONE, not {}", shown(test[0])));
  }
}

/// Earlier releases ignored the key, so an invalid value is only a warning.
void read_start_interval(const Place& place, HealthDraft& draft) {
  read_leniently(place, [&] { draft.start_interval_ms = read_duration_ms(place); });
}

constexpr Key<HealthDraft> kHealthKeys[] = {
    {"test", read_test},
    {"interval",
     [](const Place& at, HealthDraft& to) { to.health.interval_ms = read_duration_ms(at); }},
    {"timeout",
     [](const Place& at, HealthDraft& to) { to.health.timeout_ms = read_duration_ms(at); }},
    {"start_period",
     [](const Place& at, HealthDraft& to) { to.health.start_period_ms = read_duration_ms(at); }},
    {"start_interval", read_start_interval},
    {"retries",
     [](const Place& at, HealthDraft& to) {
       to.health.retries = static_cast<std::uint32_t>(read_count(at, 1'000'000));
     }},
    {"disable", [](const Place& at, HealthDraft& to) { to.is_disabled = read_truth(at); }},
};

}  // namespace

void read_health(const Place& place, ServiceDraft& service) {
  HealthDraft draft;
  read_map(place, kHealthKeys, draft);
  if (draft.is_disabled) draft.health.test = {"NONE"};
  service.spec.engine.start_interval_ms = draft.start_interval_ms;
  service.spec.health = std::move(draft.health);
}

}  // namespace container::compose
