#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/time.h"

namespace ports {

// One budget for the memory that requests and responses hold. All classes are thread-safe, except
// that a hold, a promise and a stall each belong to one thread at a time.
// See docs/internals/request-memory.md.

struct MemoryAccountState;

/// The budget of a node. When it is short, it ends the stalled requests of the client that holds
/// most, oldest first.
class RequestMemory {
 public:
  /// Smaller amounts are not counted, so that small requests take no lock and always proceed.
  static constexpr std::size_t kMinCountedBytes = 8 << 10;
  /// A read may have this size even if the budget is exhausted.
  static constexpr std::size_t kMinReadBytes = 64 << 10;
  /// How long a request must be stalled before it is ended for a client that holds much less.
  static constexpr core::Time kShortStall = std::chrono::milliseconds(100);
  /// The same for any other request, including those of its own client.
  static constexpr core::Time kLongStall = std::chrono::seconds(1);
  /// How long a request waits for room. It outlasts kLongStall.
  static constexpr core::Time kPatience = 2 * kLongStall;
  static constexpr core::Time kPollInterval = std::chrono::milliseconds(50);

  struct Stats {
    std::size_t limit_bytes = 0;
    std::size_t held_bytes = 0;
    std::uint64_t ended = 0;  // Stalled requests.
  };

  RequestMemory(std::size_t limit_bytes, std::function<core::Time()> clock)
      : limit_(limit_bytes), clock_(std::move(clock)) {}

  Stats stats() const { return {limit_, held_.load(), ended_.load()}; }

 private:
  friend class MemoryAccount;
  friend class MemoryHold;
  friend class MemoryPromise;
  friend class MemoryStall;
  using Account = MemoryAccountState;

  struct Client {
    std::size_t held = 0;           // Without the accounts that have been ended.
    std::list<Account*> stalled{};  // Oldest first.
  };

  // These need the lock.
  void add(Account& account, std::size_t bytes);
  void remove(Account& account, std::size_t bytes);
  void update_stall(Account& account);
  bool make_room(const Account& account, std::size_t bytes);
  Account* find_victim(const Account& asking, std::size_t bytes);
  void end(Account& account);
  std::size_t held_by(const Account& account) const;
  std::size_t largest_holding() const;

  const std::size_t limit_;
  const std::function<core::Time()> clock_;
  std::atomic<std::size_t> promised_{0};
  std::atomic<std::uint64_t> ended_{0};
  std::mutex mutex_;  // Guards the accounts, and all changes of the members below.
  std::atomic<std::size_t> held_{0};
  std::size_t leaving_ = 0;                // The part of `held_` in accounts that have been ended.
  std::map<std::string, Client> clients_;  // Those that hold something.
};

/// The share of one connection. Copies refer to the same account.
class MemoryAccount {
 public:
  /// An account without a budget, which can hold anything.
  MemoryAccount() = default;
  /// `end` closes the connection. It is called at most once, on any thread and with the budget
  /// locked, so it must only post the work.
  MemoryAccount(std::shared_ptr<RequestMemory> memory, std::string address,
                std::function<void()> end);

  /// Names the authenticated client. With an empty name, the client is the peer's address.
  void set_client(std::string_view name) const;

  /// Whether the budget has asked for the end of the connection.
  bool is_ended() const;
  std::size_t held_bytes() const;
  std::size_t limit_bytes() const;

 private:
  friend class MemoryHold;
  friend class MemoryPromise;
  friend class MemoryStall;

  std::shared_ptr<MemoryAccountState> state_;
};

/// Counts bytes against the budget until it is destroyed.
class MemoryHold {
 public:
  MemoryHold() = default;
  explicit MemoryHold(MemoryAccount account) : account_(std::move(account)) {}
  MemoryHold(MemoryHold&& other) noexcept;
  MemoryHold& operator=(MemoryHold&& other) noexcept;
  ~MemoryHold() { release(); }

  /// Returns false, and keeps its size, if the budget has no room. A request that is larger than
  /// the budget gets room when nothing else is held.
  [[nodiscard]] bool resize(std::size_t bytes);
  /// Grows until the account as a whole holds `bytes`.
  [[nodiscard]] bool cover(std::size_t bytes);
  void release();

  /// Moves the held bytes into an empty part of a response, which releases them when it is sent.
  void attach_to(std::vector<core::Bytes>& parts);

  const MemoryAccount& account() const { return account_; }

 private:
  MemoryAccount account_;
  std::size_t bytes_ = 0;
};

/// Sets the size of a read, which shrinks as the budget fills. The reads in progress make later
/// ones smaller, but they block nothing, because a hung store must not stop other requests.
class MemoryPromise {
 public:
  MemoryPromise(const MemoryAccount& account, std::size_t wanted_bytes);
  MemoryPromise(const MemoryPromise&) = delete;
  MemoryPromise& operator=(const MemoryPromise&) = delete;
  ~MemoryPromise();

  std::size_t bytes() const { return bytes_; }

 private:
  std::shared_ptr<MemoryAccountState> account_;
  std::size_t bytes_;
};

/// Marks a request that waits for its client or for new records, so that the budget may end it.
class MemoryStall {
 public:
  explicit MemoryStall(const MemoryAccount& account);
  MemoryStall(const MemoryStall&) = delete;
  MemoryStall& operator=(const MemoryStall&) = delete;
  ~MemoryStall();

 private:
  std::shared_ptr<MemoryAccountState> account_;  // Null if the account held nothing.
};

}  // namespace ports
