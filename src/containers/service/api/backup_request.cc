#include "containers/service/api/backup_request.h"

#include <utility>

#include "base/core/identity.h"
#include "containers/model/backup/backup_url.h"
#include "containers/service/api/asked.h"

namespace drivers {
namespace {

using container::BackupPlace;
using container::Credential;
using container::RemoteKind;
using core::Errc;
using core::fail;

/// What a remote of that kind needs and cannot use.
core::Result<void> check_access(const BackupPlace& place, RemoteKind kind) {
  if (kind == RemoteKind::ssh && place.kind != Credential::ssh_key) {
    return fail(
        Errc::invalid,
        "an SSH URL requires 'ssh_key' (--ssh-key-file), a private key without a passphrase");
  }
  if (kind == RemoteKind::ssh && !place.host_key.starts_with("SHA256:")) {
    return fail(Errc::invalid,
                "an SSH URL requires 'host_key' (--host-key) to verify the server; get the "
                "SHA256:... fingerprint with `ssh-keyscan HOST | ssh-keygen -lf -`");
  }
  if (kind != RemoteKind::ssh && (place.kind == Credential::ssh_key || !place.host_key.empty())) {
    return fail(Errc::invalid, "'ssh_key' and 'host_key' are valid only with an SSH URL");
  }
  if (kind != RemoteKind::https && place.kind == Credential::password) {
    return fail(Errc::invalid, "'password' is valid only with an HTTPS URL");
  }
  return {};
}

core::Result<void> take_credential(const ApiJson& asked, const BackupPlace& present,
                                   const container::SecretBox& secrets, BackupPlace& place) {
  TRY(const auto key, text_in(asked, "ssh_key"));
  TRY(const auto password, text_in(asked, "password"));
  if (key && password) return fail(Errc::invalid, "specify 'ssh_key' or 'password', not both");
  if (key || password) {
    place.kind = key ? Credential::ssh_key : Credential::password;
    place.credential = secrets.seal(container::kCredentialPlace, key ? *key : *password);
  } else if (place.url == present.url) {
    place.kind = present.kind;
    place.credential = present.credential;
  }
  return {};
}

}  // namespace

core::Result<BackupPlace> read_backup_request(const ApiJson& asked, const BackupPlace& present,
                                              const container::SecretBox& secrets) {
  TRY_VOID(check_names(asked, {"url", "branch", "ssh_key", "password", "host_key", "after"}));
  TRY(const auto url, text_in(asked, "url"));
  TRY(const auto branch, text_in(asked, "branch"));
  TRY(const auto host_key, text_in(asked, "host_key"));
  TRY(const auto after, text_in(asked, "after"));
  if (!url) return fail(Errc::invalid, "the backup configuration requires a 'url'");
  TRY(const RemoteKind kind, container::check_backup_url(*url));
  BackupPlace place;
  place.url = *url;
  place.branch = branch.value_or("main");
  TRY_VOID(container::check_branch_name(place.branch));
  const bool is_same = place.url == present.url;
  place.host_key = host_key.value_or(is_same ? present.host_key : "");
  place.after = after.value_or(is_same ? present.after : "");
  if (!place.after.empty() && !core::parse_cluster_identity(place.after)) {
    return fail(Errc::invalid, "'after' must be a cluster ID of 32 hexadecimal digits");
  }
  TRY_VOID(take_credential(asked, present, secrets, place));
  TRY_VOID(check_access(place, kind));
  return place;
}

}  // namespace drivers
