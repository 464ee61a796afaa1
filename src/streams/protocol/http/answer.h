#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "base/http/error_status.h"
#include "base/http/http_message.h"
#include "streams/protocol/http/parsed.h"

namespace durable {

// Header names of the protocol.
inline constexpr std::string_view kNextOffset = "Stream-Next-Offset";
inline constexpr std::string_view kClosed = "Stream-Closed";
inline constexpr std::string_view kUpToDate = "Stream-Up-To-Date";
inline constexpr std::string_view kCursor = "Stream-Cursor";
inline constexpr std::string_view kStreamSeq = "Stream-Seq";
inline constexpr std::string_view kTtl = "Stream-TTL";
inline constexpr std::string_view kExpiresAt = "Stream-Expires-At";
inline constexpr std::string_view kExpectedOffset = "Stream-Expected-Offset";
inline constexpr std::string_view kForkedFrom = "Stream-Forked-From";
inline constexpr std::string_view kForkOffset = "Stream-Fork-Offset";
inline constexpr std::string_view kForkSubOffset = "Stream-Fork-Sub-Offset";
inline constexpr std::string_view kProducerId = "Producer-Id";
inline constexpr std::string_view kProducerEpoch = "Producer-Epoch";
inline constexpr std::string_view kProducerSeq = "Producer-Seq";
inline constexpr std::string_view kExpectedSeq = "Producer-Expected-Seq";
inline constexpr std::string_view kReceivedSeq = "Producer-Received-Seq";
// Ours, see docs/reference/http.md.
inline constexpr std::string_view kStartOffset = "Stream-Start-Offset";
inline constexpr std::string_view kRetentionSeconds = "Stream-Retention-Seconds";
inline constexpr std::string_view kRetentionBytes = "Stream-Retention-Bytes";

/// Whole header lines that every answer to a client has, whoever makes it: security and CORS.
std::string_view common_headers();

/// An answer with what every answer has: the security and CORS headers.
core::HttpResponse answer(unsigned status);

/// The same with a line of text that says why.
core::HttpResponse answer_text(unsigned status, std::string_view text);
core::HttpResponse answer_refusal(const Refusal& refusal);

core::HttpResponse answer_json(unsigned status, const nlohmann::ordered_json& json);

/// The statuses that answer_error() uses.
http::ErrorOverrides error_statuses();

/// A failure of the node, mapped to a status once for all requests. `target` is what was asked for,
/// as it was sent.
core::HttpResponse answer_error(const core::Error& error, std::string_view target);

/// The node at `address`, a URL without a path, answers for `target`. Nothing may keep this answer,
/// for that may change at any time.
core::HttpResponse answer_elsewhere(std::string_view address, std::string_view target);

/// "Try again soon": nothing may keep this answer.
core::HttpResponse answer_unavailable(std::string_view text);
/// 503 for what may have happened, or may yet: it says so to people and, as `Stream-Outcome:
/// unknown`, to programs. Rule P20.
core::HttpResponse answer_unknown(std::string_view text);

/// To a method that the path does not have. `allow` is the list of those it has.
core::HttpResponse answer_method(std::string_view allow);

/// To OPTIONS: what browsers may do. `wanted`: the request headers that a page wants to send.
core::HttpResponse answer_options(std::string_view wanted);

}  // namespace durable
