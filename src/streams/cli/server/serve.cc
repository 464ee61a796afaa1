#include "streams/cli/server/serve.h"

#include "base/cli/server/log_lines.h"
#include "streams/cli/server/descriptors.h"
#include "streams/cli/server/stream_node.h"

namespace app {
namespace {

int run_serve(const Invocation& invocation) {
  const auto options = parse_serve_options(invocation.flags);
  if (!options) return complain("serve", options.error());
  start_log(options->log_level);
  const std::size_t limit = raise_descriptor_limit();
  const auto descriptors = plan_descriptors(limit, network_threads(*options));
  if (!descriptors) return complain("serve", descriptors.error().context, kUsage);
  StreamNode node(*options, *descriptors);
  return node.run();
}

}  // namespace

CommandSpec serve_command() {
  return CommandSpec{
      .path = "serve",
      .summary = "Run a stream node",
      .arguments = {},
      .flags = serve_flags(),
      .examples =
          "  # Run a single node that stores everything in ./data\n"
          "  clouduler serve\n"
          "  # Use another data directory and port\n"
          "  clouduler serve --data-dir /var/lib/clouduler --listen 127.0.0.1:8080\n",
      .run = run_serve,
      .details =
          "SIGTERM or Ctrl-C shuts the node down cleanly, with exit status 0. The status is 1 if "
          "the node was fenced, the shutdown timed out, a second signal interrupted it, or a "
          "storage outage left records in the write-ahead log for a later recovery. All "
          "nodes of a cluster need the same --cluster-id, storage locations and heartbeat, node "
          "timeout and lease settings."};
}

}  // namespace app
