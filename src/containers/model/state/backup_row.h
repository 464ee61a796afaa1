#pragma once

#include <cstdint>
#include <string>

#include "base/core/ids.h"
#include "base/core/time.h"

namespace container {

/// What an operator can open with the secret half, which nobody else has (rule Q49).
struct RecoveryKey {
  std::string public_key;     // 64 hexadecimal digits; empty: there is none.
  std::string sealing_key;    // The cluster's, sealed to it: what opens all secrets.
  std::string authority_key;  // That of the cluster's authority, sealed to it.
  core::WallMs made_ms = 0;
  bool operator==(const RecoveryKey&) const = default;
};

enum class Credential : std::uint8_t { none, ssh_key, password };

/// Where the cluster's content is backed up to: a branch of a git repository.
struct BackupPlace {
  std::string url;  // Empty: nowhere. check_backup_url().
  std::string branch;
  Credential kind = Credential::none;
  std::string credential;  // Sealed, at kCredentialPlace.
  std::string host_key;    // Of an SSH host: the fingerprint that it has to show, SHA256:...
  std::string after;       // The cluster whose backup this one goes on with; empty: its own alone.
  bool operator==(const BackupPlace&) const = default;
};

struct BackupRow {
  BackupPlace place;
  core::Index version{};  // The entry that set the place, or had the leader look at it again.
  core::Index changed{};  // The last entry that changed what a backup holds.
  core::WallMs changed_ms = 0;
  // What the leader reported last:
  core::Index tried{};  // The version that it was about.
  core::Index saved{};  // The remote has what `changed` was then.
  std::string commit;
  core::WallMs saved_ms = 0;
  std::string problem;  // Why it failed; empty: it did not.
  core::WallMs tried_ms = 0;
  /// What the node had that took the cluster over in the last emergency: its `changed`, and the
  /// generation that this was of. 0: there was none.
  core::Index survived{};
  std::uint64_t survived_generation = 0;
  bool operator==(const BackupRow&) const = default;
};

/// Of the credential, for SecretBox. No stack's secret has it.
constexpr const char* kCredentialPlace = "//backup";

}  // namespace container
