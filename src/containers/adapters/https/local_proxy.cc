#include "containers/adapters/https/local_proxy.h"

#include <sys/stat.h>

#include <cerrno>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "base/core/encoding/ascii.h"

namespace adapters {
namespace {

constexpr const char* kProxyFile = "routes.yaml";
constexpr std::size_t kMaxChallengeTokenBytes = 128;
constexpr std::size_t kMaxChallengeConnections = 256;  // Anyone can send these requests.

bool is_challenge_token(std::string_view token) {
  return core::is_plain_word(token, "-_") && token.size() <= kMaxChallengeTokenBytes;
}

std::string proxy_file_path() {
  return std::string(container::kProxyDirectory) + "/" + kProxyFile;
}

bool provide_proxy_directory() {
  return ::mkdir(container::kProxyDirectory, 0700) == 0 || errno == EEXIST;
}

core::Result<void> write_proxy_file(const std::string& document) {
  if (!provide_proxy_directory()) return disk_failure("cannot create", container::kProxyDirectory);
  // Each change of the file makes Traefik rebuild its routes.
  const auto present = read_file(proxy_file_path());
  if (present && *present == document) return {};
  return replace_file(container::kProxyDirectory, kProxyFile, document, 0600);
}

}  // namespace

LocalProxy::LocalProxy() {
  (void)provide_proxy_directory();  // configure() reports a failure.
}

core::Result<void> LocalProxy::remove_from_host() {
  return remove_file(proxy_file_path());
}

ports::Task<core::Result<void>> LocalProxy::configure(std::string document,
                                                      std::string thumbprint) {
  const std::scoped_lock lock(mutex_);
  thumbprint_ = std::move(thumbprint);
  return thread_.run([this, document = std::move(document)]() -> core::Result<void> {
    TRY_VOID(write_proxy_file(document));
    return listen();
  });
}

ports::Task<core::Result<void>> LocalProxy::clear() {
  return thread_.run([this] {
    server_.reset();
    return remove_from_host();
  });
}

core::Result<void> LocalProxy::listen() {
  if (server_) return {};
  auto server = std::make_unique<HttpServer>(1);
  TRY_VOID(server->listen("127.0.0.1", container::kChallengePort, *this,
                          {.max_body = 0, .max_connections = kMaxChallengeConnections}));
  server_ = std::move(server);
  return {};
}

/// The response proves control of the domain only to the account that has the key, so it needs no
/// knowledge of the pending orders.
ports::Task<void> LocalProxy::handle(ports::HttpExchange& exchange) {
  std::string_view token = exchange.request().target;
  const bool has_path = token.starts_with(container::kChallengePath);
  if (has_path) token.remove_prefix(std::string_view(container::kChallengePath).size());
  ports::HttpResponse response;
  response.headers.add("Content-Type", "text/plain");
  const std::scoped_lock lock(mutex_);
  if (has_path && is_challenge_token(token) && !thumbprint_.empty()) {
    response.body.emplace_back(std::string(token) + "." + thumbprint_);
  } else {
    response.status = 404;
  }
  exchange.respond(std::move(response));
  co_return;
}

}  // namespace adapters
