#include "tests/streams/sim/backup/backup_client.h"

#include <utility>

#include "streams/http/admin_handler.h"
#include "streams/model/object/index.h"
#include "streams/model/record/record_batch.h"
#include "streams/model/record/record_reader.h"
#include "streams/model/state/snapshot.h"
#include "streams/node/backup/backup_coordinator.h"
#include "tests/base/support/lone_exchange.h"

namespace sim {
namespace {

using Coordinator = drivers::BackupCoordinator;

template <class T>
ports::Task<core::Result<bool>> store_result(ports::Task<core::Result<T>> task,
                                             std::shared_ptr<T> slot) {
  CO_TRY(*slot, co_await std::move(task));
  co_return true;
}

/// Returns no parts while the cut is not ready.
ports::Task<core::Result<std::vector<std::string>>> snapshot_of(Coordinator& coordinator,
                                                                core::Index backup) {
  CO_TRY(const admin::BackupStatus status, coordinator.renew(backup));
  std::vector<std::string> parts;
  for (std::uint64_t i = 0; status.contents && i < status.contents->snapshot_parts; ++i) {
    CO_TRY(const core::Bytes part, coordinator.snapshot_part(backup, i));
    parts.emplace_back(part.view());
  }
  co_return parts;
}

ports::Task<core::Result<bool>> complete_backup(Coordinator& coordinator, core::Index backup) {
  const admin::StoredBackup stored{std::to_string(raw(backup)), 1};
  const admin::EndBackupRequest request{.completed = stored};
  CO_TRY_VOID(co_await coordinator.end(backup, request));
  co_return true;
}

ports::Task<core::Result<ports::AdminResponse>> serve_backup_route(Coordinator& coordinator,
                                                                   ports::AdminRequest request) {
  const auto executor = co_await asio::this_coro::executor;
  drivers::AdminHandler handler({.logic = executor, .backups = &coordinator});
  tests::LoneExchange exchange;
  exchange.request_.method = core::HttpMethod::post;
  exchange.request_.target = request.target;
  exchange.request_.body = request.body;
  co_await handler.handle(exchange);
  ports::AdminResponse response{exchange.answer.status};
  for (const core::Bytes& part : exchange.answer.body) response.body += part.view();
  co_return response;
}

}  // namespace

std::vector<std::string_view> PulledBackup::batches(const std::string& name) const {
  std::vector<std::string_view> all;
  const stream::StreamRow* row = view.find(name);
  CHECK(row != nullptr);
  for (const stream::Extent& extent : row->extents) {
    std::string_view rest = objects.at(extent.object).view().substr(extent.position, extent.bytes);
    while (!rest.empty()) {
      const std::size_t size = stream::check_batch(rest).value().size;
      all.push_back(rest.substr(0, size));
      rest.remove_prefix(size);
    }
  }
  return all;
}

std::vector<std::string> PulledBackup::values(const std::string& name) const {
  std::vector<std::string> all;
  for (const std::string_view batch : batches(name)) {
    auto reader = stream::RecordReader::open(batch).value();
    for (stream::Record record; reader.next(record);) all.emplace_back(record.value.value_or(""));
  }
  return all;
}

stream::ProducerTable PulledBackup::producers(const std::string& name) const {
  const stream::StreamRow& row = *view.find(name);
  if (row.extents.empty()) return {};
  const core::ObjectId id = row.extents.back().object;
  const core::Bytes& bytes = objects.at(id);
  const stream::DataObject object{view.nodes.cluster.identity, view.objects.find(id)->life, id};
  const auto footer = stream::parse_footer(object, bytes.view(), bytes.size()).value();
  const auto index =
      stream::parse_index(footer, bytes.slice(footer.index_position, footer.index_length)).value();
  return index.producers(*index.find(*view.names.find(name))).value();
}

Coordinator& BackupClient::coordinator_of(drivers::Node& node) {
  std::unique_ptr<Coordinator>& coordinator = coordinators_[node.life()];
  if (!coordinator) {
    coordinator = std::make_unique<Coordinator>(*node.engine());
    world_.spawn(node.life().node, coordinator->run());
  }
  return *coordinator;
}

template <class T>
ports::Task<core::Result<T>> BackupClient::call(StreamNode& node, Request<T> request) {
  const auto slot = std::make_shared<T>();
  const std::function<ports::Task<core::Result<bool>>(drivers::Node&)> serve =
      [this, request, slot](drivers::Node& serving) {
        return store_result<T>(request(coordinator_of(serving)), slot);
      };
  CO_TRY_VOID(co_await node.ask(serve));
  co_return std::move(*slot);
}

ports::Task<core::Result<core::Index>> BackupClient::begin(StreamNode& node, std::string location) {
  const Request<admin::BackupStatus> request = [location](Coordinator& coordinator) {
    return coordinator.begin({.location = location, .run = 1});
  };
  CO_TRY(const admin::BackupStatus status, co_await call(node, request));
  co_return core::Index{status.backup};
}

ports::Task<core::Result<PulledBackup>> BackupClient::pull_view(StreamNode& node,
                                                                core::Index backup) {
  const Request<std::vector<std::string>> request = [backup](Coordinator& coordinator) {
    return snapshot_of(coordinator, backup);
  };
  for (;;) {
    CO_TRY(const std::vector<std::string> parts, co_await call(node, request));
    if (!parts.empty()) {
      PulledBackup pulled;
      CO_TRY(pulled.view, stream::decode_snapshot(parts));
      co_return pulled;
    }
    co_await world_.pass(std::chrono::milliseconds(20));
  }
}

ports::Task<core::Result<PulledBackup>> BackupClient::pull_objects(StreamNode& node,
                                                                   PulledBackup pulled) {
  const core::Index backup = pulled.view.applied;
  for (const auto& one : pulled.view.objects) {
    const core::ObjectId id = one.key;
    const std::uint64_t size = one.value.bytes;
    const Request<core::Bytes> request = [backup, id, size](Coordinator& coordinator) {
      return coordinator.read_object(backup, id, 0, size);
    };
    auto bytes = co_await call(node, request);
    while (!bytes && bytes.error().code == core::Errc::unknown) {
      bytes = co_await call(node, request);
    }
    CO_TRY(pulled.objects[id], std::move(bytes));
  }
  co_return pulled;
}

ports::Task<core::Result<bool>> BackupClient::end(StreamNode& node, core::Index backup) {
  const Request<bool> request = [backup](Coordinator& coordinator) {
    return complete_backup(coordinator, backup);
  };
  co_return co_await call(node, request);
}

class BackupClient::Channel final : public ports::AdminChannel {
 public:
  Channel(BackupClient& client, StreamNode& node) : client_(client), node_(node) {}

  ports::Task<core::Result<ports::AdminResponse>> send(ports::AdminRequest request) override {
    return client_.call<ports::AdminResponse>(node_, [request](Coordinator& coordinator) {
      return serve_backup_route(coordinator, request);
    });
  }

 private:
  BackupClient& client_;
  StreamNode& node_;
};

std::shared_ptr<ports::AdminChannel> BackupClient::channel_to(StreamNode& node) {
  return std::make_shared<Channel>(*this, node);
}

}  // namespace sim
