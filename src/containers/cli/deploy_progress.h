#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "containers/model/api/stacks.h"

namespace app {

/// Selects instances by their ID.
using InstanceFilter = std::function<bool(const std::string& id)>;

/// Keeps the selected instances, with their stopping containers, volumes and updates.
void select_instances(api::StackDetails& stack, const InstanceFilter& is_selected);

/// Follows the verdicts of instances after a change, such as a deploy or a drain. Pure.
class DeployProgress {
 public:
  enum class End {
    open,    // Something is still to come.
    up,      // All instances are up or are meant to be stopped.
    failed,  // An instance has failed, or the change no longer applies.
  };

  /// The arguments are those of InstanceWait.
  explicit DeployProgress(std::uint64_t index = 0, std::uint64_t version = 0)
      : index_(index), version_(version) {}

  /// Takes the awaited instances, which have their verdicts; returns the lines that are new.
  std::string look(const api::StackDetails& stack);

  End end() const { return end_; }
  const std::vector<api::Instance>& failures() const { return failures_; }

  /// `2 of 3 up; shop.db.1: ...`: what is missing, in one line.
  std::string missing() const;

 private:
  std::map<std::string, std::string> said_;           // By instance.
  std::map<std::string, std::string> first_reports_;  // Identifies each one's first report.
  std::map<std::string, std::string> open_;           // Those that are not up, with the reason.
  std::vector<api::Instance> failures_;
  std::uint64_t index_;
  std::uint64_t version_;
  std::uint64_t later_version_ = 0;               // It has replaced the awaited one.
  std::map<std::string, std::string> rollbacks_;  // Automatic ones, with their reason, by service.
  std::size_t total_ = 0;
  End end_ = End::open;
};

/// The result of a deploy whose wait has ended with End::up.
struct DeploySummary {
  std::string notes;    // Lines about the services that do not run.
  std::string verdict;  // `shop is up`, unless no container runs.
};
DeploySummary summarize_deploy(const api::WholeStack& stack);

}  // namespace app
