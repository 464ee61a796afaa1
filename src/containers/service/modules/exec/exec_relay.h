#pragma once

#include <optional>
#include <string>

#include "base/ports/http.h"
#include "base/ports/signal.h"
#include "containers/service/modules/exec/exec_messages.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// An open session, as the relaying node knows it.
struct RemoteExec {
  core::NodeId node{};
  std::string node_name;
  std::uint64_t session = 0;
};

/// Copies frames between a client's upgraded connection and the node of the container. It holds at
/// most one message per direction. Use it on the connection's thread, whose executor is `executor`.
class ExecRelay {
 public:
  ExecRelay(const ModuleContext& context, ports::asio::any_io_executor executor,
            ports::HttpExchange& client, RemoteExec remote);

  /// Returns when the session is closed and the client has disconnected.
  ports::Task<void> run();

 private:
  ports::Task<void> relay_output();
  ports::Task<void> relay_input();
  ports::Task<core::Result<void>> forward_frames();
  ports::Task<core::Result<std::string>> send(NodeMessage request);
  template <class Request, class Reply = typename Request::Reply>
  ports::Task<core::Result<Reply>> call(const Request& request) {
    return ports::decode_reply<Reply>(send(encode_request(request)));
  }
  ports::Task<bool> write(std::string bytes);
  ports::Task<void> close_remote();

  const ModuleContext& context_;
  ports::asio::any_io_executor executor_;
  ports::HttpExchange& client_;
  const RemoteExec remote_;
  container::ExecFrameReader reader_;
  std::optional<core::Error> input_error_;
  bool is_remote_closed_ = false;
  bool has_input_ended_ = false;
  ports::Signal input_ended_;
};

}  // namespace drivers
