#include "containers/adapters/users/socket_access.h"

#include <endian.h>
#include <grp.h>
#include <linux/limits.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <optional>
#include <vector>

namespace adapters {
namespace {

constexpr std::size_t kMaxPasswdEntryBytes = 64 * 1024;

struct LocalUser {
  uid_t id;
  std::vector<gid_t> groups;
};

struct AclEntry {
  unsigned tag;
  unsigned rights;
  unsigned id = 0;
};

/// The primary and supplementary groups; none if the user is not in the database.
std::vector<gid_t> groups_of_user(uid_t user) {
  passwd entry{};
  passwd* found = nullptr;
  std::string text(kMaxPasswdEntryBytes, '\0');
  if (::getpwuid_r(user, &entry, text.data(), text.size(), &found) != 0 || found == nullptr) {
    return {};
  }
  int count = NGROUPS_MAX;
  std::vector<gid_t> groups(NGROUPS_MAX);
  if (::getgrouplist(entry.pw_name, entry.pw_gid, groups.data(), &count) < 0) return {};
  groups.resize(static_cast<std::size_t>(count));
  return groups;
}

/// The file's ACL, or the equivalent of its mode. Empty if the ACL cannot be read.
std::vector<AclEntry> read_acl(const std::string& path, mode_t mode) {
  std::string bytes(XATTR_SIZE_MAX, '\0');
  const ssize_t size =
      ::getxattr(path.c_str(), "system.posix_acl_access", bytes.data(), bytes.size());
  if (size < 0) {
    if (errno != ENODATA && errno != ENOTSUP) return {};
    return {{ACL_GROUP_OBJ, mode >> 3}, {ACL_OTHER, mode}};
  }
  std::vector<AclEntry> acl;
  posix_acl_xattr_entry entry{};
  for (std::size_t at = sizeof(posix_acl_xattr_header);
       at + sizeof entry <= static_cast<std::size_t>(size); at += sizeof entry) {
    std::memcpy(&entry, bytes.data() + at, sizeof entry);
    acl.push_back({le16toh(entry.e_tag), le16toh(entry.e_perm), le32toh(entry.e_id)});
  }
  return acl;
}

/// The access check of acl(5). The kernel stores users before groups, and the entry for others
/// last. The mode's group bits are the ACL's mask.
unsigned rights_to_file(const LocalUser& user, const std::string& path) {
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0) return 0;
  if (file.st_uid == user.id) return file.st_mode >> 6;
  const unsigned mask = file.st_mode >> 3;
  const auto is_member = [&user](gid_t group) {
    return std::ranges::count(user.groups, group) > 0;
  };
  std::optional<unsigned> of_groups;
  for (const AclEntry& entry : read_acl(path, file.st_mode)) {
    if (entry.tag == ACL_USER && entry.id == user.id) return entry.rights & mask;
    if (entry.tag == ACL_OTHER) return of_groups.value_or(entry.rights);
    if ((entry.tag == ACL_GROUP_OBJ && is_member(file.st_gid)) ||
        (entry.tag == ACL_GROUP && is_member(entry.id))) {
      of_groups = of_groups.value_or(0) | (entry.rights & mask);
    }
  }
  return 0;
}

}  // namespace

bool may_use_socket(uid_t user, const std::string& path) {
  std::error_code error;
  std::filesystem::path file = std::filesystem::canonical(path, error);
  if (error || !std::filesystem::is_socket(file, error)) return false;
  const LocalUser local{user, groups_of_user(user)};
  if ((rights_to_file(local, file) & ACL_WRITE) == 0) return false;
  while (file.has_relative_path()) {
    file = file.parent_path();
    if ((rights_to_file(local, file) & ACL_EXECUTE) == 0) return false;
  }
  return true;
}

}  // namespace adapters
