#pragma once

#include <string>

#include "base/core/result.h"
#include "base/permit/token.h"
#include "base/ports/task.h"

namespace drivers {

/// Makes tokens and takes them back, in a command log, for all nodes. On the logic thread.
class TokenKeeper {
 public:
  TokenKeeper() = default;
  TokenKeeper(const TokenKeeper&) = delete;
  TokenKeeper& operator=(const TokenKeeper&) = delete;
  virtual ~TokenKeeper() = default;

  /// conflict: there is one of that name, or this cluster cannot keep any yet. invalid: it grants
  /// what means nothing here.
  virtual ports::Task<core::Result<void>> add(permit::Token token) = 0;

  /// From then on nobody is its holder. not_found: there is none of that name.
  virtual ports::Task<core::Result<void>> remove(std::string name) = 0;
};

}  // namespace drivers
