#include "streams/node/repair/repair_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/encoding/codec.h"
#include "streams/node/repair/repair_source.h"
#include "streams/protocol/admin/backups.h"

namespace drivers {

using core::Errc;
using ports::Task;

namespace {

/// Small enough that one request does not delay the node's appends.
constexpr std::size_t kRepairChunkBytes = 1u << 20;
constexpr core::Time kRepairRetryPause = std::chrono::milliseconds(250);
constexpr core::Time kRepairNoticeInterval = std::chrono::seconds(5);
constexpr core::ObjectId kFirstObjectId{0};
constexpr core::ObjectId kBeyondAllObjects{~std::uint64_t{0}};

class RepairClient {
 public:
  RepairClient(BackupClientSetup setup, std::string id)
      : setup_(std::move(setup)), chosen_(std::move(id)), routes_(setup_.nodes.front()) {}

  Task<core::Result<RepairReport>> run(bool accepts_loss) {
    CO_TRY(const std::vector<std::string> backups, co_await list_backups());
    CO_TRY_VOID(co_await scan(kFirstObjectId));
    CO_TRY_VOID(co_await repair_from_each(backups));
    if (accepts_loss) {  // Only now, because an older backup might have avoided the loss.
      is_abandoning_ = true;
      CO_TRY_VOID(co_await repair_from_each(backups));
      CO_TRY_VOID(co_await scan(kBeyondAllObjects));  // Updates the abandoned ranges.
    }
    co_return report_;
  }

 private:
  using Step = std::function<Task<core::Result<std::string>>()>;
  using Damage = std::optional<stream::RepairTarget>;

  Task<core::Result<std::vector<std::string>>> list_backups() {
    const std::string prefix = stream::kManifestPrefix;
    if (!chosen_.empty()) {
      CO_TRY_VOID(co_await setup_.repository.read_manifest(prefix, chosen_));
      co_return std::vector<std::string>(1, chosen_);
    }
    CO_TRY(auto ids, co_await setup_.repository.list_ids(prefix));
    std::ranges::reverse(ids);
    co_return ids;
  }

  /// Another backup may serve if this one is damaged, was abandoned or has just been pruned.
  core::Result<void> skip_if_unusable(const std::string& id, core::Result<void> result) const {
    if (result || result.error().code == Errc::not_found) return {};
    if (result.error().code != Errc::corrupt) return result;
    setup_.on_notice(fmt::format("warning: backup {}: {}", id, result.error().context));
    return {};
  }

  /// Repeats `step` on the nodes in turn, until the timeout.
  Task<core::Result<std::string>> retry(Step step) {
    const core::Time began = setup_.timers.now();
    std::string reported;
    for (;;) {
      auto response = co_await step();
      has_reached_node_ = has_reached_node_ || routes_.client().has_reached_node();
      if (response) setup_.on_progress();
      if (response || !is_worth_retrying(response.error())) co_return response;
      const core::Time waited = setup_.timers.now() - began;
      failures_ += 1;
      if (has_reached_node_ ? waited >= setup_.timeout : failures_ == setup_.nodes.size())
        co_return response;
      const std::string& reason = response.error().context;
      if (std::exchange(reported, reason) != reason) setup_.on_notice("retrying: " + reason);
      routes_ = BackupRoutes(setup_.nodes[failures_ % setup_.nodes.size()]);
      const core::Time wake =
          began + std::min(setup_.timeout, waited + backup_poll_pause(waited, kRepairRetryPause));
      co_await setup_.timers.sleep_until(wake);
    }
  }

  Task<core::Result<void>> scan(core::ObjectId first) {
    core::Time noticed = setup_.timers.now();
    for (std::optional<core::ObjectId> from = first; from;) {
      const Step step = [this, from] {
        const admin::RepairScanRequest request{.object = raw(*from)};
        return routes_.post("repair/scan", core::json_of(request).dump());
      };
      CO_TRY(const std::string response, co_await retry(step));
      CO_TRY(auto found, core::decoded<stream::RepairScan>(response));
      report_.checked += found.checked;
      report_.abandoned = std::move(found.abandoned);
      std::ranges::move(found.damaged, std::back_inserter(report_.unrepaired));
      from = found.next;
      if (setup_.timers.now() - noticed < kRepairNoticeInterval) continue;
      noticed = setup_.timers.now();
      setup_.on_notice(fmt::format("checked {} data objects", report_.checked));
    }
    co_return core::Result<void>();
  }

  Task<core::Result<void>> repair_from_each(std::vector<std::string> backups) {
    for (const std::string& id : backups) {
      if (report_.unrepaired.empty()) break;
      const auto tried = co_await repair_from(id);
      CO_TRY_VOID(skip_if_unusable(id, tried));
    }
    co_return core::Result<void>();
  }

  Task<core::Result<void>> repair_from(std::string id) {
    RepairSource source(setup_.repository);
    CO_TRY_VOID(co_await source.load(id));
    const std::vector<stream::RepairTarget> targets = std::move(report_.unrepaired);
    report_.unrepaired.clear();
    for (const stream::RepairTarget& target : targets) {
      Damage damage = target;
      const auto tried = co_await repair_object(source, damage);
      CO_TRY_VOID(skip_if_unusable(id, tried));
      if (!damage) {
        report_.repaired.push_back({target, id});
      } else {
        for (const stream::LostRange& range : target.ranges) {
          if (std::ranges::count(damage->ranges, range.stream, &stream::LostRange::stream) > 0)
            continue;
          setup_.on_notice(fmt::format(
              "repaired stream {} from backup {}, in an object that still has other damage",
              range.stream, id));
        }
        report_.unrepaired.push_back(std::move(*damage));
      }
    }
    co_return core::Result<void>();
  }

  /// Sets `damage` to the damage that remains.
  Task<core::Result<void>> repair_object(RepairSource& source, Damage& damage) {
    CO_TRY(std::string bytes, co_await source.copy_of(*damage));
    const stream::RepairOrder order{setup_.random.next(), damage->object.id, !bytes.empty(),
                                    is_abandoning_};
    // After a restore, both clusters can have other records at the same offsets and epochs.
    const bool is_same_history = source.backup().cluster == damage->cluster || !chosen_.empty();
    if (bytes.empty() && is_same_history) {
      CO_TRY(bytes, co_await source.rebuild(*damage));
    }
    if (bytes.empty()) co_return core::Result<void>();
    const Step step = [&] { return send(order, bytes); };
    auto response = co_await retry(step);
    if (!response && response.error().status == 400) response.error().code = Errc::corrupt;
    CO_TRY_VOID(response);
    const stream::RepairTarget before = *damage;
    CO_TRY(damage, core::decoded<Damage>(*response));
    // A newer backup has offered more than this one can.
    if (damage && damage->extents == before.extents && !before.restorable.empty()) damage = before;
    co_return core::Result<void>();
  }

  Task<core::Result<std::string>> send(stream::RepairOrder order, const std::string& bytes) {
    const std::string upload = "repair/upload";
    const std::string apply = "repair/apply";
    for (std::size_t at = 0; at < bytes.size(); at += kRepairChunkBytes) {
      const stream::RepairChunk chunk{order.upload, order.object, at,
                                      bytes.substr(at, kRepairChunkBytes)};
      CO_TRY_VOID(co_await routes_.post(upload, core::encoded(chunk), true));
      setup_.on_progress();
    }
    co_return co_await routes_.post(apply, core::encoded(order), true);
  }

  const BackupClientSetup setup_;
  const std::string chosen_;
  BackupRoutes routes_;
  std::size_t failures_ = 0;
  bool has_reached_node_ = false;
  bool is_abandoning_ = false;
  RepairReport report_;
};

}  // namespace

Task<core::Result<RepairReport>> repair_objects(BackupClientSetup setup, std::string id,
                                                bool accepts_loss) {
  RepairClient client(std::move(setup), std::move(id));
  co_return co_await client.run(accepts_loss);
}

}  // namespace drivers
