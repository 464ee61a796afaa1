#pragma once

#include <string>
#include <vector>

#include "base/core/json/message_codec.h"
#include "containers/model/api/stacks.h"

namespace tests {

/// An instance on node `a`, with the fields of `more` replaced.
inline api::Instance instance_in(const std::string& id, const char* state,
                                 const char* more = "{}") {
  api::Instance instance{};
  instance.id = id;
  instance.stack = id.substr(0, id.find('.'));
  instance.service = id.substr(id.find('.') + 1, id.rfind('.') - id.find('.') - 1);
  instance.node = "a";
  instance.desired = "running";
  instance.state = state;
  instance.stable = instance.state == "running";
  auto json = core::json_of(instance);
  json.update(nlohmann::ordered_json::parse(more));
  return core::read_response<api::Instance>(json).value();
}

/// A container of shop.web.1 that has exited with code 3 this often in a row.
inline api::Instance exited_instance(std::uint64_t restarts) {
  api::Instance instance = instance_in("shop.web.1", "waiting", R"({"exit_code":3})");
  instance.container = "c" + std::to_string(restarts);
  instance.restarts = restarts;
  instance.total_restarts = restarts;
  return instance;
}

inline api::WholeStack stack_with(std::vector<api::Instance> instances) {
  api::WholeStack stack{};
  stack.summary.name = "shop";
  stack.details.runs.instances = std::move(instances);
  return stack;
}

inline api::StackService service_named(const char* name) {
  api::StackService service{};
  service.name = name;
  return service;
}

inline api::LeavingRun leaving_run(const char* id, bool is_serving) {
  return {.id = id,
          .node = "a",
          .epoch = 1,
          .writes = false,
          .serving = is_serving,
          .safe_in = {},
          .why = {}};
}

inline api::Update update_of_web(const char* phase, bool handles_failures = false) {
  return {"web", phase, "it fails", 9, std::nullopt, handles_failures};
}

}  // namespace tests
