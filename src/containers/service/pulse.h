#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ports/signal.h"
#include "containers/model/quorum/evidence.h"
#include "containers/model/state/state.h"
#include "containers/service/node_ports.h"

namespace drivers {

/// The beats between the leader and each node, and what they prove to both: decision 25. Says
/// nothing for a node whose log's own thread hangs.
class Pulse {
 public:
  using View = std::function<container::StatePtr()>;

  Pulse(const ContainerNodePorts& ports, core::NodeId self, View view);
  ~Pulse();

  /// Beats while this node leads, for ever.
  ports::Task<void> run();

  /// What this node knows of those who follow it; null: it does not lead.
  const container::LeaderEvidence* leading() const { return leading_ ? &*leading_ : nullptr; }
  /// What the leader last told, and when.
  const container::News& news() const { return news_; }
  core::Time news_at() const { return news_at_; }

  /// Hears of each proof of a quorum.
  std::function<void(const container::Quorum&)> on_quorum = [](const container::Quorum&) {};
  /// What a leader has to tell, asked now and then.
  std::function<container::News()> tell = [] { return container::News(); };

 private:
  void beat();
  void beat_to(core::NodeId node, container::Beat beat);
  void knock();
  std::set<core::NodeId> others() const;
  void on_message(core::NodeId from, const std::string& text);
  void on_beat(core::NodeId from, const container::Beat& beat);
  void on_answer(core::NodeId from, const container::BeatAnswer& answer);
  bool speaks(const ports::Standing& standing) const;

  const ContainerNodePorts& ports_;
  const core::NodeId self_;
  View view_;
  std::optional<container::LeaderEvidence> leading_;
  bool has_majority_ = false;  // In this lead.
  std::uint64_t rounds_ = 0;
  container::FollowerEvidence following_;
  container::News news_;
  core::Time news_at_{0};
  core::Time heard_{0};    // When a beat came last, or this node has led,
  core::Time knocked_{0};  // and when it last said that it is here.
  ports::Signal woken_;
};

}  // namespace drivers
