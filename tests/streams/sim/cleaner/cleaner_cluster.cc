#include "tests/streams/sim/cleaner/cleaner_cluster.h"

#include <algorithm>

#include "streams/model/cleaner/cleaner_rules.h"
#include "streams/model/object/index.h"
#include "tests/streams/sim/chains.h"
#include "tests/streams/support/keyed_batch.h"

namespace sim {
namespace {

ports::Task<core::Result<bool>> propose_at(drivers::Node& node, stream::Command command) {
  CO_TRY(const cmdlog::Outcome outcome, co_await node.proposer().propose(command));
  co_return outcome.holds();
}

/// Includes the parts of the object to which no stream refers any more.
bool object_holds_any(const stream::DataObject& object, const core::Bytes& bytes,
                      const std::set<std::string>& values) {
  const auto footer = stream::parse_footer(object, bytes.view(), bytes.size()).value();
  const std::string_view blocks = bytes.view().substr(
      stream::kObjectHeaderSize, footer.index_position - stream::kObjectHeaderSize);
  for (const std::string_view batch : tests::split_batches(blocks)) {
    for (const tests::KeyedRecord& record : tests::records_in(batch)) {
      if (record.value && values.contains(*record.value)) return true;
    }
  }
  return false;
}

}  // namespace

CleanerCluster::CleanerCluster(std::uint64_t seed, const Configure& configure, std::uint32_t level)
    : kafka_(seed, false, level) {
  worker_.emplace(world());
  backups_.emplace(world());
  Cluster& nodes = kafka_.nodes();
  drivers::EngineOptions engine = nodes.node(0).process().options().engine;
  engine.cleaner.interval = milliseconds(300);
  engine.cleaner.memory_bytes = 1U << 20;
  // Like a local WAL, a segment WAL keeps its newest segment until an erasure round.
  if (seed % 2 == 0 || has_segment_wals(seed, level)) engine.erase_within = seconds(4);
  engine.cleaner.worker = &*worker_;
  configure(world().random(), engine);
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    StreamNode& node = nodes.node(i).process();
    node.crash();
    node.options().engine = engine;
    watch(node);
    node.start();
    CHECK(world().run_until([&node] { return node.is_up(); }, seconds(30)));
  }
}

void CleanerCluster::watch(StreamNode& node) {
  node.on_end = [this, &node](const drivers::Node&) {
    if (node.engine() == nullptr) return;
    ended_passes_ += node.engine()->context().cleaner_stats.passes;
    ended_merges_ += node.engine()->context().stats.compactions;
  };
}

std::uint64_t CleanerCluster::passes() {
  std::uint64_t sum = ended_passes_;
  for (std::size_t i = 0; i < kafka_.nodes().size(); ++i) {
    const drivers::Engine* engine = kafka_.nodes().node(i).process().engine();
    sum += engine == nullptr ? 0 : engine->context().cleaner_stats.passes;
  }
  return sum;
}

std::uint64_t CleanerCluster::merges() {
  std::uint64_t sum = ended_merges_;
  for (std::size_t i = 0; i < kafka_.nodes().size(); ++i) {
    const drivers::Engine* engine = kafka_.nodes().node(i).process().engine();
    sum += engine == nullptr ? 0 : engine->context().stats.compactions;
  }
  return sum;
}

StreamNode& CleanerCluster::owner_of(const std::string& name) {
  return kafka_.nodes().find(row(name).owner.node)->process();
}

ports::Task<bool> CleanerCluster::try_to_propose(MakeCommand make) {
  const std::function<ports::Task<core::Result<bool>>(drivers::Node&)> request =
      [make](drivers::Node& node) { return propose_at(node, make(node.life())); };
  const core::Result<bool> holds = co_await kafka_.nodes().any().process().ask(request);
  if (holds && *holds) co_return true;
  co_await world().pass(milliseconds(20));
  co_return false;
}

ports::Task<bool> CleanerCluster::propose(MakeCommand make) {
  for (;;) {
    const bool holds = co_await try_to_propose(make);
    if (holds) co_return true;
  }
}

ports::Task<bool> CleanerCluster::request_compaction(std::string name) {
  return propose([id = id_of(name)](core::Life life) {
    return stream::RequestCompaction{.life = life, .streams = {id}};
  });
}

bool CleanerCluster::is_requested(const std::string& name) const {
  return stream::cleaner_row(row(name)).request != core::Index{};
}

void CleanerCluster::compact(const std::string& name) {
  run(request_compaction(name));
  EXPECT_TRUE(world().run_until([&] { return !is_requested(name); }, seconds(120)))
      << "the compaction of " << name << " does not finish";
}

testing::AssertionResult CleanerCluster::erases(const std::set<std::string>& values) {
  // An abandoned backup holds its objects for minutes.
  for (core::Time pause = seconds(1); pause < seconds(300); pause *= 2) {
    if (object_with(values).empty()) return testing::AssertionSuccess();
    world().run_for(pause);
  }
  return testing::AssertionFailure() << "a removed value stays in " << object_with(values);
}

ports::Task<std::optional<PulledBackup>> CleanerCluster::back_up() {
  StreamNode& node = kafka_.nodes().any().process();
  const core::Result<core::Index> backup = co_await backups_->begin(node, "/backups");
  if (!backup) co_return std::nullopt;
  core::Result<PulledBackup> pulled = co_await backups_->pull_view(node, *backup);
  if (pulled) {
    // The cleaner gets time to replace the objects of the cut.
    co_await world().pass(milliseconds(700));
    pulled = co_await backups_->pull_objects(node, *pulled);
  }
  (void)co_await backups_->end(node, *backup);
  if (!pulled) co_return std::nullopt;
  co_return std::move(*pulled);
}

std::string CleanerCluster::object_with(const std::set<std::string>& values) {
  const SimStore& store = kafka_.nodes().shared().store;
  const std::vector<std::string> names = store.names();
  const auto found = std::ranges::find_if(names, [&](const std::string& name) {
    const core::Bytes bytes = store.find(name).value();
    if (const auto object = stream::data_object_of(kafka_.view().nodes.cluster.identity, name)) {
      return object_holds_any(*object, bytes, values);
    }
    return std::ranges::any_of(values, [&bytes](const std::string& value) {
      return bytes.view().find(value) != std::string_view::npos;
    });
  });
  return found == names.end() ? "" : *found;
}

}  // namespace sim
