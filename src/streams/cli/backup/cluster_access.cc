#include "streams/cli/backup/cluster_access.h"

#include <utility>

#include "base/cli/client/stream_client.h"
#include "base/cli/tell.h"
#include "streams/cli/backup/progress_line.h"

namespace app {
namespace {

constexpr std::size_t kMaxBackupResponseBytes = 256u << 20;

class HttpAdminChannel final : public ports::AdminChannel {
 public:
  HttpAdminChannel(ports::asio::any_io_executor executor, Endpoints node)
      : executor_(std::move(executor)), node_(std::move(node)) {}

  ports::Task<core::Result<ports::AdminResponse>> post(ports::AdminRequest request) override {
    if (idle_clients_.empty()) {
      adapters::HttpClientOptions options;
      options.max_body = kMaxBackupResponseBytes;
      idle_clients_.push_back(std::make_unique<StreamClient>(executor_, node_, std::move(options)));
    }
    std::unique_ptr<StreamClient> client = std::move(idle_clients_.back());
    idle_clients_.pop_back();
    HeaderList headers;
    headers.emplace_back("Content-Type",
                         request.is_binary ? "application/cbor" : "application/json");
    if (request.is_binary)
      headers.emplace_back("X-Clouduler", "1");  // The listener refuses other types without it.
    CO_TRY(adapters::HttpAnswer answer,
           co_await client->call(core::HttpMethod::post, std::move(request.target),
                                 std::move(headers), std::move(request.body)));
    idle_clients_.push_back(std::move(client));
    std::string checksum = field_of(answer, "Clouduler-Crc32c");
    co_return ports::AdminResponse{answer.status, std::move(answer.body), std::move(checksum)};
  }

 private:
  ports::asio::any_io_executor executor_;
  Endpoints node_;
  std::vector<std::unique_ptr<StreamClient>> idle_clients_;
};

}  // namespace

drivers::BackupClientSetup backup_client_setup(const RepositoryCall& call, const Endpoints& nodes,
                                               core::Random& random) {
  drivers::BackupClientSetup setup{{}, call.repository, call.timers, random, call.timeout};
  for (const HttpUrl& url : nodes.urls) {
    Endpoints node = nodes;
    node.urls.assign(1, url);
    setup.nodes.push_back(std::make_shared<HttpAdminChannel>(call.executor, std::move(node)));
  }
  setup.on_progress = [&call] { call.watchdog.note_progress(); };
  setup.on_notice = [](const std::string& line) {
    ProgressLine::clear();
    tell("{}\n", one_line(line));
  };
  return setup;
}

}  // namespace app
