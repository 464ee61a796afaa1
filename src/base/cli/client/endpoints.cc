#include "base/cli/client/endpoints.h"

#include <algorithm>
#include <utility>

#include "base/cli/terminal.h"

namespace app {

std::vector<FlagSpec> with_connection(std::vector<FlagSpec> flags) {
  flags.push_back(
      {"tls-ca", "FILE", "",
       "PEM file of CA certificates for verifying the server (default: the system's CAs)"});
  flags.push_back(
      {"token-file", "FILE", "", "File that contains the access token, or - for stdin"});
  return flags;
}

core::Result<Endpoints> connection_of(const Flags& flags) {
  Endpoints connection{{}, std::make_shared<adapters::TlsTrust>(flags.text("tls-ca"))};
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
  TRY(HttpUrls urls, flags.http_urls(name));
  TRY(Endpoints endpoints, connection_of(flags));
  endpoints.urls = std::move(urls);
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
