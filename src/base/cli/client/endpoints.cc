#include "base/cli/client/endpoints.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "base/cli/client/ssh.h"
#include "base/cli/tell.h"
#include "base/cli/terminal.h"
#include "base/core/encoding/ascii.h"
#include "base/core/url.h"

namespace app {

HttpUrl api_url_of(const SshAddress& machine) {
  return {.host = "localhost", .path = "", .ssh = machine.url()};
}

core::Result<HttpUrls> parse_api_urls(std::string_view text) {
  if (text.empty()) return parse_http_urls(text);
  HttpUrls urls;
  for (const auto part : std::views::split(text, ',')) {
    const std::string_view one(part);
    const bool is_ssh = core::equal_without_case(core::split_url(one).scheme, "ssh");
    if (!one.contains("://") && one.contains('@')) {
      return core::fail(core::Errc::invalid, "must be a URL, such as ssh://USER@HOST");
    }
    TRY(HttpUrl url, is_ssh ? parse_ssh_address(one).transform(api_url_of) : parse_http_url(one));
    urls.push_back(std::move(url));
  }
  return urls;
}

void try_failed_urls_last(HttpUrls& urls) {
  std::ranges::stable_partition(urls, [](const HttpUrl& url) {
    return url.ssh.empty() || !has_failed_recently(parse_ssh_address(url.ssh).value());
  });
}

void route_through_ssh(const HttpUrl& url, adapters::HttpClientOptions& options) {
  if (url.ssh.empty()) return;
  options.server_name = url.ssh;
  options.dial = [machine = parse_ssh_address(url.ssh).value()]() -> core::Result<int> {
    TRY(adapters::File socket, dial_ssh_api(machine));
    return socket.release();
  };
}

void warn_of_skipped(const HttpUrl& url, const core::Error& error) {
  static std::set<std::string> reported;
  if (url.ssh.empty() || !reported.insert(url.ssh).second) return;
  tell("warning: trying the next address: {}\n", error.context);
}

core::Result<void> check_context_has(const AppliedContext& context, const std::string& address) {
  const auto covers = [&address](const std::string& own) {
    return address == own || address.starts_with(own + "/");
  };
  if (!context.only_addresses || std::ranges::any_of(*context.only_addresses, covers)) return {};
  return core::fail(
      core::Errc::invalid,
      fmt::format("refusing to use the token or CA of context {} for {}, which is not one of its "
                  "addresses",
                  context.name, address.substr(0, address.find('?'))),
      "if that is a node of the cluster, add its address with `clouduler context update`");
}

core::Result<void> require_address(const Flags& flags, const std::string& name) {
  if (flags.context.name.empty() || flags.is_set(name)) return {};
  return core::fail(
      core::Errc::invalid, fmt::format("context {} has no --{}", flags.context.name, name),
      "pass that flag, add it with `clouduler context update`, or pass --context none");
}

std::vector<FlagSpec> with_connection(std::vector<FlagSpec> flags) {
  flags.push_back(
      {"tls-ca", "FILE", "",
       "PEM file of CA certificates for verifying the server (default: the system's CAs)"});
  flags.push_back(
      {"token-file", "FILE", "", "File that contains the access token, or - for stdin"});
  flags.push_back({"context", "NAME", "",
                   "Saved context that supplies the addresses, CA and token, or none (default: as "
                   "selected by `context use`)"});
  return flags;
}

core::Result<Endpoints> connection_of(const Flags& flags) {
  Endpoints connection{{}, std::make_shared<adapters::TlsTrust>(flags.text("tls-ca"))};
  connection.context = flags.context;
  if (flags.is_set("tls-ca")) {
    const auto read = connection.trust->context();
    if (!read) return flags.refuse("tls-ca", read.error().context);
  }
  if (flags.is_set("token-file")) {
    auto token = read_token(flags.text("token-file"));
    if (!token) return flags.refuse("token-file", token.error().context);
    connection.token = std::move(*token);
  }
  return connection;
}

core::Result<Endpoints> endpoints_of(const Flags& flags, const std::string& name) {
  TRY_VOID(require_address(flags, name));
  auto urls = name == "api" ? parse_api_urls(flags.text(name)) : parse_http_urls(flags.text(name));
  if (!urls) return flags.refuse(name, urls.error().context);
  TRY(Endpoints endpoints, connection_of(flags));
  endpoints.urls = std::move(*urls);
  return endpoints;
}

core::Result<std::string> read_token(const std::string& path) {
  auto read = read_text(path);
  if (!read) return core::fail(core::Errc::invalid, "cannot read the file");
  std::string token = std::move(*read);
  while (token.ends_with('\n') || token.ends_with('\r')) token.pop_back();
  const bool is_one_word =
      std::all_of(token.begin(), token.end(), [](char c) { return c > ' ' && c < 0x7f; });
  if (token.empty() || !is_one_word) {
    return core::fail(core::Errc::invalid,
                      "the file must contain one access token and nothing else");
  }
  return token;
}

core::Result<void> keep_stdin(const Flags& flags) {
  if (flags.text("token-file") != "-") return {};
  return flags.refuse(
      "token-file",
      "this command reads its data from stdin, so the access token must come from a file");
}

}  // namespace app
