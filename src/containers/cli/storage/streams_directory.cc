#include "containers/cli/storage/streams_directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <vector>

#include "base/adapters/files/file_start.h"
#include "base/adapters/files/whole_file.h"
#include "base/adapters/tls/certificate_names.h"
#include "base/adapters/tls/keys.h"
#include "base/cli/shell_quote.h"
#include "base/cli/tell.h"
#include "base/core/encoding/ascii.h"
#include "containers/adapters/identity/certificate.h"
#include "containers/cli/storage/streams_file.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/syntax/env_file.h"

namespace app {
namespace {

constexpr unsigned kSecretFileMode = 0600;

/// Empty if the file does not exist.
core::Result<std::string> read_project_file(const std::string& directory, const std::string& name) {
  constexpr std::size_t kMaxBytes = container::compose::kMostText;
  const std::string path = directory + "/" + name;
  TRY(const auto text, adapters::read_file_start(path, kMaxBytes + 1));
  if (!text || text->size() <= kMaxBytes) return text.value_or("");
  return core::fail(core::Errc::invalid, fmt::format("{} has more than {} bytes", path, kMaxBytes));
}

/// Returns the content of the file, which is `initial` if the file was missing or empty.
core::Result<std::string> keep_or_create(const std::string& directory, const std::string& name,
                                         const std::string& initial, unsigned mode) {
  TRY(std::string text, read_project_file(directory, name));
  if (!text.empty()) return text;
  TRY_VOID(adapters::replace_file(directory, name, initial, mode));
  return initial;
}

std::string password_fingerprint(const std::string& text) {
  const std::string_view password = core::trimmed(text, " \t\r\n");
  return password.empty() ? "" : adapters::fingerprint_of(password);
}

/// The key is empty if the user has brought the certificate.
core::Result<adapters::Authority> keep_or_create_ca(const std::string& directory,
                                                    core::WallMs now) {
  adapters::Authority ca;
  TRY(ca.certificate, read_project_file(directory, "ca.pem"));
  TRY(ca.key, read_project_file(directory, "ca-key.pem"));
  if (!ca.certificate.empty()) return ca;
  tell("creating the CA {}/ca.pem\n", directory);
  ca = adapters::make_server_authority(now);
  TRY_VOID(adapters::remove_file(directory + "/cert.pem"));
  TRY_VOID(adapters::replace_file(directory, "ca-key.pem", ca.key, kSecretFileMode));
  TRY_VOID(adapters::replace_file(directory, "ca.pem", ca.certificate));
  return ca;
}

core::Result<void> update_stream_certificate(const std::string& directory,
                                             std::vector<std::string> hosts, core::WallMs now) {
  hosts.emplace_back("127.0.0.1");  // For the health check.
  TRY(const adapters::Authority ca, keep_or_create_ca(directory, now));
  TRY(const std::string present, read_project_file(directory, "cert.pem"));
  const auto unnamed = std::ranges::find_if_not(hosts, [&](const std::string& host) {
    return adapters::certificate_has_name(present, host);
  });
  if (unnamed == hosts.end()) return {};
  if (ca.key.empty()) {
    return core::fail(core::Errc::conflict,
                      fmt::format("{0}/cert.pem does not name {1}, and there is no {0}/ca-key.pem "
                                  "to issue another; replace the certificate, or delete ca.pem to "
                                  "create a new CA, which all clients must then trust",
                                  directory, *unnamed));
  }
  TRY(const std::string key,
      keep_or_create(directory, "key.pem", adapters::make_server_key(), kSecretFileMode));
  const auto issued = adapters::issue_server_certificate(ca, key, hosts, now);
  if (issued) return adapters::replace_file(directory, "cert.pem", *issued);
  return core::fail(issued.error(),
                    fmt::format("cannot issue {}/cert.pem from ca.pem, ca-key.pem and key.pem: {}",
                                directory, issued.error().context));
}

core::Result<void> write_client_file(const std::string& directory,
                                     const container::stream_stack::Plan& plan) {
  std::error_code ignored;
  const std::string ca = std::filesystem::absolute(directory + "/ca.pem", ignored).string();
  return adapters::replace_file(
      directory, "client.env",
      fmt::format("{}export CLOUDULER_KAFKA_TLS=true\nexport CLOUDULER_TLS_CA={}\n",
                  stream_endpoint_lines(plan), shell_quoted(ca)));
}

}  // namespace

core::Result<container::stream_stack::Project> read_streams_directory(
    const std::string& directory) {
  container::stream_stack::Project project;
  TRY(const std::string compose, read_project_file(directory, "compose.yaml"));
  if (!compose.empty()) project.compose = compose;
  TRY(const std::string variables, read_project_file(directory, ".env"));
  container::compose::Interpolation outer;
  outer.find = [](const std::string&) -> const std::string* { return nullptr; };
  if (const auto read = read_env_file(variables, outer, project.variables); !read) {
    return core::fail(read.error(), fmt::format("{}/.env: {}", directory, read.error().context));
  }
  TRY(const std::string password, read_project_file(directory, "postgres-password"));
  project.password_fingerprint = password_fingerprint(password);
  TRY(const std::string token, read_project_file(directory, "admin.token"));
  project.has_admin_token = !token.empty();
  TRY(project.backup_credentials, read_project_file(directory, "backup-credentials"));
  return project;
}

core::Result<void> write_streams_directory(const std::string& directory,
                                           const container::stream_stack::Plan& plan,
                                           const std::string& s3_secret_key, core::WallMs now) {
  namespace stack = container::stream_stack;
  TRY(const std::string password, keep_or_create(directory, "postgres-password",
                                                 adapters::make_secret() + "\n", kSecretFileMode));
  TRY_VOID(keep_or_create(directory, "admin.token", "bootstrap." + adapters::make_secret() + "\n",
                          kSecretFileMode));
  TRY_VOID(update_stream_certificate(directory, plan.hosts, now));
  TRY_VOID(
      adapters::replace_file(directory, "s3-secret-key", s3_secret_key + "\n", kSecretFileMode));
  TRY_VOID(keep_or_create(directory, "backup-credentials", "# See --backup-credentials.\n",
                          kSecretFileMode));
  if (!plan.backup_credentials.empty()) {
    TRY_VOID(adapters::replace_file(directory, "backup-credentials", plan.backup_credentials,
                                    kSecretFileMode));
  }
  if (!plan.ceph_config.empty()) {
    TRY_VOID(adapters::replace_file(directory, "ceph.conf", plan.ceph_config, kSecretFileMode));
  }
  TRY_VOID(keep_or_create(directory, "ceph.conf", "# See --wal.\n", kSecretFileMode));
  TRY(const std::string variables, read_project_file(directory, ".env"));
  TRY_VOID(adapters::replace_file(
      directory, ".env", stack::with_variables(variables, plan.variables), kSecretFileMode));
  const std::string compose = fmt::format(
      "{}\n# Keep this line: it stops `storage deploy-streams` in another directory from replacing "
      "the secrets.\n{}",
      streams_stack_file(), stack::project_marker(password_fingerprint(password)));
  TRY_VOID(keep_or_create(directory,
                          plan.is_compose_old || plan.lacks_ceph || plan.lacks_domain
                              ? "compose.yaml.new"
                              : "compose.yaml",
                          compose, 0644));
  return write_client_file(directory, plan);
}

std::string stream_endpoint_lines(const container::stream_stack::Plan& plan) {
  const auto list = [&plan](std::string_view scheme, int port) {
    std::string text;
    for (const std::string& host : plan.hosts) {
      text += fmt::format("{}{}{}:{}", text.empty() ? "" : ",", scheme, host, port);
    }
    return text;
  };
  return fmt::format(
      "export CLOUDULER_ENDPOINT={}\nexport CLOUDULER_ADMIN_ENDPOINT={}\n"
      "export CLOUDULER_KAFKA_ENDPOINT={}\n",
      list("https://", 4437), list("https://", 9090), list("", 9092));
}

}  // namespace app
