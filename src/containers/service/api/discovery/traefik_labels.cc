#include "containers/service/api/discovery/traefik_labels.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "containers/service/api/discovery/label_text.h"
#include "containers/service/api/discovery/traefik_schema.h"

namespace drivers::discovery {
namespace {

constexpr std::string_view kTraefikPrefix = "traefik.";

/// One part of the labels' dotted names. An index such as [0] is a part of its own.
struct LabelNode {
  std::string name;        // As the first label spelled it.
  std::string_view label;  // The label that ends here, or else the first that passes through.
  std::string_view value;
  std::map<std::string, LabelNode> children;  // By lower-case name, or by padded index.

  bool is_index() const { return name.starts_with('['); }
};

/// YAML, as which Traefik reads the document, forbids these characters or gives them a meaning.
/// Traefik separates the items of lists with U+2551. JSON escapes the characters below U+0020.
bool breaks_traefik(char32_t c) {
  return (c >= 0x7f && c <= 0x9f) || c == 0x2028 || c == 0x2029 || c == 0x2551 || c == 0xfeff ||
         c == 0xfffe || c == 0xffff;
}

bool is_safe_for_traefik(std::string_view text, bool is_name) {
  const auto decoded = decode_utf8(text);
  return decoded && std::ranges::none_of(*decoded, [is_name](char32_t c) {
           return breaks_traefik(c) || (is_name && c < ' ');
         });
}

ApiJson comma_list(std::string_view text) {
  ApiJson items = ApiJson::array();
  if (text.empty()) return items;
  for (std::string_view item : split_at(text, ',')) {
    constexpr std::string_view kSpace = " \t\r\n";
    item.remove_prefix(std::min(item.find_first_not_of(kSpace), item.size()));
    items.push_back(item.substr(0, item.find_last_not_of(kSpace) + 1));
  }
  return items;
}

/// Follows the label parser of Traefik (github.com/traefik/paerser), but continues after an error.
class LabelReader {
 public:
  explicit LabelReader(TraefikLabels& result) : result_(result) {}

  /// A later label replaces an earlier one of the same name.
  void add(const std::string& label, const std::string& value) {
    const std::string lower = lower_case(label);
    if (!lower.starts_with(kTraefikPrefix) || lower == "traefik.enable") return;
    bytes_ += label.size() + value.size();
    if (bytes_ > kMaxTraefikLabelBytes) {
      fail(label, fmt::format("exceeds the limit of {} KiB for a service's traefik.* labels",
                              kMaxTraefikLabelBytes >> 10));
    } else if (lower == "traefik.docker.network" || lower == "traefik.swarm.network") {
      result_.network = value;
    } else if (lower == "traefik.docker.lbswarm" || lower == "traefik.swarm.lbswarm") {
      result_.uses_virtual_ip = scalar({"", label, value, {}}, "bool") == true;
    } else if (lower.starts_with("traefik.http.") || lower.starts_with("traefik.tcp.") ||
               lower.starts_with("traefik.udp.") ||
               lower.starts_with("traefik.tls.stores.default.")) {
      insert(label, value);
    } else if (lower != "traefik.docker.allownonrunning") {
      result_.ignored.push_back(label);
    }
  }

  void finish() {
    if (!root_.children.empty()) result_.config = section(root_, kRootType);
  }

  ApiJson fail(std::string_view label, const std::string& problem) {
    if (result_.error.empty()) {
      result_.error = fmt::format("label {} {}", quoted_label(label), problem);
    }
    return nullptr;
  }

 private:
  void insert(std::string_view label, std::string_view value) {
    const auto parts = split_at(label.substr(kTraefikPrefix.size()), '.');
    if (label.size() > kMaxTraefikLabelNameBytes || parts.size() >= kMaxTraefikLabelParts) {
      fail(label, fmt::format("has a name of more than {} bytes or {} parts",
                              kMaxTraefikLabelNameBytes, kMaxTraefikLabelParts));
      return;
    }
    if (!is_safe_for_traefik(label, true) || !is_safe_for_traefik(value, false)) {
      fail(label, "contains invalid UTF-8, a control character or U+2551, which Traefik rejects");
    }
    LabelNode* node = &root_;
    const auto descend = [&](const std::string& key, std::string_view name) {
      node = &node->children.try_emplace(key, LabelNode{std::string(name), label, "", {}})
                  .first->second;
    };
    for (const std::string_view part : parts) {
      const std::string_view name = part.substr(0, part.find_first_of("[]"));
      const std::string_view index = part.substr(name.size());
      const bool has_brackets = index.size() > 2 && index.front() == '[' && index.back() == ']';
      const auto number =
          has_brackets ? parse_label_int(index.substr(1, index.size() - 2)) : std::nullopt;
      if (name.empty() || (!index.empty() && number.value_or(-1) < 0)) {
        fail(label, "has an empty part or a malformed index; write an index as in domains[0].main");
        return;
      }
      descend(lower_case(name), name);
      if (number) descend(fmt::format("[{:020}]", *number), index);
    }
    node->label = label;
    node->value = value;
  }

  ApiJson convert(const LabelNode& node, std::string_view type) {
    if (type.ends_with("{}")) return map(node, type.substr(0, type.size() - 2));
    if (type.ends_with("[]")) return array(node, type.substr(0, type.size() - 2));
    if (type == "plugin") return node.children.empty() ? ApiJson::object() : map(node, "any");
    if (type == "any") {
      if (node.children.empty()) return node.value;
      return node.children.begin()->second.is_index() ? array(node, type) : map(node, type);
    }
    if (type.ends_with('?')) {
      // Leaving a disabled section out could make its parent empty, which Traefik rejects.
      const bool is_on = node.value.empty() || lower_case(node.value) == "true";
      if (!is_on) return false;
      return node.children.empty() ? ApiJson::object()
                                   : section(node, type.substr(0, type.size() - 1));
    }
    return type.front() >= 'a' ? scalar(node, type) : section(node, type);
  }

  ApiJson section(const LabelNode& node, std::string_view type) {
    if (node.children.empty()) return fail(node.label, "names a section; add one of its options");
    ApiJson json = ApiJson::object();
    for (const auto& [key, child] : node.children) {
      const TraefikOption* option = find_traefik_option(type, key);
      if (option == nullptr) {
        fail(child.label, fmt::format("has the option {}, which Traefik {} does not have there",
                                      quoted_label(child.name), kTraefikRelease));
      } else if (option->type == "ignored") {
        result_.ignored.emplace_back(child.label);
      } else {
        json[std::string(option->name)] = convert(child, option->type);
      }
    }
    return json;
  }

  ApiJson array(const LabelNode& node, std::string_view type) {
    ApiJson json = ApiJson::array();
    for (const auto& [key, child] : node.children) {
      if (!child.is_index()) return fail(child.label, "needs an index, as in domains[0].main");
      json.push_back(convert(child, type));
    }
    return json.empty() ? fail(node.label, "needs an index, as in domains[0].main") : json;
  }

  ApiJson map(const LabelNode& node, std::string_view type) {
    ApiJson json = ApiJson::object();
    if (node.children.empty()) fail(node.label, "names a section; add a name to it");
    add_entries(node, type, "", json);
    return json;
  }

  /// The keys of a map of strings, such as header names, can contain dots.
  void add_entries(const LabelNode& node, std::string_view type, const std::string& prefix,
                   ApiJson& json) {
    for (const auto& [key, child] : node.children) {
      if (child.is_index()) {
        fail(child.label, "has an index where Traefik expects a name");
      } else if (type == "string" && !child.children.empty()) {
        add_entries(child, type, prefix + child.name + ".", json);
      } else {
        json[prefix + child.name] = convert(child, type);
      }
    }
  }

  ApiJson scalar(const LabelNode& node, std::string_view type) {
    if (!node.children.empty()) {
      return fail(node.children.begin()->second.label,
                  fmt::format("continues after {}, which takes a value", quoted_label(node.name)));
    }
    const auto invalid = [&](const char* expected) {
      return fail(node.label,
                  fmt::format("must be {}, not {}", expected, quoted_label(node.value)));
    };
    if (type == "bool") {
      const auto value = parse_label_bool(node.value);
      return value ? ApiJson(*value) : invalid("true or false");
    }
    if (type == "int") {
      const auto value = parse_label_int(node.value);
      return value ? ApiJson(*value) : invalid("a whole number");
    }
    if (type == "duration" && !is_label_duration(node.value)) {
      return invalid("a duration such as 30s");
    }
    return type == "list" ? comma_list(node.value) : ApiJson(node.value);
  }

  TraefikLabels& result_;
  LabelNode root_;
  std::size_t bytes_ = 0;
};

}  // namespace

TraefikLabels read_traefik_labels(const container::ServiceSpec& service, bool is_enabled) {
  TraefikLabels result;
  LabelReader reader(result);
  const container::Texts::value_type* enable = nullptr;
  for (const container::Texts* labels : {&service.labels, &service.service_labels}) {
    for (const auto& label : *labels) {
      if (lower_case(label.first) != "traefik.enable") continue;
      enable = &label;
      result.is_swarm_style = labels == &service.service_labels;
    }
  }
  const auto wanted = enable == nullptr ? false : parse_label_bool(enable->second);
  result.is_enabled = is_enabled || wanted.value_or(true);
  if (!result.is_enabled) return result;
  if (!wanted) {
    reader.fail(enable->first, "must be true or false, not " + quoted_label(enable->second));
  }
  for (const auto& [label, value] : service.labels) reader.add(label, value);
  for (const auto& [label, value] : service.service_labels) reader.add(label, value);
  reader.finish();
  return result;
}

}  // namespace drivers::discovery
