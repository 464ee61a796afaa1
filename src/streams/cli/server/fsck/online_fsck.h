#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <thread>

#include "base/ports/command_log.h"
#include "streams/cli/server/serve_options.h"
#include "streams/node/fsck/findings.h"

namespace app {

/// `clouduler fsck --online`: looks at everything that this node has stored while it works. On a
/// thread and with stores of its own, so that requests do not wait for it; only the command log is
/// asked on the logic thread. It applies that log once more, which takes as much memory as the
/// state has.
class OnlineFsck {
 public:
  /// Gets the place of a confirmed finding, such as the name of an object, on the logic thread.
  using OnDamage = std::function<void(const std::string& place)>;

  /// Begins at once.
  OnlineFsck(ports::asio::any_io_executor logic, ports::CommandLog& log,
             const ServeOptions& options, OnDamage on_damage);
  OnlineFsck(const OnlineFsck&) = delete;
  OnlineFsck& operator=(const OnlineFsck&) = delete;
  ~OnlineFsck();

  admin::StorageCheck facts() const;

  /// Ends soon, whatever is left to be looked at. The logic thread must run until it has.
  void give_up() { is_given_up_ = true; }

 private:
  struct Look;
  void run();
  Look look(const drivers::SeenDamage* before);
  ports::Task<void> walk(drivers::FindingSink& sink, core::Result<void>& done);

  const ports::asio::any_io_executor logic_;
  ports::CommandLog& log_;
  const ServeOptions options_;
  const OnDamage on_damage_;
  std::atomic<bool> is_given_up_ = false;
  mutable std::mutex mutex_;
  admin::StorageCheck facts_;  // Guarded by mutex_.
  /// One for each pass. They outlive their pass, because the logic thread still uses a pass's
  /// executor for a moment after it has delivered the last result.
  std::list<ports::asio::io_context> loops_;
  std::thread thread_;  // Last: uses all of the above.
};

}  // namespace app
