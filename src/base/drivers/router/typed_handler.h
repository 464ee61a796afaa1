#pragma once

#include <type_traits>
#include <utility>

#include "base/core/json/message_codec.h"
#include "base/drivers/router/router.h"

// Connects a handler that takes and returns messages to a row of a route table.

namespace drivers {

/// Reads a request's body. The router has refused a dry run that the request does not support, so
/// the field is false if it is there.
template <class Request>
core::Result<Request> read_body(nlohmann::ordered_json body) {
  if (!core::has_field(core::kTypeOf<Request>, "dry_run")) body.erase("dry_run");
  return core::read_request<Request>(body);
}

// These convert whatever a handler returns to JSON. A handler that returns no value is `Done`.

template <class Response>
JsonResult response_json(const Response& response) {
  return core::json_of(response);
}

template <class Response>
JsonResult response_json(const core::Result<Response>& response) {
  if (!response) return std::unexpected(response.error());
  if constexpr (std::is_void_v<Response>) {
    return core::json_of(http::Done{});
  } else {
    return core::json_of(*response);
  }
}

template <class Response>
JsonTask response_json(ports::Task<core::Result<Response>> task) {
  co_return response_json(co_await std::move(task));
}

namespace handler_detail {

template <class Returned>
struct ResponseOf {
  using Type = std::conditional_t<std::is_void_v<Returned>, http::Done, Returned>;
};
template <class Inner>
struct ResponseOf<core::Result<Inner>> : ResponseOf<Inner> {};
template <class Inner>
struct ResponseOf<ports::Task<Inner>> : ResponseOf<Inner> {};

template <class Returned, class First, class... Parameters>
struct Signature {
  using Context = std::remove_cvref_t<First>;
  using Result = Returned;
  using Response = typename ResponseOf<Returned>::Type;
  /// The last parameter, if it is a struct and is passed by value. Otherwise void.
  using Last =
      typename decltype((std::type_identity<void>{}, ..., std::type_identity<Parameters>{}))::type;
  using Request = std::conditional_t<std::is_class_v<Last>, Last, void>;

  static http::BodySpec request() {
    if constexpr (std::is_void_v<Request>) {
      return {};
    } else {
      return core::kTypeOf<Request>;
    }
  }
};

template <class Returned, class... Parameters>
Signature<Returned, Parameters...> signature_of(Returned (*)(Parameters...));

}  // namespace handler_detail

template <auto Function>
using SignatureOf = decltype(handler_detail::signature_of(Function));

/// Serves a row on the logic thread. `Function` takes the context, then optionally the JsonRequest
/// for the path's parameters and the query, and then optionally the request's message by value. It
/// returns a message, a Result of one, or a Task of such a Result.
template <auto Function, class Context>
auto call_typed(Context& context, JsonRequest& request)
    -> decltype(response_json(std::declval<typename SignatureOf<Function>::Result>())) {
  using Request = typename SignatureOf<Function>::Request;
  const auto call = [&]<class... Message>(Message... message) {
    if constexpr (std::is_invocable_v<decltype(Function), Context&, Message...>) {
      return response_json(Function(context, std::move(message)...));
    } else {
      return response_json(Function(context, request, std::move(message)...));
    }
  };
  if constexpr (std::is_void_v<Request>) {
    return call();
  } else {
    auto message = read_body<Request>(std::move(request.body));
    if (message) return call(std::move(*message));
    if constexpr (std::is_same_v<decltype(call(Request{})), JsonTask>) {
      return router_detail::completed(std::unexpected(message.error()));
    } else {
      return std::unexpected(message.error());
    }
  }
}

template <auto Function, class Context = typename SignatureOf<Function>::Context>
typename Route<Context>::Handler typed() {
  using Signature = SignatureOf<Function>;
  return {&call_typed<Function, Context>, Signature::request(),
          core::kTypeOf<typename Signature::Response>};
}

}  // namespace drivers
