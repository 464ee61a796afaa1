#pragma once

#include <concepts>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "streams/kafka/answer_errors.h"
#include "streams/kafka/api/access_rules.h"
#include "streams/kafka/api/external_addresses.h"
#include "streams/kafka/api/kafka_exchange.h"
#include "streams/kafka/kafka_reply.h"

namespace drivers {

// Turns the access rule and the three functions of an API into a row of the table. The functions
// have these forms:
//
//   decoder  Result<Request> (body, header)
//            Result<Request> (call)
//   handler  Task<Response> Service::method(Request)     on the logic thread
//            Task<Response> (services, call, Request&)   on the logic thread
//            Response (call, const Request&)             on the connection's thread
//   encoder  void (Writer&, Response)
//            void (Writer&, version, Response)
//            FrameReply (call, Response&)
//            FrameReply (call, const Request&, Response&)

template <class In, class Out, bool kIsTask>
struct HandlerTypes {
  using Request = In;
  using Response = Out;
  static constexpr bool kOnLogicThread = kIsTask;
};
template <class Service, class In, class Out>
HandlerTypes<In, Out, true> handler_types(ports::Task<Out> (Service::*)(In));
template <class In, class Out>
HandlerTypes<In, Out, true> handler_types(ports::Task<Out> (*)(const KafkaServices&,
                                                               const KafkaCall&, In&));
template <class In, class Out>
HandlerTypes<In, Out, false> handler_types(Out (*)(const KafkaCall&, const In&));

template <class Service, class Method>
Service& service_of(Method Service::*, const KafkaServices& services) {
  return std::get<Service&>(services);
}

/// Coroutines are slow to compile, so this is the only one that a row instantiates.
template <class Response>
ports::Task<void> store_response(ports::Task<Response> task, Response& response) {
  response = co_await std::move(task);
}

inline ports::Task<void> already_handled() {
  co_return;
}

template <class Rule, auto kDecode, auto kHandle, auto kEncode>
class RowExchange final : public KafkaExchange {
  using Types = decltype(handler_types(kHandle));
  using Request = typename Types::Request;
  using Response = typename Types::Response;
  template <class... Arguments>
  static constexpr bool kEncodes = std::is_invocable_v<decltype(kEncode), Arguments..., Response&>;

 public:
  RowExchange(const KafkaCall& call, Request request) : call_(call), request_(std::move(request)) {}

  static core::Result<std::unique_ptr<KafkaExchange>> open(const KafkaCall& call) {
    TRY(Request request, decode(call));
    // make_unique would instantiate a unique_ptr for every row.
    return std::unique_ptr<KafkaExchange>(new RowExchange(call, std::move(request)));
  }

  bool needs_logic_thread() const override { return Types::kOnLogicThread; }

  bool admit(const stream::View* view) override {
    if (call_.sender == nullptr) return true;
    rule::Check check{*call_.sender, view};
    is_admitted_ = Rule::admit(check, request_, denied_);
    has_denied_ = check.has_denied;
    return is_admitted_;
  }

  ports::Task<void> handle(const KafkaServices& services) override {
    if constexpr (!Types::kOnLogicThread) {
      response_ = kHandle(call_, request_);
      return already_handled();
    } else if constexpr (!std::is_member_pointer_v<decltype(kHandle)>) {
      return store_response(kHandle(services, call_, request_), response_);
    } else if constexpr (kEncodes<const KafkaCall&, const Request&>) {
      return store_response((service_of(kHandle, services).*kHandle)(request_), response_);
    } else {
      return store_response((service_of(kHandle, services).*kHandle)(std::move(request_)),
                            response_);
    }
  }

  void use_external_addresses(const stream::View& view) override {
    set_external_addresses(view, response_);
  }

  ports::FrameReply finish(KafkaApiMeter& meter) override {
    if (call_.sender != nullptr) restrict_response();
    for_each_error(response_, [&meter](kafka::ErrorCode error) { meter.count(error); });
    return encode();
  }

 private:
  static core::Result<Request> decode(const KafkaCall& call) {
    if constexpr (std::is_invocable_v<decltype(kDecode), const KafkaCall&>) {
      return kDecode(call);
    } else {
      return kDecode(call.body, call.header);
    }
  }

  void restrict_response() {
    rule::Check check{*call_.sender, nullptr, has_denied_};
    if (is_admitted_) {
      Rule::filter(check, response_);
      rule::add_denied(response_, std::move(denied_));
    } else {
      response_ = std::move(denied_);
    }
    if (check.has_denied) call_.sender->refusals.fetch_add(1, std::memory_order_relaxed);
  }

  ports::FrameReply encode() {
    if constexpr (kEncodes<const KafkaCall&, const Request&>) {
      return kEncode(call_, request_, response_);
    } else if constexpr (kEncodes<const KafkaCall&>) {
      return kEncode(call_, response_);
    } else if constexpr (kEncodes<kafka::Writer&>) {
      return reply_with(call_.header, kEncode, response_);
    } else {
      return reply_with(call_.header, kEncode, call_.header.version, response_);
    }
  }

  const KafkaCall& call_;
  Request request_;
  Response response_{};
  Response denied_{};
  bool is_admitted_ = false;
  bool has_denied_ = false;
};

/// The decoder, the handler and the encoder of an API.
template <auto kDecode, auto kHandle, auto kEncode>
struct Steps {};

struct ApiRow {
  template <std::derived_from<rule::AnyToken> Rule, auto kDecode, auto kHandle, auto kEncode>
  constexpr ApiRow(kafka::Api versions, Rule, Steps<kDecode, kHandle, kEncode>)
      : api(versions),
        needs_token(!std::is_same_v<Rule, rule::NoToken>),
        open(&RowExchange<Rule, kDecode, kHandle, kEncode>::open) {}

  kafka::Api api;
  bool needs_token;
  core::Result<std::unique_ptr<KafkaExchange>> (*open)(const KafkaCall& call);
};

}  // namespace drivers
