#include "containers/service/api/discovery/traefik_schema.h"

#include <map>
#include <string>
#include <utility>

#include "containers/service/api/discovery/label_text.h"

namespace drivers::discovery {
namespace {

struct SchemaSection {
  std::string_view name;
  std::string_view options;  // NAME:TYPE, or only NAME for a string, separated by spaces.
};

// The structs of Traefik's pkg/config/dynamic, as its label parser sees them. An option that is
// missing here is reported to the user. An option that Traefik lacks, or that has the wrong type,
// makes Traefik reject the whole document, so http_routing_test.py sends it every one of these.
constexpr SchemaSection kSchemaSections[] = {
    {"Configuration",
     "http:HTTPConfiguration tcp:TCPConfiguration udp:UDPConfiguration tls:TLSConfiguration"},
    {"HTTPConfiguration",
     "routers:Router{} services:Service{} middlewares:Middleware{} serversTransports:ignored"},
    {"Router",
     "entryPoints:list middlewares:list service rule parentRefs:ignored ruleSyntax priority:int "
     "tls:RouterTLSConfig? observability:RouterObservabilityConfig"},
    {"RouterTLSConfig", "options certResolver domains:Domain[]"},
    {"Domain", "main sans:list"},
    {"RouterObservabilityConfig", "accessLogs:bool metrics:bool tracing:bool traceVerbosity"},
    {"Service",
     "middlewares:list loadBalancer:ServersLoadBalancer highestRandomWeight:ignored "
     "weighted:ignored mirroring:ignored failover:ignored"},
    {"ServersLoadBalancer",
     "sticky:Sticky? server:Server strategy healthCheck:ServerHealthCheck "
     "passiveHealthCheck:PassiveServerHealthCheck passHostHeader:bool "
     "responseForwarding:ResponseForwarding serversTransport"},
    {"Sticky", "cookie:Cookie?"},
    {"Cookie", "name secure:bool httpOnly:bool sameSite maxAge:int path domain"},
    {"Server", "url weight:int preservePath:bool scheme port"},
    {"ServerHealthCheck",
     "scheme mode path method status:int port:int interval:duration unhealthyInterval:duration "
     "timeout:duration hostname followRedirects:bool headers:string{}"},
    {"PassiveServerHealthCheck", "failureWindow:duration maxFailedAttempts:int"},
    {"ResponseForwarding", "flushInterval:duration"},
    {"Middleware",
     "addPrefix:AddPrefix stripPrefix:StripPrefix stripPrefixRegex:StripPrefixRegex "
     "replacePath:ReplacePath replacePathRegex:ReplacePathRegex chain:Chain "
     "ipWhiteList:IPWhiteList ipAllowList:IPAllowList headers:Headers "
     "encodedCharacters:EncodedCharacters errors:ErrorPage rateLimit:RateLimit "
     "redirectRegex:RedirectRegex redirectScheme:RedirectScheme basicAuth:BasicAuth "
     "digestAuth:DigestAuth forwardAuth:ForwardAuth inFlightReq:InFlightReq buffering:Buffering "
     "circuitBreaker:CircuitBreaker compress:Compress? passTLSClientCert:PassTLSClientCert "
     "retry:Retry contentType:ContentType? grpcWeb:GrpcWeb plugin:plugin{}"},
    {"AddPrefix", "prefix"},
    {"StripPrefix", "prefixes:list forceSlash:bool"},
    {"StripPrefixRegex", "regex:list"},
    {"ReplacePath", "path"},
    {"ReplacePathRegex", "regex replacement"},
    {"Chain", "middlewares:list"},
    {"IPWhiteList", "sourceRange:list ipStrategy:IPStrategy?"},
    {"IPStrategy", "depth:int excludedIPs:list ipv6Subnet:int"},
    {"IPAllowList", "sourceRange:list ipStrategy:IPStrategy? rejectStatusCode:int"},
    {"Headers",
     "customRequestHeaders:string{} customResponseHeaders:string{} "
     "accessControlAllowCredentials:bool accessControlAllowHeaders:list "
     "accessControlAllowMethods:list accessControlAllowOriginList:list "
     "accessControlAllowOriginListRegex:list accessControlExposeHeaders:list "
     "accessControlMaxAge:int addVaryHeader:bool allowedHosts:list hostsProxyHeaders:list "
     "sslProxyHeaders:string{} stsSeconds:int stsIncludeSubdomains:bool stsPreload:bool "
     "forceSTSHeader:bool frameDeny:bool customFrameOptionsValue contentTypeNosniff:bool "
     "browserXssFilter:bool customBrowserXSSValue contentSecurityPolicy "
     "contentSecurityPolicyReportOnly publicKey referrerPolicy permissionsPolicy "
     "isDevelopment:bool featurePolicy sslRedirect:bool sslTemporaryRedirect:bool sslHost "
     "sslForceHost:bool"},
    {"EncodedCharacters",
     "allowEncodedSlash:bool allowEncodedBackSlash:bool allowEncodedNullCharacter:bool "
     "allowEncodedSemicolon:bool allowEncodedPercent:bool allowEncodedQuestionMark:bool "
     "allowEncodedHash:bool"},
    {"ErrorPage", "status:list statusRewrites:int{} service query errorRequestHeaders:list"},
    {"RateLimit",
     "average:int period:duration burst:int sourceCriterion:SourceCriterion redis:Redis"},
    {"SourceCriterion", "ipStrategy:IPStrategy requestHeaderName requestHost:bool"},
    {"Redis",
     "endpoints:list tls:RedisTLS username password db:int poolSize:int minIdleConns:int "
     "maxActiveConns:int readTimeout:duration writeTimeout:duration dialTimeout:duration"},
    {"RedisTLS", "ca cert key insecureSkipVerify:bool"},
    {"RedirectRegex", "regex replacement permanent:bool"},
    {"RedirectScheme", "scheme port permanent:bool"},
    {"BasicAuth", "users:list usersFile realm removeHeader:bool headerField"},
    {"DigestAuth", "users:list usersFile removeHeader:bool realm headerField"},
    {"ForwardAuth",
     "address tls:ClientTLS trustForwardHeader:bool authResponseHeaders:list "
     "authResponseHeadersRegex authRequestHeaders:list maxResponseBodySize:int "
     "addAuthCookiesToResponse:list headerField forwardBody:bool maxBodySize:int "
     "preserveLocationHeader:bool preserveRequestMethod:bool authSigninURL"},
    {"ClientTLS", "ca cert key insecureSkipVerify:bool caOptional:bool"},
    {"InFlightReq", "amount:int sourceCriterion:SourceCriterion"},
    {"Buffering",
     "maxRequestBodyBytes:int memRequestBodyBytes:int maxResponseBodyBytes:int "
     "memResponseBodyBytes:int retryExpression"},
    {"CircuitBreaker",
     "expression checkPeriod:duration fallbackDuration:duration recoveryDuration:duration "
     "responseCode:int"},
    {"Compress",
     "excludedContentTypes:list includedContentTypes:list minResponseBodyBytes:int "
     "encodings:list defaultEncoding"},
    {"PassTLSClientCert", "pem:bool info:TLSClientCertificateInfo"},
    {"TLSClientCertificateInfo",
     "notAfter:bool notBefore:bool sans:bool serialNumber:bool "
     "subject:TLSClientCertificateSubjectDNInfo issuer:TLSClientCertificateIssuerDNInfo"},
    {"TLSClientCertificateSubjectDNInfo",
     "country:bool province:bool locality:bool organization:bool organizationalUnit:bool "
     "commonName:bool serialNumber:bool domainComponent:bool"},
    {"TLSClientCertificateIssuerDNInfo",
     "country:bool province:bool locality:bool organization:bool commonName:bool "
     "serialNumber:bool domainComponent:bool"},
    {"Retry",
     "attempts:int timeout:duration initialInterval:duration maxRequestBodyBytes:int status:list "
     "disableRetryOnNetworkError:bool retryNonIdempotentMethod:bool"},
    {"ContentType", "autoDetect:bool"},
    {"GrpcWeb", "allowOrigins:list"},
    {"TCPConfiguration",
     "routers:TCPRouter{} services:TCPService{} middlewares:TCPMiddleware{} "
     "serversTransports:ignored"},
    {"TCPRouter",
     "entryPoints:list middlewares:list service rule ruleSyntax priority:int "
     "tls:RouterTCPTLSConfig?"},
    {"RouterTCPTLSConfig", "passthrough:bool options certResolver domains:Domain[]"},
    {"TCPService", "loadBalancer:TCPServersLoadBalancer weighted:ignored"},
    {"TCPServersLoadBalancer",
     "server:TCPServer serversTransport proxyProtocol:ProxyProtocol? terminationDelay:int "
     "healthCheck:TCPServerHealthCheck?"},
    {"TCPServer", "address:ignored port tls:bool"},
    {"ProxyProtocol", "version:int"},
    {"TCPServerHealthCheck",
     "port:int send expect interval:duration unhealthyInterval:duration timeout:duration"},
    {"TCPMiddleware",
     "inFlightConn:TCPInFlightConn ipWhiteList:TCPIPWhiteList ipAllowList:TCPIPAllowList"},
    {"TCPInFlightConn", "amount:int"},
    {"TCPIPWhiteList", "sourceRange:list"},
    {"TCPIPAllowList", "sourceRange:list"},
    {"UDPConfiguration", "routers:UDPRouter{} services:UDPService{}"},
    {"UDPRouter", "entryPoints:list service"},
    {"UDPService", "loadBalancer:UDPServersLoadBalancer weighted:ignored"},
    {"UDPServersLoadBalancer", "server:UDPServer"},
    {"UDPServer", "address:ignored port"},
    {"TLSConfiguration", "certificates:ignored options:ignored stores:Store{}"},
    {"Store", "defaultCertificate:ignored defaultGeneratedCert:GeneratedCert"},
    {"GeneratedCert", "resolver domain:Domain"},
};

using OptionIndex = std::map<std::pair<std::string_view, std::string>, TraefikOption>;

OptionIndex index_options() {
  OptionIndex index;
  for (const SchemaSection& section : kSchemaSections) {
    for (const std::string_view word : split_at(section.options, ' ')) {
      const std::vector<std::string_view> parts = split_at(word, ':');
      index[{section.name, lower_case(parts[0])}] = {
          .name = parts[0], .type = parts.size() > 1 ? parts[1] : "string"};
    }
  }
  return index;
}

}  // namespace

const TraefikOption* find_traefik_option(std::string_view section, std::string_view name) {
  static const OptionIndex kIndex = index_options();
  const auto found = kIndex.find({section, std::string(name)});
  return found == kIndex.end() ? nullptr : &found->second;
}

}  // namespace drivers::discovery
