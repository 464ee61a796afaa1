#pragma once

#include <string>
#include <string_view>

#include "base/drivers/access/token_book.h"
#include "base/drivers/access/token_keeper.h"
#include "streams/engine/engine.h"
#include "streams/model/state/view.h"

namespace drivers {

// Tokens of a stream cluster are streams without records, one each, and what is kept of them are
// the stream's settings (docs/internals/decisions/0031): `__access/tokens/NAME`.
inline constexpr std::string_view kTokenStreams = "__access/tokens/";

/// The token of --bootstrap-token-file. Nodes have their own, so none in the log is called so:
/// which of the two counts would depend on the node.
inline constexpr std::string_view kFirstToken = "bootstrap";

/// Has a book follow a stream node's view. On the logic thread.
class StreamTokens {
 public:
  explicit StreamTokens(TokenBook& book) : book_(book) {}
  void update(const stream::ViewPtr& view);

 private:
  TokenBook& book_;
  core::Table<core::StreamId, stream::Nothing> seen_;  // Streams with settings, tokens among them.
};

class StreamTokenKeeper final : public TokenKeeper {
 public:
  explicit StreamTokenKeeper(Engine& engine) : engine_(engine) {}
  ports::Task<core::Result<void>> add(permit::Token token) override;
  ports::Task<core::Result<void>> remove(std::string name) override;

 private:
  Engine& engine_;
};

}  // namespace drivers
