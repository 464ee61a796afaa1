#include "containers/cli/git_flags.h"

#include "base/cli/terminal.h"

namespace app {
namespace {

/// Empty: the flag was not given.
core::Result<std::string> text_of_file(const Flags& flags, const std::string& name) {
  if (!flags.is_set(name)) return std::string();
  auto text = read_text(flags.text(name));
  if (text && text->empty()) return flags.refuse(name, "the file is empty");
  return text;
}

}  // namespace

std::vector<FlagSpec> git_flags(std::vector<FlagSpec> own) {
  std::vector<FlagSpec> flags{
      {"branch", "NAME", "main", "Git branch that holds the backup"},
      {"ssh-key-file", "FILE", "", "File with the SSH private key, which must have no passphrase"},
      {.name = "host-key",
       .value = "SHA256:...",
       .fallback = "",
       .help = "Expected SSH host key fingerprint, from `ssh-keyscan HOST | ssh-keygen -lf -`",
       .repeats = true},
      {"password-file", "FILE", "",
       "File with the HTTPS password or token; put the user name in the URL"}};
  flags.insert(flags.end(), own.begin(), own.end());
  return flags;
}

core::Result<GitAccess> git_access(const Flags& flags) {
  GitAccess access;
  TRY(access.ssh_key, text_of_file(flags, "ssh-key-file"));
  TRY(access.password, text_of_file(flags, "password-file"));
  while (access.password.ends_with('\n')) access.password.pop_back();
  access.host_key = flags.text("host-key");
  return access;
}

}  // namespace app
