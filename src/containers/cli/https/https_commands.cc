#include "containers/cli/https/https_commands.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/adapters/files/file_start.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/printable.h"
#include "containers/cli/releases/release_wait.h"
#include "containers/model/api/https.h"
#include "containers/model/https/certificates.h"
#include "containers/model/https/https_state.h"

namespace app {
namespace {

constexpr const char* kHttpsSettingsPath = "/v1/settings/https";
constexpr const char* kCertificatesPath = "/v1/https/certificates";

/// The server refuses the text of a larger file.
core::Result<std::string> read_pem_flag(const Flags& flags, const std::string& name) {
  if (flags.text(name).empty()) return "";
  TRY(const auto text,
      adapters::read_file_start(flags.text(name), container::kMaxCertificateBytes + 1));
  if (!text) return flags.refuse(name, "there is no such file");
  std::string_view pem = *text;
  if (pem.starts_with("\xEF\xBB\xBF")) pem.remove_prefix(3);
  if (pem.contains('\0') || !pem.contains("-----BEGIN ")) {
    return flags.refuse(name, "must be a PEM file; `openssl` converts DER, PKCS #12 and others");
  }
  // Only comments can have other bytes, and JSON could not carry them.
  std::string ascii(pem);
  std::erase_if(ascii, [](unsigned char c) { return c > 0x7f; });
  return ascii + "\n";
}

core::Result<api::HttpsChange> https_change(const Flags& flags) {
  api::HttpsChange change{.enabled = true};
  if (flags.is_set("email"))
    change.email = flags.text("email") == "none" ? "" : flags.text("email");
  if (flags.is_set("acme-directory")) change.acme_directory = flags.text("acme-directory");
  if (flags.is_set("proxy-image")) change.image = flags.text("proxy-image");
  if (flags.is_set("acme-ca")) {
    TRY(change.acme_ca, flags.text("acme-ca") == "none" ? "" : read_pem_flag(flags, "acme-ca"));
  }
  if (flags.is_set("trusted-proxy")) {
    change.trusted_proxies = flags.list("trusted-proxy");
    std::erase(*change.trusted_proxies, "none");
  }
  if (flags.is_set("domain-checks")) {
    const std::string& value = flags.text("domain-checks");
    if (value != "on" && value != "off") return flags.refuse("domain-checks", "must be on or off");
    change.check_domains = value == "on";
  }
  return change;
}

AdminTask enable_https(AdminCall& call) {
  CO_TRY(const WaitOptions wait, wait_options(call.flags));
  CO_TRY(const api::HttpsChange change, https_change(call.flags));
  CO_TRY(const auto changed,
         co_await call.client.put<api::ChangedHttps>(kHttpsSettingsPath, change));
  print_release_warnings(changed.warnings);
  if (wait.waits) {
    CO_TRY_VOID(co_await await_up(call.client, wait_for_change(changed.stack, 0, wait.deadline())));
  }
  co_return call.show(changed,
                      "HTTPS is on. Point a domain to the nodes, and give it to a service with\n"
                      "  x-clouduler: {domain: DOMAIN:PORT}\n");
}

AdminTask disable_https(AdminCall& call) {
  const api::HttpsChange change{.enabled = false};
  CO_TRY(const auto changed,
         co_await call.client.put<api::ChangedHttps>(kHttpsSettingsPath, change));
  co_return call.show(changed, "HTTPS is off. The cluster keeps its settings and certificates.\n");
}

std::string https_text(const Reply<api::HttpsStatus>& status) {
  const api::HttpsSettings& settings = status.settings;
  std::string text = fmt::format("HTTPS is {}\n", settings.enabled ? "on" : "off");
  if (settings.enabled) {
    text += settings.email.empty()
                ? "ACME: off\n"
                : fmt::format("ACME: {}, as {}\n", settings.acme_directory, settings.email);
    text += fmt::format("health URL: http://NODE{}\n", status.health_path);
    if (!settings.trusted_proxies.empty()) {
      text += fmt::format("trusted proxies: {}\n", fmt::join(settings.trusted_proxies, ", "));
    }
  }
  if (status.address_holder) text += fmt::format("address: node {}\n", *status.address_holder);
  text = printable(text);
  if (!status.domains.empty()) {
    text += "\n" + table_of(status.json["domains"], {"domain", "services", "check", "certificate",
                                                     "expires", "next_order"});
  }
  if (!status.certificates.empty()) {
    text += "\n" + table_of(status.json["certificates"], {"name", "domains", "expires"});
  }
  return text + warnings_text(status.warnings);
}

AdminTask add_own_certificate(AdminCall& call) {
  CO_TRY(const std::string target, member_path(call, kCertificatesPath));
  if (!call.flags.is_set("cert-file")) {
    co_return core::fail(core::Errc::invalid, "--cert-file is required");
  }
  CO_TRY(const std::string chain, read_pem_flag(call.flags, "cert-file"));
  CO_TRY(const std::string key, read_pem_flag(call.flags, "key-file"));
  const api::NewCertificate request{key + chain};
  CO_TRY(const auto added, co_await call.client.put<api::AddedCertificate>(target, request));
  const api::OwnCertificate& own = added.certificate;
  const std::string text = fmt::format("certificate {} serves {} until {}\n", own.name,
                                       fmt::join(own.domains, ", "), own.expires.value_or(""));
  co_return call.show(added, printable(text) + warnings_text(added.warnings));
}

AdminTask remove_own_certificate(AdminCall& call) {
  CO_TRY(const std::string target, member_path(call, kCertificatesPath));
  CO_TRY(const auto removed, co_await call.client.remove<api::Removed>(target));
  co_return call.show(removed, printable(fmt::format("removed certificate {}\n", removed.removed)));
}

CommandSpec enable_https_command() {
  std::vector<FlagSpec> flags{
      {"email", "ADDRESS", "",
       "Email address of the ACME account, with which you accept the CA's terms; none orders no "
       "certificates"},
      {"acme-directory", "URL", "", "Directory of the ACME server (default: Let's Encrypt)"},
      {"acme-ca", "FILE", "", "CA certificates that verify a private ACME server, or none"},
      {"proxy-image", "IMAGE", "",
       fmt::format("Image of Traefik (default: {})", container::HttpsSettings().image)},
      {"trusted-proxy", "RANGES", "",
       "Addresses or ranges of load balancers whose X-Forwarded headers and PROXY protocol are "
       "trusted, separated by commas, or none",
       true},
      {"domain-checks", "on|off", "",
       "Whether the leader checks the DNS and the ports of each domain (default: on)"}};
  flags.append_range(release_flags());
  return {.path = "https enable",
          .summary = "Run an HTTPS proxy on every node, with certificates from Let's Encrypt",
          .arguments = {},
          .flags = std::move(flags),
          .examples = "  # Turn HTTPS on\n  clouduler https enable --email admin@example.com\n",
          .run = calls(kContainerApi, enable_https),
          .details =
              "Ports 80, 443 and 8423 must be free on every node. Run the command again to "
              "change a setting: the others keep their values, and failed orders are retried "
              "within 20 minutes."};
}

}  // namespace

std::vector<CommandSpec> https_commands() {
  return {enable_https_command(),
          {.path = "https disable",
           .summary = "Stop the HTTPS proxy, and keep the settings and certificates",
           .arguments = {},
           .flags = api_flags(),
           .examples = "  # Free ports 80 and 443\n  clouduler https disable\n",
           .run = calls(kContainerApi, disable_https)},
          {.path = "https status",
           .summary = "Show the domains, their checks and their certificates",
           .arguments = {},
           .flags = api_flags(),
           .examples = "  # Find out why a domain has no certificate\n  clouduler https status\n",
           .run = shows(kContainerApi, "/v1/https", https_text)},
          {.path = "https add-certificate",
           .summary = "Add or replace a certificate of your own",
           .arguments = {"NAME"},
           .flags = api_flags(
               {without_variable({"cert-file", "FILE", "",
                                  "PEM file with the certificate and its intermediate CAs"}),
                without_variable(
                    {"key-file", "FILE", "", "PEM file with the key, unless --cert-file has it"})}),
           .examples = "  # Serve all subdomains with a wildcard certificate\n"
                       "  clouduler https add-certificate wildcard --cert-file fullchain.pem "
                       "--key-file key.pem\n",
           .run = calls(kContainerApi, add_own_certificate),
           .details = "The cluster orders no certificate for the domains that it covers."},
          {.path = "https remove-certificate",
           .summary = "Remove a certificate of your own",
           .arguments = {"NAME"},
           .flags = api_flags(),
           .examples = "  # Let the cluster order certificates for its domains again\n"
                       "  clouduler https remove-certificate wildcard\n",
           .run = calls(kContainerApi, remove_own_certificate)}};
}

}  // namespace app
