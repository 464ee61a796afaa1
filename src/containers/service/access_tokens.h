#pragma once

#include <map>
#include <string>

#include "base/drivers/access/token_book.h"
#include "base/drivers/access/token_keeper.h"
#include "base/ports/timers.h"
#include "containers/model/state/state.h"
#include "containers/service/service.h"

namespace drivers {

/// Has a book follow a container node's view. On the logic thread.
class AccessTokens {
 public:
  explicit AccessTokens(TokenBook& book) : book_(book) {}
  void update(const container::State& state);

 private:
  TokenBook& book_;
  std::map<std::string, container::AccessRow> seen_;
};

/// Keeps the tokens of a container cluster: they grant `viewer`, `operator` or `admin`.
class AccessKeeper final : public TokenKeeper {
 public:
  AccessKeeper(ContainerService& service, const ports::Timers& timers)
      : service_(service), timers_(timers) {}
  ports::Task<core::Result<void>> add(permit::Token token) override;
  ports::Task<core::Result<void>> remove(std::string name) override;

 private:
  ContainerService& service_;
  const ports::Timers& timers_;
};

}  // namespace drivers
