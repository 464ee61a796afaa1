#include "streams/kafka/kafka_reply.h"

namespace drivers {

kafka::Writer begin_answer(const kafka::RequestHeader& header) {
  kafka::Writer out(header.flexible);
  kafka::write_header(out, header);
  return out;
}

ports::FrameReply reply_of(kafka::Writer& out) {
  ports::FrameReply reply;
  reply.parts.emplace_back(out.take());
  return reply;
}

ports::FrameReply closing_reply() {
  ports::FrameReply reply;
  reply.is_silent = true;
  reply.closes = true;
  return reply;
}

}  // namespace drivers
