#pragma once

#include "streams/ports/frames.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/wire.h"

namespace drivers {

/// What every answer begins with, and an answer that is written.
kafka::Writer begin_answer(const kafka::RequestHeader& header);
ports::FrameReply reply_of(kafka::Writer& out);

/// Returns a response whose body is written by `write(out, arguments...)`.
ports::FrameReply reply_with(const kafka::RequestHeader& header, auto write,
                             const auto&... arguments) {
  kafka::Writer out = begin_answer(header);
  write(out, arguments...);
  return reply_of(out);
}

/// No answer, and the end of the connection.
ports::FrameReply closing_reply();

}  // namespace drivers
