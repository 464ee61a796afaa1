#include "containers/adapters/git/git_remote.h"

#include <fmt/format.h>
#if __has_include(<git2/sys/errors.h>)  // libgit2 1.8 has git_error_set_str there.
#include <git2/sys/errors.h>
#endif

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <utility>

#include "base/core/encoding/base64.h"

namespace adapters {

using core::Errc;

namespace {

/// A path as libgit2 cannot take it for anything else.
std::string url_of(const std::string& url) {
  if (!url.starts_with('/')) return url;
  std::string made = "file://";
  for (const char c : url) made += c == '%' ? std::string("%25") : std::string(1, c);
  return made;
}

/// As `ssh-keygen -l` prints it.
std::string host_key_fingerprint(const git_cert_hostkey& key) {
  const std::string_view hash(reinterpret_cast<const char*>(key.hash_sha256),
                              sizeof key.hash_sha256);
  std::string text = "SHA256:";
  core::append_base64(hash, text);
  text.erase(std::find(text.begin(), text.end(), '='), text.end());
  return text;
}

/// Whether one of the words between the commas is `word`.
bool lists(const std::string& list, const std::string& word) {
  return ("," + list + ",").find("," + word + ",") != std::string::npos;
}

bool is_rsa(const std::string& private_key) {
  // OpenSSH's format has the type "ssh-rsa" at a fixed offset, and so one spelling in base64.
  return private_key.find("BEGIN RSA PRIVATE KEY") != std::string::npos ||
         private_key.find("AAAAdzc2gtcn") != std::string::npos;
}

/// Uses https_proxy, http_proxy and no_proxy.
git_proxy_options proxy_from_environment() {
  git_proxy_options options;
  git_proxy_options_init(&options, GIT_PROXY_OPTIONS_VERSION);
  options.type = GIT_PROXY_AUTO;
  return options;
}

git_strarray one(char*& text) {
  return {.strings = &text, .count = 1};
}

}  // namespace

GitRemote::GitRemote(git_repository& repository, const ports::GitBranch& branch)
    : repository_(repository), branch_(branch), reference_("refs/heads/" + branch.name) {}

GitRemote::~GitRemote() = default;

// ---- what the host is told, and asked -----------------------------------------------------------

int GitRemote::refuse(int code, std::string why) {
  refusal_ = std::move(why);
  git_error_set_str(GIT_ERROR_CALLBACK, refusal_.c_str());
  return code;
}

int GitRemote::on_credentials(git_credential** out, const char*, const char* user, unsigned allowed,
                              void* self) {
  return static_cast<GitRemote*>(self)->give_credentials(out, user == nullptr ? "git" : user,
                                                         allowed);
}

int GitRemote::give_credentials(git_credential** out, const std::string& user, unsigned allowed) {
  if ((allowed & GIT_CREDENTIAL_USERNAME) != 0) {
    return git_credential_username_new(out, user.c_str());
  }
  if (std::exchange(has_tried_, true)) {
    if ((allowed & GIT_CREDENTIAL_SSH_KEY) != 0 && is_rsa(branch_.ssh_key)) {
      return refuse(
          GIT_EAUTH,
          fmt::format("the RSA key was not accepted for {}. libssh2 before 1.11 signs with "
                      "SHA-1, which current servers refuse: use a key from `ssh-keygen -t "
                      "ed25519`",
                      user));
    }
    return refuse(GIT_EAUTH, fmt::format("the git server rejected user {} with the configured {}",
                                         user, branch_.ssh_key.empty() ? "password" : "SSH key"));
  }
  if ((allowed & GIT_CREDENTIAL_SSH_KEY) != 0 && !branch_.ssh_key.empty()) {
    return git_credential_ssh_key_memory_new(out, user.c_str(), nullptr, branch_.ssh_key.c_str(),
                                             nullptr);
  }
  if ((allowed & GIT_CREDENTIAL_USERPASS_PLAINTEXT) != 0 && !branch_.password.empty()) {
    return git_credential_userpass_plaintext_new(out, user.c_str(), branch_.password.c_str());
  }
  return refuse(GIT_EAUTH, "the git server requires an SSH key or a password");
}

int GitRemote::on_certificate(git_cert* certificate, int is_valid, const char* host, void* self) {
  auto& remote = *static_cast<GitRemote*>(self);
  const std::string name = host == nullptr ? "the host" : host;
  if (certificate->cert_type == GIT_CERT_HOSTKEY_LIBSSH2) {
    return remote.check_host_key(*reinterpret_cast<git_cert_hostkey*>(certificate), name);
  }
  if (is_valid != 0) return 0;
  return remote.refuse(GIT_ECERTIFICATE,
                       fmt::format("this machine does not trust the TLS certificate of {}", name));
}

int GitRemote::check_host_key(const git_cert_hostkey& key, const std::string& host) {
  const std::string shown =
      (key.type & GIT_CERT_SSH_SHA256) != 0 ? host_key_fingerprint(key) : std::string("unknown");
  if (lists(branch_.host_key, shown)) return 0;
  return refuse(GIT_ECERTIFICATE,
                fmt::format("{} presented the SSH host key {}, but {} is expected; the key has "
                            "changed or the connection is being intercepted",
                            host, shown, branch_.host_key));
}

int GitRemote::on_pushed(const char*, const char* refusal, void* self) {
  if (refusal == nullptr) return 0;
  return static_cast<GitRemote*>(self)->refuse(
      GIT_EUSER, fmt::format("the git server rejected the push: {}", refusal));
}

git_remote_callbacks GitRemote::callbacks() {
  git_remote_callbacks made;
  git_remote_init_callbacks(&made, GIT_REMOTE_CALLBACKS_VERSION);
  made.credentials = on_credentials;
  made.certificate_check = on_certificate;
  made.push_update_reference = on_pushed;
  made.payload = this;
  return made;
}

// ---- what is done there -------------------------------------------------------------------------

std::unexpected<core::Error> GitRemote::failure(int code) {
  const std::string why = refusal_.empty() ? git_complaint() : std::exchange(refusal_, "");
  const Errc kind = code == GIT_ENONFASTFORWARD ? Errc::conflict : Errc::unavailable;
  return core::fail(kind, fmt::format("{}: {}", branch_.url, why));
}

core::Result<void> GitRemote::open() {
  std::error_code error;
  if (branch_.url.starts_with('/') && !std::filesystem::is_directory(branch_.url, error)) {
    return core::fail(Errc::unavailable,
                      fmt::format("{}: no such directory on this machine", branch_.url));
  }
  git_remote* made = nullptr;
  const int code = git_remote_create_anonymous(&made, &repository_, url_of(branch_.url).c_str());
  remote_.reset(made);
  has_tried_ = false;
  if (code < 0) return failure(code);
  return {};
}

core::Result<std::optional<git_oid>> GitRemote::find_head() {
  TRY_VOID(open());
  const git_remote_callbacks answers = callbacks();
  const git_proxy_options proxy = proxy_from_environment();
  int code = git_remote_connect(remote_.get(), GIT_DIRECTION_FETCH, &answers, &proxy, nullptr);
  const git_remote_head** heads = nullptr;
  std::size_t count = 0;
  if (code == 0) code = git_remote_ls(&heads, &count, remote_.get());
  if (code < 0) return failure(code);
  for (std::size_t i = 0; i < count; ++i) {
    if (heads[i]->name == reference_) return heads[i]->oid;
  }
  return std::nullopt;
}

core::Result<void> GitRemote::fetch() {
  git_fetch_options options;
  git_fetch_options_init(&options, GIT_FETCH_OPTIONS_VERSION);
  options.callbacks = callbacks();
  options.proxy_opts = proxy_from_environment();
  options.download_tags = GIT_REMOTE_DOWNLOAD_TAGS_NONE;
  std::string spec = "+" + reference_ + ":" + reference_;
  char* text = spec.data();
  const git_strarray specs = one(text);
  const int code = git_remote_fetch(remote_.get(), &specs, &options, nullptr);
  if (code < 0) return failure(code);
  return {};
}

core::Result<void> GitRemote::push(const git_oid& commit) {
  git_reference* made = nullptr;
  int code = git_reference_create(&made, &repository_, reference_.c_str(), &commit, 1, nullptr);
  const GitPtr<git_reference> owned(made);
  if (code < 0) return git_failure(Errc::corrupt, "cannot prepare the commit");
  TRY_VOID(open());
  git_libgit2_opts(GIT_OPT_ENABLE_FSYNC_GITDIR, 1);  // A path's own files are written by us.
  git_push_options options;
  git_push_options_init(&options, GIT_PUSH_OPTIONS_VERSION);
  options.callbacks = callbacks();
  options.proxy_opts = proxy_from_environment();
  std::string spec = reference_ + ":" + reference_;
  char* text = spec.data();
  const git_strarray specs = one(text);
  code = git_remote_push(remote_.get(), &specs, &options);
  if (code < 0) return failure(code);
  return {};
}

}  // namespace adapters
