#include "containers/model/reconcile/labels.h"

#include <fmt/format.h>

#include "base/core/encoding/number.h"
#include "containers/model/volumes/project_container.h"

namespace container {
namespace {

constexpr const char* kInstance = "io.clouduler.instance";
constexpr const char* kStack = "io.clouduler.stack";
constexpr const char* kService = "io.clouduler.service";
constexpr const char* kSlot = "io.clouduler.slot";
constexpr const char* kEpoch = "io.clouduler.epoch";
constexpr const char* kRun = "io.clouduler.run";
constexpr const char* kNetworks = "io.clouduler.networks";
constexpr const char* kClusterNetwork = "io.clouduler.network";
constexpr const char* kRestarts = "io.clouduler.restarts";
constexpr const char* kNetworkOwner = "io.clouduler.network-owner";
constexpr const char* kComposeGrace = "io.clouduler.compose-grace";

constexpr std::size_t kUniqueDigits = 16;

std::string find(const Texts& labels, const char* name) {
  const auto found = labels.find(name);
  return found == labels.end() ? std::string() : found->second;
}

std::uint64_t number(const std::string& text) {
  return core::parse_number<std::uint64_t>(text).value_or(0);
}

Words label_words(const std::string& text) {
  Words words;
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = std::min(text.find(' ', begin), text.size());
    if (end > begin) words.push_back(text.substr(begin, end - begin));
    begin = end + 1;
  }
  return words;
}

}  // namespace

Texts owner_labels(const core::ClusterIdentity& cluster, const Run& run) {
  return {{kClusterLabel, core::text_of(cluster)},
          {kInstance, text_of(run.instance)},
          {kStack, run.instance.stack},
          {kService, run.instance.service},
          {kSlot, std::to_string(run.instance.slot)},
          {kEpoch, std::to_string(run.epoch)}};
}

Texts to_labels(const RunLabels& labels) {
  Texts texts = owner_labels(labels.cluster, labels.run);
  texts[kRun] = labels.start;
  texts[kNetworks] = fmt::format("{}", fmt::join(labels.networks, " "));
  texts[kRestarts] = std::to_string(labels.restarts);
  if (!labels.network_owner.empty()) texts[kNetworkOwner] = labels.network_owner;
  if (labels.has_compose_grace) texts[kComposeGrace] = "true";
  return texts;
}

Texts compose_labels(const InstanceKey& instance) {
  return {{kComposeProjectLabel, instance.stack},
          {"com.docker.compose.service", instance.service},
          {"com.docker.compose.container-number", std::to_string(instance.slot)},
          {"com.docker.compose.oneoff", "False"}};
}

RunLabels from_labels(const Texts& labels) {
  return {.cluster = core::parse_cluster_identity(find(labels, kClusterLabel))
                         .value_or(core::ClusterIdentity()),
          .run = {.instance = {.stack = find(labels, kStack),
                               .service = find(labels, kService),
                               .slot = number(find(labels, kSlot))},
                  .epoch = number(find(labels, kEpoch))},
          .start = find(labels, kRun),
          .networks = label_words(find(labels, kNetworks)),
          .restarts = core::parse_number<std::uint32_t>(find(labels, kRestarts)).value_or(0),
          .network_owner = find(labels, kNetworkOwner),
          .has_compose_grace = labels.contains(kComposeGrace)};
}

std::string start_name(const Run& run, std::uint64_t unique) {
  return fmt::format("{}-{}-{:016x}", text_of(run.instance), run.epoch, unique);
}

std::optional<Run> run_of_start(std::string_view name) {
  if (name.size() < kUniqueDigits + 1) return std::nullopt;
  name.remove_suffix(kUniqueDigits + 1);
  const std::size_t dash = name.rfind('-');
  if (dash == std::string_view::npos) return std::nullopt;
  const auto instance = parse_instance_key(name.substr(0, dash));
  const auto epoch = core::parse_number<std::uint64_t>(name.substr(dash + 1));
  if (!instance || !epoch) return std::nullopt;
  return Run{.instance = *instance, .epoch = *epoch};
}

Texts network_labels(const core::ClusterIdentity& cluster, const std::string& stack) {
  return {{kClusterLabel, core::text_of(cluster)}, {kStack, stack}};
}

std::string project_of_volume(const Texts& labels) {
  for (const char* name : {kStack, kComposeProjectLabel, kSwarmStackLabel}) {
    if (labels.contains(name)) return labels.at(name);
  }
  return "";
}

Texts cluster_network_labels(const core::ClusterIdentity& cluster,
                             const std::string& qualified_name) {
  return {{kClusterLabel, core::text_of(cluster)}, {kClusterNetwork, qualified_name}};
}

bool is_cluster_bridge(const Texts& labels) {
  return labels.contains(kClusterNetwork);
}

std::string owner_of_network(const Texts& labels) {
  return find(labels, labels.contains(kClusterNetwork) ? kClusterNetwork : kStack);
}

}  // namespace container
