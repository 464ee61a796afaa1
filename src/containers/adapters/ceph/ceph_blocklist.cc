#include "containers/adapters/ceph/ceph_blocklist.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <thread>

#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/process/process.h"
#include "base/core/encoding/number.h"
#include "containers/adapters/ceph/ceph_client.h"

namespace adapters {
namespace {

using std::chrono::seconds;

constexpr const char* kTenYearsInSeconds = "315360000";
/// A difference of three between calendar years is more than two years.
constexpr int kMinCalendarYears = 3;
/// Outlasts a monitor election with Ceph's default timeouts.
constexpr core::Time kCephCallTimeout = seconds(20);
constexpr core::Time kAccessCheckTimeout = seconds(10);
/// A removal is killed this long after the start of the read that found the short entry.
constexpr core::Time kRemovalWindow = seconds(10);
/// Outlasts every other node's removal, and two heartbeats, with which OSDs share new maps.
constexpr core::Time kSettleTime = kRemovalWindow + seconds(2);

core::Result<std::string> run_ceph(const CephOptions& options,
                                   const std::vector<std::string>& arguments, core::Time timeout) {
  // `timeout` ends the command even if this process is paused or killed. It treats 0 as no limit.
  const double limit = std::max(0.001, std::chrono::duration<double>(timeout).count());
  std::vector<std::string> command = ceph_arguments(options);
  command.insert(command.begin(),
                 {"timeout", "--signal=KILL", fmt::format("{:.3f}", limit), "ceph"});
  command.insert(command.end(), {"--log_to_stderr=false", "--err_to_stderr=false"});
  command.insert(command.end(), arguments.begin(), arguments.end());
  auto result = run_program(command, tool_options(timeout));
  if (result && result->succeeded()) return std::move(result->output);
  const std::string& line = result ? result->error_line : result.error().context;
  const std::string problem = fmt::format("`ceph {}` {}", fmt::join(arguments, " "),
                                          line.empty() ? "timed out" : "failed: " + line);
  if (line.find("EACCES") == std::string::npos) {
    return core::fail(core::Errc::unknown, problem,
                      "check the Ceph monitors and the drive's ceph settings");
  }
  return core::fail(
      core::Errc::invalid, problem,
      fmt::format("give client.{} the mon caps 'allow r, allow command \"osd blocklist\"'",
                  options.user));
}

/// What the OSD map has about one client.
struct BlocklistEntry {
  std::string expiry;  // Empty: there is no entry.
  bool is_long = false;
  bool has_notice = false;
};

/// An entry for this address, which no client has, announces that a node may remove the client's.
std::string notice_address(std::string client) {
  return client.replace(client.rfind(":0/"), 3, ":1/");
}

/// Compares the expiry with the map's own time, so that this machine's clock does not matter.
core::Result<BlocklistEntry> parse_entry(const std::string& dump, const std::string& client) {
  const auto year_of = [](const std::string& time) {
    return time.find('-') == 4 ? core::parse_number<int>(time.substr(0, 4)) : std::nullopt;
  };
  BlocklistEntry entry;
  std::optional<int> map_year;
  std::istringstream lines(dump);
  for (std::string line; std::getline(lines, line);) {
    std::string key;
    std::string value;
    std::string expiry;
    std::istringstream(line) >> key >> value >> expiry >> expiry;  // blocklist ADDRESS expires TIME
    if (key == "modified") map_year = year_of(value);
    if (key != "blocklist") continue;
    if (without_address_type(value) == client) entry.expiry = expiry;
    if (without_address_type(value) == notice_address(client)) entry.has_notice = true;
  }
  const std::optional<int> expiry_year = entry.expiry.empty() ? 0 : year_of(entry.expiry);
  if (!map_year || !expiry_year) {
    return core::fail(
        core::Errc::unknown,
        "the output of `ceph osd dump` has an unsupported format; use Ceph 16 or later");
  }
  entry.is_long = *expiry_year - *map_year >= kMinCalendarYears;
  return entry;
}

}  // namespace

CephAccess ceph_access(const CephOptions& options) {
  return {.run = std::bind_front(run_ceph, options),
          .now = [] { return AsioTimers().now(); },
          .sleep = [](core::Time time) { std::this_thread::sleep_for(time); }};
}

core::Result<void> blocklist_client(const CephAccess& ceph, const std::string& client,
                                    core::Time deadline) {
  if (!is_ceph_client_address(client)) {
    return core::fail(
        core::Errc::invalid,
        fmt::format("invalid Ceph client address '{:.80}': it must be IP:0/NONCE", client));
  }
  const auto late = core::fail(
      core::Errc::unknown,
      fmt::format("timed out while blocklisting Ceph client {}; check the Ceph monitors", client));
  const auto run = [&](const std::vector<std::string>& words, core::Time end) {
    const core::Time left = std::min(end - ceph.now(), kCephCallTimeout);
    return left > core::Time(0) ? ceph.run(words, left) : late;
  };
  const auto add = [&](const std::string& address) {
    return run({"osd", "blocklist", "add", address, kTenYearsInSeconds}, deadline);
  };
  TRY_VOID(add(client));
  for (std::string settled_expiry;;) {
    const core::Time read_at = ceph.now();
    TRY(const std::string dump, run({"osd", "dump"}, deadline));
    TRY(const BlocklistEntry entry, parse_entry(dump, client));
    if (entry.is_long) {
      if (!entry.has_notice || entry.expiry == settled_expiry) return {};
      if (ceph.now() + kSettleTime >= deadline) return late;
      ceph.sleep(kSettleTime);
      settled_expiry = entry.expiry;
    } else if (entry.expiry.empty()) {
      TRY_VOID(add(client));
    } else if (!entry.has_notice) {
      TRY_VOID(add(notice_address(client)));
    } else {
      // A removal that fails may still take effect, so there must be time to add the entry again.
      if (read_at + 2 * kRemovalWindow > deadline) return late;
      const auto removed = run({"osd", "blocklist", "rm", client}, read_at + kRemovalWindow);
      TRY_VOID(add(client));
      if (!removed && removed.error().code == core::Errc::invalid)
        return std::unexpected(removed.error());
    }
  }
}

core::Result<void> check_blocklist_access(const CephAccess& ceph) {
  // No client has this address, and the removal of a missing entry succeeds.
  TRY_VOID(ceph.run({"osd", "blocklist", "rm", "127.0.0.1:2/1"}, kAccessCheckTimeout));
  return {};
}

}  // namespace adapters
