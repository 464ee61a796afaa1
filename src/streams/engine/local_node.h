#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <string>
#include <string_view>

#include "base/core/identity.h"
#include "base/core/plausible_time.h"
#include "base/ports/timers.h"
#include "streams/engine/log/proposer.h"
#include "streams/engine/options.h"

namespace ports {
class ObjectStore;
class WalStore;
}  // namespace ports

namespace drivers {

class LogArchive;
struct EngineContext;

/// The dependencies of an engine, all of which outlive it.
struct EnginePorts {
  ports::asio::any_io_executor executor;
  Proposer& proposer;
  LogArchive& archive;
  ports::ObjectStore& store;
  ports::WalStore& wals;
  ports::Timers& timers;
  // Results of the admission.
  core::WalPlace wal_place;
  bool is_store_checked = false;
};

/// This incarnation of the node: its identity, its clocks and its access to the command log. Code
/// that does not read or write streams depends on this class instead of Engine. Only executor() may
/// be called outside the logic thread.
class LocalNode {
 public:
  LocalNode(const LocalNode&) = delete;
  LocalNode& operator=(const LocalNode&) = delete;

  core::Life life() const { return life_; }
  stream::ViewPtr view() const { return ports_.proposer.view(); }
  core::ClusterIdentity cluster() const { return view()->nodes.cluster.identity; }
  bool owns(const stream::StreamRow& row) const { return row.owner == life_; }

  const ports::asio::any_io_executor& executor() const { return ports_.executor; }
  ports::Timers& timers() const { return ports_.timers; }
  Proposer& proposer() const { return ports_.proposer; }
  ports::ObjectStore& store() const { return ports_.store; }
  const EngineOptions& options() const;

  /// The time by which data is dated and deleted.
  core::PlausibleTime now() const;
  bool is_stopping() const;
  /// Whether this node runs the cluster's singleton jobs. Always true for a single node.
  bool holds_lease() const;
  /// Writes a line to the server log.
  void log(const std::string& line) const;

  /// Makes this node read a data object soon, so that it reports any damage. Ignores other names.
  void suspect_object(std::string_view name) const;

  /// Call before acknowledging a command whose effect must survive the loss of the command log.
  ports::Task<core::Result<void>> make_durable() const;
  /// Like make_durable() with a short timeout, for requests that must succeed without the stores.
  ports::Task<void> try_make_durable() const;

  /// The engine's private state. Only files in engine/ and tests may include its definition.
  EngineContext& context() const { return context_; }

 protected:
  explicit LocalNode(EngineContext& context);
  ~LocalNode() = default;

 private:
  EngineContext& context_;
  const EnginePorts& ports_;
  const core::Life life_;
};

}  // namespace drivers
