#pragma once

#include <cstdint>
#include <map>

#include "containers/model/api/saved_volumes.h"

// Deploys and rollbacks, and the versions that they create.

namespace api {

struct VolumeChoices {
  Defaulted<Strings> new_volumes{};
  Defaulted<Strings> adopt_volumes{};
  Defaulted<Strings> allow_foreign_writers{};
};

struct DeployFile {
  static constexpr bool kIgnoresUnknownFields = true;
  std::string base64;
  Defaulted<bool> executable{};
};

/// docs/reference/container-api.md describes the fields.
struct Deploy {
  static constexpr bool kIgnoresUnknownFields = true;
  std::optional<std::string> name{};
  std::string compose;
  Defaulted<std::map<std::string, Nullable<std::string>>> variables{};  // Null unsets a kept one.
  Defaulted<std::map<std::string, DeployFile>> files{};
  Defaulted<bool> keep_inputs{};
  Defaulted<bool> merged_by_default{};
  std::optional<std::string> pull_wait{};
  std::optional<bool> cluster_network{};
  std::optional<Strings> ingress_ports{};  // Such as `80/tcp`. All other ports are in host mode.
  std::optional<std::map<std::string, std::string>> image_ids{};
  Defaulted<std::map<std::string, std::uint32_t>> replicas{};
  std::optional<Strings> stopped_services{};
  std::optional<bool> follows_sources{};
  std::optional<bool> compose_defaults{};
  std::optional<bool> failover_defaults{};
  Defaulted<bool> force{};
  Defaulted<std::map<std::string, std::string>> images{};
  Defaulted<bool> pull{};
  std::optional<std::string> project_owner{};
  Defaulted<bool> dry_run{};
  std::optional<bool> resolve_images{};
  Defaulted<Strings> unbuilt{};  // Services whose image a real deploy would build or send first.
  Inline<VolumeChoices> choices{};
  Defaulted<bool> stopped{};
  Defaulted<bool> stop_if_volumes_missing{};
  std::optional<SavedVolumes> saved_volumes{};
};

struct VolumeOutcome {
  std::string name;
  OneOf<"kept", "adopted", "new", "left-behind", "missing"> action;
  Nullable<std::string> location;
  std::string text;
  Defaulted<std::string> source;
  Defaulted<std::string> target;
  std::optional<OneOf<"follow", "keep">> source_action{};
  std::optional<Strings> services{};  // Present together with `source_action`.
};

struct VolumeOutcomes {
  std::vector<VolumeOutcome> volumes{};
  bool volumes_changed = false;
};

struct SurvivalLoss {
  Nullable<std::string> node;
  OneOf<"quorum", "storage", "data", "image", "placement"> cause;
  Strings services;
  std::string reason;
  std::string remedy;
};

struct Survival {
  Nullable<bool> survives;
  std::string text;
  std::vector<SurvivalLoss> losses{};
};

struct Diagnostic {
  std::string severity;
  std::string file;
  std::uint64_t line;
  std::uint64_t column;
  std::string path;
  std::string text;
  std::string formatted;
};

struct Pull {
  std::string image;
  std::string node;
};

struct ServiceForecast {
  std::string name;
  std::string action;
  std::uint64_t instances_before;
  std::uint64_t instances_after;
  Strings settings;
  Strings restarts;
  Strings failed;
  Nullable<OneOf<"start-first", "stop-first">> order;
  Nullable<std::string> stop_first_reason;
  Nullable<std::uint64_t> parallelism;
  bool unbuilt;
};

struct DeployForecast {
  std::optional<std::vector<ServiceForecast>> services{};
  std::optional<Survival> survival{};
};

/// A dry run has `change`, a completed deploy has `version`, and a deploy that has changed nothing
/// yet has `pulling`.
struct DeployResult {
  std::string name;
  std::optional<Change> change{};
  std::optional<std::uint64_t> version{};
  Defaulted<std::vector<Pull>> pulling{};
  Strings warnings;
  std::optional<Strings> unresolved{};
  std::optional<std::map<std::string, std::string>> image_ids{};
  std::optional<std::uint64_t> applied_index{};
  std::optional<Inline<VolumeOutcomes>> outcomes{};
  std::optional<bool> stopped{};
  std::optional<std::string> refusal{};
  Inline<DeployForecast> forecast{};
  Defaulted<std::vector<Diagnostic>> diagnostics{};
};

struct Rollback {
  std::optional<std::uint64_t> version{};
  std::optional<std::string> pull_wait{};
  Inline<VolumeChoices> choices{};
  Defaulted<bool> force{};
  Defaulted<bool> dry_run{};
};

struct RollbackResult {
  Inline<DeployResult> deploy;
  std::uint64_t restores;
};

/// The response to a dry run. It can be read as a RollbackResult, but its fields have another
/// order.
struct RollbackPreview {
  std::string name;
  std::uint64_t restores;
  Strings warnings;
  Inline<DeployForecast> forecast;
  Inline<VolumeOutcomes> outcomes;
  bool stopped;
};

struct StackVersion {
  std::uint64_t version;
  bool current;
  Nullable<std::string> deployed_at;
  OneOf<"deploy", "scale", "rollback", "automatic_rollback", "run"> cause;
  Nullable<std::uint64_t> restores;
  Nullable<std::string> service;
  std::map<std::string, std::string> images;
  Strings changes;
};

struct StackHistory {
  std::string name;
  std::vector<StackVersion> versions{};
};

}  // namespace api
