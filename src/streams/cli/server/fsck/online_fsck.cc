#include "streams/cli/server/fsck/online_fsck.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "base/ports/concurrency.h"
#include "streams/cli/server/fsck/fsck_places.h"

namespace app {
namespace {

namespace asio = boost::asio;

/// All that is kept and shown; the counts go on.
constexpr std::size_t kMostFindings = 1000;

/// The node's own command log, asked on the thread that it belongs to.
class LogOfLogicThread final : public ports::CommandLog {
 public:
  LogOfLogicThread(asio::any_io_executor logic, ports::CommandLog& log)
      : logic_(std::move(logic)), log_(log) {}

  ports::Task<core::Result<std::vector<ports::LogEntry>>> read(core::Index after,
                                                               std::size_t limit) override {
    auto reading = log_.read(after, limit);
    co_return co_await ports::run_on(logic_, std::move(reading));
  }
  ports::Task<core::Result<std::optional<ports::LogSnapshot>>> load_snapshot() override {
    auto loading = log_.load_snapshot();
    co_return co_await ports::run_on(logic_, std::move(loading));
  }

  // Who looks changes nothing, and does not wait for more.
  ports::Task<core::Result<core::Index>> append(std::vector<std::string>,
                                                ports::LogSpace) override {
    co_return only_read();
  }
  ports::Task<core::Result<void>> wait(core::Index) override { co_return only_read(); }
  ports::Task<core::Result<void>> store_snapshot(ports::LogSnapshot) override {
    co_return only_read();
  }
  ports::Task<core::Result<void>> truncate(core::Index) override { co_return only_read(); }

 private:
  static std::unexpected<core::Error> only_read() {
    return core::fail(core::Errc::invalid, "the command log is read-only during fsck");
  }

  asio::any_io_executor logic_;
  ports::CommandLog& log_;
};

}  // namespace

/// What one walk over everything found.
struct OnlineFsck::Look {
  admin::FsckCounts counts;
  drivers::SeenDamage damage;
  std::vector<std::string> lines;
  core::Result<void> done;
};

OnlineFsck::OnlineFsck(asio::any_io_executor logic, ports::CommandLog& log,
                       const ServeOptions& options, OnDamage on_damage)
    : logic_(std::move(logic)), log_(log), options_(options), on_damage_(std::move(on_damage)) {
  facts_.running = true;
  thread_ = std::thread([this] { run(); });
}

OnlineFsck::~OnlineFsck() {
  give_up();
  thread_.join();
}

admin::StorageCheck OnlineFsck::facts() const {
  const std::lock_guard lock(mutex_);
  return facts_;
}

void OnlineFsck::run() {
  Look found = look(nullptr);
  if (found.done && found.counts.damaged > 0 && !is_given_up_) found = look(&found.damage);
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const std::lock_guard lock(mutex_);
  facts_.running = false;
  facts_.ended_at_ms = std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
  facts_.counts = found.counts;
  facts_.findings = std::move(found.lines);
  if (!found.done) facts_.failure = found.done.error().context;
  if (is_given_up_) facts_.failure = "the node is shutting down";
}

/// `before`: what an earlier look found; damage that it did not find is none. Null at the first.
OnlineFsck::Look OnlineFsck::look(const drivers::SeenDamage* before) {
  Look found;
  std::uint64_t changed = 0;  // And not damaged.
  const auto keep = [&](const drivers::Finding& one) -> core::Result<void> {
    if (one.is_damage && before != nullptr && !before->has(one)) {
      changed += 1;
      return {};
    }
    if (one.is_damage) found.damage.add(one);
    if (found.lines.size() == kMostFindings) return {};
    if (one.is_damage && before != nullptr)
      asio::post(logic_, std::bind_front(on_damage_, one.place));
    found.lines.push_back(line_of(one));
    found.lines.back().pop_back();  // The end of the line.
    return {};
  };
  drivers::FindingSink sink(keep, [this] { return !is_given_up_; });
  asio::io_context& loop = loops_.emplace_back(1);
  asio::co_spawn(loop, walk(sink, found.done), [&loop](const std::exception_ptr& error) {
    if (error) std::rethrow_exception(error);
    loop.stop();
  });
  loop.run();
  found.counts = sink.counts();
  found.counts.damaged -= changed;
  return found;
}

ports::Task<void> OnlineFsck::walk(drivers::FindingSink& sink, core::Result<void>& done) {
  LogOfLogicThread log(logic_, log_);
  done = co_await check_all(log, sink, options_, true);
}

}  // namespace app
