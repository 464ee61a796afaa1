#include "containers/model/compose/project/loader.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "containers/model/compose/compose.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/project/merge.h"
#include "containers/model/compose/project/project_paths.h"
#include "containers/model/compose/project/rebase.h"
#include "containers/model/compose/syntax/env_file.h"
#include "containers/model/compose/syntax/yaml.h"
#include "containers/model/compose/variables.h"

namespace container::compose {
namespace {

Words as_project_paths(Words paths) {
  for (std::string& path : paths) path = project_path("", path);
  return paths;
}

void mark_file(Node& node, int file) {
  node.at.file = file;
  node.key_at.file = file;
  for (Node& item : node.items) mark_file(item, file);
}

std::optional<Node> take_item(Node& map, std::string_view key) {
  Node* found = find_item(map, key);
  if (found == nullptr) return std::nullopt;
  Node item = std::move(*found);
  map.items.erase(map.items.begin() + (found - map.items.data()));
  return item;
}

/// A build without a context uses the directory of its own project.
void set_build_contexts(Node& root, const std::string& directory) {
  Node* services = find_item(root, "services");
  if (services == nullptr || directory.empty()) return;
  for (Node& service : services->items) {
    Node* build = find_item(service, "build");
    if (build == nullptr || build->kind != Kind::map) continue;
    if (find_item(*build, "context") == nullptr) {
      build->items.push_back(text_node(*build, "context", directory));
    }
  }
}

/// The directory where a file's relative paths start, and the variables of the included projects
/// that lead to the file.
struct Scope {
  std::string directory;
  std::shared_ptr<const Texts> variables = std::make_shared<const Texts>();
};

class Loader {
 public:
  explicit Loader(Reading& reading) : reading_(reading) {}

  bool load(Node& root) {
    const Scope scope;
    fill_in_variables(root, reading_);
    resolve(root, scope);
    for (const std::string& path : as_project_paths(reading_.settings.override_files)) {
      if (auto file = load_file(Node(), path, scope)) merge_nodes(root, std::move(*file), "");
    }
    drop_resets(root);
    return is_complete_;
  }

 private:
  void reject(const Node& node, std::string text) {
    is_complete_ = false;
    reading_.say_at(node.at,
                    {Severity::error, node.at.line, node.at.column, node.key, std::move(text)});
  }

  void count(const Node& node) {
    ++nodes_;
    bytes_ += node.text.size() + node.key.size();
    for (const Node& item : node.items) count(item);
  }

  /// Counts a tree that `from` adds to the project.
  bool fits(const Node& from, const Node& added) {
    if (nodes_ <= kMostNodes && bytes_ <= kMostExpanded) count(added);
    if (nodes_ <= kMostNodes && bytes_ <= kMostExpanded) return true;
    if (is_complete_) {
      reject(from, fmt::format("further files, `include` and `extends` add more than {} values or "
                               "{} bytes: split the stack",
                               kMostNodes, kMostExpanded));
    }
    return false;
  }

  std::optional<NearbyFile> fetch(const Node& from, const std::string& path) {
    if (++files_ > kMaxComposeFiles) {
      reject(from, fmt::format("cannot read {}: a stack can refer to at most {} further files",
                               shown(path), kMaxComposeFiles));
      return std::nullopt;
    }
    auto file = reading_.files(file_upload_name(path));
    if (file) return std::move(*file);
    reject(from, fmt::format("cannot read {}: {}", shown(path), file.error().context));
    return std::nullopt;
  }

  /// Reads a file with its variables substituted.
  std::optional<Node> read(const Node& from, const std::string& path, const Scope& scope) {
    const auto file = fetch(from, path);
    if (!file) return std::nullopt;
    auto tree = read_yaml(file->content);
    if (!tree) {
      is_complete_ = false;
      tree.error().file = path;
      reading_.say(std::move(tree.error()));
      return std::nullopt;
    }
    mark_file(*tree, static_cast<int>(reading_.file_names.size()));
    reading_.file_names.push_back(path);
    if (tree->kind == Kind::null) tree->kind = Kind::map;
    if (tree->kind != Kind::map) reject(*tree, "not a compose file: it must be a map of keys");
    if (tree->kind != Kind::map || !fits(from, *tree)) return std::nullopt;
    fill_in_variables(*tree, reading_, *scope.variables);
    return std::move(*tree);
  }

  std::optional<Node> load_file(const Node& from, const std::string& path, const Scope& scope) {
    if (std::ranges::count(open_files_, path) > 0) {
      reject(from, fmt::format("include cycle: {} -> {}; remove one of these includes",
                               fmt::join(open_files_, " -> "), path));
      return std::nullopt;
    }
    auto tree = read(from, path, scope);
    if (!tree) return std::nullopt;
    open_files_.push_back(path);
    resolve(*tree, scope);
    open_files_.pop_back();
    return tree;
  }

  void resolve(Node& root, const Scope& scope) {
    rebase_paths(root, scope.directory);
    auto includes = take_item(root, "include");
    std::optional<Node> included;
    if (includes && includes->kind != Kind::list && includes->kind != Kind::null) {
      reject(*includes, "must be a list, with a dash before each file");
    } else if (includes) {
      for (Node& entry : includes->items) include(entry, scope, included);
    }
    if (included) {
      merge_nodes(*included, std::move(root), "");
      root = std::move(*included);
    }
    Node* services = find_item(root, "services");
    if (services == nullptr) return;
    std::map<std::string, Node> files;
    for (Node& service : services->items) extend(service, root, scope, files);
  }

  // ---- include ---------------------------------------------------------------------------------

  Words paths_in(const Node* node, const std::string& directory) {
    if (node == nullptr) return {};
    if (node->kind == Kind::text) return {project_path(directory, node->text)};
    Words paths;
    for (const Node& item : node->items) {
      if (item.kind == Kind::text) paths.push_back(project_path(directory, item.text));
    }
    if (node->kind != Kind::list || paths.size() != node->items.size()) {
      reject(*node, "must be a path or a list of paths");
    }
    return paths;
  }

  /// Adds the variables of an included project's env files. Outer variables take precedence.
  void read_project_variables(Node& entry, const std::string& outer_directory, Scope& scope) {
    Interpolation outer;
    outer.find = [&](const std::string& name) {
      return find_scoped_variable(reading_, *scope.variables, name);
    };
    Words paths = paths_in(find_item(entry, "env_file"), outer_directory);
    if (const std::string dot_env = project_path(scope.directory, ".env"); paths.empty()) {
      const auto probe = reading_.files(file_upload_name(dot_env));
      if (probe || probe.error().code != core::Errc::not_found) paths.push_back(dot_env);
    }
    Texts own;
    for (const std::string& path : paths) {
      const auto file = fetch(entry, path);
      if (!file) continue;
      const auto bytes = read_env_file(file->content, outer, own);
      if (!bytes) reject(entry, fmt::format("{}, {}", path, bytes.error().context));
      bytes_ += bytes.value_or(0);
      if (!fits(entry, Node())) return;
    }
    if (own.empty()) return;
    for (const auto& [name, value] : *scope.variables) own[name] = value;
    scope.variables = std::make_shared<const Texts>(std::move(own));
  }

  void include(Node& entry, const Scope& outer, std::optional<Node>& all) {
    entry.key = "include";
    const bool is_long = entry.kind == Kind::map;
    const Words paths = paths_in(is_long ? find_item(entry, "path") : &entry, outer.directory);
    for (const Node& item : entry.items) {
      if (!is_long || item.key == "path" || item.key == "env_file") continue;
      if (item.key == "project_directory" && item.kind == Kind::text) continue;
      reject(item, "invalid key: an include has `path`, `env_file` and `project_directory`");
    }
    if (paths.empty()) {
      reject(entry, "an include needs a `path`");
      return;
    }
    Scope scope{parent_of(paths.front()), outer.variables};
    if (const Node* directory = find_item(entry, "project_directory")) {
      scope.directory = project_path(outer.directory, directory->text);
    }
    read_project_variables(entry, outer.directory, scope);
    Node project;
    for (const std::string& path : paths) {
      if (auto file = load_file(entry, path, scope)) merge_nodes(project, std::move(*file), "");
    }
    drop_resets(project);
    set_build_contexts(project, scope.directory);
    std::erase_if(project.items, [](const Node& item) {
      return item.key == "name" || item.key == "version" || item.key.starts_with("x-");
    });
    if (!all) all.emplace();
    merge_nodes(*all, std::move(project), "");
  }

  // ---- extends ---------------------------------------------------------------------------------

  /// Returns the file that `extends` names, or null. `files` caches the trees by path.
  Node* extended_file(const Node& file, Scope& scope, std::map<std::string, Node>& files) {
    const std::string path = project_path(scope.directory, file.text);
    scope.directory = parent_of(path);
    if (const auto found = files.find(path); found != files.end()) return &found->second;
    auto tree = read(file, path, scope);
    if (!tree) return nullptr;
    rebase_paths(*tree, scope.directory);
    return &files.emplace(path, std::move(*tree)).first->second;
  }

  /// Returns the service that `extends` names, and sets `root` and `scope` to those of its file.
  Node* find_base(Node& extends, Node*& root, Scope& scope, std::map<std::string, Node>& files) {
    const Node* name = extends.kind == Kind::map ? find_item(extends, "service") : &extends;
    const Node* file = find_item(extends, "file");
    if (name == nullptr || name->kind != Kind::text || extends.items.size() > (file ? 2u : 1u)) {
      reject(extends, "must be the name of a service, or a map of `service` and `file`");
      return nullptr;
    }
    if (file != nullptr) root = extended_file(*file, scope, files);
    if (root == nullptr) return nullptr;
    Node* services = find_item(*root, "services");
    Node* base = services == nullptr ? nullptr : find_item(*services, name->text);
    if (base == nullptr) {
      reject(extends, fmt::format("service {} is not defined in {}", shown(name->text),
                                  file == nullptr ? "this file" : file->text));
    }
    return base;
  }

  void extend(Node& service, Node& own_root, const Scope& own_scope,
              std::map<std::string, Node>& files) {
    auto extends = take_item(service, "extends");
    if (!extends || extends->kind == Kind::null) return;
    Node* root = &own_root;
    Scope scope = own_scope;
    Node* base = find_base(*extends, root, scope, files);
    if (base == nullptr) return;
    if (base == &service || std::ranges::count(open_services_, base) > 0) {
      reject(*extends, fmt::format("service {} extends itself through a cycle: remove one "
                                   "`extends`",
                                   shown(base->key)));
      return;
    }
    if (open_services_.size() >= kMostDepth) {
      reject(*extends, fmt::format("`extends` is nested more than {} levels deep", kMostDepth));
      return;
    }
    open_services_.push_back(&service);
    extend(*base, *root, scope, files);
    open_services_.pop_back();
    if (!fits(*extends, *base)) return;
    Node merged = *base;
    drop_resets(merged);
    merged.key = service.key;
    merged.key_at = service.key_at;
    merged.at = service.at;
    merged.tag = std::exchange(service.tag, MergeTag::none);
    merge_nodes(merged, std::move(service), "services.*");
    service = std::move(merged);
  }

  Reading& reading_;
  Words open_files_;
  std::vector<const Node*> open_services_;
  std::size_t files_ = 0;
  std::size_t nodes_ = 0;
  std::size_t bytes_ = 0;
  bool is_complete_ = true;
};

}  // namespace

void load_env_files(Reading& reading) {
  Words paths = as_project_paths(reading.settings.env_files);
  const bool is_default = paths.empty();
  if (is_default) paths.emplace_back(".env");
  if (paths.size() > kMaxComposeFiles) {
    reading.say({Severity::error, 0, 0, "",
                 fmt::format("a stack can have at most {} env files", kMaxComposeFiles)});
    return;
  }
  Interpolation outer;
  outer.find = [&](const std::string& name) {
    const auto found = reading.variables.find(name);
    return found == reading.variables.end() ? nullptr : &found->second;
  };
  Texts variables;
  std::size_t bytes = 0;
  for (const std::string& path : paths) {
    const auto file = reading.files(file_upload_name(path));
    if (!file && is_default && file.error().code == core::Errc::not_found) return;
    const auto read = file ? read_env_file(file->content, outer, variables)
                           : core::Result<std::size_t>(std::unexpected(file.error()));
    if (!read) reading.say({Severity::error, 0, 0, path, read.error().context});
    bytes += read.value_or(0);
    if (bytes <= kMostExpanded) continue;
    reading.say({Severity::error, 0, 0, path, too_much()});
    return;
  }
  // An env file cannot select files or images.
  const StackSettings found = decode_settings(variables);
  encode_settings({.volumes = found.volumes, .is_swarm = found.is_swarm}, variables);
  reading.variables.merge(variables);
  reading.settings = decode_settings(reading.variables);
}

bool load_project(Node& root, Reading& reading) {
  return Loader(reading).load(root);
}

}  // namespace container::compose
