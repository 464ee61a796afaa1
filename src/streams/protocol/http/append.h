#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/time.h"
#include "base/http/http_message.h"
#include "streams/model/request.h"
#include "streams/protocol/http/body.h"
#include "streams/protocol/http/parsed.h"

namespace durable {

/// The request of a POST, its body framed. A body that is no good is not refused here but noted in
/// the request: the stream's state is judged first.
/// 400: bad producer headers or expected offset, no body and no close, no Content-Type.
Parsed<stream::AppendRequest> parse_append(std::string name, const core::HttpRequest& request,
                                           BodyFramer& framer, core::WallMs now);

/// The same of a head whose body is still to come: what it says of the batch is missing.
Parsed<stream::AppendRequest> parse_append_head(std::string name, const core::HttpRequest& request,
                                                core::WallMs now);

/// Why the stream, as it is, takes no such append, whatever its body will be. None: it may.
std::optional<stream::AppendReply> judge_append_head(const stream::AppendRequest& head,
                                                     const stream::StreamFacts& facts);

/// What the answer must know of the request.
struct AppendEcho {
  bool has_producer = false;
  std::uint64_t sequence = 0;
  std::string invalid_body;
};
AppendEcho echo_of(const stream::AppendRequest& request);

core::HttpResponse answer_append(const AppendEcho& echo, const stream::AppendReply& reply);

/// Our extension: a POST with the parameter trim_before and no body drops the records before that
/// offset. None: this POST is no trim.
Parsed<std::optional<core::Offset>> parse_trim(std::string_view query,
                                               const core::HttpRequest& request);

}  // namespace durable
