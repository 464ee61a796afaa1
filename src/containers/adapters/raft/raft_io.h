#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/core/ids.h"
#include "base/core/random.h"
#include "containers/adapters/raft/raft_library.h"
#include "containers/adapters/raft/raft_message.h"

namespace adapters {

/// What one member has of the world outside of the library. All on the member's thread.
struct RaftWorld {
  /// Sends and forgets.
  std::function<void(core::NodeId to, std::string message)> post;
  /// Takes a snapshot to a member, in pieces. `done` has to be called, later: whether it arrived.
  std::function<void(core::NodeId to, SnapshotHead head, std::string bytes,
                     std::function<void(bool)> done)>
      send_snapshot;
  /// Around what a crash must not leave half done: all entries from `index` on go, or all that
  /// there are make way for the snapshot as of it.
  std::function<core::Result<void>(std::uint64_t index)> begin_truncation;
  std::function<core::Result<void>(std::uint64_t index)> begin_installation;
  std::function<core::Result<void>()> end_change;
  /// Nobody may use this member's directory again.
  std::function<void(const std::string& why)> retire;
  /// The member stands still from now on; the process has to end.
  std::function<void(const std::string& why)> on_fatal;
};

/// The library's `raft_io`: storage is handed on to `disk`, messages are ours. It stands between
/// the library and the world, and closes what release 0.15 gets wrong (rules Q46 and Q47);
/// docs/raft.md lists each fault with its history. The library's own state is public, and read
/// here.
class RaftIo {
 public:
  /// `after` is called after everything that may have changed the library's state, and may call it.
  RaftIo(raft_io& disk, std::uint64_t seed, RaftWorld world, std::function<void()> after);
  RaftIo(const RaftIo&) = delete;
  RaftIo& operator=(const RaftIo&) = delete;

  raft_io* interface() { return &io_; }

  /// The library has started. Before that its state says nothing.
  void begin();

  void receive(core::NodeId from, AppendEntries append);
  void receive(core::NodeId from, const AppendResult& result);
  void receive(core::NodeId from, const VoteRequest& request);
  void receive(core::NodeId from, const VoteResult& result);
  void receive(core::NodeId from, const Greeting& greeting);
  void receive(core::NodeId from, const Reminder& reminder);
  void receive_snapshot(core::NodeId from, SnapshotHead head, std::string bytes);

  /// Gives up the lead, and lets others run for it first.
  void resign();

  /// Looks at what has changed, and lets `after` do its part.
  void settle();

  void die(const std::string& why);
  bool is_alive() const { return is_started_ && !is_dead_ && !is_closing_; }

  /// A truncation or an installation is under way: no snapshot must be begun now.
  bool is_changing() const { return is_changing_; }

  /// The term of the entry at `index` in the own log; 0: there is none.
  std::uint64_t term_at(std::uint64_t index) const;
  std::uint64_t last_index() const;

 private:
  /// A request of the library that the disk works on.
  template <class Request>
  struct Forwarded {
    Request request{};  // What the disk sees.
    Request* theirs = nullptr;
    RaftIo* io = nullptr;
  };
  using Append = Forwarded<raft_io_append>;
  using Put = Forwarded<raft_io_snapshot_put>;
  using Get = Forwarded<raft_io_snapshot_get>;

  static RaftIo& of(raft_io* io) { return *static_cast<RaftIo*>(io->impl); }
  raft& member() const { return *static_cast<raft*>(io_.data); }
  void connect_storage();
  void connect_rest();

  bool leads() const;
  bool is_only_voter() const;
  bool may_count() const;
  bool has_vote(std::uint64_t node) const;
  raft_server* self();
  void tick();
  void forget_silent_leader();
  void take_own_term();
  void deliver(raft_message& message);

  void send(raft_io_send* request, const raft_message& message);
  AppendEntries entries_of(core::NodeId to, const raft_append_entries& append);
  AppendResult result_of(const raft_append_entries_result& result);
  void send_snapshot(raft_io_send* request, core::NodeId to, const raft_install_snapshot& install);
  void finish_sends();
  void tell_committed();
  void greet();
  void remind(core::NodeId to, std::uint64_t last_index);
  void correct_progress();

  void leave_out_committed(AppendEntries& append) const;
  std::uint64_t first_conflict(const AppendEntries& append) const;
  bool has_configuration_from(std::uint64_t index) const;
  void note_match();
  bool is_outdated(core::NodeId from, const AppendResult& result) const;
  void release_held();

  int append(raft_io_append* request, const raft_entry* entries, unsigned count);
  void appended(Append& append, int status);
  int put_snapshot(unsigned trailing, raft_io_snapshot_put* request, const raft_snapshot* snapshot);
  void snapshot_put(Put& put, int status);
  int get_snapshot(raft_io_snapshot_get* request);
  int truncate(std::uint64_t index);
  void begin_change(const core::Result<void>& begun);
  void end_change();
  int checked(int status, const char* what);
  void close(raft_io_close_cb done);
  void close_disk();
  void finish_close();

  raft_io& disk_;
  raft_io io_{};
  core::Random random_;
  RaftWorld world_;
  std::function<void()> after_;

  bool is_started_ = false;
  bool is_dead_ = false;
  bool is_closing_ = false;
  bool is_ending_ = false;  // Takes back a configuration, and then the process ends.
  bool is_changing_ = false;
  bool waits_to_close_ = false;
  raft_time resigned_until_ = 0;
  raft_io_tick_cb tick_ = nullptr;
  raft_io_recv_cb receive_ = nullptr;
  raft_io_close_cb closed_ = nullptr;

  std::list<Append> appends_;
  raft_time written_at_ = 0;  // When the disk last ended or was given something to append.
  std::list<Put> puts_;
  std::list<Get> gets_;
  std::vector<raft_io_send*> sent_;
  std::map<std::uint64_t, raft_io_send*> snapshots_sent_;
  std::uint64_t last_snapshot_sent_ = 0;
  std::map<core::NodeId, std::uint64_t> cut_at_;  // The first entry that did not fit, by member.

  std::map<core::NodeId, std::uint64_t> told_;  // How far each member knows what is committed.
  std::map<core::NodeId, std::uint64_t> had_;   // The same since this one has started.
  raft_time greets_until_ = 0;
  raft_time greets_next_ = 0;

  /// The end of what a leader's message says of its log.
  struct Point {
    std::uint64_t term = 0;  // Of the leader.
    std::uint64_t index = 0;
    std::uint64_t entry_term = 0;
  };
  std::optional<Point> heard_;  // While the library looks at it.
  Point matched_;               // How far the own log is known to be that leader's.

  std::vector<std::pair<core::NodeId, AppendResult>> held_;
  struct Installation {
    core::NodeId from{};
    SnapshotHead head;
    std::string bytes;
  };
  void install(const Installation& taken);
  std::optional<Installation> installation_;  // Waits until nothing else is written.
};

}  // namespace adapters
