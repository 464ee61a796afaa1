#pragma once

#include <memory>
#include <string>

#include "base/adapters/http/client.h"
#include "base/cli/client/endpoints.h"
#include "base/ports/signal.h"
#include "containers/model/exec/exec_frame.h"

namespace app {

/// The client's side of an upgraded exec connection.
class ExecConnection {
 public:
  explicit ExecConnection(ports::asio::any_io_executor executor)
      : executor_(executor), sent_(std::move(executor)) {}

  /// Starts the command through the first node that accepts it. It tries another node only if the
  /// command cannot have started. unknown: the command may have started.
  ports::Task<core::Result<void>> open(Endpoints nodes, std::string target, std::string body);

  /// Makes receive() fail.
  void close() { client_->close(); }

  /// The node that runs the container.
  const std::string& node() const { return node_; }

  ports::Task<core::Result<container::ExecFrame>> receive();

  /// May be called concurrently. False: the connection is lost, which receive() reports.
  ports::Task<bool> send(container::ExecFrame::Kind kind, std::string payload);

 private:
  ports::Task<core::Result<void>> upgrade(adapters::HttpCall call);

  ports::asio::any_io_executor executor_;
  std::unique_ptr<adapters::HttpClient> client_;
  std::string node_;
  container::ExecFrameReader reader_;
  bool is_sending_ = false;
  ports::Signal sent_;
};

}  // namespace app
