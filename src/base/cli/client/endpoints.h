#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/adapters/http/client.h"
#include "base/adapters/tls/trust.h"
#include "base/cli/flags.h"

namespace app {

struct SshAddress;

/// Where a command finds the nodes that it talks to, any of which will do, whom it believes there,
/// and who it is.
struct Endpoints {
  HttpUrls urls;
  std::shared_ptr<adapters::TlsTrust> trust = std::make_shared<adapters::TlsTrust>();
  std::string token{};  // Empty: it says nothing of itself.
  /// Whether a request goes on to the next node when one says that it did nothing of it.
  bool passes_over_503 = true;
  AppliedContext context{};
};

/// The API of the daemon on this machine.
HttpUrl api_url_of(const SshAddress& machine);

/// Like parse_http_urls(), but also accepts ssh:// URLs.
core::Result<HttpUrls> parse_api_urls(std::string_view text);

/// Moves the ssh:// URLs that have failed recently to the end.
void try_failed_urls_last(HttpUrls& urls);

/// Makes a client with these options connect through ssh, if the URL asks for that.
void route_through_ssh(const HttpUrl& url, adapters::HttpClientOptions& options);

/// Prints the error of an ssh:// URL once, before the next URL is tried. The cause may be a changed
/// host key, which must not go unnoticed.
void warn_of_skipped(const HttpUrl& url, const core::Error& error);

/// invalid: the command would use a context's token or CA for this URL or Kafka address, which is
/// not one of the context's.
core::Result<void> check_context_has(const AppliedContext& context, const std::string& address);

/// invalid: a context applies and lacks the address flag `name`. The flag's default would send the
/// command to this machine instead of the context's cluster.
core::Result<void> require_address(const Flags& flags, const std::string& name);

/// With those that every command has which talks to nodes, beside the one that names them.
std::vector<FlagSpec> with_connection(std::vector<FlagSpec> flags);

/// Reads the flags of with_connection(), and leaves `urls` empty. Errors quote no file content.
core::Result<Endpoints> connection_of(const Flags& flags);

/// invalid: what the flag `name` names is no node, or one of with_connection() makes no sense.
core::Result<Endpoints> endpoints_of(const Flags& flags, const std::string& name);

/// What a file says that `--token-file` names, or stdin if it is `-`. invalid: there is no token in
/// it; nothing of its content is repeated.
core::Result<std::string> read_token(const std::string& path);

/// invalid: stdin, which holds what the command is to send, is to hold the token too.
core::Result<void> keep_stdin(const Flags& flags);

}  // namespace app
