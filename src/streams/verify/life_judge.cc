#include "streams/verify/life_judge.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "streams/verify/life_model.h"

namespace app::verify {
namespace {

// The oldest call without a reply counts as never carried out once there are more: each doubles
// the number of possible worlds.
constexpr std::size_t kMostLost = 5;

/// One of the things that may have happened so far.
struct World {
  std::set<std::size_t> done;  // Carried out, and not answered yet. First: it is quick to compare.
  LifeModel model;
  auto operator<=>(const World&) const = default;
};

/// Each once, in the order in which they came: the first is the one with the fewest assumptions.
class Worlds {
 public:
  Worlds() = default;
  Worlds& operator=(Worlds&&) = default;

  void add(World world) {
    const auto [at, is_new] = all_.insert(std::move(world));
    if (is_new) order_.push_back(&*at);
  }
  std::size_t size() const { return order_.size(); }
  const World& operator[](std::size_t i) const { return *order_[i]; }

 private:
  std::set<World> all_;
  std::vector<const World*> order_;
};

/// A deletion that overlaps the call can cause these, and then hides what was really wrong.
bool is_about_existence(const Mismatch& mismatch) {
  return mismatch.fault == Fault::undead || mismatch.fault == Fault::phantom;
}

class LifeJudge {
 public:
  LifeJudge(const History& history, Recovery recovery) : history_(history), recovery_(recovery) {
    worlds_.add({});
  }

  std::optional<Mismatch> judge(std::size_t& at) {
    for (const HistoryEvent& event : history_.events()) {
      at = event.call;
      if (!event.is_reply) {
        open_.push_back(event.call);
        continue;
      }
      const Call& call = history_.call_of(event.call);
      const Reply& reply = *history_.reply_to(event.call);
      if (reply.status == kDown || (!call.is_write() && reply.status == kLost)) {
        std::erase(open_, event.call);
      } else if (call.is_write() && reply.is_unknown()) {
        lost_.push_back(event.call);
        if (lost_.size() > kMostLost) give_up(lost_.front());
      } else if (auto wrong = answer(event.call)) {
        return wrong;
      } else if (call.verb == Verb::remove) {
        give_up_unseen(event.call);
      }
    }
    return std::nullopt;
  }

 private:
  std::optional<Mismatch> answer(std::size_t call) {
    Worlds next;
    std::optional<Mismatch> why;
    // The calls that are open may have been carried out before it, in any order. Most orders come
    // to the same, which is looked at once.
    for (std::size_t i = 0; i < worlds_.size(); ++i) {
      World world = worlds_[i];
      std::optional<Mismatch> wrong;
      if (world.done.erase(call) == 0) {
        add_successors(world, call);
        wrong = step(world, call);
        if (wrong && saw_undone_write(world, call)) wrong.reset();
      }
      if (!wrong) next.add(std::move(world));
      if (!why) why = std::move(wrong);
    }
    std::erase(open_, call);
    if (next.size() == 0) return explain(call, *why);
    worlds_ = std::move(next);
    return std::nullopt;
  }

  std::optional<Mismatch> step(World& world, std::size_t call) {
    auto wrong = world.model.step(history_.call_of(call), history_.reply_to(call));
    if (wrong && !is_about_existence(*wrong)) earlier_.emplace(call, *wrong);
    return wrong;
  }

  /// Whether the read fits an attempt of an open write that got no response and was then undone.
  bool saw_undone_write(const World& world, std::size_t read) const {
    if (recovery_ == Recovery::none || history_.call_of(read).is_write()) return false;
    return std::ranges::any_of(open_, [&](std::size_t other) {
      const Call& write = history_.call_of(other);
      const auto& reply = history_.reply_to(other);
      const bool is_in_command_log =
          write.verb == Verb::create || write.verb == Verb::remove || write.verb == Verb::trim;
      const bool was_unanswered = !reply || reply->again || reply->is_unknown();
      if (!is_in_command_log || !was_unanswered || world.done.contains(other)) return false;
      LifeModel model = world.model;
      return !model.step(write, std::nullopt) &&
             !model.step(history_.call_of(read), history_.reply_to(read));
    });
  }

  /// A read that was under way when its stream went is not blamed for having seen the stream.
  Mismatch explain(std::size_t call, Mismatch last) const {
    const auto earlier = earlier_.find(call);
    return is_about_existence(last) && earlier != earlier_.end() ? earlier->second : last;
  }

  /// What `world` becomes by any one open call but `call`.
  void add_successors(const World& world, std::size_t call) {
    for (const std::size_t other : open_) {
      if (other == call || world.done.contains(other)) continue;
      World branch = world;
      branch.done.insert(other);
      if (step(branch, other)) continue;
      worlds_.add(std::move(branch));
    }
  }

  /// Lost appends that no read ever shows, once their stream has gone twice: else they might be at
  /// any place of each later stream of that name.
  void give_up_unseen(std::size_t removal) {
    const std::string& stream = history_.call_of(removal).stream;
    const std::size_t before = std::exchange(last_removals_[stream], removal);
    for (const std::size_t lost : std::vector(lost_)) {
      const Call& call = history_.call_of(lost);
      const bool is_old = call.verb == Verb::append && call.stream == stream && lost < before;
      if (is_old && !is_read_after(before, call.record)) give_up(lost);
    }
  }

  bool is_read_after(std::size_t call, std::uint32_t record) const {
    for (std::size_t i = call; i < history_.size(); ++i) {
      const auto& reply = history_.reply_to(i);
      if (reply && std::ranges::count(reply->records, record) > 0) return true;
    }
    return false;
  }

  void give_up(std::size_t call) {
    std::erase(lost_, call);
    std::erase(open_, call);
    Worlds rest;
    for (std::size_t i = 0; i < worlds_.size(); ++i) {
      World world = worlds_[i];
      world.done.erase(call);
      rest.add(std::move(world));
    }
    worlds_ = std::move(rest);
  }

  const History& history_;
  const Recovery recovery_;
  Worlds worlds_;
  std::vector<std::size_t> open_;
  std::vector<std::size_t> lost_;
  std::map<std::string, std::size_t> last_removals_;  // By stream.
  std::map<std::size_t, Mismatch> earlier_;  // By call: what spoke against it at some moment.
};

/// Whether a call after `at` shows the record, or a tail beyond it: then it was there all the time.
bool shows_up_later(const History& history, std::size_t at, std::uint32_t record) {
  const std::string& stream = history.call_of(at).stream;
  for (std::size_t i = at + 1; i < history.size(); ++i) {
    const Call& call = history.call_of(i);
    if (call.stream != stream) continue;
    if (call.verb == Verb::remove) return false;
    const auto& reply = history.reply_to(i);
    if (call.verb != Verb::read || !reply) continue;
    if (std::find(reply->records.begin(), reply->records.end(), record) != reply->records.end()) {
      return true;
    }
  }
  return false;
}

/// Whether the record may have been in a stream that was deleted before call `at`.
bool was_deleted(const History& history, std::size_t at, std::uint32_t record) {
  std::optional<std::string> stream;
  for (std::size_t i = 0; i < at; ++i) {
    const Call& call = history.call_of(i);
    const auto& reply = history.reply_to(i);
    if (call.verb == Verb::remove && call.stream == stream) return true;
    const bool is_refused = reply && !reply->is_success() && !reply->is_unknown();
    if (call.verb == Verb::append && call.record == record && !is_refused) stream = call.stream;
  }
  return false;
}

}  // namespace

std::optional<Finding> judge_life(const std::string& name, const History& history,
                                  Recovery recovery) {
  std::size_t at = 0;
  auto wrong = LifeJudge(history, recovery).judge(at);
  if (!wrong) return std::nullopt;
  if (wrong->missing && shows_up_later(history, at, *wrong->missing)) wrong->fault = Fault::stale;
  if (wrong->stranger && was_deleted(history, at, *wrong->stranger)) {
    wrong->fault = Fault::undead;
    wrong->what =
        fmt::format("record {} is readable although its stream was deleted", *wrong->stranger);
  }
  return Finding{wrong->fault, name + history.call_of(at).stream,
                 fmt::format("{} ({})", wrong->what, text_of(at, history.call_of(at)))};
}

}  // namespace app::verify
