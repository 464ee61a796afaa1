#pragma once

#include <string>
#include <string_view>

#include "base/core/time.h"
#include "base/http/http_message.h"
#include "streams/model/request.h"
#include "streams/protocol/http/body.h"
#include "streams/protocol/http/parsed.h"
#include "streams/protocol/http/target.h"

namespace durable {

/// The request of a PUT, but for its content: what a body means depends on the stream's type, which
/// a fork may leave to its source.
/// 400: a header that makes no sense, or two that contradict each other.
Parsed<stream::CreateRequest> parse_create(std::string name, const core::HttpRequest& request,
                                           core::WallMs now,
                                           const StreamRoots& roots = StreamRoots());

/// Returns the request target to redirect a creation to: `target` with `placed=true` in its query,
/// which makes the next node create the stream instead of choosing an owner again.
std::string placed_target(std::string_view target);

/// Whether the content's type is only known once the fork's source has been looked at.
bool needs_source_type(const stream::CreateRequest& create, const core::HttpRequest& request);

/// Adds the body, or why it is none; the request's content type must be known by now.
void add_content(stream::CreateRequest& create, std::string_view body, BodyFramer& framer);

/// `location`: the stream's absolute URL.
core::HttpResponse answer_create(const stream::CreateReply& reply, std::string_view location);

/// The absolute URL of a path, as the client may call it.
std::string location_of(std::string_view path, const core::HttpFields& fields);

}  // namespace durable
