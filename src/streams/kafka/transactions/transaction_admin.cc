#include <algorithm>
#include <array>
#include <utility>

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/number.h"
#include "streams/kafka/partition_leaders.h"
#include "streams/kafka/transactions/transaction_coordinator.h"
#include "streams/model/features.h"
#include "streams/model/topic.h"

// What is told of transactions, and by whom.

namespace drivers {

using kafka::DescribedTransaction;
using kafka::ErrorCode;
using stream::TransactionRow;
using stream::TransactionState;

namespace {

constexpr std::array kStates{TransactionState::none,       TransactionState::ongoing,
                             TransactionState::committing, TransactionState::aborting,
                             TransactionState::committed,  TransactionState::aborted};

bool is_state(const std::string& name) {
  return std::any_of(kStates.begin(), kStates.end(),
                     [&name](TransactionState state) { return name == name_of(state); });
}

/// The partition that a stream is, those of groups included.
std::pair<std::string, std::int32_t> place_of(const stream::View& view, core::StreamId id) {
  const std::string& name = view.find(id)->name;
  const std::size_t slash = name.rfind('/');
  const auto index =
      slash == std::string::npos
          ? std::nullopt
          : core::parse_number<std::int32_t>(std::string_view(name).substr(slash + 1));
  return index ? std::pair(name.substr(0, slash), *index) : std::pair(name, 0);
}

DescribedTransaction described(const stream::View& view, std::uint64_t id,
                               const TransactionRow& row) {
  DescribedTransaction told;
  told.producer = {row.name, static_cast<std::int64_t>(id), static_cast<std::int16_t>(row.epoch)};
  told.state = name_of(row.state);
  told.timeout_ms = static_cast<std::int32_t>(row.timeout_ms);
  if (row.state == TransactionState::ongoing || row.is_ending()) told.began_ms = row.began_ms;
  std::vector<std::pair<std::string, std::int32_t>> places;
  for (const core::StreamId stream : row.streams) places.push_back(place_of(view, stream));
  std::sort(places.begin(), places.end());
  for (const auto& [topic, index] : places) {
    if (told.topics.empty() || told.topics.back().name != topic) told.topics.push_back({topic, {}});
    told.topics.back().partitions.push_back(index);
  }
  return told;
}

/// Null: there is no node.
const kafka::Broker* coordinator_of(const std::vector<kafka::Broker>& brokers,
                                    const std::string& name) {
  return brokers.empty() ? nullptr : &brokers[core::crc32c(name) % brokers.size()];
}

}  // namespace

ports::Task<std::vector<kafka::Coordinator>> TransactionCoordinator::find(
    kafka::FindCoordinatorRequest request) {
  std::vector<kafka::Coordinator> found;
  const std::vector<kafka::Broker> brokers = kafka_brokers(*view());
  for (const std::string& name : request.keys) {
    kafka::Coordinator one;
    one.key = name;
    if (!is_served()) {
      one.error = ErrorCode::transactional_id_authorization_failed;
      one.message = stream::feature::kTransactions.refusal(view()->nodes.cluster.format_level);
    } else if (name.empty()) {
      one.error = ErrorCode::invalid_request;
    } else if (const kafka::Broker* node = coordinator_of(brokers, name)) {
      one.node = *node;
    } else {
      one.error = ErrorCode::coordinator_not_available;
    }
    found.push_back(std::move(one));
  }
  co_return found;
}

ports::Task<std::vector<DescribedTransaction>> TransactionCoordinator::describe(
    kafka::TransactionNames request) {
  (void)co_await engine_.proposer().sync();
  std::vector<DescribedTransaction> all;
  const stream::ViewPtr now = view();
  for (const std::string& name : request.ids) {
    std::uint64_t id = 0;
    if (const TransactionRow* row = find_producer(*now, name, id)) {
      all.push_back(described(*now, id, *row));
      continue;
    }
    DescribedTransaction unknown;
    unknown.error = ErrorCode::transactional_id_not_found;
    unknown.producer.transactional_id = name;
    all.push_back(std::move(unknown));
  }
  co_return all;
}

/// Clients ask all nodes: each tells of those whose coordinator it is.
ports::Task<kafka::ListedTransactions> TransactionCoordinator::list(
    kafka::ListTransactionsRequest request) {
  kafka::ListedTransactions listed;
  for (const std::string& state : request.states) {
    if (!is_state(state)) listed.unknown_states.push_back(state);
  }
  const auto is_among = [](const auto& wanted, const auto& one) {
    return wanted.empty() || std::find(wanted.begin(), wanted.end(), one) != wanted.end();
  };
  const auto self = static_cast<std::int32_t>(raw(engine_.life().node));
  const core::WallMs now_ms = engine_.now().date_ms();
  const stream::ViewPtr now = view();
  const std::vector<kafka::Broker> brokers = kafka_brokers(*now);
  for (const auto& [id, row] : now->transactions) {
    const kafka::Broker* node = coordinator_of(brokers, row.name);
    if (node == nullptr || node->id != self) continue;
    DescribedTransaction one = described(*now, id, row);
    const bool is_long = request.longer_than_ms < 0 ||
                         (one.began_ms >= 0 && now_ms - one.began_ms > request.longer_than_ms);
    const bool is_wanted = is_long && is_among(request.states, one.state) &&
                           is_among(request.producers, one.producer.id);
    if (is_wanted) listed.all.push_back(std::move(one));
  }
  co_return listed;
}

}  // namespace drivers
