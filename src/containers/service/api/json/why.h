#pragma once

#include <optional>
#include <string>

#include "containers/model/network/node_health.h"
#include "containers/model/schedule/explain.h"
#include "containers/service/api/moment.h"

namespace drivers {

/// It was up when its node's Docker last answered, and that does not any more (rule Q43).
bool is_unknown(const container::State& state, const container::InstanceRow& row);

/// Why instances are not running as they should, at one moment.
class Reasons {
 public:
  /// `moment` outlives it.
  explicit Reasons(const ApiMoment& moment) : moment_(moment) {}

  /// What holds its placement up, or what its node says of it. Empty: there is nothing to tell.
  container::Explanation explain(const container::InstanceKey& key);
  std::string why(const container::InstanceKey& key) { return explain(key).text; }

 private:
  std::string why_not_yet(const container::InstanceKey& key) const;

  const ApiMoment& moment_;
  std::optional<container::Board> board_;  // Made when it is first needed: most instances run.
  std::optional<container::NetworkHealth> health_;
};

}  // namespace drivers
