#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/http/http_message.h"
#include "streams/model/request.h"

namespace durable {

/// The entity tags of all If-Match fields, separated by commas. Nothing if the request has no such
/// field, or if it has `*`, which every existing stream matches.
std::optional<std::string> if_match_of(const core::HttpFields& fields);

/// Whether one of `tags` is the ETag of a read that reaches the stream's tail, from any offset and
/// in any coding, or the tail's offset. A weak tag matches nothing (RFC 9110, section 13.1.1).
bool names_current_state(std::string_view tags, const stream::StreamFacts& facts);

core::HttpResponse answer_precondition_failed(core::Offset tail);

}  // namespace durable
