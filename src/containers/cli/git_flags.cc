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
      {"branch", "NAME", "main", "Of the repository"},
      {"ssh-key-file", "FILE", "", "A private key without a passphrase, for SSH"},
      {.name = "host-key",
       .value = "SHA256:...",
       .fallback = "",
       .help = "What the SSH host must show: ssh-keyscan HOST | ssh-keygen -lf -",
       .repeats = true},
      {"password-file", "FILE", "", "A password or token, for HTTPS; its user is in the URL"}};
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
