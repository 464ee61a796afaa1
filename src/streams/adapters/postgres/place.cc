#include "streams/adapters/postgres/place.h"

#include <fmt/format.h>
#include <libpq-fe.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string_view>

#include "base/core/encoding/percent.h"

namespace adapters {
namespace {

using core::Errc;
using core::fail;

constexpr std::size_t kLongestSchema = 48;  // With a suffix it still is a name for PostgreSQL.

// A database that is gone is noticed within seconds, whatever the system's defaults are.
const std::vector<std::pair<std::string, std::string>>& defaults() {
  static const std::vector<std::pair<std::string, std::string>> all{
      {"connect_timeout", "3"},
      {"keepalives", "1"},
      {"keepalives_idle", "5"},
      {"keepalives_interval", "2"},
      {"keepalives_count", "3"},
      {"tcp_user_timeout", "10000"},
      {"fallback_application_name", "clouduler"}};
  return all;
}

// An allow-list, because new libpq versions add options that hold secrets.
constexpr std::array kPublicOptions{
    // The server and database.
    "host", "hostaddr", "port", "dbname", "service", "options", "replication",
    "target_session_attrs", "load_balance_hosts",
    // The connection.
    "connect_timeout", "client_encoding", "application_name", "fallback_application_name",
    "keepalives", "keepalives_idle", "keepalives_interval", "keepalives_count", "tcp_user_timeout",
    "min_protocol_version", "max_protocol_version",
    // Encryption, and authentication of the server.
    "sslmode", "requiressl", "sslnegotiation", "sslcompression", "sslrootcert", "sslcrl",
    "sslcrldir", "sslsni", "ssl_min_protocol_version", "ssl_max_protocol_version",
    "channel_binding", "requirepeer", "require_auth", "gssencmode", "krbsrvname", "gsslib",
    "gssdelegation"};

/// The command log stores these URLs and compares them as text, so `~` must stay encoded.
std::string escaped(std::string_view text) {
  std::string result;
  for (const char c : core::percent_encode(text, ",")) result += c == '~' ? "%7E" : std::string{c};
  return result;
}

/// Host, port and database as options too: several hosts, or the folder of a socket, are told
/// alike.
std::string bare_url_of(const PQconninfoOption* options, const std::string& schema) {
  std::string url = "postgres://?schema=" + schema;
  for (const PQconninfoOption* option = options; option->keyword != nullptr; ++option) {
    if (option->val == nullptr || !is_public_option(option->keyword)) continue;
    url += fmt::format("&{}={}", option->keyword, escaped(option->val));
  }
  return url;
}

bool is_plain_name(const std::string& name) {
  const auto plain = [](char c) { return (c >= 'a' && c <= 'z') || c == '_'; };
  const auto more = [&](char c) { return plain(c) || (c >= '0' && c <= '9'); };
  return !name.empty() && name.size() <= kLongestSchema && plain(name.front()) &&
         std::all_of(name.begin(), name.end(), more) && !name.starts_with("pg_");
}

/// Removes an option that libpq does not know from the URL. `key` ends with `=`. Returns the
/// option's value, or `value` if the URL does not have it.
std::string take_option(std::string& url, std::string_view key, std::string value) {
  const std::size_t question = url.find('?');
  if (question == std::string::npos) return value;
  std::string rest;
  std::size_t at = question + 1;
  while (at <= url.size()) {
    const std::size_t end = std::min(url.find('&', at), url.size());
    const std::string option = url.substr(at, end - at);
    if (option.starts_with(key)) {
      value = option.substr(key.size());
    } else if (!option.empty()) {
      rest += (rest.empty() ? "?" : "&") + option;
    }
    at = end + 1;
  }
  url = url.substr(0, question) + rest;
  return value;
}

const char* value_of(const PQconninfoOption* options, std::string_view keyword) {
  for (const PQconninfoOption* option = options; option->keyword != nullptr; ++option) {
    if (option->keyword == keyword) return option->val;
  }
  return nullptr;
}

std::string or_else(const char* value, const char* otherwise) {
  return value == nullptr || *value == '\0' ? otherwise : value;
}

/// libpq reads `USER:A/B@HOST/DB` as the port `A` and the database `B@HOST/DB`. Logs show both.
bool has_slash_in_password(const PQconninfoOption* options) {
  const std::string ports = or_else(value_of(options, "port"), "");
  const std::string database = or_else(value_of(options, "dbname"), "");
  return ports.find_first_not_of("0123456789,") != std::string::npos &&
         database.find('@') != std::string::npos;
}

}  // namespace

bool is_public_option(std::string_view keyword) {
  return std::find(kPublicOptions.begin(), kPublicOptions.end(), keyword) != kPublicOptions.end();
}

core::Result<PostgresPlace> parse_postgres_url(const std::string& url) {
  std::string plain = url;
  PostgresPlace place;
  place.schema = take_option(plain, "schema=", "clouduler");
  if (!is_plain_name(place.schema)) {
    return fail(Errc::invalid,
                "schema= must be 1 to 48 lower-case letters, digits or underscores, and must not "
                "begin with a digit or pg_");
  }
  const std::string durable = take_option(plain, "assume_durable=", "off");
  if (durable != "on" && durable != "off") {
    // The value is not quoted: in a malformed URL it may be part of the password.
    return fail(Errc::invalid, "assume_durable= must be on or off");
  }
  place.is_assumed_durable = durable == "on";
  char* complaint = nullptr;
  const std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)> options(
      PQconninfoParse(plain.c_str(), &complaint), PQconninfoFree);
  const std::unique_ptr<char, decltype(&PQfreemem)> owned(complaint, PQfreemem);
  // What libpq says may quote the URL, password and all.
  if (!options || has_slash_in_password(options.get())) {
    return fail(Errc::invalid,
                "must be postgres://USER:PASSWORD@HOST:PORT/DATABASE?OPTIONS, where OPTIONS are "
                "libpq options, schema=NAME or assume_durable=on; write special characters as %XX");
  }
  for (const PQconninfoOption* option = options.get(); option->keyword != nullptr; ++option) {
    if (option->val != nullptr) place.settings.emplace_back(option->keyword, option->val);
  }
  place.bare_url = bare_url_of(options.get(), place.schema);
  if (place.is_assumed_durable) place.bare_url += "&assume_durable=on";
  const std::string database = or_else(value_of(options.get(), "dbname"), "");
  const std::string host = or_else(value_of(options.get(), "host"), "");
  if (database.empty())
    return fail(Errc::invalid, "must name a database: postgres://HOST/DATABASE");
  for (const auto& [keyword, value] : defaults()) {
    if (value_of(options.get(), keyword) == nullptr) place.settings.emplace_back(keyword, value);
  }
  // Of several hosts the one that takes writes is meant.
  if (host.find(',') != std::string::npos &&
      value_of(options.get(), "target_session_attrs") == nullptr) {
    place.settings.emplace_back("target_session_attrs", "read-write");
  }
  place.name = or_else(host.c_str(), "localhost") + ":" +
               or_else(value_of(options.get(), "port"), "5432") + "/" + database;
  return place;
}

void PostgresPlace::take_credentials_of(const PostgresPlace& other) {
  for (const auto& setting : other.settings) {
    if (is_public_option(setting.first)) continue;
    std::erase_if(settings, [&](const auto& own) { return own.first == setting.first; });
    settings.push_back(setting);
  }
}

}  // namespace adapters
