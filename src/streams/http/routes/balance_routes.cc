#include <fmt/format.h>

#include <cmath>
#include <string>

#include "streams/http/routes/admin_sections.h"
#include "streams/model/balance/node_status.h"
#include "streams/node/balance/balance_control.h"
#include "streams/node/node.h"
#include "streams/node/stream_tokens.h"

namespace drivers {
namespace {

constexpr std::size_t kMaxMovesShown = 100;
constexpr std::size_t kMaxBalanceBody = 8'192;  // Fits the longest stream name, escaped.

std::vector<admin::NodeLoad> node_loads(const stream::Census& census) {
  const std::vector<stream::Share> shares = stream::shares_of(census);
  std::vector<admin::NodeLoad> nodes;
  for (std::size_t i = 0; i < shares.size(); ++i) {
    const stream::NodeLoad& load = census.nodes[i];
    nodes.push_back({.node = raw(load.node),
                     .mode = stream::name_of(load.mode),
                     .live = load.is_live,
                     .slots = load.slots,
                     .streams = load.streams,
                     .pinned = load.pinned,
                     .share_streams = std::round(shares[i].streams * 10) / 10,
                     .bytes_per_s = load.bytes_per_s,
                     .share_bytes_per_s = std::llround(shares[i].bytes_per_s)});
  }
  return nodes;
}

/// Only administrators may list access tokens.
std::string shown_stream_name(const stream::StreamRow& row) {
  return row.name.starts_with(kTokenStreams) ? fmt::format("{}*", kTokenStreams) : row.name;
}

admin::Balance describe_balance(const BalanceStatus& status) {
  const stream::View& view = *status.view;
  admin::Balance balance{.auto_ = view.balance.is_automatic,
                         .balanced = status.is_balanced,
                         .available = stream::supports_balancing(view),
                         .nodes = node_loads(status.census),
                         .total_moves = status.plan.total_moves,
                         .pending_transfers = view.transfers.size(),
                         .warnings = status.warnings};
  for (const stream::StreamMove& move : status.plan.moves) {
    if (balance.moves.size() == kMaxMovesShown) break;
    balance.moves.push_back({.stream = shown_stream_name(*view.find(move.stream)),
                             .from = raw(move.from),
                             .to = raw(move.to)});
  }
  for (const core::StreamId id : status.census.pins) {
    const stream::StreamRow& row = *view.find(id);
    balance.pins.push_back({.stream = shown_stream_name(row), .node = raw(*row.pinned_to)});
  }
  return balance;
}

BalanceControl balance_control(Node& node) {
  const Failover* failover = node.failover();
  return {*node.engine(), failover == nullptr ? nullptr : &failover->clock()};
}

ports::Task<core::Result<admin::Balance>> get_balance(AdminParts& parts) {
  BalanceControl control = balance_control(*parts.node);
  const BalanceStatus status = co_await control.status();
  co_return describe_balance(status);
}

ports::Task<core::Result<admin::AutoBalanceChange>> post_automatic(AdminParts& parts,
                                                                   admin::AutoBalanceRequest body) {
  BalanceControl control = balance_control(*parts.node);
  CO_TRY_VOID(co_await control.set_automatic(body.auto_));
  co_return admin::AutoBalanceChange{.auto_ = body.auto_};
}

ports::Task<core::Result<admin::BalanceStep>> post_step(AdminParts& parts,
                                                        http::IgnoredFields /*body*/) {
  BalanceControl control = balance_control(*parts.node);
  co_return co_await control.step(stream::BalanceScope::all);
}

template <stream::NodeMode kMode>
ports::Task<core::Result<admin::NodeModeChange>> post_mode(AdminParts& parts,
                                                           admin::NodeModeRequest body) {
  BalanceControl control = balance_control(*parts.node);
  const core::NodeId node{body.node};
  CO_TRY_VOID(co_await control.set_mode(node, kMode));
  co_return admin::NodeModeChange{.node = body.node, .mode = stream::name_of(kMode)};
}

ports::Task<core::Result<admin::UnpinResult>> post_unpin(AdminParts& parts,
                                                         admin::UnpinRequest body) {
  BalanceControl control = balance_control(*parts.node);
  std::string name = bare_stream_name(std::move(body.stream));
  CO_TRY(const bool was_pinned, co_await control.unpin(std::move(name)));
  co_return admin::UnpinResult{.was_pinned = was_pinned};
}

}  // namespace

AdminSection balance_section() {
  using enum stream::NodeMode;
  // clang-format off
  return {"Balance", {
    {http::kRead, "/admin/balance", http::kViewer, http::kNoBody, typed<get_balance>(),
     "Returns each node's load, and the first 100 planned moves and pins."},
    {http::kPost, "/admin/balance", http::kOperator, kMaxBalanceBody, typed<post_automatic>(),
     "Turns automatic balancing on or off."},
    {http::kPost, "/admin/balance/step", http::kOperator, kMaxBalanceBody, typed<post_step>(),
     "Waits up to two seconds for earlier transfers, then starts at most 256. Repeat it until "
     "`started`, `remaining` and `pending` are all 0."},
    {http::kPost, "/admin/balance/drain", http::kOperator, kMaxBalanceBody,
     typed<post_mode<draining>>(),
     "Starts draining a node. Poll `/admin/nodes` for the progress. Returns 409 for the last "
     "active node."},
    {http::kPost, "/admin/balance/undrain", http::kOperator, kMaxBalanceBody,
     typed<post_mode<active>>(),
     "Makes a node active again."},
    {http::kPost, "/admin/balance/remove", http::kOperator, kMaxBalanceBody,
     typed<post_mode<removed>>(),
     "Removes a node. Returns 409 if the node is live, is not recovered or owns streams."},
    {http::kPost, "/admin/balance/unpin", http::kOperator, kMaxBalanceBody, typed<post_unpin>(),
     "Lets balancing move a pinned stream again."},
  }};
  // clang-format on
}

}  // namespace drivers
