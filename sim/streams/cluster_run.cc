#include "sim/streams/cluster_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/cluster/heartbeat_clock.h"
#include "sim/base/draw.h"
#include "sim/streams/check_history.h"
#include "sim/streams/erasure/erasure_check.h"
#include "streams/model/object/data_object.h"
#include "streams/model/record/record_reader.h"
#include "streams/model/state/check_view.h"
#include "streams/node/admin/problem_watch.h"

namespace sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr std::size_t kClusterLinesKept = 60;
// With all well again: until every process is up, and until every client has its answers.
constexpr core::Time kAllUp = seconds(30);
constexpr core::Time kAllAnswered = seconds(40);
// With all well and every process up, each stream takes an append within this.
constexpr core::Time kLive = seconds(3);
// Merges come one in each sweep, and there may be many to do.
constexpr core::Time kAtRest = seconds(900);
constexpr std::size_t kReadTries = 50;
constexpr core::Time kReadAgain = milliseconds(10);

/// Appends the problems that the node knows of, without the notices.
StreamNode::Answer<bool> list_problems(drivers::Node& node, std::shared_ptr<std::string> ids) {
  drivers::ProblemWatch watch(node);
  co_await watch.retry_stores();
  for (const cluster::Problem& problem : watch.problems()) {
    if (problem.severity != cluster::Severity::notice) *ids += problem.id() + " ";
  }
  co_return true;
}

}  // namespace

ClusterRun::ClusterRun(std::uint64_t seed, const ClusterOptions& options, WalMaker make_wals)
    : world_(seed),
      options_(options),
      chance_(seed + 1),
      cluster_(ClusterWorld{world_, log_, store_, lease_, std::move(make_wals),
                            options.is_single_node ? &local_wals_ : nullptr},
               options.nodes, options.node),
      clients_(world_, cluster_, timers_, history_, options.clients),
      upgrade_(world_, seed + 3) {
  history_.now = [this] { return fmt::format("at {} us: ", world_.now().count()); };
  history_.on_note = [this](const std::string& line) {
    lines_.push_back(fmt::format("{} us: {}", world_.now().count(), line));
    if (options_.prints) fmt::print(stderr, "{}\n", lines_.back());
    if (lines_.size() > kClusterLinesKept) lines_.pop_front();
  };
  log_.on_entry = [this](const ports::LogEntry& entry) { judge_.read(entry); };
  cluster_.on_appended = [this](const stream::AppendRequest& request, core::Life by) {
    note_appended(request, by);
  };
  for (std::size_t i = 0; i < cluster_.size(); ++i) wire(cluster_.node(i).process());
  judge_.has_object = [this](const std::string& name) { return store_.find(name).has_value(); };
  if (options.disasters) add_disasters(seed + 2);
}

std::string ClusterRun::name_of(const StreamNode& node) const {
  return fmt::format("node {}", raw(node.id()));
}

void ClusterRun::wire(StreamNode& node) {
  node.log_line = [this, &node](const std::string& line) {
    history_.note(name_of(node) + ": " + line);
  };
  node.on_view = [this, &node](const stream::ViewPtr& view) {
    if (is_current(node)) judge_.saw(node.id(), *view);
  };
  node.on_give_up = [this, &node](const core::Error& error) { note_end(node, error); };
  node.patience = options_.patience;
  node.restart_pause = draw_time(chance_, milliseconds(50), options_.most_restart_pause);
}

void ClusterRun::note_end(const StreamNode& node, const core::Error& error) {
  const std::string& why = error.context;
  const auto has = [&why](const char* text) { return why.find(text) != std::string::npos; };
  const bool is_newer_generation = has("has started a newer one");
  if (!is_current(node)) {
    if (is_newer_generation) judge_.reached()["old node stopped by the marker"] += 1;
    if (has("has taken over this WAL")) judge_.reached()["old node stopped by the seal"] += 1;
    return;
  }
  // The newest database never goes back in these runs.
  if (has("is older than") || is_newer_generation) {
    history_.fail("a rollback is reported, and there was none: " + why);
  }
  if (error.code != core::Errc::fenced) judge_.reached()["end: " + why.substr(0, 40)] += 1;
  if (why.find("has taken over this WAL") != std::string::npos) judge_.reached()["WAL seal"] += 1;
  if (why.find("releases its streams and exits") != std::string::npos)
    judge_.reached()["give up"] += 1;
}

/// Every record says which append it is of.
void ClusterRun::note_appended(const stream::AppendRequest& request, core::Life by) {
  auto reader = stream::RecordReader::open(request.batch.bytes);
  stream::Record first;
  if (!reader || !reader->next(first)) return;
  if (const auto origin = history_.origin(first.value.value_or(""))) {
    history_.append(origin->append).by = by;
  }
}

std::string ClusterRun::log_tail() const {
  std::string all;
  for (const std::string& line : lines_) all += line + "\n";
  return all;
}

std::string ClusterRun::run() {
  store_.faults() = options_.store;
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    StreamNode& node = cluster_.node(i).process();
    node.set_log_faults(options_.log);
    node.set_lease_faults(options_.lease);
    node.lost_answers = options_.lost_answers;
    node.start();
    upgrade_.add(node);
  }
  upgrade_.on_finalized = [this] { judge_.reached()["upgrade"] += 1; };
  upgrade_.start_within(options_.length / 2);
  if (options_.lease.is_given_to_all) judge_.reached()["many lease holders"] += 1;
  clients_.start();
  world_.spawn(StreamClients::kHome, run_transfers());
  schedule_mishap();
  if (disasters_) disasters_->start();
  world_.run_until([this] { return !history_.broken().empty(); }, options_.length);
  settle();
  if (disasters_ && history_.broken().empty()) check_stores();
  judge_.reached()["redirect"] += cluster_.redirects();
  return history_.broken();
}

// ---- what must hold in the end ---------------------------------------------------------------

bool ClusterRun::wait(const std::function<bool()>& done, core::Time limit,
                      const std::string& what) {
  const auto over = [&] { return done() || !history_.broken().empty(); };
  if (!world_.run_until(over, limit)) history_.fail("does not end: " + what);
  return history_.broken().empty();
}

bool ClusterRun::all_up() {
  bool all = true;
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    StreamNode& node = cluster_.node(i).process();
    all = all && node.is_up() && judge_.view()->nodes.is_live(node.life());
  }
  return all;
}

bool ClusterRun::wait_until_all_up(const std::string& what) {
  const auto up = [this] {
    for (std::size_t i = 0; i < cluster_.size(); ++i) restart(cluster_.node(i));
    return all_up();
  };
  return wait(up, kAllUp, what);
}

void ClusterRun::settle() {
  if (!history_.broken().empty()) return;
  heal();
  clients_.finish();
  if (disasters_) {
    disasters_->stop();
    if (!wait([this] { return disasters_->is_calm(); }, kAllUp, "the recovery")) return;
  }
  if (!wait_until_all_up("starting")) return;
  if (!wait([this] { return upgrade_.is_done(); }, kAllUp, "the upgrade")) return;
  if (!wait([this] { return clients_.are_done(); }, kAllAnswered, "the clients' last requests")) {
    return;
  }
  world_.run_for(seconds(3));  // What is late has come by then.
  if (!wait_until_all_up("starting again")) return;
  if (!check_liveness(kLive, "appending to every stream once all is well")) return;
  if (!wait_for_rest()) return;
  check_views();
  check_problems("");
  read_everything();
  check_followers();
  check_everything(history_, *judge_.view());
  if (!history_.broken().empty()) return;

  if (cluster_.size() > 1) settle_without(most_loaded());
  if (!history_.broken().empty() || !stop_and_start_all()) return;
  read_everything();
  (void)world_.run(StreamClients::kHome, clients_.repeat_last());
  check_everything(history_, *judge_.view());
}

/// A node dies and stays dead: others have its streams within the bound, and all of their records.
void ClusterRun::settle_without(ClusterNode& lost) {
  const core::NodeId id = lost.process().id();
  history_.note(fmt::format("node {} is killed for good", raw(id)));
  lost.process().crash();
  const auto taken_over = [this, id] {
    const auto& owned = judge_.view()->owned;
    const auto first = owned.lower_bound(core::Life{id, core::Epoch{}});
    return first == owned.end() || first->first.node != id;
  };
  if (!wait(taken_over, options_.takeover_bound(), "the takeover of a node that died")) return;
  if (!check_liveness(kLive, "appending to every stream after the takeover")) return;
  check_problems(fmt::format("node-down:{} ", raw(id)));
  read_everything();
  check_everything(history_, *judge_.view());
  (void)wait_until_all_up("the start of the node that was taken over");
}

ClusterNode& ClusterRun::most_loaded() {
  std::uint64_t most = 0;
  ClusterNode* found = &cluster_.node(0);
  for (const auto& [life, owned] : judge_.view()->owned) {
    ClusterNode* node = cluster_.find(life.node);
    if (owned.streams <= most || node == nullptr) continue;
    most = owned.streams;
    found = node;
  }
  return *found;
}

bool ClusterRun::check_liveness(core::Time limit, const std::string& what) {
  auto done = std::make_shared<bool>(false);
  world_.spawn(StreamClients::kHome, append_to_all(done));
  return wait([done] { return *done; }, limit, what);
}

ports::Task<void> ClusterRun::append_to_all(std::shared_ptr<bool> done) {
  (void)co_await clients_.append_to_all();
  *done = true;
}

bool ClusterRun::stop_and_start_all() {
  for (std::size_t i = 0; i < cluster_.size(); ++i) cluster_.node(i).process().stop();
  const auto all_down = [this] {
    bool all = true;
    for (std::size_t i = 0; i < cluster_.size(); ++i) {
      all = all && cluster_.node(i).process().state() == StreamNode::State::down;
    }
    return all;
  };
  if (!wait(all_down, seconds(30), "a clean stop of all nodes")) return false;
  if (!wait_until_all_up("the start after a clean stop")) return false;
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    StreamNode& node = cluster_.node(i).process();
    if (node.engine()->context().stats.replayed_records == 0) continue;
    history_.fail(name_of(node) + " had something to replay after a clean stop");
  }
  return history_.broken().empty();
}

/// Nothing is left to do, and nothing is written any more.
bool ClusterRun::wait_for_rest() {
  const core::Time end = world_.now() + kAtRest;
  std::uint64_t puts = 0;
  core::Time since = world_.now();
  while (world_.now() < end && history_.broken().empty()) {
    world_.run_for(milliseconds(100));
    // Heartbeats never end, and they are archived before each snapshot of the command log.
    const std::uint64_t now_puts = store_.counters().puts - store_.counters().archive_puts;
    if (std::exchange(puts, now_puts) != now_puts) since = world_.now();
    if (world_.now() - since >= seconds(3) && unrest().empty()) return true;
  }
  const std::string why = unrest();
  history_.fail("background work does not end: " + (why.empty() ? "objects are written" : why));
  return false;
}

/// Why it is not at rest.
std::string ClusterRun::unrest() {
  if (!all_up()) return "a node is down";
  const stream::ViewPtr view = judge_.view();
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    StreamNode& node = cluster_.node(i).process();
    const auto& dirty = node.engine()->context().active.dirty();
    if (dirty.empty()) continue;
    return fmt::format("stream {} is not uploaded by {}", raw(*dirty.begin()), name_of(node));
  }
  for (const auto& [id, nothing] : view->transfers) {
    return fmt::format("the transfer of stream {} is pending", raw(id));
  }
  for (const cluster::LifeRow& row : view->nodes.lives) {
    if (view->nodes.is_live(row.life)) continue;
    return fmt::format("life {}/{} is not recovered", raw(row.life.node), raw(row.life.epoch));
  }
  std::set<std::string> wanted;
  for (const auto& [id, row] : view->objects) {
    if (row.state != stream::ObjectState::committed) {
      return fmt::format("object {} is in state {}", raw(id), static_cast<int>(row.state));
    }
    wanted.insert(stream::name_of(stream::DataObject{view->nodes.cluster.identity, row.life, id}));
  }
  const std::string prefix = stream::data_prefix(view->nodes.cluster.identity);
  for (const std::string& name : store_.names()) {
    if (!name.starts_with(prefix)) continue;
    if (!wanted.contains(name)) return "nothing refers to object " + name;
    wanted.erase(name);
  }
  if (!wanted.empty()) return "the store lacks " + *wanted.begin();
  for (const auto& [id, row] : view->streams) {
    if (row.config.ttl_s) return fmt::format("{} is not expired", row.name);
    if (!view->nodes.is_live(row.owner)) return row.name + " has no live owner";
  }
  return find_unerased(*view, store_, cluster_.node(0).process().options().engine);
}

void ClusterRun::check_problems(const std::string& expected) {
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    StreamNode& node = cluster_.node(i).process();
    if (!node.is_up()) continue;
    const auto ids = std::make_shared<std::string>();
    const auto list = [ids](drivers::Node& asked) { return list_problems(asked, ids); };
    (void)world_.run(StreamClients::kHome, node.ask(list));
    if (*ids == expected) continue;
    history_.fail(
        fmt::format("{} has the problems '{}' instead of '{}'", name_of(node), *ids, expected));
  }
}

void ClusterRun::check_views() {
  const std::string broken = stream::broken_invariant(*judge_.view());
  if (!broken.empty()) history_.fail("the view: " + broken);
}

ports::Task<core::Result<bool>> ClusterRun::read_all(std::string name) {
  stream::ReadRequest request;
  request.name = name;
  request.from = stream::ReadStart::beginning;
  request.max_bytes = 50'000;
  for (std::size_t refusals = 0;;) {
    request.at_ms = timers_.wall_now();
    const History::Moment moment = history_.begin(name);
    const auto answer = co_await cluster_.read(request);
    history_.end_read(moment, request, answer);
    // By the node that is dead, say, or a client's patience was too short for a cold cache.
    const bool may_repeat = !answer && (answer.error().code == core::Errc::unavailable ||
                                        answer.error().code == core::Errc::unknown);
    if (may_repeat && ++refusals <= kReadTries) {
      co_await world_.pass(kReadAgain);
      continue;
    }
    if (!answer) {
      history_.fail("reading " + name + " at last: " + answer.error().context);
      co_return false;
    }
    if (answer->status != stream::ReadStatus::ok || answer->up_to_date()) co_return true;
    request.from = stream::ReadStart::offset;
    request.offset = answer->next;
  }
}

void ClusterRun::read_everything() {
  const stream::ViewPtr view = judge_.view();
  for (const auto& [name, id] : view->names) {
    if (!history_.broken().empty()) return;
    (void)world_.run(StreamClients::kHome, read_all(name));
  }
}

/// Who follows the tail has heard of all of it, or that it is to look elsewhere.
void ClusterRun::check_followers() {
  const stream::ViewPtr view = judge_.view();
  for (const std::shared_ptr<TailSpy>& spy : clients_.spies()) {
    const stream::StreamRow* row = view->find(spy->id);
    if (spy->life != cluster_.lives() || spy->is_gone || row == nullptr) continue;
    if (spy->tail != row->end || spy->is_closed != row->ended.has_value()) {
      history_.fail(fmt::format("a follower of {} heard of {}, the tail is {}", row->name,
                                spy->tail, row->end));
    }
  }
}

}  // namespace sim
