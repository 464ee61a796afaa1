#include "containers/adapters/peers/join.h"

#include <fmt/format.h>

#include <boost/asio/this_coro.hpp>
#include <utility>

#include "base/adapters/tls/keys.h"
#include "base/core/encoding/codec.h"
#include "containers/adapters/peers/connection.h"
#include "containers/adapters/peers/usher.h"

namespace adapters {

using core::Errc;

namespace {

namespace asio = boost::asio;

/// Who wants to join, and with what.
struct Applying {
  JoinToken token;
  std::string key;  // Private.
  std::string name;
  std::string address;
  core::ClusterIdentity cluster;  // Of which it must be, if that is known.
  std::uint64_t generation = 0;   // Of its present identity, if it has one.
};

ports::Task<core::Result<NodeIdentity>> ask_at(ports::Timers& timers, std::string address,
                                               const Applying& applying, std::string request) {
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  const auto connection = std::make_shared<PeerConnection>(
      asio::ip::tcp::socket(executor), make_joiner_context(), timers.wall_now());
  connection->expect_within(kHandshakeLimit);
  CO_TRY_VOID(co_await connection->connect(std::move(address)));
  CO_TRY_VOID(co_await connection->shake_hands(asio::ssl::stream_base::client));
  CO_TRY_VOID(check_authority(connection->stream(), applying.token.authority, timers.wall_now()));
  PeerHello hello;
  hello.wish = PeerWish::join;
  hello.cluster = applying.cluster;
  hello.generation = applying.generation;
  co_return co_await ask_for_identity(connection, hello, std::move(request), applying.key);
}

/// Whether another address may answer better.
bool is_of_this_node(Errc code) {
  return code == Errc::unavailable || code == Errc::unknown || code == Errc::invalid;
}

ports::Task<core::Result<NodeIdentity>> ask_all(ports::Timers& timers, Applying applying) {
  JoinRequest request;
  request.secret = applying.token.secret;
  request.name = applying.name;
  request.address = applying.address;
  CO_TRY(request.public_key, public_key_of(applying.key));

  std::string problems;
  Errc code = Errc::unavailable;
  for (const std::string& where : applying.token.addresses) {
    const core::Result<NodeIdentity> joined =
        co_await ask_at(timers, where, applying, core::encoded(request));
    if (joined || !is_of_this_node(joined.error().code)) co_return joined;
    code = joined.error().code;
    problems +=
        fmt::format("{}{}: {}", problems.empty() ? "" : "; ", where, joined.error().context);
  }
  co_return core::fail(code, problems);
}

}  // namespace

ports::Task<core::Result<NodeIdentity>> join_cluster(ports::Timers& timers, std::string data_dir,
                                                     JoinToken token, std::string name,
                                                     std::string address) {
  const auto present = load_identity(data_dir);
  if (present) {
    co_return core::fail(
        Errc::conflict,
        fmt::format("the data directory {} already belongs to node {} of cluster {}", data_dir,
                    core::raw(present->node), text_of(present->cluster)));
  }
  if (present.error().code != Errc::not_found) co_return present;
  Applying applying{.token = std::move(token),
                    .key = {},
                    .name = std::move(name),
                    .address = std::move(address),
                    .cluster = {}};
  CO_TRY(applying.key, ensure_private_key(data_dir));
  CO_TRY(NodeIdentity joined, co_await ask_all(timers, std::move(applying)));
  CO_TRY_VOID(store_identity(data_dir, joined));
  co_return joined;
}

ports::Task<core::Result<NodeIdentity>> rejoin_cluster(ports::Timers& timers, NodeIdentity present,
                                                       JoinToken token, std::string name,
                                                       std::string address) {
  Applying applying{.token = std::move(token),
                    .key = present.key,
                    .name = std::move(name),
                    .address = std::move(address),
                    .cluster = present.cluster,
                    .generation = present.generation};
  CO_TRY(NodeIdentity joined, co_await ask_all(timers, std::move(applying)));
  if (joined.generation > present.generation) co_return joined;
  co_return core::fail(Errc::conflict, fmt::format("this machine is already node {} of the cluster",
                                                   core::raw(present.node)));
}

}  // namespace adapters
