#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "containers/model/state/state.h"

namespace container {

// The configs and secrets that the cluster keeps, and who reads them.

/// Bytes of one. Part of what apply decides: it stays as it is.
constexpr std::size_t kMostFileText = 1 << 20;

/// `config motd`, `secret db`.
std::string text_of(const FileKey& file);

/// What the cluster calls the config or secret that a service of the stack uses; its name is empty
/// if the stack brought it along.
FileKey kept_file(const StackSpec& stack, const FileUse& use);

bool uses(const StackSpec& stack, const ServiceSpec& service, const FileKey& file);

/// The services that use it, as `web.api`.
std::vector<std::string> users_of(const State& state, const FileKey& file);

/// Of those that the stack uses, the first one that the cluster does not have; null: it has all.
const FileUse* find_missing_file(const State& state, const StackSpec& stack);

}  // namespace container
