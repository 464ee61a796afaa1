#include "containers/adapters/ceph/setup/local_ceph_host.h"

#include "base/adapters/files/whole_file.h"
#include "containers/adapters/ceph/setup/ceph_cluster.h"
#include "containers/adapters/ceph/setup/ceph_daemons.h"
#include "containers/adapters/ceph/setup/ceph_files.h"
#include "containers/adapters/ceph/setup/host_survey.h"

namespace adapters {
namespace {

core::Result<void> run_ceph_step(const container::CephStep& step, const std::string& address) {
  using Kind = container::CephStep::Kind;
  switch (step.kind) {
    case Kind::configure: return configure_ceph(step, address);
    case Kind::found: return found_ceph(step, address);
    case Kind::install_keys: return install_ceph_keyring(kCephAdminKeyring, step.keyring);
    case Kind::add_host: return add_ceph_host(step.name);
    case Kind::add_disk: return add_ceph_disk(step.disk);
    case Kind::add_drive:
      return create_drive_user().and_then([](const std::string& keyring) {
        return install_ceph_keyring(kCephDriveKeyring, keyring);
      });
    case Kind::add_gateway: return add_ceph_gateway(step.name);
    case Kind::stop_disk: return stop_ceph_disk(step.disk.uuid);
    case Kind::stop_host: return stop_ceph_host(step.name);
    case Kind::restart: return restart_ceph_daemon(step.daemon, step.name);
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
  auto surveying = queries_.run(work);
  co_return co_await std::move(surveying);
}

ports::Task<core::Result<container::CephReport>> LocalCephHost::report() {
  return queries_.run(&read_ceph_report);
}

ports::Task<core::Result<void>> LocalCephHost::run(container::CephStep step) {
  const auto work = [step, address = options_.address] { return run_ceph_step(step, address); };
  auto running = steps_.run(work);
  CO_TRY_VOID(co_await std::move(running));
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
  return queries_.run([name = std::move(name)] { return create_ceph_bucket(name); });
}

}  // namespace adapters
