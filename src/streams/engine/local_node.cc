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

void LocalNode::suspect_object(std::string_view name) const {
  const auto object = stream::data_object_of(cluster(), name);
  if (!object || view()->objects.find(object->id) == nullptr) return;
  context_.blocks.damaged().suspects().insert(object->id);
}

ports::Task<core::Result<void>> LocalNode::make_durable() const {
  return context_.make_durable();
}

ports::Task<void> LocalNode::try_make_durable() const {
  return ports_.archive.try_make_durable();
}

}  // namespace drivers
