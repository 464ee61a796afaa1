#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "sim/streams/cluster.h"
#include "streams/adapters/chain/chain_store.h"
#include "tests/streams/sim/stream_client.h"

namespace sim {

struct SteadyLoad {
  core::Time duration{};
  std::uint64_t appends_per_s = 0;
  std::size_t record_bytes = 100;
  std::uint64_t streams = 30;
};

struct BucketUse {
  BucketRequests objects;  // Data objects, the log archive and markers.
  BucketRequests wal;
  std::uint64_t stored_bytes = 0;  // Of the data objects at the end.
  std::uint64_t stored_objects = 0;

  std::uint64_t requests_without_wal_writes() const {
    return objects.puts + objects.gets + objects.lists + objects.deletes + wal.gets + wal.lists +
           wal.deletes;
  }
  double uploads_per_stored_byte() const {
    return static_cast<double>(objects.put_bytes) / static_cast<double>(stored_bytes);
  }
};

/// Three simulated nodes with the defaults of `clouduler serve` for a bucket, and no readers.
class SteadyCluster {
 public:
  BucketUse run(const SteadyLoad& load) {
    for (std::size_t i = 0; i < cluster_.size(); ++i) {
      StreamNode& node = cluster_.node(i).process();
      node.start();
      CHECK(world_.run_until([&node] { return node.is_up(); }));
    }
    for (std::uint64_t i = 0; i < load.streams; ++i) CHECK(client_.create(std::to_string(i)));
    world_.run_for(std::chrono::minutes(1));
    (void)take_requests();
    const core::Time start = world_.now();
    const std::string record(load.record_bytes, 'x');
    const auto whole = std::chrono::duration_cast<std::chrono::seconds>(load.duration).count();
    const std::uint64_t appends = static_cast<std::uint64_t>(whole) * load.appends_per_s;
    for (std::uint64_t i = 0; i < appends; ++i) {
      world_.spawn(kClient, append(std::to_string(world_.random().below(load.streams)), record));
      world_.run_for(load.duration / appends);
    }
    world_.run_for(start + load.duration - world_.now());
    BucketUse use = take_requests();
    for (const auto& [id, row] : cluster_.node(0).process().proposer()->view()->objects) {
      use.stored_bytes += row.is_needed() ? row.bytes : 0;
      use.stored_objects += row.is_needed() ? 1 : 0;
    }
    return use;
  }

 private:
  static StreamNodeOptions options() {
    StreamNodeOptions options;
    options.engine.upload_records = 500;
    options.engine.cleanup_interval = options.archive.cleanup_interval =
        drivers::cleanup_interval_in_bucket(options.engine.upload_interval);
    return options;
  }

  static std::unique_ptr<ports::WalStore> chains(ports::ObjectStore& store, ports::Timers& timers,
                                                 core::Random random) {
    adapters::ChainOptions options;
    options.least_between = std::chrono::milliseconds(50);
    options.max_in_flight = adapters::kMaxChainDepth;
    return std::make_unique<adapters::ChainStore>(store, timers, random, "sim://wal", options);
  }

  ports::Task<void> append(std::string name, std::string record) {
    const auto reply = co_await cluster_.append(client_.request(name, record));
    CHECK(reply && reply->status == stream::AppendStatus::appended);
  }

  BucketUse take_requests() {
    BucketUse use;
    const auto take = [](BucketRequests& sum, StoreLink& link) {
      const BucketRequests one = std::exchange(link.requests(), {});
      sum = {sum.puts + one.puts, sum.gets + one.gets, sum.lists + one.lists,
             sum.deletes + one.deletes, sum.put_bytes + one.put_bytes};
    };
    for (std::size_t i = 0; i < cluster_.size(); ++i) {
      take(use.objects, cluster_.node(i).objects());
      take(use.wal, cluster_.node(i).wal_objects());
    }
    return use;
  }

  SimWorld world_{1};
  SimLogStore log_;
  SimStore store_{world_};
  SimLeaseStore lease_{world_};
  SimTimers timers_{world_};
  Cluster cluster_{ClusterWorld{world_, log_, store_, lease_, chains}, 3, options()};
  StreamClient client_{world_, timers_, cluster_};
};

}  // namespace sim
