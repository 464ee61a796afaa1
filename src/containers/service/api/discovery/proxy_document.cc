#include "containers/service/api/discovery/proxy_document.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "containers/model/https/domains.h"
#include "containers/model/https/proxy_stack.h"
#include "containers/service/api/discovery/documents.h"
#include "containers/service/api/discovery/proxy_labels.h"

namespace drivers {
namespace {

constexpr const char* kRetryMiddleware = "clouduler.retry.connect";
constexpr const char* kRedirectMiddleware = "clouduler.redirect.https";
constexpr const char* kChallengeService = "clouduler.acme.challenge";
constexpr int kOwnRoutePriority = 1000;  // Above the length of any domain's rule.

ApiJson list_of(const std::string& item) {
  return ApiJson::array({item});
}

ApiJson certificate_json(const container::Certificate& certificate) {
  return {{"certFile", certificate.chain}, {"keyFile", certificate.key}};
}

void add_own_definitions(ApiJson& http) {
  ApiJson& middlewares = http["middlewares"];
  // Traefik repeats only a request of which it has sent nothing.
  middlewares[kRetryMiddleware]["retry"]["attempts"] = 3;
  middlewares[kRedirectMiddleware]["redirectScheme"] = {{"scheme", "https"}, {"permanent", true}};
  middlewares[discovery::kDenyMiddleware]["ipAllowList"]["sourceRange"] = list_of("0.0.0.0/32");
  http["services"][discovery::kEmptyService]["loadBalancer"]["servers"] = ApiJson::array();
  http["services"][kChallengeService]["loadBalancer"]["servers"][0]["url"] =
      fmt::format("http://127.0.0.1:{}", container::kChallengePort);
  http["serversTransports"][discovery::kUnverifiedTransport]["insecureSkipVerify"] = true;
  const auto add_route = [&http](const char* name, std::string rule, const char* service) {
    http["routers"][name] = {{"entryPoints", list_of("web")},
                             {"rule", std::move(rule)},
                             {"priority", kOwnRoutePriority},
                             {"service", service}};
  };
  add_route(kChallengeService, fmt::format("PathPrefix(`{}`)", container::kChallengePath),
            kChallengeService);
  add_route("clouduler.proxy.health", fmt::format("Path(`{}`)", container::kProxyHealthPath),
            "ping@internal");
}

/// Traefik drops a router if it cannot build one of its middlewares, and another router would then
/// serve those requests without, say, the password. A twin directly below each one refuses them.
void add_refusing_twins(ApiJson& routers) {
  constexpr std::int64_t kMaxPriority = std::int64_t{1} << 60;
  ApiJson twins = ApiJson::object();
  for (const auto& entry : routers.items()) {
    ApiJson& router = entry.value();
    std::int64_t priority = router.value("priority", std::int64_t{0});
    if (priority == 0) priority = std::ssize(router.value("rule", ""));  // As in Traefik.
    priority = 2 * std::clamp(priority, -kMaxPriority, kMaxPriority);
    router["priority"] = priority;
    if (!router.contains("middlewares")) continue;
    twins["twin." + entry.key() + ".closed"] = {{"rule", router.at("rule")},
                                                {"parentRefs", router.at("parentRefs")},
                                                {"priority", priority - 1},
                                                {"service", discovery::kEmptyService}};
  }
  routers.update(twins);
}

void add_domain_routers(const container::DomainUsers& domains, ApiJson& routers) {
  add_refusing_twins(routers);
  std::set<std::string> parents;
  for (ApiJson& router : routers) {
    router["middlewares"].push_back(kRetryMiddleware);
    for (const ApiJson& parent : router["parentRefs"]) parents.insert(parent.get<std::string>());
  }
  for (const auto& [domain, users] : domains) {
    const std::string name = discovery::domain_router(domain);
    const std::string rule = fmt::format("Host(`{}`)", domain);
    ApiJson& secure = routers[name] = {
        {"entryPoints", list_of("websecure")}, {"rule", rule}, {"tls", ApiJson::object()}};
    if (!parents.contains(name)) secure["service"] = discovery::kEmptyService;
    routers["redirect." + domain] = {{"entryPoints", list_of("web")},
                                     {"rule", rule},
                                     {"middlewares", list_of(kRedirectMiddleware)},
                                     {"service", discovery::kEmptyService}};
  }
}

/// Traefik runs the file as a Go template. In JSON, only a string can have two opening braces.
std::string without_template_actions(std::string_view json) {
  std::string text;
  for (std::size_t at = json.find("{{"); at != std::string::npos; at = json.find("{{")) {
    text.append(json.substr(0, at)).append("\\u007b");
    json.remove_prefix(at + 1);
  }
  return text.append(json);
}

}  // namespace

std::string proxy_document(const container::State& state,
                           const container::Certificates& certificates,
                           const container::Certificate& default_certificate,
                           std::set<core::NodeId> silent) {
  discovery::Catalog catalog(state, "");
  catalog.use_for_proxy(std::move(silent));
  ApiJson document = discovery::traefik_document(catalog);
  const container::DomainUsers domains = container::domain_users(state);
  add_domain_routers(domains, document["http"]["routers"]);
  add_own_definitions(document["http"]);
  std::set<std::string> added;
  for (const auto& [domain, users] : domains) {
    const auto [secret, certificate] = choose_certificate(certificates, domain);
    if (certificate == nullptr || !added.insert(secret).second) continue;
    document["tls"]["certificates"].push_back(certificate_json(*certificate));
  }
  // Without it, Traefik generates an RSA key on each reload, while handshakes and new routes wait.
  document["tls"]["stores"]["default"]["defaultCertificate"] =
      certificate_json(default_certificate);
  return without_template_actions(document.dump());
}

}  // namespace drivers
