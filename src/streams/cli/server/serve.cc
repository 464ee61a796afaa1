#include "streams/cli/server/serve.h"

#include "base/cli/command.h"
#include "base/cli/server/log_lines.h"
#include "streams/cli/server/descriptors.h"
#include "streams/cli/server/stream_node.h"

namespace app {

int serve(const ServeOptions& options) {
  start_log(options.log_level);
  const std::size_t limit = raise_descriptor_limit();
  const auto descriptors = plan_descriptors(limit, network_threads(options));
  if (!descriptors) return complain("serve", descriptors.error().context, kUsage);
  StreamNode node(options, *descriptors);
  return node.run();
}

}  // namespace app
