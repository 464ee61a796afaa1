#include "base/ports/request_memory.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "base/core/check.h"

namespace ports {
namespace {

// All are fractions of the limit.
constexpr std::size_t kSmallClientShare = 16;  // A client with less may overdraw the budget...
constexpr std::size_t kOverdraftShare = 8;     // ...by this much.
constexpr std::size_t kLeavingShare = 2;       // Ended requests may still hold this much.
constexpr std::size_t kFairShare = 8;          // What a client holds beyond this is reclaimable.
constexpr std::size_t kReadShare = 4;          // Of the free memory, for one read.

}  // namespace

struct MemoryAccountState {
  const std::string& client() const { return name.empty() ? address : name; }

  std::shared_ptr<RequestMemory> memory;
  std::string address;
  std::function<void()> end;
  std::string name{};
  std::atomic<std::size_t> held{0};
  std::atomic<bool> is_ended{false};
  std::size_t stalls = 0;
  core::Time stalled_at{0};
  std::optional<std::list<MemoryAccountState*>::iterator> place{};  // In its client's list.
};

// ---- RequestMemory ---------------------------------------------------------------------------

void RequestMemory::add(Account& account, std::size_t bytes) {
  if (bytes == 0) return;
  held_ += bytes;
  account.held += bytes;
  (account.is_ended ? leaving_ : clients_[account.client()].held) += bytes;
  update_stall(account);
}

void RequestMemory::remove(Account& account, std::size_t bytes) {
  if (bytes == 0) return;
  CHECK(account.held >= bytes);
  held_ -= bytes;
  account.held -= bytes;
  if (account.is_ended) {
    leaving_ -= bytes;
    return;
  }
  update_stall(account);
  const auto client = clients_.find(account.client());
  client->second.held -= bytes;
  if (client->second.held == 0) clients_.erase(client);
}

/// An account is in its client's list while ending it would free memory.
void RequestMemory::update_stall(Account& account) {
  const bool is_listed = account.stalls > 0 && account.held > 0 && !account.is_ended;
  if (is_listed == account.place.has_value()) return;
  std::list<Account*>& stalled = clients_.at(account.client()).stalled;
  if (is_listed) {
    account.stalled_at = clock_();
    account.place = stalled.insert(stalled.end(), &account);
  } else {
    stalled.erase(*std::exchange(account.place, std::nullopt));
  }
}

std::size_t RequestMemory::held_by(const Account& account) const {
  const auto client = clients_.find(account.client());
  return client == clients_.end() ? 0 : client->second.held;
}

std::size_t RequestMemory::largest_holding() const {
  std::size_t largest = 0;
  for (const auto& [name, client] : clients_) largest = std::max(largest, client.held);
  return largest;
}

RequestMemory::Account* RequestMemory::find_victim(const Account& asking, std::size_t bytes) {
  const Client* top = nullptr;
  for (const auto& [name, client] : clients_) {
    if (!client.stalled.empty() && (top == nullptr || client.held > top->held)) top = &client;
  }
  const std::size_t own = held_by(asking);
  // A client with a modest share does not pay for one whose requests cannot be ended.
  if (top == nullptr || top->held < own || 2 * top->held < largest_holding()) return nullptr;
  const auto oldest =
      std::ranges::find_if(top->stalled, [&asking](const Account* one) { return one != &asking; });
  if (oldest == top->stalled.end()) return nullptr;
  const core::Time patience = top->held > 2 * (own + bytes) ? kShortStall : kLongStall;
  return clock_() - (*oldest)->stalled_at >= patience ? *oldest : nullptr;
}

void RequestMemory::end(Account& account) {
  const std::size_t bytes = account.held;
  remove(account, bytes);
  account.is_ended = true;
  add(account, bytes);
  ended_ += 1;
  account.end();
}

bool RequestMemory::make_room(const Account& account, std::size_t bytes) {
  if (account.is_ended) return false;
  while (held_ - leaving_ + bytes > limit_) {
    Account* victim = find_victim(account, bytes);
    if (victim == nullptr) break;
    end(*victim);
  }
  if (held_ == account.held) return true;
  const bool is_small = held_by(account) + bytes <= limit_ / kSmallClientShare;
  const std::size_t limit = limit_ + (is_small ? limit_ / kOverdraftShare : 0);
  return held_ - std::min(leaving_, limit_ / kLeavingShare) + bytes <= limit;
}

// ---- MemoryAccount ---------------------------------------------------------------------------

MemoryAccount::MemoryAccount(std::shared_ptr<RequestMemory> memory, std::string address,
                             std::function<void()> end) {
  if (!memory) return;
  state_ = std::make_shared<MemoryAccountState>();
  state_->memory = std::move(memory);
  state_->address = "@" + std::move(address);  // No token has such a name.
  state_->end = std::move(end);
}

void MemoryAccount::set_client(std::string_view name) const {
  if (!state_ || state_->name == name) return;
  RequestMemory& memory = *state_->memory;
  const std::scoped_lock lock(memory.mutex_);
  const std::size_t bytes = state_->held;
  memory.remove(*state_, bytes);
  state_->name = name;
  memory.add(*state_, bytes);
}

bool MemoryAccount::is_ended() const {
  return state_ && state_->is_ended;
}

std::size_t MemoryAccount::held_bytes() const {
  return state_ ? state_->held.load() : 0;
}

std::size_t MemoryAccount::limit_bytes() const {
  return state_ ? state_->memory->limit_ : std::numeric_limits<std::size_t>::max();
}

// ---- MemoryHold ------------------------------------------------------------------------------

MemoryHold::MemoryHold(MemoryHold&& other) noexcept
    : account_(std::move(other.account_)), bytes_(std::exchange(other.bytes_, 0)) {}

MemoryHold& MemoryHold::operator=(MemoryHold&& other) noexcept {
  if (this == &other) return *this;
  release();
  account_ = std::move(other.account_);
  bytes_ = std::exchange(other.bytes_, 0);
  return *this;
}

bool MemoryHold::resize(std::size_t bytes) {
  if (bytes < RequestMemory::kMinCountedBytes || !account_.state_) bytes = 0;
  if (bytes == bytes_) return true;
  MemoryAccountState& account = *account_.state_;
  RequestMemory& memory = *account.memory;
  const std::scoped_lock lock(memory.mutex_);
  if (bytes < bytes_) {
    memory.remove(account, bytes_ - bytes);
  } else if (memory.make_room(account, bytes - bytes_)) {
    memory.add(account, bytes - bytes_);
  } else {
    return false;
  }
  bytes_ = bytes;
  return true;
}

bool MemoryHold::cover(std::size_t bytes) {
  const std::size_t held = account_.held_bytes();
  return held >= bytes || resize(bytes_ + bytes - held);
}

void MemoryHold::release() {
  if (bytes_ != 0) (void)resize(0);
}

void MemoryHold::attach_to(std::vector<core::Bytes>& parts) {
  if (bytes_ == 0) return;
  const auto moved = std::make_shared<MemoryHold>(account_);
  moved->bytes_ = std::exchange(bytes_, 0);
  parts.emplace_back(std::shared_ptr<const void>(moved), std::string_view());
}

// ---- MemoryPromise ---------------------------------------------------------------------------

MemoryPromise::MemoryPromise(const MemoryAccount& account, std::size_t wanted_bytes)
    : account_(account.state_), bytes_(wanted_bytes) {
  if (!account_) return;
  RequestMemory& memory = *account_->memory;
  const auto share = [&memory](std::size_t reclaimable) {
    const std::size_t total = memory.limit_ + reclaimable;
    return (total - std::min(total, memory.held_ + memory.promised_)) / kReadShare;
  };
  if (wanted_bytes > RequestMemory::kMinReadBytes && share(0) < wanted_bytes) {
    const std::scoped_lock lock(memory.mutex_);
    const std::size_t largest = memory.largest_holding();
    const std::size_t kept = std::max(memory.limit_ / kFairShare, memory.held_by(*account_));
    bytes_ = std::clamp(share(largest - std::min(largest, kept)), RequestMemory::kMinReadBytes,
                        wanted_bytes);
  }
  memory.promised_ += bytes_;
}

MemoryPromise::~MemoryPromise() {
  if (account_) account_->memory->promised_ -= bytes_;
}

// ---- MemoryStall -----------------------------------------------------------------------------

MemoryStall::MemoryStall(const MemoryAccount& account) {
  if (account.held_bytes() == 0) return;
  account_ = account.state_;
  const std::scoped_lock lock(account_->memory->mutex_);
  account_->stalls += 1;
  account_->memory->update_stall(*account_);
}

MemoryStall::~MemoryStall() {
  if (!account_) return;
  const std::scoped_lock lock(account_->memory->mutex_);
  account_->stalls -= 1;
  account_->memory->update_stall(*account_);
}

}  // namespace ports
