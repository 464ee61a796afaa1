#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "base/core/encoding/codec.h"

// A request between nodes is a struct with its fields, a type `Reply`, and a NodeCall `kCall` that
// selects its bytes. Fields are only ever appended. With `kHasRawReply`, the reply is a string that
// is sent without an encoding.

namespace drivers {

/// The kinds of request that one node sends to another. Sent between nodes: the numbers stay.
enum class NodeRequest : std::uint8_t {
  balancing = 1,
  exec = 2,
  logs = 3,
  stats = 4,
  images = 5,
  volumes = 6,
  drives = 7,
  fence = 8,
  pull = 9,
  log_text = 10,
  volume_survey = 11,
  volume_jobs = 12,
  volume_archives = 13,
  uploads = 14,
  project_survey = 15,
  retagged_images = 16,
  network_probe = 17,
  ports = 18,
  storage = 19,
  volume_backups = 20,
  clock = 21,
  problems = 22,
};

// The forms of a request's body.
struct AllFields {};    // The struct, or no bytes if it has no fields.
struct OnlyField {};    // The struct's only field.
struct RawField {};     // The struct's only field, a string, without an encoding.
struct Alternative {};  // [number, struct]

/// `Form` is one of the forms above, or a layout: a struct with the number and the fields of all
/// requests of the kind. Each field of a request goes into the layout's next field of its type.
template <class Form = AllFields>
struct NodeCall {
  using BodyForm = Form;
  NodeRequest kind;
  std::optional<std::uint8_t> number = std::nullopt;  // Among several requests of one kind.
};

/// A request without fields.
template <class ReplyType, NodeRequest kKind>
struct NodeQuery {
  using Reply = ReplyType;
  static constexpr NodeCall<> kCall{kKind};
};

/// An encoded request.
struct NodeMessage {
  NodeRequest kind = NodeRequest::balancing;
  std::string body;
};

namespace node_call {

template <class Request, class Form>
constexpr bool kHasForm = std::is_same_v<typename decltype(Request::kCall)::BodyForm, Form>;

template <class Request>
struct Numbered {
  std::uint8_t number = 0;
  Request request;
};

template <std::size_t kField = 0, std::size_t kSlot = 1, class Request, class Layout>
void swap_fields(Request& request, Layout& layout) {
  if constexpr (kField < boost::pfr::tuple_size_v<Request>) {
    auto& field = boost::pfr::get<kField>(request);
    auto& slot = boost::pfr::get<kSlot>(layout);
    constexpr bool kMatches = std::is_same_v<decltype(field), decltype(slot)>;
    if constexpr (kMatches) std::swap(field, slot);
    swap_fields<kMatches ? kField + 1 : kField, kSlot + 1>(request, layout);
  }
}

}  // namespace node_call

template <class Request>
NodeMessage encode_request(Request request) {
  constexpr auto kCall = Request::kCall;
  if constexpr (node_call::kHasForm<Request, AllFields>) {
    return {kCall.kind, std::is_empty_v<Request> ? std::string() : core::encoded(request)};
  } else if constexpr (node_call::kHasForm<Request, OnlyField>) {
    return {kCall.kind, core::encoded(boost::pfr::get<0>(request))};
  } else if constexpr (node_call::kHasForm<Request, RawField>) {
    return {kCall.kind, std::move(boost::pfr::get<0>(request))};
  } else if constexpr (node_call::kHasForm<Request, Alternative>) {
    return {kCall.kind,
            core::encoded(node_call::Numbered<Request>{*kCall.number, std::move(request)})};
  } else {
    typename decltype(kCall)::BodyForm layout{.number = *kCall.number};
    node_call::swap_fields(request, layout);
    return {kCall.kind, core::encoded(layout)};
  }
}

/// corrupt: the body is malformed.
template <class Request>
core::Result<Request> decode_request(const std::string& body) {
  if constexpr (node_call::kHasForm<Request, AllFields>) {
    return std::is_empty_v<Request> ? Request() : core::decoded<Request>(body);
  } else if constexpr (node_call::kHasForm<Request, OnlyField>) {
    TRY(auto field, core::decoded<boost::pfr::tuple_element_t<0, Request>>(body));
    return Request{std::move(field)};
  } else if constexpr (node_call::kHasForm<Request, RawField>) {
    return Request{body};
  } else if constexpr (node_call::kHasForm<Request, Alternative>) {
    TRY(auto numbered, core::decoded<node_call::Numbered<Request>>(body));
    return std::move(numbered.request);
  } else {
    TRY(auto layout, core::decoded<typename decltype(Request::kCall)::BodyForm>(body));
    Request request;
    node_call::swap_fields(request, layout);
    return request;
  }
}

}  // namespace drivers
