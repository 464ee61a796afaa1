#pragma once

#include <algorithm>
#include <iterator>
#include <optional>
#include <ranges>
#include <string>
#include <type_traits>
#include <vector>

#include "streams/kafka/api/kafka_sender.h"
#include "streams/model/topic.h"
#include "streams/protocol/kafka/configs.h"
#include "streams/protocol/kafka/groups/group_offsets.h"
#include "streams/protocol/kafka/sasl.h"

namespace drivers::rule {

using kafka::ErrorCode;
using permit::Right;

inline constexpr ErrorCode kTransactionDenied = ErrorCode::transactional_id_authorization_failed;

/// The authorization of one request.
struct Check {
  bool may(Right right, const std::string& name = {}) const {
    return permit::is_granted(sender.grants, {right, name});
  }
  /// Like may(), but records a denial.
  bool require(Right right, const std::string& name = {}) {
    const bool is_granted = may(right, name);
    has_denied = has_denied || !is_granted;
    return is_granted;
  }

  const KafkaSender& sender;
  const stream::View* view = nullptr;  // Resolves topic IDs. Null on a network thread.
  bool has_denied = false;
};

/// The base of all rules, and the rule that allows a request with any access token.
struct AnyToken {
  /// Runs before the handler. Removes the denied items from the request, and puts their errors into
  /// an empty response. Returns false if that response is complete, so the handler must not run.
  static bool admit(Check&, auto& /*request*/, auto& /*denied*/) { return true; }
  /// Runs on the handler's response. Removes the items that the sender may not see.
  static void filter(Check&, auto& /*response*/) {}
};

/// Allows a request before the client has authenticated.
struct NoToken : AnyToken {};

/// Returns the name that a grant must cover for an item of a request or response. Returns nothing
/// if the item needs no grant.
template <class Item>
std::optional<std::string> resource_name(const Check& check, const Item& item) {
  if constexpr (std::is_same_v<Item, std::string>) {
    return item;
  } else if constexpr (requires { item.kind; }) {
    // Other resources are brokers, whose configurations every token may read.
    const auto kind = static_cast<kafka::ConfigKind>(item.kind);
    const bool is_named = kind == kafka::ConfigKind::topic || kind == kafka::ConfigKind::group;
    return is_named ? std::optional(item.name) : std::nullopt;
  } else if constexpr (requires { item.id.is_known(); }) {
    // Handlers prefer the name to the ID, and report an unknown ID themselves.
    std::optional<std::string> name = item.name;
    if ((name && !name->empty()) || !item.id.is_known() || check.view == nullptr) return name;
    return stream::topic_with_id(*check.view, {item.id.high, item.id.low});
  } else if constexpr (requires { item.name; }) {
    return item.name;
  } else if constexpr (requires { item.producer; }) {
    return item.producer.transactional_id;
  } else {
    return item.id;
  }
}

/// Returns the list in which a response has one entry for each requested item, or else the
/// response.
auto& entries_in(auto& response) {
  if constexpr (requires { response.topics; }) {
    return response.topics;
  } else if constexpr (requires { response.resources; }) {
    return response.resources;
  } else {
    return response;
  }
}

/// Appends the entry for a denied item: a partition, a group's name, or a topic.
template <class Entry, class Item>
void deny(std::vector<Entry>& entries, const Item& item, ErrorCode error) {
  if constexpr (requires { item.index; }) {
    deny(entries, item.index, error);
  } else if constexpr (requires { entries.back().second; }) {
    entries.emplace_back(item, error);
  } else {
    Entry& entry = entries.emplace_back();
    if constexpr (std::is_integral_v<Item>) {
      entry.index = item;
    } else if constexpr (std::is_same_v<Item, std::string>) {
      entry.id = item;
    } else if constexpr (requires { entry.name = item.name; }) {
      entry.name = item.name;
    } else {
      entry.name = item.name.value_or("");
    }
    if constexpr (requires { entry.id = item.id; }) entry.id = item.id;
    if constexpr (requires { item.partitions.begin(); }) {
      for (const auto& partition : item.partitions) deny(entry.partitions, partition, error);
    } else {
      entry.error = error;
    }
  }
}

/// Denies a whole request. A response without a top-level error has it in every partition.
template <class Response>
void deny_all(const auto& request, Response& denied, ErrorCode error) {
  if constexpr (std::is_same_v<Response, ErrorCode>) {
    denied = error;
  } else if constexpr (requires { denied.error; }) {
    denied.error = error;
  } else {
    for (const auto& topic : request.topics) deny(entries_in(denied), topic, error);
  }
}

/// Removes the items on which the sender lacks `right`, and calls `on_denied` with each. Returns
/// false if it removed the last item.
bool remove_denied(Check& check, Right right, auto& items, const auto& on_denied) {
  if (items.empty()) return true;
  std::erase_if(items, [&](const auto& item) {
    const std::optional<std::string> name = resource_name(check, item);
    if (!name || check.require(right, *name)) return false;
    on_denied(item);
    return true;
  });
  return !items.empty();
}

/// Removes the items that the sender may not see. This does not count as a denial.
void remove_hidden(const Check& check, auto& items) {
  std::erase_if(items, [&check](const auto& item) {
    const std::optional<std::string> name = resource_name(check, item);
    return name && !check.may(Right::see, *name);
  });
}

/// Appends the entries of the denied items to the handler's response.
template <class Response>
void add_denied(Response& response, Response denied) {
  if constexpr (std::ranges::range<decltype(entries_in(response))>) {
    for (auto& entry : entries_in(denied)) entries_in(response).push_back(std::move(entry));
  }
}

inline void add_denied(kafka::OffsetFetchAnswer& response, kafka::OffsetFetchAnswer denied) {
  for (auto& group : denied.groups) {
    const auto entry = std::find_if(response.groups.begin(), response.groups.end(),
                                    [&group](const auto& one) { return one.id == group.id; });
    if (entry == response.groups.end()) {
      response.groups.push_back(std::move(group));
    } else {
      std::move(group.topics.begin(), group.topics.end(), std::back_inserter(entry->topics));
    }
  }
}

/// Each of `request.topics` needs the right, and is denied separately.
template <Right kRight>
struct Topics : AnyToken {
  static bool admit(Check& check, auto& request, auto& denied) {
    return remove_denied(check, kRight, request.topics, [&denied](const auto& topic) {
      deny(entries_in(denied), topic, kafka::kTopicDenied);
    });
  }
};

/// Each of `request.groups` needs the right, and is denied separately.
template <Right kRight>
struct Groups : AnyToken {
  static bool admit(Check& check, auto& request, auto& denied) {
    return remove_denied(check, kRight, request.groups, [&denied](const std::string& group) {
      deny(denied, group, kafka::kGroupDenied);
    });
  }
};

/// The request needs the right on `request.group`, and must then pass `Next`.
template <Right kRight, class Next = AnyToken>
struct Group : Next {
  static bool admit(Check& check, auto& request, auto& denied) {
    if (check.require(kRight, request.group)) return Next::admit(check, request, denied);
    deny_all(request, denied, kafka::kGroupDenied);
    return false;
  }
};

/// The request needs `append` on its transactional ID, and must then pass `Next`.
template <class Next = AnyToken>
struct Transaction : Next {
  static bool admit(Check& check, auto& request, auto& denied) {
    if (check.require(Right::append, request.producer.transactional_id)) {
      return Next::admit(check, request, denied);
    }
    deny_all(request, denied, kTransactionDenied);
    return false;
  }
};

/// The request needs a cluster-wide right. `kMessage` names the missing grant.
template <Right kRight, const char* kMessage>
struct Cluster : AnyToken {
  static bool admit(Check& check, auto&, auto& denied) {
    if (check.require(kRight)) return true;
    denied.error = ErrorCode::cluster_authorization_failed;
    denied.message = kMessage;
    return false;
  }
};

/// Any token may send the request, but the response's list `kList` has only the names that the
/// token may see.
template <auto kList>
struct Visible : AnyToken {
  static void filter(Check& check, auto& response) { remove_hidden(check, response.*kList); }
};

}  // namespace drivers::rule
