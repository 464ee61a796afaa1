#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "streams/model/health/problems.h"
#include "streams/node/node.h"

namespace drivers {

/// Finds the problems that a started node knows of, from memory alone.
class ProblemWatch {
 public:
  /// Returns nothing if the node has no TLS certificate.
  using CertificateEnd = std::function<std::optional<core::WallMs>()>;

  explicit ProblemWatch(Node& node, CertificateEnd certificate_end = {})
      : node_(node), certificate_end_(std::move(certificate_end)) {}

  /// Logs when problems begin and end, and calls the next two functions. Runs until it is
  /// cancelled.
  ports::Task<void> run();

  /// Writes to the stores whose last write failed, so that a problem also ends on an idle node.
  ports::Task<void> retry_stores();

  /// Lists the lost records again, which visits every stream if a WAL was ever abandoned.
  ports::Task<void> refresh_losses();

  stream::NodeEvidence evidence() const;
  /// As stream::find_problems() returns them.
  cluster::Problems find() const { return find_problems(*node_.proposer().view(), evidence()); }
  /// Merged, and with their start times.
  const cluster::Problems& problems();

 private:
  void log_changes();

  Node& node_;
  CertificateEnd certificate_end_;
  std::vector<std::string> losses_;
  cluster::Problems problems_;
  std::set<std::string> logged_;  // The IDs of the problems whose beginning is in the log.
};

}  // namespace drivers
