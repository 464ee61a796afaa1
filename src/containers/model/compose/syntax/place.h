#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "containers/model/compose/build_spec.h"
#include "containers/model/compose/deferred_defaults.h"
#include "containers/model/compose/stack_settings.h"
#include "containers/model/compose/syntax/message.h"
#include "containers/model/compose/syntax/node.h"
#include "containers/model/spec/service_spec.h"

namespace container::compose {

/// A file that lies beside the compose file.
struct NearbyFile {
  std::string content;
  bool is_executable = false;
};

/// Reads a file by its upload name (project/project_paths.h), such as `conf/nginx.conf`.
/// not_found: there is none. Else the context says why it cannot be read: it is a folder, too
/// large.
using Files = std::function<core::Result<NearbyFile>(const std::string& path)>;

/// The `driver_opts` of the volumes that Docker gets with a driver, by key. They can hold
/// passwords, so they are not in the spec until a deploy has encrypted them.
struct VolumeOptions {
  std::map<std::string, Texts> by_volume;
  std::map<std::string, std::uint64_t> tmpfs_bytes;  // Of those that are a tmpfs; 0: no size.
};

/// One reading of one compose file: what it may look at, and what it has to say.
struct Reading {
  Files files;
  Texts variables;
  StackSettings settings;
  StackSpec stack;                       // What has been read of it.
  std::map<std::string, Mount> volumes;  // What a service mounts that names one of `volumes:`.
  VolumeOptions volume_options;
  std::set<std::string> default_volumes;   // Keys of the volumes that the file gives no location.
  Texts container_services;                // Service names by `container_name`.
  std::map<std::string, bool> configs;     // Those of `configs:`, and whether a service uses them.
  std::map<std::string, bool> secrets;     // The same of `secrets:`.
  Texts secret_texts;                      // Of those that are used.
  std::set<std::string> secret_variables;  // That some of them were taken from.
  std::set<std::string> shown_files;       // Whose text can be read in the stack, as it is.
  std::size_t file_bytes = 0;              // Of the files that travel with the stack so far.
  std::size_t ports = 0;                   // Published so far.
  std::size_t brought = 0;                 // Bytes that variables and env_file have brought.
  std::size_t errors = 0;
  std::size_t warnings = 0;
  std::vector<Message> messages;      // The first kMostMessages of each severity.
  std::map<std::string, bool> asked;  // Variables that were asked for; whether they were there.
  Words file_names{""};               // Project paths of the compose files; the first is empty.
  std::string stack_name;             // May be empty.
  std::optional<bool> is_swarm;       // Whether Swarm's defaults apply; none: not chosen.
  std::map<std::string, BuildSpec> builds;  // By service.
  DeferredDefaults deferred;
  std::optional<bool> failover_defaults;  // `x-clouduler.failover_defaults`.
  std::optional<bool> compose_defaults;   // `x-clouduler.compose_defaults`.
  Texts disabled_services;                // Each with its first profile.

  const std::string* find_variable(const std::string& name);
  void say(Message message);
  /// Adds a message about `at`, with the name of that file.
  void say_at(Spot at, Message message);
  bool has_said_enough(Severity severity) const;
};

/// A value in the tree, with the way to it: what is wrong with it is said here.
class Place {
 public:
  /// The tree's root.
  Place(const Node& root, Reading& reading) : node_(&root), reading_(&reading) {}

  const Node& node() const { return *node_; }
  const std::string& key() const { return node_->key; }
  std::string path() const;
  Reading& reading() const { return *reading_; }
  Kind kind() const { return node_->kind; }

  /// What a list or a map has; nothing of all else.
  std::vector<Place> items() const;
  /// What a map has under that key.
  std::optional<Place> find(std::string_view key) const;
  /// Counts bytes that variables or files bring. False, with one message for all: too many.
  bool may_bring(std::size_t bytes) const;
  /// The same place with a part of its text.
  Place with(const Node& node) const;

  void refuse(std::string text) const { say(Severity::error, node_->at, std::move(text)); }
  void warn(std::string text) const { say(Severity::warning, node_->at, std::move(text)); }
  /// The same of its key rather than its value.
  void say_of_key(Severity severity, std::string text) const {
    say(severity, node_->key_at, std::move(text));
  }
  /// Warnings that apply to one kind of network only, about the value and about its key.
  void warn_for(AppliesTo applies_to, std::string text) const;
  void warn_of_key_for(AppliesTo applies_to, std::string text, std::string service = "") const;

 private:
  void say(Severity severity, Spot at, std::string text) const;

  const Node* node_;
  std::shared_ptr<const std::string> above_;  // The path of the list or map that it is in.
  std::optional<std::size_t> index_;          // In a list.
  Reading* reading_;
};

/// What is said where Reading::brought goes beyond kMostExpanded.
std::string too_much();

/// `text` in quotes, cut if it is long, on one line: to be named in a message.
std::string shown(std::string_view text);

// What a place has. If it has something else it is refused, and what is returned means nothing.

std::string read_text(const Place& place);            // In quotes if it looks like a number.
std::string read_text_or_number(const Place& place);  // As it goes into an environment.
bool read_truth(const Place& place);
std::uint64_t read_count(const Place& place, std::uint64_t most);
std::uint64_t read_duration_ms(const Place& place);
std::uint64_t read_size(const Place& place);
std::uint64_t read_cpus(const Place& place);
Words read_words(const Place& place);          // A list of texts.
Words read_word_or_words(const Place& place);  // One text, or a list.
/// A map, or a list of `NAME=value`. What has no value is left to `absent`.
Texts read_texts(const Place& place, const std::function<void(const std::string& name)>& absent);
Texts read_labels(const Place& place);  // Without a value they are empty.

}  // namespace container::compose
