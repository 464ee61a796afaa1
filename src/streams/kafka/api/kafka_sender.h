#pragma once

#include <atomic>
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/permit/grant.h"
#include "base/permit/token.h"

namespace drivers {

/// The authenticated sender of a request. On a listener without authentication the sender is null,
/// and has every right.
struct KafkaSender {
  const std::vector<permit::Grant>& grants;
  std::atomic<std::uint64_t>& refusals;    // Counts the requests that were denied, even in part.
  std::string_view name{};                 // The name of the sender's token.
  const permit::Tokens* tokens = nullptr;  // All tokens that the listener accepts.
};

}  // namespace drivers
