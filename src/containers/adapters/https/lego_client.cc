#include "containers/adapters/https/lego_client.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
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

/// Without the date and time, so that the same failure has the same text.
std::string without_log_time(std::string line) {
  const std::size_t text = line.find_first_not_of("0123456789/: \t");
  return line.erase(0, std::min(text, line.size()));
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
  result.error_line = without_log_time(result.error_line);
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
