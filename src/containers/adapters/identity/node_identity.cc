#include "containers/adapters/identity/node_identity.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "base/adapters/tls/keys.h"
#include "base/adapters/tls/openssl.h"
#include "containers/adapters/identity/node_file.h"

namespace adapters {

using core::Errc;

namespace {

constexpr unsigned kSecret = 0600;
constexpr const char* kKeyFile = "node.key";
constexpr const char* kCertificateFile = "node.crt";
constexpr const char* kAuthorityFile = "authority.crt";
constexpr const char* kAuthorityKeyFile = "authority.key";
constexpr const char* kNextAuthorityFile = "next-authority.crt";
constexpr const char* kNextAuthorityKeyFile = "next-authority.key";
constexpr const char* kFormerAuthorityFile = "former-authority.crt";
constexpr const char* kSealingKeyFile = "sealing.key";
constexpr const char* kNodeFile = "node";  // Written last: without it there is no identity.

/// Files that are there only if they have something to say.
template <class Identity>
auto optional_parts(Identity& identity) {
  return std::array{std::pair(kAuthorityKeyFile, &identity.authority_key),
                    std::pair(kNextAuthorityFile, &identity.next.certificate),
                    std::pair(kNextAuthorityKeyFile, &identity.next.key),
                    std::pair(kFormerAuthorityFile, &identity.former_authority)};
}

std::string directory_of(const std::string& data_dir) {
  return data_dir + "/identity";
}

core::Result<std::string> directory_in(const std::string& data_dir) {
  std::string directory = directory_of(data_dir);
  if (const int error = make_directories(directory); error != 0) {
    return disk_failure("cannot create", directory, error);
  }
  return directory;
}

core::Error about(const std::string& path, core::Error error) {
  return {error.code, fmt::format("{}: {}", path, error.context)};
}

core::Result<std::string> read_part(const std::string& directory, const char* name) {
  TRY(std::optional<std::string> bytes, read_file(directory + "/" + name));
  if (bytes) return std::move(*bytes);
  return core::fail(
      Errc::corrupt,
      fmt::format("{}/{} is missing, but the node's other identity files exist", directory, name));
}

/// Whether the parts are of one node, and say the same as the node file.
core::Result<void> check_identity(const std::string& directory, const NodeIdentity& identity) {
  const auto wrong = [&](const char* name, const std::string& rule) {
    return core::fail(Errc::corrupt, fmt::format("{}/{}: {}", directory, name, rule));
  };
  const auto facts = read_certificate(identity.certificate);
  if (!facts) return wrong(kCertificateFile, facts.error().context);
  const auto public_key = public_key_of(identity.key);
  if (!public_key) return wrong(kKeyFile, public_key.error().context);
  const auto authority = read_x509(identity.authority);
  if (!authority) return wrong(kAuthorityFile, authority.error().context);
  if (facts->key != fingerprint_of(*public_key)) {
    return wrong(kKeyFile, "the key does not match node.crt");
  }
  if (facts->subject != CertificateSubject{identity.node, identity.cluster, identity.generation}) {
    return wrong(
        kCertificateFile,
        "the certificate is for a different node or cluster than the file `node` specifies");
  }
  const auto certificate = read_x509(identity.certificate);
  if (X509_verify(certificate->get(), X509_get0_pubkey(authority->get())) != 1) {
    return wrong(kCertificateFile, "the certificate was not signed by authority.crt");
  }
  for (const auto& [name, text] : optional_parts(identity)) {
    const bool is_certificate = std::string_view(name).ends_with(".crt") && !text->empty();
    if (is_certificate && !read_x509(*text)) {
      return wrong(name, "the file does not contain a valid certificate");
    }
  }
  constexpr std::size_t kDigits = 64;
  if (identity.sealing_key.size() % (kDigits + 1) != kDigits) {
    return wrong(
        kSealingKeyFile,
        "the file does not contain a 64-digit key; copy it from another node of the cluster");
  }
  if (identity.authority_key.empty()) return {};
  const auto signer = read_private_key(identity.authority_key);
  if (!signer) return wrong(kAuthorityKeyFile, signer.error().context);
  if (X509_check_private_key(authority->get(), signer->get()) != 1) {
    return wrong(kAuthorityKeyFile, "the key does not match authority.crt");
  }
  return {};
}

core::Result<void> write_identity(const std::string& directory, const NodeIdentity& identity) {
  TRY_VOID(check_identity(directory, identity));
  TRY_VOID(replace_file(directory, kKeyFile, identity.key, kSecret));
  TRY_VOID(replace_file(directory, kSealingKeyFile, identity.sealing_key, kSecret));
  TRY_VOID(replace_file(directory, kAuthorityFile, identity.authority));
  for (const auto& [name, text] : optional_parts(identity)) {
    const std::string path = directory + "/" + name;
    if (!text->empty()) {
      TRY_VOID(replace_file(directory, name, *text, kSecret));
    } else if (::unlink(path.c_str()) != 0 && errno != ENOENT) {
      return disk_failure("cannot remove", path, errno);
    }
  }
  TRY_VOID(replace_file(directory, kCertificateFile, identity.certificate));
  const NodeFile content{identity.node, identity.cluster, identity.generation, identity.members};
  return replace_file(directory, kNodeFile, encode_node_file(content));
}

}  // namespace

std::optional<Authority> NodeIdentity::signer() const {
  if (authority_key.empty()) return std::nullopt;
  return Authority{authority, authority_key};
}

core::Result<std::string> ensure_private_key(const std::string& data_dir) {
  TRY(const std::string directory, directory_in(data_dir));
  const std::string path = directory + "/" + kKeyFile;
  TRY(std::optional<std::string> kept, read_file(path));
  if (kept) {
    const auto readable = public_key_of(*kept);
    if (!readable) return std::unexpected<core::Error>(about(path, readable.error()));
    return std::move(*kept);
  }
  std::string key = make_private_key();
  TRY_VOID(replace_file(directory, kKeyFile, key, kSecret));
  return key;
}

core::Result<NodeIdentity> found_identity(const std::string& data_dir,
                                          core::ClusterIdentity cluster, const std::string& address,
                                          core::WallMs now) {
  const auto present = load_identity(data_dir);
  if (present) {
    return core::fail(Errc::conflict,
                      fmt::format("the data directory {} already belongs to node {} of cluster {}",
                                  data_dir, core::raw(present->node), text_of(present->cluster)));
  }
  if (present.error().code != Errc::not_found) return present;

  NodeIdentity identity;
  identity.node = core::NodeId{1};
  identity.cluster = cluster;
  TRY(identity.key, ensure_private_key(data_dir));
  TRY(const std::string public_key, public_key_of(identity.key));
  const Authority authority = make_authority(cluster, now);
  identity.authority = authority.certificate;
  identity.authority_key = authority.key;
  identity.sealing_key = make_secret();
  identity.members = {{identity.node, address}};
  const CertificateSubject subject{identity.node, cluster, identity.generation};
  TRY(identity.certificate, issue_certificate(authority, subject, public_key, now));
  TRY_VOID(store_identity(data_dir, identity));
  return identity;
}

core::Result<NodeIdentity> load_identity(const std::string& data_dir) {
  const std::string directory = directory_of(data_dir);
  const std::string path = directory + "/" + kNodeFile;
  TRY(const std::optional<std::string> bytes, read_file(path));
  if (!bytes) {
    return core::fail(
        Errc::not_found,
        fmt::format("the data directory {} does not belong to a node yet ({} is missing); run "
                    "`clouduler init` to create a cluster or `clouduler join` to join one",
                    data_dir, path));
  }
  const auto content = decode_node_file(*bytes);
  if (!content) return std::unexpected<core::Error>(about(path, content.error()));

  NodeIdentity identity;
  identity.node = content->node;
  identity.cluster = content->cluster;
  identity.generation = content->generation;
  identity.members = content->members;
  TRY(identity.key, read_part(directory, kKeyFile));
  TRY(identity.certificate, read_part(directory, kCertificateFile));
  TRY(identity.authority, read_part(directory, kAuthorityFile));
  TRY(identity.sealing_key, read_part(directory, kSealingKeyFile));
  for (const auto& [name, text] : optional_parts(identity)) {
    TRY(const std::optional<std::string> found, read_file(directory + "/" + name));
    *text = found.value_or("");
  }
  TRY_VOID(check_identity(directory, identity));
  return identity;
}

core::Result<void> store_identity(const std::string& data_dir, const NodeIdentity& identity) {
  TRY(const std::string directory, directory_in(data_dir));
  return write_identity(directory, identity);
}

core::Result<void> exchange_identity(const std::string& data_dir, const NodeIdentity& identity) {
  TRY(const std::string directory, directory_in(data_dir));
  const std::string making = directory + ".making";
  std::error_code failed;
  std::filesystem::remove_all(making, failed);  // Of a try that did not get to its end.
  if (const int error = make_directories(making); error != 0) {
    return disk_failure("cannot create", making, error);
  }
  TRY_VOID(write_identity(making, identity));
  if (::renameat2(AT_FDCWD, making.c_str(), AT_FDCWD, directory.c_str(), RENAME_EXCHANGE) != 0) {
    return disk_failure("cannot replace", directory, errno);
  }
  sync_directory_or_die(data_dir);
  std::filesystem::remove_all(making, failed);
  return {};
}

}  // namespace adapters
