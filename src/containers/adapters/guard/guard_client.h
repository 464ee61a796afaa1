#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "containers/adapters/guard/guard_link.h"
#include "containers/ports/fence_guard.h"

namespace adapters {

/// The daemon's side of the guard (containers/guard/process.h). Whatever is asked first starts one
/// if none answers: one that died is replaced by the next renewal, and one that hangs is killed for
/// it.
class GuardClient final : public ports::FenceGuard {
 public:
  /// `socket_path` is where the guard listens. `start` are the words that start it: a program that
  /// ends with status 0 once it does, else with a line that says why not. Without any, only one
  /// that is there already is used.
  GuardClient(ports::asio::any_io_executor executor, std::string socket_path,
              std::vector<std::string> start);
  ~GuardClient() override;

  /// Replaces the words: how a guard has to make cgroups is known only once the engine has said it.
  void set_start(std::vector<std::string> start) { link_->set_start(std::move(start)); }

  /// Called after a run's cgroup has been removed.
  std::function<void(const std::string& run)> on_released;

  ports::Task<core::Result<std::string>> watch(std::string run, core::Time grace) override;
  ports::Task<core::Result<void>> release(std::string run) override;
  ports::Task<core::Result<void>> kill(std::string run) override;
  ports::Task<core::Result<void>> renew(core::Time deadline, bool opens) override;
  ports::Task<core::Result<std::vector<Watched>>> list() override;
  ports::Task<core::Result<void>> freeze(std::string run, core::Time until,
                                         core::Time recovery) override;
  ports::Task<core::Result<void>> thaw(std::string run) override;
  std::optional<core::Time> deadline() const override { return deadline_; }
  core::Time watchdog_timeout() const override { return watchdog_timeout_; }

 private:
  ports::Task<core::Result<GuardReply>> ask(guard::Request request);

  ports::asio::any_io_executor executor_;
  std::shared_ptr<GuardLink> link_;     // Outlives this by what is under way.
  std::optional<core::Time> deadline_;  // As of the last answer; none: the last one did not come.
  core::Time watchdog_timeout_{0};
  std::string logged_error_;  // Empty after a response.
};

}  // namespace adapters
