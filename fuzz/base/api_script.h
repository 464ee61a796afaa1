#pragma once

#include <functional>
#include <string_view>

#include "base/permit/token.h"
#include "base/ports/http.h"
#include "sim/base/world.h"

namespace fuzz {

/// The node that serves the requests.
constexpr core::NodeId kNode{1};

/// The access token that a request sends unless it has its own Authorization header.
const permit::Token& admin_token();

/// Sends the requests of a fuzzer's input to `handler`, one at a time. Each line is one of:
///
///   METHOD TARGET [BODY]   a request
///   +Name: value           a header of the next request
///   >BYTES                 input for the next request, once its connection is upgraded
///
/// `$backup` and `$upload` stand for the latest value of that field in a response. Aborts if a
/// request hangs, gets a malformed response or status 500, or succeeds without a token where it
/// must not. Prints each response if CLOUDULER_FUZZ_TRACE is set. Stops early if `after_request`
/// returns false.
void run_api_script(std::string_view script, sim::SimWorld& world, ports::HttpHandler& handler,
                    const std::function<bool()>& after_request);

}  // namespace fuzz
