#pragma once

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "base/adapters/clock/asio_timers.h"
#include "sim/base/timers.h"
#include "sim/streams/store.h"
#include "sim/streams/wal.h"
#include "streams/adapters/chain/chain_object.h"
#include "streams/adapters/chain/chain_store.h"
#include "streams/adapters/files/file_store.h"
#include "streams/adapters/files/file_wal_store.h"
#include "streams/adapters/postgres/postgres_store.h"
#include "streams/adapters/rados/rados_store.h"
#include "streams/adapters/s3/s3_store.h"
#include "streams/adapters/segments/segment_wal_store.h"
#include "streams/ports/wal.h"
#include "tests/base/support/place.h"
#include "tests/base/support/scratch.h"
#include "tests/streams/support/ceph_server.h"
#include "tests/streams/support/postgres_server.h"
#include "tests/streams/support/s3_server.h"

namespace tests {

inline constexpr core::ClusterIdentity kCluster{0x1122334455667788, 0x99aabbccddeeff00};

/// A backend of write-ahead logs, and where its callers run.
struct WalTwin {
  virtual ~WalTwin() = default;
  virtual Place& place() = 0;
  virtual ports::WalStore& store() = 0;
  /// As if the process had been started again.
  virtual void reopen() = 0;
  /// As every start does.
  void claim() { CHECK(place().run(store().claim(kCluster, core::StoreId{1, 2}, true))); }
  /// Changes one byte of the payload of a record of a log that nobody has replayed yet.
  virtual void damage(core::Life life, const ports::WalRecord& record) = 0;
};

struct SimWalTwin final : WalTwin {
  SimWalTwin() { claim(); }
  Place& place() override { return here; }
  ports::WalStore& store() override { return logs; }
  void reopen() override {}
  void damage(core::Life life, const ports::WalRecord& record) override {
    logs.flip(life, record.sequence, 0);
  }
  SimPlace here;
  sim::SimWalStore logs{here.world()};
};

struct FileWalTwin final : WalTwin {
  explicit FileWalTwin(std::uint64_t bytes = 64 << 10) : segment_bytes(bytes) { reopen(); }
  Place& place() override { return here; }
  ports::WalStore& store() override { return *logs; }
  void reopen() override {
    logs.reset();
    adapters::FileWalOptions options;
    options.segment_bytes = segment_bytes;
    options.report = [this](const std::string& line) { reports.push_back(line); };
    logs = std::move(*adapters::FileWalStore::open(root, core::Random(1), options));
    claim();
  }
  void damage(core::Life life, const ports::WalRecord& record) override {
    flip_byte(segment(life, record.location.file), record.location.position);
  }
  std::string folder(core::Life life) const {
    return root + "/" + std::to_string(raw(life.node)) + "/" + std::to_string(raw(life.epoch));
  }
  std::string segment(core::Life life, std::uint64_t number) const {
    char name[32];
    std::snprintf(name, sizeof name, "/%016llx.wal", static_cast<unsigned long long>(number));
    return folder(life) + name;
  }

  std::uint64_t segment_bytes;
  Scratch scratch;
  std::string root = scratch.path("wal");
  RealPlace here;
  std::vector<std::string> reports;
  std::unique_ptr<adapters::FileWalStore> logs;
};

struct SimChainTwin final : WalTwin {
  SimChainTwin() { reopen(); }
  Place& place() override { return here; }
  ports::WalStore& store() override { return *logs; }
  void reopen() override {
    logs = std::make_unique<adapters::ChainStore>(objects, timers, core::Random(1));
    claim();
  }
  void damage(core::Life life, const ports::WalRecord& record) override {
    objects.flip(adapters::chain_name({kCluster, life}, record.location.file),
                 record.location.position);
  }
  SimPlace here;
  sim::SimTimers timers{here.world()};
  sim::SimStore objects{here.world()};
  std::unique_ptr<adapters::ChainStore> logs;
};

struct FileChainTwin final : WalTwin {
  FileChainTwin() { reopen(); }
  ~FileChainTwin() override { logs.reset(); }
  Place& place() override { return here; }
  ports::WalStore& store() override { return *logs; }
  void reopen() override {
    logs.reset();
    objects = std::move(*adapters::FileStore::open(root));
    logs = std::make_unique<adapters::ChainStore>(*objects, timers, core::Random(1));
    claim();
  }
  void damage(core::Life life, const ports::WalRecord& record) override {
    flip_byte(root + "/" + adapters::chain_name({kCluster, life}, record.location.file),
              record.location.position);
  }
  Scratch scratch;
  std::string root = scratch.path("objects");
  RealPlace here;
  adapters::AsioTimers timers;
  std::unique_ptr<adapters::FileStore> objects;
  std::unique_ptr<adapters::ChainStore> logs;
};

struct S3ChainTwin final : WalTwin {
  S3ChainTwin() { reopen(); }
  ~S3ChainTwin() override { logs.reset(); }
  Place& place() override { return here; }
  ports::WalStore& store() override { return *logs; }
  void reopen() override {
    logs.reset();
    objects = std::make_unique<adapters::S3Store>(server.make_bucket("chain"), S3Server::settings(),
                                                  timers, core::Random(seed++));
    logs = std::make_unique<adapters::ChainStore>(*objects, timers, core::Random(1));
    claim();
  }
  void damage(core::Life life, const ports::WalRecord& record) override {
    const std::string key = adapters::chain_name({kCluster, life}, record.location.file);
    flip_byte(server.file_of("chain", key), record.location.position);
  }
  S3Server server;
  RealPlace here;
  adapters::AsioTimers timers;
  std::uint64_t seed = 1;
  std::unique_ptr<adapters::S3Store> objects;
  std::unique_ptr<adapters::ChainStore> logs;
};

struct PostgresChainTwin final : WalTwin {
  PostgresChainTwin() { reopen(); }
  ~PostgresChainTwin() override { logs.reset(); }
  Place& place() override { return here; }
  ports::WalStore& store() override { return *logs; }
  void reopen() override {
    logs.reset();
    objects = std::move(*adapters::PostgresStore::open(database));
    logs = std::make_unique<adapters::ChainStore>(*objects, timers, core::Random(1));
    claim();
  }
  void damage(core::Life life, const ports::WalRecord& record) override {
    adapters::SqlSession session(database, std::chrono::seconds(10));
    CHECK(session.run(
        "UPDATE " + database.table("object") +
            " SET payload = set_byte(payload, $2::int, get_byte(payload, $2::int) # 1) "
            "WHERE name = $1",
        {adapters::sql_text(adapters::chain_name({kCluster, life}, record.location.file)),
         adapters::sql_number(record.location.position)}));
  }
  adapters::PostgresPlace database =
      *adapters::parse_postgres_url(PostgresServer::shared().fresh_url());
  RealPlace here;
  adapters::AsioTimers timers;
  std::unique_ptr<adapters::PostgresStore> objects;
  std::unique_ptr<adapters::ChainStore> logs;
};

/// Segments so small that the contract's records start new ones and span them.
inline constexpr adapters::SegmentWalOptions kSmallSegments{.segment_bytes = 32 << 10,
                                                            .max_segment_bytes = 64 << 10};

struct SimSegmentTwin final : WalTwin {
  explicit SimSegmentTwin(adapters::SegmentWalOptions how = kSmallSegments) : options(how) {
    reopen();
  }
  Place& place() override { return here; }
  ports::WalStore& store() override { return *logs; }
  void reopen() override {
    logs =
        std::make_unique<adapters::SegmentWalStore>(objects, timers, core::Random(1), "", options);
    claim();
  }
  void damage(core::Life life, const ports::WalRecord& record) override {
    objects.flip(adapters::chain_name({kCluster, life}, record.location.file),
                 record.location.position);
  }
  adapters::SegmentWalOptions options;
  SimPlace here;
  sim::SimTimers timers{here.world()};
  sim::SimStore objects{here.world()};
  std::unique_ptr<adapters::SegmentWalStore> logs;
};

struct RadosWalTwin final : WalTwin {
  explicit RadosWalTwin(adapters::SegmentWalOptions how = kSmallSegments) : options(how) {
    reopen();
  }
  Place& place() override { return here; }
  ports::WalStore& store() override { return *logs; }
  void reopen() override {
    logs =
        std::make_unique<adapters::SegmentWalStore>(objects, timers, core::Random(1), "", options);
    claim();
  }
  void damage(core::Life life, const ports::WalRecord& record) override {
    const Scratch scratch;
    write_file(scratch.path("byte"), "?");
    CephServer::shared().run(
        {"rados", "--pool=wal", "put", adapters::chain_name({kCluster, life}, record.location.file),
         scratch.path("byte"), "--offset", std::to_string(record.location.position)});
  }
  adapters::SegmentWalOptions options;
  RealPlace here;
  adapters::AsioTimers timers;
  adapters::RadosStore objects{CephServer::shared().empty_pool()};
  std::unique_ptr<adapters::SegmentWalStore> logs;
};

/// What tests of any backend do all the time.
class WalUser {
 public:
  explicit WalUser(WalTwin& twin) : twin_(twin) {}

  template <class T>
  T run(ports::Task<T> task) {
    return twin_.place().run(std::move(task));
  }
  std::unique_ptr<ports::Wal> create(core::Life life) { return std::move(*try_create(life)); }
  core::Result<std::unique_ptr<ports::Wal>> try_create(core::Life life) {
    return run(twin_.store().create(ports::WalOrigin{kCluster, life, core::Index{7}, 8}));
  }
  core::Result<ports::WalRecord> append(ports::Wal& wal, const std::string& payload) {
    return run(wal.append({core::Bytes(payload)}));
  }
  /// What lies at each of `places`, one after the other, or the error.
  std::string read(core::Life life, std::vector<ports::WalLocation> places) {
    const auto found = run(twin_.store().read(life, std::move(places)));
    if (!found) return core::name_of(found.error().code);
    std::string text;
    for (const core::Bytes& bytes : *found) text += bytes.view();
    return text;
  }
  core::Result<std::vector<ports::WalRecord>> replay(core::Life life, std::uint64_t from = 0,
                                                     std::size_t max_bytes = 1000) {
    std::vector<ports::WalRecord> all;
    for (;;) {
      auto some = run(twin_.store().replay(life, from, max_bytes));
      if (!some) return some;
      if (some->empty()) return all;
      from = some->back().sequence + 1;
      for (auto& record : *some) all.push_back(std::move(record));
    }
  }
  /// Seals `life` and says what is in it: "0:text 1:text! ..." (`!`: damaged), or the error.
  std::string content(core::Life life, std::uint64_t from = 0, std::size_t max_bytes = 1000) {
    const auto sealed = run(twin_.store().take_over(life));
    if (!sealed) return std::string("take_over: ") + core::name_of(sealed.error().code);
    const auto records = replay(life, from, max_bytes);
    if (!records) return core::name_of(records.error().code);
    std::string text;
    for (const auto& record : *records) {
      text += (text.empty() ? "" : " ") + std::to_string(record.sequence) + ":";
      text += record.damage.empty() ? std::string(record.payload.view()) : "!";
    }
    return text;
  }

 private:
  WalTwin& twin_;
};

}  // namespace tests
