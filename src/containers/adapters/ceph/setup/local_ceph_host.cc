#include "containers/adapters/ceph/setup/local_ceph_host.h"

#include "base/adapters/files/whole_file.h"
#include "containers/adapters/ceph/ceph_blocklist.h"
#include "containers/adapters/ceph/setup/ceph_bucket.h"
#include "containers/adapters/ceph/setup/ceph_cluster.h"
#include "containers/adapters/ceph/setup/ceph_daemons.h"
#include "containers/adapters/ceph/setup/ceph_files.h"
#include "containers/adapters/ceph/setup/ceph_tools.h"
#include "containers/adapters/ceph/setup/drive_privacy.h"
#include "containers/adapters/ceph/setup/host_survey.h"
#include "containers/adapters/ceph/setup/labelled_disks.h"

namespace adapters {
namespace {

constexpr long kMaxWaitingInventories = 32;

core::Result<void> evict_ceph_client(const std::string& client) {
  const CephAccess ceph = ceph_access({});
  return blocklist_client(ceph, client, ceph.now() + std::chrono::minutes(1));
}

core::Result<void> run_ceph_step(const container::CephStep& step,
                                 const LocalCephHost::Options& options) {
  const std::string& address = options.address;
  using Kind = container::CephStep::Kind;
  switch (step.kind) {
    case Kind::configure: return configure_ceph(step, address);
    case Kind::found: return found_ceph(step, address);
    case Kind::install_keys: return install_ceph_keyring(kCephAdminKeyring, step.keyring);
    case Kind::add_host: return add_ceph_host(step.name, address);
    case Kind::add_disk: return add_ceph_disk(step.disk);
    case Kind::add_drive:
      TRY_VOID(protect_new_mount_point(options.drive_path));
      return create_drive_user().and_then([](const std::string& keyring) {
        return install_ceph_keyring(kCephDriveKeyring, keyring);
      });
    case Kind::add_gateway: return add_ceph_gateway(step.name);
    case Kind::stop_disk: return stop_ceph_disk(step.disk.uuid);
    case Kind::stop_host: return stop_ceph_host(step.name);
    case Kind::restart: return restart_ceph_daemon(step.daemon, step.name);
    case Kind::update_files: return update_ceph_files();
    case Kind::link_disk: return link_ceph_disk(step.disk);
    case Kind::wipe_disk: return wipe_labelled_disk(step.disk.path, step.disk.uuid);
    case Kind::protect_drive: return protect_mount_point(options.drive_path);
    case Kind::update_settings: return update_ceph_settings(step.settings);
    case Kind::evict_client: return evict_ceph_client(step.subject);
    case Kind::scrub_group: return ceph_admin_each({{"pg", "deep-scrub", step.subject}});
    case Kind::repair_group: return ceph_admin_each({{"pg", "repair", step.subject}});
    case Kind::create_file_system: return create_ceph_file_system();
    case Kind::create_gateway_pools: return create_gateway_pools();
    case Kind::drain_disk: return drain_ceph_disk(step.disk.uuid);
    case Kind::purge_disk: return purge_ceph_disk(step.disk.uuid);
    case Kind::remove_host: return remove_ceph_host(step.name);
    case Kind::finish:
    case Kind::cancel_restarts:
    case Kind::record_warnings: break;
  }
  return {};
}

core::Result<std::string> read_admin_keyring() {
  TRY(auto keyring, read_file(kCephAdminKeyring));
  if (!keyring) return core::fail(core::Errc::not_found, "the node does not have Ceph's keys");
  return std::move(*keyring);
}

}  // namespace

ports::Task<core::Result<container::CephSetup>> LocalCephHost::setup() {
  auto reading = queries_.run(&read_ceph_setup);
  CO_TRY(container::CephSetup found, co_await std::move(reading));
  found.address = options_.address;
  found.has_drive = options_.has_drive;
  if (found.obstacle.empty()) found.obstacle = options_.obstacle;
  co_return found;
}

ports::Task<core::Result<container::HostSurvey>> LocalCephHost::survey(
    container::SurveyRequest request) {
  CO_TRY(const container::CephSetup found, co_await setup());
  const auto work = [found, request]() -> core::Result<container::HostSurvey> {
    return survey_host(found, request);
  };
  auto surveying = disks_.run(work);
  co_return co_await std::move(surveying);
}

ports::Task<core::Result<container::CephReport>> LocalCephHost::report(
    container::ReportScope scope) {
  return queries_.run([scope] { return read_ceph_report(scope); });
}

ports::Task<core::Result<container::HostInventory>> LocalCephHost::inventory(
    container::InventoryRequest request) {
  if (inventories_.use_count() > kMaxWaitingInventories) {
    co_return core::fail(core::Errc::unavailable, "a disk of the node does not respond",
                         "see `dmesg`");
  }
  auto work = [request, options = options_,
               counted = inventories_]() -> core::Result<container::HostInventory> {
    container::HostInventory found{.disks = find_own_disks()};
    if (!request.device.empty()) found.requested = find_labelled_disk(request.device);
    found.is_drive_open = options.has_drive && is_open_to_all_users(options.drive_path);
    if (request.checks_clients) survey_clients(options.client, found);
    return found;
  };
  auto reading = labels_.run(std::move(work));
  co_return co_await std::move(reading);
}

ports::Task<core::Result<void>> LocalCephHost::run(container::CephStep step) {
  using Kind = container::CephStep::Kind;
  const auto has_returned = std::make_shared<std::atomic<bool>>(false);
  const auto work = [step, options = options_, has_returned] {
    const CephToolCancellation cancellation(*has_returned);
    return run_ceph_step(step, options);
  };
  // These steps are not the keeper's, and must not wait for it.
  const bool is_urgent = step.kind == Kind::evict_client || step.kind == Kind::protect_drive;
  auto running = (is_urgent ? queries_ : step.kind == Kind::wipe_disk ? disks_ : steps_).run(work);
  const auto done = co_await std::move(running);
  *has_returned = true;  // The step is still running if the caller was cancelled.
  if (!done) co_return done;
  if (step.kind == container::CephStep::Kind::add_drive) {
    CO_TRY_VOID(options_.add_drive());
    options_.has_drive = true;
  }
  co_return core::Result<void>();
}

ports::Task<core::Result<std::string>> LocalCephHost::admin_keyring() {
  return queries_.run(&read_admin_keyring);
}

ports::Task<core::Result<container::BucketKeys>> LocalCephHost::create_bucket(std::string name) {
  return buckets_.run([name = std::move(name)] { return create_ceph_bucket(name); });
}

ports::Task<core::Result<std::string>> LocalCephHost::create_pool(std::string name) {
  return buckets_.run([name = std::move(name)] { return create_client_pool(name); });
}

}  // namespace adapters
