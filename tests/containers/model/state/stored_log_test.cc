#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "base/log/entry.h"
#include "containers/model/apply/machine.h"
#include "tests/base/support/golden.h"
#include "tests/containers/model/state/stored_files.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {
namespace stored_log_test {

using core::Epoch;
using core::Index;
using core::Life;
using core::NodeId;
using tests::entries_in;
using tests::file_of;
using tests::snapshot_of;

constexpr Life kLife{.node = NodeId{2}, .epoch = Epoch{3}};
const InstanceKey kKey{"web", "api", 2};

NodeFacts full_facts() {
  return {.address = "10.0.0.2:8421",
          .hostname = "b.example",
          .labels = {{"zone", "x"}},
          .drives = {{"shared", {.is_replicated = true, .id = "7f"}}},
          .capacity = {.nano_cpus = 4'000'000'000, .memory_bytes = 1 << 30, .pids = 100},
          .has_guard = true,
          .has_engine = true,
          .build = "1.2",
          .oldest_format = 1,
          .newest_format = 3,
          .api = "http://10.0.0.2:8420",
          .has_stuck_run = true};
}

EngineOptions full_engine() {
  return {.ulimits = {{"nofile", {.soft = -1, .hard = 9}}},
          .dns = {"1.1.1.1"},
          .dns_search = {"example.com"},
          .dns_options = {"use-vc"},
          .devices = {{.source = "/dev/a", .target = "/dev/b", .permissions = "r"}},
          .device_rules = {"c 1:3 r"},
          .shm_bytes = 4'096,
          .security = {"no-new-privileges"},
          .has_open_system_paths = true,
          .groups = {"audio"},
          .pid_mode = "host",
          .ipc_mode = "none",
          .uts_mode = "host",
          .user_mode = "host",
          .cgroup_mode = "private",
          .runtime = "runc",
          .domain_name = "example.com",
          .mac_address = "02:42:ac:11:65:43",
          .cpu_shares = 7,
          .cpu_set = "0-1",
          .oom_score = -5,
          .swappiness = 60,
          .exposed = {},
          .unset_variables = {}};
}

/// Nothing is left at its default.
ServiceSpec full_service() {
  ServiceSpec spec;
  spec.name = "api";
  spec.image = "busybox@sha256:12";
  spec.command = Words{"serve"};
  spec.entrypoint = Words{"/bin/sh"};
  spec.environment = {{"A", "1"}};
  spec.mounts = {{.kind = MountKind::drive,
                  .source = "shared",
                  .path = "a/b",
                  .target = "/data",
                  .read_only = true,
                  .content = "text",
                  .tmpfs_bytes = 9}};
  spec.ports = {{.host_ip = "::1", .host_port = 80, .container_port = 8080, .protocol = "udp"}};
  spec.networks = {{.network = "front", .aliases = {"web"}}};
  spec.network_mode = "host";
  spec.depends_on = {{.service = "db", .until = AwaitUntil::completed, .is_required = false}};
  spec.restart = {.when = RestartWhen::failed, .most_attempts = 3, .delay_ms = 5, .window_ms = 7};
  spec.user = "1:2";
  spec.hostname = "h";
  spec.container_name = "c";
  spec.working_dir = "/w";
  spec.labels = {{"l", "1"}};
  spec.service_labels = {{"s", "1"}};
  spec.stop_signal = "SIGINT";
  spec.stop_grace_ms = 1'500;
  spec.has_init = spec.has_tty = spec.has_stdin = spec.is_read_only = spec.is_privileged = true;
  spec.cap_add = {"NET_ADMIN"};
  spec.cap_drop = {"ALL"};
  spec.extra_hosts = {"x:1.2.3.4"};
  spec.health = HealthCheck{.test = {"CMD", "true"},
                            .interval_ms = 1,
                            .timeout_ms = 2,
                            .start_period_ms = 3,
                            .retries = 4};
  spec.is_global = true;
  spec.replicas = 3;
  spec.constraints = {{.key = "node.role", .is_equal = false, .value = "voter"}};
  spec.spread_over = {"node.labels.zone"};
  spec.most_per_node = 2;
  spec.limits = {.nano_cpus = 1, .memory_bytes = 2, .pids = 3};
  spec.reservations = {.nano_cpus = 4, .memory_bytes = 5, .pids = 6};
  spec.logging = {.driver = "local", .options = {{"max-size", "1m"}}};
  spec.may_share_writers = true;
  spec.sysctls = {{"net.core.somaxconn", "9"}};
  spec.pull_policy = "always";
  spec.files = {{.source = "site",
                 .target = "/etc/site",
                 .uid = 1,
                 .gid = 2,
                 .mode = 0440,
                 .is_secret = true}};
  spec.engine = full_engine();
  spec.updates_at_once = 2;
  return spec;
}

StackSpec full_stack() {
  StackSpec spec = tests::stack({full_service()});
  spec.networks["front"] = {.name = "shop",
                            .is_external = true,
                            .is_internal = true,
                            .labels = {{"n", "1"}},
                            .driver_options = {{"mtu", "1400"}}};
  spec.configs["site"] = {.content = "text", .external = "motd"};
  spec.secrets["site"] = {.sealed = "\x01...", .external = "db"};
  return spec;
}

/// One of each kind of command, with nothing left at its default.
std::vector<Command> one_of_each() {
  const Run run{kKey, 300};
  return {
      FoundCluster{.identity = {1, ~0ULL},
                   .label = "shop",
                   .node = "a",
                   .address = "10.0.0.1:8421",
                   .key = "k",
                   .at_ms = 1'700'000'000'000,
                   .format_level = 2},
      IssueToken{.hash = "t", .role = NodeRole::learner, .expires_ms = 1'700'000'000'000},
      RevokeToken{.hash = "t"},
      AddNode{.token_hash = "t", .name = "b", .address = "b:1", .key = "kb", .at_ms = 3},
      RemoveNode{.node = NodeId{2}, .at_ms = 4},
      SetRole{.node = NodeId{2}, .role = NodeRole::learner},
      SetAvailability{.node = NodeId{2}, .availability = Availability::drained, .at_ms = 5},
      StartNode{.node = NodeId{2}, .token = ~0ULL, .facts = full_facts()},
      DescribeNode{.life = kLife, .facts = full_facts()},
      TakeLead{.life = kLife, .term = 9},
      SetReachable{.lead = Index{70},
                   .node = NodeId{2},
                   .reachable = true,
                   .seen = Index{71},
                   .silent_ms = 31'000,
                   .at_ms = 6},
      PlaceInstance{
          .lead = Index{70}, .instance = kKey, .epoch = 300, .node = NodeId{2}, .at_ms = 7},
      WithdrawInstance{.lead = Index{70}, .instance = kKey, .epoch = 300, .at_ms = 8},
      GiveUpRun{.lead = Index{70},
                .run = run,
                .flagged = Index{72},
                .why = GivenUp::prompt,
                .waited_ms = 46'000,
                .at_ms = 9},
      ReportInstances{.life = kLife,
                      .reports = {{run,
                                   {.state = RunState::waiting,
                                    .container = "c1",
                                    .why = "no such image",
                                    .exit_code = -1,
                                    .restarts = 3,
                                    .at_ms = 10}}}},
      ConfirmStopped{.life = kLife, .run = run, .withdrawn = Index{73}},
      AcknowledgeSettings{.life = kLife, .settings = Index{74}},
      SetFailoverSettings{.settings = {.node_timeout_ms = 4'000,
                                       .fence_timeout_ms = 2'000,
                                       .probe_interval_ms = 1'000,
                                       .stop_grace_ms = 500,
                                       .handover = Handover::prompt},
                          .at_ms = 11,
                          .seen = Index{75}},
      DeployStack{.name = "web",
                  .spec = full_stack(),
                  .source = "services: {}",
                  .variables = {{"TAG", "2"}},
                  .at_ms = 12},
      RemoveStack{.name = "web", .at_ms = 13},
      MoveInstance{
          .instance = kKey, .epoch = 300, .to = NodeId{3}, .at_ms = 14, .leaves_volumes = true},
      ConfirmDown{.node = NodeId{2}, .flagged = Index{72}, .at_ms = 15},
      PutFile{.file = {true, "db"}, .text = "sealed", .seen = Index{76}, .at_ms = 16},
      RemoveFile{.file = {true, "db"}, .at_ms = 17},
      ReclaimDrive{.lead = Index{70}, .drive = "shared", .waited_ms = 58'000, .at_ms = 18},
      SetFormatLevel{.level = 2, .at_ms = 19},
      StopNode{.life = kLife, .at_ms = 20},
      SetRecoveryKey{
          .key = {.public_key = "p1", .sealing_key = "s1", .authority_key = "a1", .made_ms = 21}},
      SetBackup{.place = {.url = "git@host:x",
                          .branch = "main",
                          .kind = Credential::password,
                          .credential = "sealed",
                          .host_key = "SHA256:x",
                          .after = "0000"},
                .seen = Index{77},
                .at_ms = 22},
      ReportBackup{.lead = Index{70},
                   .version = Index{78},
                   .saved = Index{79},
                   .commit = "c1",
                   .problem = "it is full",
                   .at_ms = 23},
      GrantAccess{.name = "ops", .fields = {{"grants", "operator"}}, .at_ms = 24},
      RevokeAccess{.name = "ops", .at_ms = 25},
      RotateKeys{.authority = "certificate", .at_ms = 26},
      ReportRotation{NodeId{2}, "certificate", RotationStep::use, {"p1", "s2", "a2", 21}, 27},
      SetDefaultDrive{.drive = "shared", .at_ms = 28},
  };
}

/// With what such a command has had since then.
DeployStack deploy_of_level_2() {
  ServiceSpec service = tests::service("api");
  service.digest = "sha256:34";
  StackInputs inputs;
  inputs.variables = {{"TAG", "sealed"}};
  inputs.files["a/b"] = {.content = "text", .is_sealed = true, .is_executable = true};
  return {.name = "web",
          .spec = tests::stack({service}),
          .source = "services: {}",
          .variables = {},
          .at_ms = 12,
          .inputs = inputs};
}

/// The same since the level after that.
std::vector<Command> commands_of_level_3() {
  ServiceSpec service = tests::service("api");
  service.sealed_environment = "sealed";
  NodeFacts facts = full_facts();
  facts.fences = {"shared"};
  return {DeployStack{.name = "web",
                      .spec = tests::stack({service}),
                      .source = "services: {}",
                      .variables = {},
                      .at_ms = 12,
                      .kept_environments = {"api"},
                      .seen = Index{80}},
          DescribeNode{.life = kLife, .facts = facts}};
}

std::vector<Command> commands_of_level_4(Command new_one) {
  ServiceSpec service = tests::service("api");
  service.engine.exposed = {"80/tcp"};
  service.mounts.emplace_back().is_uncopied = true;
  NodeFacts facts = full_facts();
  facts.lacked_images = {"busybox"};
  return {std::move(new_one), DescribeNode{.life = kLife, .facts = facts},
          DeployStack{.name = "web",
                      .spec = tests::stack({service}),
                      .source = "",
                      .variables = {},
                      .is_new = true}};
}

std::vector<Command> commands_of_level_5() {
  ServiceSpec service = tests::service("api");
  service.mounts.emplace_back().creates_source = true;
  NodeFacts facts = full_facts();
  facts.volumes = {{"volume", {"web", "api", 2}, "/data", 7, true}};
  return {
      DescribeNode{.life = kLife, .facts = facts},
      DeployStack{.name = "web", .spec = tests::stack({service}), .source = "", .variables = {}}};
}

/// Something of every kind of row.
State some_state() {
  tests::ContainerWorld world;
  ServiceSpec tied = tests::service("tied");
  tied.mounts.emplace_back();
  world.deploy("web", tests::stack({tests::writer("api", "a"), tied}));
  world.deploy("job", tests::stack({tests::writer("copy", "b")}));
  world.place("web.api.1", 1);
  world.place("web.tied.1", 2);
  world.place("job.copy.1", 3);
  world.withdraw("job.copy.1");
  world.apply(RemoveNode{.node = NodeId{3}});
  world.set_reachable(2, false);
  world.apply(IssueToken{.hash = "t", .expires_ms = 5});
  world.apply(PutFile{.file = {false, "motd"}, .text = "hello"});
  return world.state();
}

/// With what has come since then.
State state_of_level_2() {
  tests::ContainerWorld world;
  const std::vector<Command> commands = one_of_each();
  for (const Command& command : commands) {
    if (std::holds_alternative<SetRecoveryKey>(command)) world.apply(command);
    if (std::holds_alternative<GrantAccess>(command)) world.apply(command);
  }
  BackupPlace place;
  place.url = "/a";
  world.apply(SetBackup{.place = place, .at_ms = 22});
  world.apply(deploy_of_level_2());
  return world.state();
}

State state_of_level_3() {
  tests::ContainerWorld world;
  world.upgrade(3);
  return world.state();
}

void expect_kept(const std::string& file, const std::vector<Command>& commands) {
  std::vector<std::string> written;
  for (const Command& command : commands) {
    written.push_back(cmdlog::encode_entry(cmdlog::Service::container, command));
  }
  const std::string kept = tests::golden(file, file_of(written));
  EXPECT_EQ(file_of(written), kept);
  std::vector<Command> read;
  for (const std::string& entry : entries_in(kept)) {
    auto one = cmdlog::decode_entry<Command>(cmdlog::Service::container, entry);
    ASSERT_TRUE(one) << one.error().context;
    read.push_back(std::move(*one));
  }
  EXPECT_EQ(read, commands);
}

TEST(ContainerLogTest, CommandsAreReadAndWrittenAsTheyWereWhenTheyCameToBe) {
  std::vector<Command> commands = one_of_each();
  ASSERT_EQ(commands.size(), 35u);  // stored_network_test.cc has the later kinds.
  for (std::size_t kind = 0; kind < commands.size(); ++kind) {
    ASSERT_EQ(commands[kind].index(), kind);
  }
  expect_kept("containers/container_commands_4.bin", commands_of_level_4(commands.back()));
  commands.pop_back();
  const auto end_of_2 = commands.begin() + 32;
  expect_kept("containers/container_commands_3_keys.bin", {end_of_2, commands.end()});
  commands.erase(end_of_2, commands.end());
  const auto end_of_1 = commands.begin() + 25;
  expect_kept("containers/container_commands_1.bin", {commands.begin(), end_of_1});
  commands.erase(commands.begin(), end_of_1);
  commands.emplace_back(deploy_of_level_2());
  expect_kept("containers/container_commands_2.bin", commands);
  expect_kept("containers/container_commands_3.bin", commands_of_level_3());
  expect_kept("containers/container_commands_5.bin", commands_of_level_5());
}

/// Event texts come from the file, and the byte comparison proves that they were read unchanged.
void expect_kept(const std::string& file, State state) {
  const std::string kept = tests::golden(file, file_of(snapshot_of(state)));
  const auto read = decode_snapshot(entries_in(kept));
  ASSERT_TRUE(read) << read.error().context;
  ASSERT_EQ(read->events.size(), state.events.size());
  for (std::size_t i = 0; i < state.events.size(); ++i) state.events[i].text = read->events[i].text;
  EXPECT_EQ(*read, state);
  EXPECT_EQ(file_of(snapshot_of(state)), kept);
}

TEST(ContainerLogTest, ASnapshotIsReadAndWrittenAsItWasWhenItCameToBe) {
  expect_kept("containers/container_snapshot_1.bin", some_state());
  expect_kept("containers/container_snapshot_2.bin", state_of_level_2());
  expect_kept("containers/container_snapshot_3.bin", state_of_level_3());
  State rotating = state_of_level_3();
  rotating.rotation = {"certificate", RotationStep::use, {NodeId{2}}};
  expect_kept("containers/container_snapshot_3_keys.bin", rotating);
  rotating.default_drive = "shared";
  expect_kept("containers/container_snapshot_4.bin", rotating);
  State moved = some_state();
  moved.instances.begin()->second.arrived = 7;
  moved.instances.begin()->second.has_moved = true;
  expect_kept("containers/container_snapshot_5.bin", moved);
}

TEST(ContainerLogTest, EventsKeepTheWordingOfTheReleaseThatRecordedThem) {
  const std::string kept = tests::kept_golden("containers/container_snapshot_1.bin");
  const State read = decode_snapshot(entries_in(kept)).value();
  EXPECT_THAT(read.events,
              testing::Contains(testing::Field(&EventRow::text, "web.api.1 runs on node a")));
}

TEST(ContainerLogTest, EveryFlippedBitAndEveryMissingPartOfASnapshotIsNoticed) {
  const std::vector<std::string> good = snapshot_of(some_state());
  ASSERT_EQ(good.size(), 6u);
  for (std::size_t part = 0; part < good.size(); ++part) {
    for (std::size_t byte = 0; byte < good[part].size(); ++byte) {
      std::vector<std::string> bad = good;
      bad[part][byte] = static_cast<char>(bad[part][byte] ^ (1 << (byte % 8)));
      EXPECT_FALSE(decode_snapshot(bad)) << part << " " << byte;
    }
    std::vector<std::string> bad = good;
    bad.erase(bad.begin() + static_cast<std::ptrdiff_t>(part));
    EXPECT_FALSE(decode_snapshot(bad)) << "without part " << part;
    bad = good;
    bad.push_back(good[part]);
    EXPECT_FALSE(decode_snapshot(bad)) << "twice part " << part;
  }
}

TEST(ContainerLogTest, ASnapshotWithTwoWritersIsRefused) {
  State state = some_state();
  state.instances.at({"web", "tied", 1}).claims = {{"shared", "a/b"}};
  const auto read = decode_snapshot(snapshot_of(state));
  ASSERT_FALSE(read);
  EXPECT_THAT(read.error().context, testing::HasSubstr("may both write to shared:a"));
}

}  // namespace stored_log_test
}  // namespace
}  // namespace container
