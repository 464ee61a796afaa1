#include "streams/cli/server/doorkeeper.h"

#include <spdlog/spdlog.h>

#include <filesystem>
#include <utility>

#include "base/adapters/files/whole_file.h"
#include "base/adapters/tls/keys.h"
#include "base/cli/client/endpoints.h"
#include "streams/cli/server/access/jwt_setup.h"
#include "streams/http/admin_handler.h"
#include "streams/http/stream_handler.h"
#include "streams/protocol/http/answer.h"

namespace app {
namespace {

constexpr std::size_t kSalt = 32;
constexpr std::size_t kLeastSecret = 32;
/// Bounds how long a live read outlasts its token.
constexpr core::Time kTokenExpiryInterval = std::chrono::seconds(1);

core::Result<void> write_first_token(const std::string& path) {
  const std::filesystem::path file(path);
  const std::string folder = file.has_parent_path() ? file.parent_path().string() : ".";
  const permit::Claim claim{std::string(drivers::kFirstToken), adapters::make_secret()};
  return adapters::replace_file(folder, file.filename().string(), permit::text_of(claim) + "\n",
                                0600);
}

}  // namespace

core::Result<permit::Token> read_first_token(const std::string& path) {
  if (!std::filesystem::exists(path)) TRY_VOID(write_first_token(path));
  TRY(const std::string text, read_token(path));
  const auto claim = permit::parse_claim(text);
  const bool is_good = claim && permit::broken_name_rule(claim->name) == nullptr &&
                       claim->secret.size() >= kLeastSecret;
  if (!is_good) {
    return core::fail(core::Errc::invalid,
                      "the file must contain NAME.SECRET with a secret of at least 32 characters; "
                      "delete the file to have a new token generated");
  }
  return permit::make_token(claim->name, {{permit::Right::admin}}, claim->secret,
                            adapters::make_secret().substr(0, kSalt));
}

core::Result<void> Doorkeeper::open() {
  std::optional<permit::Token> own;
  const std::string& path = options_.first_token_file;
  if (!path.empty()) {
    auto first = read_first_token(path);
    if (!first) {
      return core::fail(core::Errc::invalid,
                        "--bootstrap-token-file " + path + ": " + first.error().context);
    }
    own = std::move(*first);
  }
  if (!options_.jwt_issuers_file.empty()) {
    auto jwts = open_jwt_verifier(options_.jwt_issuers_file);
    if (!jwts) {
      return core::fail(core::Errc::invalid,
                        "--jwt-issuers " + options_.jwt_issuers_file + ": " + jwts.error().context);
    }
    jwts_ = std::move(*jwts);
  }
  book_ = std::make_unique<drivers::TokenBook>(std::move(own), jwts_.get());
  following_ = std::make_unique<drivers::StreamTokens>(*book_);
  return {};
}

ports::Task<void> Doorkeeper::run_expiry() {
  for (;;) {
    co_await clock_.sleep_until(clock_.now() + kTokenExpiryInterval);
    book_->expire(clock_.wall_now());
  }
}

ports::HttpHandler& Doorkeeper::before_streams(ports::HttpHandler& streams) {
  if (!options_.asks(options_.listen)) {
    if (jwts_ || !options_.anonymous_prefixes.empty()) {
      spdlog::warn(
          "access: --jwt-issuers and --anonymous-read do not restrict {}, where every client has "
          "full "
          "access; pass --require-token, without --insecure-allow-remote",
          options_.listen.text());
    }
    return streams;
  }
  drivers::AccessHandler::Options how{.rejection = durable::answer_text,
                                      .accepts_url_credential = true};
  for (const std::string& prefix : options_.anonymous_prefixes) {
    how.anonymous.push_back({permit::Right::read, prefix});
  }
  auto needs = [roots = durable::StreamRoots(options_.stream_prefixes)](const auto& request) {
    return drivers::stream_needs(request, roots);
  };
  streams_ = std::make_unique<drivers::AccessHandler>(streams, *book_, std::move(needs), clock_,
                                                      std::move(how));
  return *streams_;
}

ports::HttpHandler& Doorkeeper::before_admin(ports::HttpHandler& admin) {
  drivers::AccessHandler::Options how;
  how.asks = options_.asks(options_.admin_listen);
  auto needs = [roots = durable::StreamRoots(options_.stream_prefixes)](const auto& request) {
    return drivers::admin_needs(request, roots);
  };
  admin_ = std::make_unique<drivers::AccessHandler>(admin, *book_, std::move(needs), clock_, how);
  return *admin_;
}

ports::FrameHandler& Doorkeeper::before_kafka(drivers::KafkaHandler& kafka,
                                              drivers::KafkaListener listener) {
  const bool is_external = listener == drivers::KafkaListener::external;
  if (options_.asks(is_external ? *options_.kafka_external_listen : *options_.kafka_listen)) {
    kafka_.push_back(std::make_unique<drivers::KafkaDoor>(kafka, listener, *book_, clock_,
                                                          adapters::make_secret()));
  } else {
    kafka_.push_back(std::make_unique<drivers::OpenKafkaListener>(kafka, listener));
  }
  return *kafka_.back();
}

}  // namespace app
