#include "streams/model/state/machine.h"

#include <variant>

namespace stream {

bool Machine::may_use_reserve(const Command& command) {
  return !std::holds_alternative<CreateStream>(command) &&
         !std::holds_alternative<OpenStream>(command) &&
         !std::holds_alternative<OpenStreams>(command) &&
         !std::holds_alternative<ReserveObjects>(command) &&
         !std::holds_alternative<ReserveProducers>(command) &&
         !std::holds_alternative<CompactObjects>(command) &&
         !std::holds_alternative<CleanExtents>(command) &&
         !std::holds_alternative<TouchStreams>(command) &&
         !std::holds_alternative<BeginProducer>(command) &&
         !std::holds_alternative<JoinTransaction>(command);
}

bool Machine::may_stay_in_memory(const Command& command) {
  return std::holds_alternative<cluster::RegisterNode>(command) ||
         std::holds_alternative<AdoptLife>(command);
}

bool Machine::goes_first(const Command& command) {
  return std::holds_alternative<cluster::Heartbeat>(command) ||
         std::holds_alternative<cluster::FenceNode>(command) ||
         std::holds_alternative<cluster::FenceSelf>(command);
}

}  // namespace stream

template std::string cmdlog::encode_entry<stream::Command>(cmdlog::Service, const stream::Command&);
template core::Result<stream::Command> cmdlog::decode_entry<stream::Command>(cmdlog::Service,
                                                                             std::string_view);
