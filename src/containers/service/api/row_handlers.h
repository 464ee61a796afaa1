#pragma once

#include <type_traits>
#include <utility>

#include "base/drivers/router/typed_handler.h"
#include "containers/service/api/api_handler.h"

// Connects the handlers of the container API to their rows. A handler's signature selects its
// thread, and gives the row its messages. See docs/internals/routing.md.

namespace drivers {

using RowHandler = Route<ContainerApi>::Handler;

namespace row_detail {

template <class Response>
core::Result<ApiTask> as_task(ports::Task<core::Result<Response>> task) {
  return response_json(std::move(task));
}

template <class Response>
core::Result<ApiTask> as_task(core::Result<ports::Task<core::Result<Response>>> task) {
  if (!task) return std::unexpected(task.error());
  return response_json(std::move(*task));
}

template <auto Function, auto... Arguments>
ports::Task<void> serve(ContainerApi& api, RouteCall route) {
  using Signature = SignatureOf<Function>;
  using Request = typename Signature::Request;
  if constexpr (std::is_invocable_v<decltype(Function), const ApiMoment&, const ApiCall&,
                                    decltype(Arguments)...>) {
    return api.serve(
        route, +[](const ApiMoment& now, const ApiCall& call) {
          return response_json(Function(now, call, Arguments...));
        });
  } else if constexpr (std::is_same_v<typename Signature::Result, ports::Task<void>>) {
    return api.serve(
        route, +[](ApiCall& call) { return Function(call, Arguments...); });
  } else if constexpr (!std::is_void_v<Request>) {
    return api.serve(
        route, +[](ApiCall& call) -> core::Result<ApiTask> {
          TRY(Request request, call.read<Request>());
          return as_task(Function(call, Arguments..., std::move(request)));
        });
  } else if constexpr (std::is_same_v<typename Signature::Result,
                                      ports::Task<core::Result<typename Signature::Response>>>) {
    return api.serve(
        route, +[](ApiCall& call) { return response_json(Function(call, Arguments...)); });
  } else {
    return api.serve(
        route, +[](ApiCall& call) { return as_task(Function(call, Arguments...)); });
  }
}

template <auto Render, auto... Arguments>
ports::Task<void> render(ContainerApi& api, RouteCall route) {
  return api.serve(
      route, +[](const ApiMoment& now, const ApiCall&) {
        if constexpr (std::is_invocable_v<decltype(Render), const container::State&>) {
          return response_json(Render(*now.view));
        } else {
          return response_json(Render(now, Arguments...));
        }
      });
}

}  // namespace row_detail

/// `Function` gets the `Arguments` after the call and before the request's message.
template <auto Function, auto... Arguments>
RowHandler with() {
  using Signature = SignatureOf<Function>;
  if constexpr (std::is_same_v<typename Signature::Result, ports::Task<void>>) {
    return &row_detail::serve<Function, Arguments...>;
  } else {
    return {&row_detail::serve<Function, Arguments...>, Signature::request(),
            core::kTypeOf<typename Signature::Response>};
  }
}

/// `Render` is a function of an ApiMoment or of its view.
template <auto Render, auto... Arguments>
RowHandler from_view() {
  return {&row_detail::render<Render, Arguments...>,
          {},
          core::kTypeOf<typename SignatureOf<Render>::Response>};
}

}  // namespace drivers
