#include "containers/adapters/https/lego_client.h"

#include <fmt/format.h>
#include <re2/re2.h>
#include <sys/stat.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "base/adapters/process/process.h"
#include "base/core/url.h"
#include "containers/adapters/https/domain_probe.h"
#include "containers/adapters/network/host_tools.h"

namespace adapters {
namespace {

/// Leaves time to store the certificate before another order may begin.
constexpr core::Time kLegoTimeout = core::from_ms(container::kOrderTimeoutMs * 3 / 4);
constexpr core::Time kLegoVersionTimeout = std::chrono::seconds(10);

/// Removes the time, the domain and the challenge's token, so that the cause fits into a message.
std::string brief_lego_error(std::string line) {
  static const re2::RE2 kNoise(
      R"(^[0-9/: \t]+|\[\S+\] acme: error: \d+ :: urn:ietf:params:acme:error:|\.well-known/acme-challenge/[\w-]+)");
  re2::RE2::GlobalReplace(&line, kNoise, "");
  constexpr std::string_view kNoDirectory = "Could not create client: ";
  if (!line.starts_with(kNoDirectory)) return line;
  return "check --acme-directory and --acme-ca: cannot " + line.substr(kNoDirectory.size());
}

/// lego 5 has other flags and account files. Debian's lego 4.9 reports its version as "dev".
core::Result<void> check_lego_version(const std::atomic<bool>& cancel) {
  static const re2::RE2 kVersion(R"(^lego version v?(\d+)\.)");
  TRY(const ProgramResult result,
      run_program({"lego", "--version"}, {.timeout = kLegoVersionTimeout, .cancel = &cancel}));
  int major = 0;
  if (!re2::RE2::PartialMatch(result.output, kVersion, &major) || major <= 4) return {};
  return core::fail(core::Errc::unavailable,
                    fmt::format("the leader has lego {}, but only lego 4 is supported", major));
}

}  // namespace

ports::Task<core::Result<void>> LegoClient::check_installed() {
  return threads_.run([]() -> core::Result<void> {
    if (network::has_tool("lego")) return {};
    return core::fail(core::Errc::unavailable, "lego is not installed");
  });
}

ports::Task<core::Result<std::string>> LegoClient::order(ports::CertificateOrder order) {
  return threads_.run([this, order = std::move(order)] {
    std::error_code ignored;
    std::filesystem::remove_all(directory_, ignored);
    auto result = run_lego(order);
    std::filesystem::remove_all(directory_, ignored);
    return result;
  });
}

core::Result<std::string> LegoClient::run_lego(const ports::CertificateOrder& order) const {
  TRY_VOID(check_lego_version(is_ending_));
  const container::HttpsSettings& settings = order.settings;
  if (::mkdir(directory_.c_str(), 0700) != 0) return disk_failure("cannot create", directory_);
  std::string server(core::split_url(settings.acme_directory).address);
  std::ranges::replace(server, ':', '_');
  const std::string keys =
      fmt::format("{}/accounts/{}/{}/keys", directory_, server, settings.email);
  if (const int error = make_directories(keys); error != 0) {
    return disk_failure("cannot create", keys, error);
  }
  TRY_VOID(replace_file(keys, settings.email + ".key", order.account_key, 0600));
  RunOptions options{.timeout = kLegoTimeout, .cancel = &is_ending_, .error_line = ErrorLine::last};
  if (!settings.acme_ca.empty()) {
    TRY_VOID(replace_file(directory_, "ca.pem", settings.acme_ca));
    options.variables.push_back(fmt::format("LEGO_CA_CERTIFICATES={}/ca.pem", directory_));
  }
  // Every node computes the response to a challenge, so nothing reads the file in the webroot.
  TRY(ProgramResult result,
      run_program({"lego", "--accept-tos", "--path=" + directory_, "--email=" + settings.email,
                   "--server=" + settings.acme_directory, "--domains=" + order.domain, "--http",
                   "--http.webroot=" + directory_, "run"},
                  options));
  result.error_line = brief_lego_error(result.error_line);
  if (!result.succeeded()) return std::unexpected(result.error());
  std::string pem;
  for (const char* ending : {"key", "crt"}) {
    const auto text =
        read_file(fmt::format("{}/certificates/{}.{}", directory_, order.domain, ending));
    if (!text || !*text) {
      return core::fail(core::Errc::unknown, fmt::format("lego wrote no .{} file", ending));
    }
    pem += **text;
  }
  return pem;
}

ports::Task<core::Result<std::vector<container::AddressProbe>>> LegoClient::probe(
    std::string domain, std::string thumbprint) {
  return threads_.run([this, domain = std::move(domain), thumbprint = std::move(thumbprint)] {
    return probe_domain(domain, thumbprint, is_ending_);
  });
}

}  // namespace adapters
