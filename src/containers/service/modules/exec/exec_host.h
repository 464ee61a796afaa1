#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "containers/service/modules/exec/exec_session.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// The exec sessions in this node's containers. Use it on the logic thread.
class ExecHost {
 public:
  /// Bounds the memory of their buffers and the connections to Docker. It refuses no one-off run,
  /// because each of those has a container of its own and at most one session.
  static constexpr std::size_t kMaxSessions = 32;

  /// As in ModuleContext.
  struct Context {
    ports::asio::any_io_executor logic;
    ports::Timers& timers;
    core::Random& random;
    const ContainerService& service;
    std::function<const std::vector<container::Found>&()> containers;
    std::function<void(const std::string&, bool)> set_attached = {};
  };

  ExecHost(Context context, ports::ExecRunner& runner);

  /// Serves the exec requests. A session belongs to the node that opened it.
  void serve(NodeRequests& requests);

  /// Closes abandoned sessions, and all sessions when it is cancelled.
  ports::Task<void> run();

  std::size_t session_count() const { return sessions_.size() + starting_; }

 private:
  using Key = std::pair<core::NodeId, std::uint64_t>;

  ports::Task<core::Result<std::uint64_t>> open(core::NodeId from, ExecOpen request);
  ports::Task<core::Result<std::uint64_t>> attach(core::NodeId from, ExecAttach request);
  ports::Task<core::Result<ExecFrames>> read(core::NodeId from, ExecRead request);
  ports::Task<core::Result<bool>> send(core::NodeId from, ExecSend request);
  core::Result<void> close(core::NodeId from, ExecClose request);
  /// Returns the ID of the new session.
  std::uint64_t add_session(core::NodeId from, std::unique_ptr<ports::ExecProcess> process,
                            const container::ExecOptions& options);
  core::Result<std::string> container_of(const container::Run& run) const;
  core::Result<std::shared_ptr<ExecSession>> find(core::NodeId from, std::uint64_t id) const;
  void tick();

  const Context context_;
  ports::ExecRunner& runner_;
  std::map<Key, std::shared_ptr<ExecSession>> sessions_;
  std::size_t starting_ = 0;
  std::set<container::Run> attaching_;
  ports::Signal opened_;
  std::shared_ptr<void> alive_ = std::make_shared<int>();
};

/// An error if this node is fenced: its containers are being stopped, and its view of instances and
/// access tokens may be outdated.
core::Result<void> check_exec_allowed(const ContainerService& service);

}  // namespace drivers
