#include "containers/adapters/guard/guard_client.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cstring>
#include <utility>

#include "base/adapters/await.h"
#include "base/adapters/clock/asio_timers.h"
#include "containers/guard/verdict_text.h"
#include "containers/guard/watchdog.h"

namespace adapters {

namespace asio = ports::asio;
using core::Errc;
using core::fail;
using core::Result;
using guard::Deed;
using ports::Task;

namespace {

// What a kill may take (rule Q26), and how often it is looked whether it has.
constexpr core::Time kKillTime = std::chrono::seconds(1);
constexpr core::Time kLook = std::chrono::milliseconds(10);

guard::Request request_for(Deed deed, const std::string& run = {}) {
  guard::Request request;
  request.deed = deed;
  // One that is too long is refused by the guard: it is no name.
  std::memcpy(request.run.data(), run.data(), std::min(run.size(), request.run.size() - 1));
  return request;
}

ports::FenceGuard::Watched take_entry(std::string_view& text) {
  ports::FenceGuard::Watched one;
  const auto flags = static_cast<std::uint8_t>(text[0]);
  const auto size = static_cast<std::uint8_t>(text[1]);
  one.run = text.substr(2, size);
  one.is_populated = (flags & guard::kPopulated) != 0;
  one.is_killed = (flags & guard::kKilled) != 0;
  one.is_recovering = (flags & guard::kRecovering) != 0;
  text.remove_prefix(std::min<std::size_t>(text.size(), 2 + size));
  return one;
}

}  // namespace

GuardClient::GuardClient(asio::any_io_executor executor, std::string socket_path,
                         std::vector<std::string> start)
    : executor_(executor),
      link_(std::make_shared<GuardLink>(std::move(executor), std::move(socket_path),
                                        std::move(start))) {}

GuardClient::~GuardClient() {
  link_->close();
}

Task<Result<GuardReply>> GuardClient::ask(guard::Request request) {
  auto reply = co_await link_->ask(request);
  if (reply) {
    deadline_ = core::Time(reply->head.deadline_us);
    logged_error_.clear();
  } else {
    deadline_.reset();
    const std::string& error = reply.error().context;
    if (std::exchange(logged_error_, error) != error) {
      spdlog::warn("a request to the guard failed: {}", error);
    }
  }
  co_return reply;
}

Task<Result<std::string>> GuardClient::watch(std::string run, core::Time grace) {
  if (!guard::Board::is_name(run)) {
    co_return fail(Errc::invalid,
                   fmt::format("'{}' is not a valid container name for the guard", run));
  }
  guard::Request request = request_for(Deed::watch, run);
  request.time_us = grace.count();
  CO_TRY(GuardReply reply, co_await ask(request));
  CO_TRY_VOID(guard::result_of(reply.head.verdict, run));
  co_return std::move(reply.text);
}

Task<Result<void>> GuardClient::release(std::string run) {
  const guard::Request request = request_for(Deed::release, run);
  CO_TRY(const GuardReply reply, co_await ask(request));
  if (reply.head.verdict != guard::Verdict::not_found) {
    CO_TRY_VOID(guard::result_of(reply.head.verdict, run));
  }
  if (on_released) on_released(run);
  co_return Result<void>();
}

Task<Result<void>> GuardClient::kill(std::string run) {
  const guard::Request request = request_for(Deed::kill, run);
  CO_TRY(const GuardReply reply, co_await ask(request));
  CO_TRY_VOID(guard::result_of(reply.head.verdict, run));
  const guard::Request look = request_for(Deed::look, run);
  asio::steady_timer pause(executor_);
  for (core::Time waited{0}; waited < kKillTime; waited += kLook) {
    CO_TRY(const GuardReply seen, co_await ask(look));
    std::string_view text = seen.text;
    if (text.empty() || !take_entry(text).is_populated) co_return Result<void>();
    pause.expires_after(kLook);
    co_await pause.async_wait(kAwait);
  }
  co_return fail(Errc::unknown,
                 fmt::format("{} was killed, but some of its processes are still running", run));
}

Task<Result<void>> GuardClient::freeze(std::string run, core::Time until, core::Time recovery) {
  guard::Request request = request_for(Deed::freeze, run);
  request.time_us = until.count();
  request.flag = static_cast<std::uint32_t>(recovery / std::chrono::seconds(1));
  CO_TRY(const GuardReply reply, co_await ask(request));
  CO_TRY_VOID(guard::result_of(reply.head.verdict, "the freeze of " + run));
  const guard::Request look = request_for(Deed::look, run);
  const AsioTimers clock;
  asio::steady_timer pause(executor_);
  while (clock.now() < until) {
    CO_TRY(const GuardReply seen, co_await ask(look));
    CO_TRY_VOID(guard::result_of(seen.head.verdict, run));
    if (!seen.text.empty() && (seen.text[0] & guard::kFrozen) != 0) co_return Result<void>();
    pause.expires_after(kLook);
    co_await pause.async_wait(kAwait);
  }
  co_return fail(Errc::conflict, fmt::format("the processes of {} did not freeze in time", run));
}

Task<Result<void>> GuardClient::thaw(std::string run) {
  const guard::Request request = request_for(Deed::thaw, run);
  CO_TRY(const GuardReply reply, co_await ask(request));
  co_return guard::result_of(reply.head.verdict, "the thaw of " + run);
}

Task<Result<void>> GuardClient::renew(core::Time deadline, bool opens) {
  guard::Request request = request_for(Deed::renew);
  request.time_us = deadline.count();
  request.flag = opens ? 1 : 0;
  CO_TRY(const GuardReply reply, co_await ask(request));
  co_return guard::result_of(reply.head.verdict, "the new deadline");
}

Task<Result<std::vector<ports::FenceGuard::Watched>>> GuardClient::list() {
  std::vector<Watched> all;
  guard::Request request = request_for(Deed::watchdog);
  CO_TRY(const GuardReply watchdog, co_await ask(request));
  const core::Time timeout = std::chrono::seconds(watchdog.head.next);
  if (std::exchange(watchdog_timeout_, timeout) != timeout &&
      timeout > guard::Watchdog::kPatience) {
    spdlog::warn(
        "the watchdog device did not accept a timeout of {} s, so a failover from this node allows "
        "{} s for it",
        guard::Watchdog::kPatience / std::chrono::seconds(1), watchdog.head.next);
  }
  request = request_for(Deed::list);
  do {
    CO_TRY(const GuardReply reply, co_await ask(request));
    CO_TRY_VOID(guard::result_of(reply.head.verdict, "the list request"));
    for (std::string_view text = reply.text; text.size() > 2;) all.push_back(take_entry(text));
    request.flag = reply.head.next;
  } while (request.flag != 0);
  co_return all;
}

}  // namespace adapters
