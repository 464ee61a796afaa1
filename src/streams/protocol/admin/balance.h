#pragma once

#include <cstdint>
#include <string>
#include <vector>

// The messages of /admin/balance.

namespace admin {

struct NodeLoad {
  std::uint64_t node;
  std::string mode;
  bool live;
  std::uint32_t slots;
  std::uint64_t streams;
  std::uint64_t pinned;
  double share_streams;
  std::uint64_t bytes_per_s;
  std::int64_t share_bytes_per_s;
};

struct StreamMove {
  std::string stream;
  std::uint64_t from;
  std::uint64_t to;
};

struct StreamPin {
  std::string stream;
  std::uint64_t node;
};

struct Balance {
  bool auto_;
  bool balanced;   // Automatic balancing would not start.
  bool available;  // The format level supports balancing.
  std::vector<NodeLoad> nodes;
  std::vector<StreamMove> moves{};
  std::uint64_t total_moves;
  std::uint64_t pending_transfers;
  std::vector<StreamPin> pins{};
  std::vector<std::string> warnings;
};

struct BalanceStep {
  std::uint64_t started = 0;    // Transfers that this step started.
  std::uint64_t remaining = 0;  // Planned moves that have not started.
  std::uint64_t pending = 0;    // Transfers under way, including the started ones.
  std::string waiting_for{};    // Why planned moves were held back. May be empty.

  bool is_done() const { return started == 0 && remaining == 0 && pending == 0; }
};

struct AutoBalanceRequest {
  static constexpr bool kIgnoresUnknownFields = true;
  bool auto_;
};

struct AutoBalanceChange {
  bool done = true;
  bool auto_;
};

struct NodeModeRequest {
  static constexpr bool kIgnoresUnknownFields = true;
  std::uint32_t node;
};

struct NodeModeChange {
  bool done = true;
  std::uint64_t node;
  std::string mode;
};

struct UnpinRequest {
  static constexpr bool kIgnoresUnknownFields = true;
  std::string stream;
};

struct UnpinResult {
  bool done = true;
  bool was_pinned;
};

}  // namespace admin
