#include "streams/engine/local_node.h"

#include "streams/engine/context.h"

namespace drivers {

LocalNode::LocalNode(EngineContext& context)
    : context_(context), ports_(context.ports), life_(context.life) {}

const EngineOptions& LocalNode::options() const {
  return context_.options;
}

core::PlausibleTime LocalNode::now() const {
  return context_.now();
}

bool LocalNode::is_stopping() const {
  return context_.is_stopping;
}

bool LocalNode::holds_lease() const {
  return context_.is_holder();
}

void LocalNode::log(const std::string& line) const {
  context_.log_line(line);
}

ports::Task<core::Result<void>> LocalNode::make_durable() const {
  return context_.make_durable();
}

ports::Task<void> LocalNode::try_make_durable() const {
  return ports_.archive.try_make_durable();
}

}  // namespace drivers
