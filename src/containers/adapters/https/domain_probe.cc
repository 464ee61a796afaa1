#include "containers/adapters/https/domain_probe.h"

#include <fmt/format.h>
#include <netdb.h>

#include <array>
#include <chrono>
#include <set>

#include "base/adapters/curl/curl_client.h"
#include "base/adapters/process/detached.h"

namespace adapters {
namespace {

using container::AddressProbe;

constexpr std::size_t kMaxProbedAddresses = 16;
constexpr core::Time kDomainProbeTimeout = std::chrono::seconds(3);
constexpr const char* kProbeToken = "clouduler-check";

core::Result<std::set<std::string>> resolve_domain(const std::string& domain) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(domain.c_str(), nullptr, &hints, &found);
  std::set<std::string> addresses;
  if (error == EAI_NONAME || error == EAI_NODATA) return addresses;
  if (error != 0) return core::fail(core::Errc::unavailable, ::gai_strerror(error));
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST) == 0) {
      addresses.insert(text.data());
    }
  }
  ::freeaddrinfo(found);
  return addresses;
}

CurlResponse send_probe(const std::string& domain, const std::string& address, int port,
                        const std::atomic<bool>& cancel) {
  CurlRequest request;
  request.url =
      fmt::format("http://{}:{}{}{}", address.contains(':') ? "[" + address + "]" : address, port,
                  container::kChallengePath, kProbeToken);
  request.headers = {{"Host", domain}, {"User-Agent", "clouduler"}};
  request.timeout = kDomainProbeTimeout;
  request.max_response_bytes = 1024;
  request.cancel = &cancel;
  return send_blocking(std::move(request)).value_or(CurlResponse());
}

AddressProbe probe_domain_address(const std::string& domain, const std::string& address,
                                  const std::string& thumbprint, const std::atomic<bool>& cancel) {
  using enum AddressProbe::Http;
  // A cloud's metadata service has a link-local address, which no client can reach.
  if (address.starts_with("169.254.") || address.starts_with("fe80:"))
    return {address, other_server};
  const CurlResponse http = send_probe(domain, address, 80, cancel);
  // A proxy responds with 502 while its node's daemon restarts.
  if (http.status == 0 || http.status >= 502) return {address, closed};
  if (http.body != fmt::format("{}.{}", kProbeToken, thumbprint)) return {address, other_server};
  return {address, this_cluster, send_probe(domain, address, 443, cancel).was_sent};
}

}  // namespace

core::Result<std::vector<AddressProbe>> probe_domain(const std::string& domain,
                                                     const std::string& thumbprint,
                                                     const std::atomic<bool>& cancel) {
  auto resolving = run_detached([domain] { return resolve_domain(domain); });
  while (resolving.wait_for(std::chrono::milliseconds(100)) != std::future_status::ready) {
    if (cancel) return core::fail(core::Errc::unavailable, "the daemon is stopping");
  }
  TRY(const std::set<std::string> addresses, resolving.get());
  std::vector<AddressProbe> probes;
  for (const std::string& address : addresses) {
    if (probes.size() == kMaxProbedAddresses) break;
    probes.push_back(probe_domain_address(domain, address, thumbprint, cancel));
  }
  return probes;
}

}  // namespace adapters
