#include "streams/cli/backup/cluster_access.h"

#include <utility>

#include "base/cli/client/admin_call.h"
#include "base/cli/tell.h"
#include "streams/cli/backup/progress_line.h"

namespace app {
namespace {

constexpr std::size_t kMaxBackupResponseBytes = 256u << 20;

}  // namespace

drivers::BackupClientSetup backup_client_setup(const RepositoryCall& call, const Endpoints& nodes,
                                               core::Random& random) {
  drivers::BackupClientSetup setup{{}, call.repository, call.timers, random, call.timeout};
  adapters::HttpClientOptions limits;
  limits.max_body = kMaxBackupResponseBytes;
  for (const HttpUrl& url : nodes.urls) {
    Endpoints node = nodes;
    node.urls.assign(1, url);
    setup.nodes.push_back(http_channel(call.executor, std::move(node), limits));
  }
  setup.on_progress = [&call] { call.watchdog.note_progress(); };
  setup.on_notice = [](const std::string& line) {
    ProgressLine::clear();
    tell("{}\n", one_line(line));
  };
  return setup;
}

}  // namespace app
