#include "containers/model/notifications/problem_watch.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "containers/model/health/bounded_line.h"
#include "containers/model/health/problem_kinds.h"

namespace container {
namespace {

constexpr core::Time kMaxObservationGap = std::chrono::seconds(5);

cluster::Problem storable_problem(cluster::Problem problem) {
  problem.kind = bounded_line(problem.kind, kMaxProblemNameBytes);
  problem.subject = bounded_line(problem.subject, kMaxProblemNameBytes);
  problem.text = bounded_line(problem.text, kMaxProblemTextBytes);
  problem.remedy = bounded_line(problem.remedy, kMaxProblemTextBytes);
  return problem;
}

bool is_unannounced(const Notifications& state, const cluster::Problem& problem) {
  const auto open = state.open.find(problem.id());
  return open == state.open.end() || open->second->severity < problem.severity;
}

}  // namespace

void use_recorded_starts(const Notifications& state, cluster::Problems& problems) {
  for (cluster::Problem& problem : problems) {
    const auto open = state.open.find(problem.id());
    if (open != state.open.end()) problem.since_ms = open->second->since_ms;
  }
}

void ProblemWatch::observe(const Notifications& state, const cluster::Problems& present,
                           core::Time now) {
  if (!observed_ || now - *observed_ > kMaxObservationGap) evidence_since_ = now;
  observed_ = now;
  std::set<std::string> unreachable;  // These nodes cannot report whether their problems remain.
  for (const cluster::Problem& found : present) {
    cluster::Problem problem = storable_problem(found);
    if (problem.kind == problem::kNodeUnreachable.name) unreachable.insert(problem.subject);
    Track& track = tracks_[problem.id()];
    if (!track.since || problem.severity > track.problem.severity) track.since = now;
    track.problem = std::move(problem);
    track.last_seen = now;
  }
  for (const auto& [id, problem] : state.open) {
    tracks_.try_emplace(id, Track{.problem = *problem, .last_seen = now});
  }
  for (auto& [id, track] : tracks_) {
    const bool is_open = state.open.contains(id);
    if (std::exchange(track.is_open, is_open) && !is_open) track.ends += 1;
    if (track.last_seen != now) track.since.reset();
    const std::string& subject = track.problem.subject;
    if (!track.since && unreachable.contains(subject.substr(0, subject.find('/')))) {
      track.last_seen = now;
      // The node's failure replaces its first symptoms, which recur briefly when it returns.
      track.ready.reset();
    }
    // If the leader has not announced it by then, the leader did not see it.
    const bool is_stale = now - track.last_seen > kProblemEndDelays[0];
    if (is_stale || !is_unannounced(state, track.ready_problem)) track.ready.reset();
    const cluster::Problem& problem = track.problem;
    if (!track.since || now - *track.since < kProblemHold || !is_unannounced(state, problem))
      continue;
    // A consequence that outlasts its cause starts a window of its own.
    if (!track.ready || track.ready_problem.is_consequence != problem.is_consequence) {
      track.ready = now;
    }
    track.ready_problem = problem;
  }
  std::erase_if(tracks_, [now](const auto& entry) {
    const Track& track = entry.second;
    const bool has_history = track.ends > 0 && now - track.last_seen < kFlapMemory;
    return !track.since && !track.ready && !track.is_open && !has_history;
  });
}

void ProblemWatch::plan_beginnings(const Notifications& state, RecordProblems& command) const {
  std::map<std::string, std::size_t> of_kind;
  cluster::Severity worst = cluster::Severity::notice;
  for (const auto& [id, problem] : state.open) {
    of_kind[problem->kind] += 1;
    worst = std::max(worst, problem->severity);
  }
  // A batch waits for its most severe problem, which is often the cause of the earlier ones.
  struct Batch {
    cluster::Problems problems;
    std::pair<cluster::Severity, bool> urgency_and_is_due{};
  };
  Batch notices;  // They have their own window, because most webhooks do not receive them.
  Batch others;
  std::size_t count = state.open.size();
  for (const auto& [id, track] : tracks_) {
    const cluster::Problem& problem = track.ready ? track.ready_problem : track.problem;
    // The loss of a drained node is only a warning, but it has the same deadline.
    const cluster::Severity urgency = problem.kind == problem::kNodeUnreachable.name
                                          ? cluster::Severity::critical
                                          : problem.severity;
    const bool is_critical = urgency == cluster::Severity::critical;
    const bool is_kept = track.ready && !problem.is_consequence && is_critical;
    if ((!track.since && !is_kept) || !is_unannounced(state, problem)) continue;
    if (!state.open.contains(id)) {
      if (count >= kMaxOpenProblems || of_kind[problem.kind] >= kMaxOpenProblemsOfKind) continue;
      count += 1;
      of_kind[problem.kind] += 1;
    }
    Batch& batch = problem.severity == cluster::Severity::notice ? notices : others;
    if (track.ready || problem.is_consequence) batch.problems.push_back(problem);
    if (problem.is_consequence && problem.severity <= worst) continue;
    const core::Time window = is_critical ? kNotificationWindow : kMinorNotificationWindow;
    const bool is_due = track.ready && *observed_ - *track.ready >= window;
    batch.urgency_and_is_due = std::max(batch.urgency_and_is_due, {urgency, is_due});
  }
  for (const Batch* batch : {&others, &notices}) {
    if (!batch->urgency_and_is_due.second) continue;
    std::ranges::copy(batch->problems, std::back_inserter(command.present));
  }
}

void ProblemWatch::plan_ends(const Notifications& state, RecordProblems& command) const {
  bool is_due = false;
  for (const auto& [id, track] : tracks_) {
    if (track.since || track.ready || !state.open.contains(id)) continue;
    const core::Time absent = *observed_ - std::max(track.last_seen, evidence_since_);
    const core::Time delay = kProblemEndDelays[std::min(track.ends, kProblemEndDelays.size() - 1)];
    if (absent >= delay) command.ended.push_back(id);
    is_due = is_due || absent >= delay + kNotificationWindow;
  }
  if (!is_due) command.ended.clear();
}

std::optional<RecordProblems> ProblemWatch::plan(const Notifications& state) const {
  RecordProblems command{.seen = state.recorded};
  plan_beginnings(state, command);
  plan_ends(state, command);
  if (command.present.empty() && command.ended.empty()) return std::nullopt;
  return command;
}

}  // namespace container
