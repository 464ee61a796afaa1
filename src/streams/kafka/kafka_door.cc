#include "streams/kafka/kafka_door.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "base/core/encoding/base64.h"
#include "streams/kafka/kafka_reply.h"
#include "streams/kafka/sasl_talk.h"
#include "streams/protocol/kafka/sasl.h"

namespace drivers {

using kafka::ApiKey;
using kafka::ErrorCode;
using kafka::RequestHeader;
using ports::FrameReply;
using ports::Task;

namespace {

/// A connection gets one guess in so long.
constexpr std::chrono::seconds kPause(1);
/// What a stranger may have this server keep in memory.
constexpr std::size_t kLongestWords = 64 * 1024;

FrameReply close(const std::string& why) {
  spdlog::warn("closing a Kafka connection: {}", why);
  return closing_reply();
}

}  // namespace

/// One connection, and who is at its other end.
class KafkaDoor::Guest final : public ports::FrameHandler {
 public:
  Guest(KafkaDoor& door, std::string nonce, ports::MemoryAccount memory)
      : door_(door),
        nonce_(std::move(nonce)),
        connection_{.listener = door.listener_, .memory = std::move(memory)} {}

  Task<FrameReply> handle(core::Bytes frame, const std::string& from) override {
    if (talk_ && has_bare_words_) co_return co_await answer_bare(frame.view());
    const auto read = kafka::read_header(frame.view(), kafka_apis());
    if (!read || !read->header.is_supported) {
      co_return co_await door_.handler_.handle(std::move(frame), from);
    }
    const RequestHeader& header = read->header;
    if (ApiKey{header.key} == kafka::kSaslHandshake) co_return shake_hands(header, read->rest);
    if (ApiKey{header.key} == kafka::kSaslAuthenticate) co_return co_await talk(header, read->rest);
    if (!needs_token(*header.api)) co_return co_await door_.handler_.handle(std::move(frame), from);
    if (!who_) co_return close("the client is not authenticated; set security.protocol=SASL_SSL");
    if (must_close()) co_return closing_reply();
    const TokenBook::TokensPtr tokens = door_.book_.tokens();
    const KafkaSender sender{who_->grants, door_.book_.refusals().lacking, who_->name,
                             tokens.get()};
    const bool is_fetch = ApiKey{header.key} == ApiKey::fetch;
    auto reply = co_await door_.handler_.handle_for(&sender, connection_, std::move(frame), from);
    // The credential may have expired while the fetch waited.
    if (is_fetch && must_close()) co_return closing_reply();
    co_return reply;
  }

  bool must_close() override {
    if (who_ && who_->expires_at_ms && permit::is_expired(*who_, door_.clock_.wall_now())) {
      spdlog::info("closing a Kafka connection: access token '{}' has expired", who_->name);
      return true;
    }
    if (!who_ || door_.book_.accepts(*who_)) return false;
    spdlog::warn("closing a Kafka connection: access token '{}' was revoked", who_->name);
    return true;
  }

  std::size_t longest_frame() const override {
    return who_ ? FrameHandler::longest_frame() : kLongestWords;
  }

  bool may_overlap(const core::Bytes& frame) const override {
    return who_ && door_.handler_.may_overlap(frame);
  }

 private:
  FrameReply shake_hands(const RequestHeader& header, std::string_view body) {
    const auto wanted = kafka::read_sasl_handshake(body, header);
    if (!wanted) return close(wanted.error().context);
    const auto& known = SaslTalk::mechanisms();
    const bool is_known = std::find(known.begin(), known.end(), *wanted) != known.end();
    if (is_known) talk_.emplace(*wanted, nonce_, door_.secret_);
    has_bare_words_ = header.version == 0;
    kafka::Writer out = begin_answer(header);
    kafka::write_sasl_handshake(out, is_known ? ErrorCode::none : kafka::kUnknownMechanism, known);
    return reply_of(out);
  }

  Task<FrameReply> talk(const RequestHeader& header, std::string_view body) {
    const auto words = kafka::read_sasl_words(body, header);
    if (!words) co_return close(words.error().context);
    kafka::Writer out = begin_answer(header);
    if (!talk_) {
      kafka::write_sasl_words(out, header.version, kafka::kIllegalSaslState,
                              "SaslHandshake must be sent before SaslAuthenticate", "");
      co_return reply_of(out);
    }
    const auto said = co_await hear(*words);
    if (said) {
      kafka::write_sasl_words(out, header.version, ErrorCode::none, "", *said,
                              session_lifetime_ms());
      co_return reply_of(out);
    }
    // Clients retry after a closed connection, but not after an authentication error.
    if (said.error().code == core::Errc::unavailable) co_return close(said.error().context);
    kafka::write_sasl_words(out, header.version, kafka::kAuthenticationFailed, said.error().context,
                            "");
    FrameReply reply = reply_of(out);
    reply.closes = true;
    co_return reply;
  }

  /// After a handshake of version 0, as clients of before 2018 begin, and kafka-python until 2025:
  /// words without a request around them, and the end of the connection for a refusal.
  Task<FrameReply> answer_bare(std::string_view words) {
    auto said = co_await hear(words);
    if (!said) co_return closing_reply();
    if (who_) talk_.reset();
    FrameReply reply;
    reply.parts.emplace_back(std::move(*said));
    co_return reply;
  }

  /// Lets a client renew its credential before the connection is closed (KIP-368).
  std::int64_t session_lifetime_ms() const {
    if (!talk_ || !talk_->holder() || !who_->expires_at_ms) return 0;
    // The Java client converts the lifetime to nanoseconds, which must not overflow.
    constexpr std::int64_t kMaxLifetimeMs = std::int64_t{366} * 24 * 3600 * 1000;
    return std::clamp<std::int64_t>(*who_->expires_at_ms - door_.clock_.wall_now(), 1,
                                    kMaxLifetimeMs);
  }

  /// As in Kafka, a connection keeps its principal when it authenticates again.
  core::Result<void> accept(const permit::Token& token) {
    if (who_ && who_->name != token.name) {
      return core::fail(core::Errc::invalid,
                        fmt::format("cannot change the principal from '{}' to '{}' during "
                                    "re-authentication; open a new connection",
                                    who_->name, token.name));
    }
    who_ = token;
    connection_.memory.set_client(token.name);
    return {};
  }

  /// What is answered. A wrong word costs a pause, and the talk is over.
  Task<core::Result<std::string>> hear(std::string_view words) {
    auto said = talk_->hear(words, door_.book_, door_.clock_.wall_now());
    if (!said) {
      ports::asio::steady_timer pause(co_await ports::asio::this_coro::executor, kPause);
      co_await pause.async_wait(ports::asio::as_tuple(ports::asio::use_awaitable));
      // The key of a JWT may have arrived during the pause.
      if (said.error().code != core::Errc::invalid) {
        said = talk_->hear(words, door_.book_, door_.clock_.wall_now());
      }
    }
    if (said && talk_->holder())
      said = accept(*talk_->holder()).transform([&said] { return *said; });
    if (said) co_return said;
    talk_.reset();
    door_.book_.refusals().wrong.fetch_add(1, std::memory_order_relaxed);
    co_return said;
  }

  KafkaDoor& door_;
  const std::string nonce_;
  KafkaConnection connection_;
  std::optional<SaslTalk> talk_;
  bool has_bare_words_ = false;       // What it says comes without a request around it.
  std::optional<permit::Token> who_;  // None: it has not proved anything yet.
};

std::unique_ptr<ports::FrameHandler> KafkaDoor::admit(const ports::MemoryAccount& memory) {
  std::string nonce;
  const std::string number = std::to_string(guests_.fetch_add(1));
  core::append_base64(permit::keyed_digest(permit::Hash::sha256, secret_, "nonce " + number),
                      nonce);
  return std::make_unique<Guest>(*this, std::move(nonce), memory);
}

Task<FrameReply> KafkaDoor::handle(core::Bytes, const std::string&) {
  co_return close("the connection is not authenticated");
}

}  // namespace drivers
