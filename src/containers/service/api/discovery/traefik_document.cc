#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "containers/service/api/discovery/documents.h"
#include "containers/service/api/discovery/label_text.h"
#include "containers/service/api/discovery/proxy_labels.h"
#include "containers/service/api/discovery/traefik_definitions.h"

namespace drivers::discovery {
namespace {

/// Such as "Traefik http router 'shop'".
std::string describe_definition(const TraefikName& name) {
  return fmt::format("Traefik {} {} {}", name.protocol, name.kind.substr(0, name.kind.size() - 1),
                     quoted_label(name.name));
}

/// Adds the servers of `other` if the two services differ in nothing else.
bool merge_servers(ApiJson& service, ApiJson other) {
  ApiJson added = std::move(other["loadBalancer"]["servers"]);
  ApiJson& servers = service["loadBalancer"]["servers"];
  other["loadBalancer"]["servers"] = servers;
  if (other != service) return false;
  if (added != servers) servers.insert(servers.end(), added.begin(), added.end());
  return true;
}

/// Combines the definitions of all stacks. Traefik has one namespace per provider, and there it
/// would balance over the servers of all services with the same name. Here a name that several
/// stacks define becomes NAME.STACK, which no label can define, because labels are split at dots.
class TraefikDocument {
 public:
  explicit TraefikDocument(Catalog& catalog) : catalog_(catalog) {}

  ApiJson build() {
    for (const Service& service : catalog_.services()) add_service(service);
    for (auto& [name, entry] : entries_) choose_names(name, entry);
    ApiJson document = ApiJson::object();
    for (auto& [name, entry] : entries_) {
      for (auto& [stack, definition] : entry.by_stack) {
        if (definition.body.is_null()) continue;
        if (entry.owner.empty() ? name.protocol == "tls" : entry.owner != stack) continue;
        resolve_references(definition);
        if (name.kind == "routers") check_rule(definition);
        ApiJson& section = document[name.protocol][name.kind];
        if (section.is_null()) section = ApiJson::object();
        // The names are unique, and operator[] would search all earlier ones.
        section.get_ref<ApiJson::object_t&>().emplace_back(final_name(name, stack),
                                                           definition.body);
      }
    }
    return document;
  }

 private:
  struct Entry {
    std::map<std::string, TraefikDefinition> by_stack;
    std::set<std::string> inconsistent;  // Stacks whose own services disagree about it.
    std::string owner;  // The stack whose definition has the plain name; empty: none.
  };

  void add_service(const Service& service) {
    std::vector<TraefikDefinition> definitions = traefik_definitions(catalog_, service);
    std::size_t bytes = 0;
    for (const TraefikDefinition& one : definitions) {
      bytes += one.name.name.size() + one.body.dump().size();
    }
    std::size_t& used = stack_bytes_[service.key.stack];
    const bool fits = used + bytes <= kMaxTraefikStackBytes;
    if (fits) {
      used += bytes;
    } else {
      catalog_.warn(service.key,
                    fmt::format("none of its Traefik labels apply, because the "
                                "stack's configuration exceeds {} MiB; split the stack",
                                kMaxTraefikStackBytes >> 20));
    }
    for (TraefikDefinition& one : definitions) {
      if (!fits) one.body = nullptr;
      add_definition(one);
    }
  }

  void add_definition(const TraefikDefinition& added) {
    Entry& entry = entries_[added.name];
    const std::string& stack = added.source.stack;
    const auto [at, is_new] = entry.by_stack.try_emplace(stack, added);
    TraefikDefinition& known = at->second;
    if (is_new || added.body.is_null() || entry.inconsistent.contains(stack)) return;
    if (known.body.is_null()) known = added;
    if (known.body == added.body) return;
    if (added.name.kind == "services" && merge_servers(known.body, added.body)) return;
    catalog_.warn(added.source,
                  fmt::format("{} is left out, because service {} defines it differently; rename "
                              "one of them",
                              describe_definition(added.name), known.source.service));
    known.body = nullptr;
    entry.inconsistent.insert(stack);
  }

  void choose_names(const TraefikName& name, Entry& entry) {
    std::vector<const TraefikDefinition*> valid;
    for (const auto& [stack, definition] : entry.by_stack) {
      if (!definition.body.is_null()) valid.push_back(&definition);
    }
    if (valid.empty()) return;
    // Equal texts can mean different things if they refer to other definitions.
    const ApiJson& first = valid.front()->body;
    const bool can_share = name.kind != "routers" && name.kind != "services" &&
                           !first.contains("chain") && !first.contains("errors");
    const auto is_equal = [&](const TraefikDefinition* one) { return one->body == first; };
    if (valid.size() == 1 || (can_share && std::ranges::all_of(valid, is_equal))) {
      entry.owner = valid.front()->source.stack;
      return;
    }
    // The cluster's own proxy lets stacks share only middlewares, so other names do not matter.
    if (catalog_.is_for_proxy() && name.kind != "middlewares") return;
    for (const TraefikDefinition* one : valid) {
      const std::string& other = valid[one == valid.front() ? 1 : 0]->source.stack;
      const std::string effect =
          name.protocol == "tls"
              ? "it is left out; define it in only one stack"
              : fmt::format(
                    "this stack's is named {}, and other stacks cannot use the plain name; "
                    "rename one of them",
                    quoted_label(final_name(name, one->source.stack)));
      catalog_.warn(one->source, fmt::format("stack {} also defines {}, so {}", other,
                                             describe_definition(name), effect));
    }
  }

  /// The name in the document of what `stack` defines. If that definition is invalid, the result
  /// names nothing, so that the stack's routers do not fall back to another stack's definition.
  std::string final_name(const TraefikName& name, const std::string& stack) const {
    const Entry& entry = entries_.at(name);
    const bool is_plain = !entry.owner.empty() && !entry.by_stack.at(stack).body.is_null();
    return is_plain ? name.name : name.name + "." + stack;
  }

  void resolve_references(TraefikDefinition& from) {
    const auto resolve_in = [&](ApiJson& parent) {
      if (parent.contains("service")) resolve(from, "services", parent["service"]);
      if (!parent.contains("middlewares")) return;
      for (ApiJson& reference : parent["middlewares"]) resolve(from, "middlewares", reference);
    };
    resolve_in(from.body);
    for (const char* section : {"chain", "errors"}) {
      if (from.body.contains(section)) resolve_in(from.body[section]);
    }
  }

  /// A reference is NAME or NAME.STACK, optionally followed by @PROVIDER.
  void resolve(const TraefikDefinition& from, const char* kind, ApiJson& reference) {
    const std::string text = reference.get<std::string>();
    const std::size_t at_sign = std::min(text.find('@'), text.size());
    const std::string provider = text.substr(at_sign);
    const bool is_foreign =
        !provider.empty() && provider != "@docker" && provider != "@swarm" && provider != "@http";
    if (is_foreign && !catalog_.is_for_proxy()) return;
    const std::size_t dot = std::min(text.find('.'), at_sign);
    const TraefikName name{from.name.protocol, kind, text.substr(0, dot)};
    bool exists = false;
    if (const auto found = entries_.find(name); found != entries_.end() && !is_foreign) {
      const Entry& entry = found->second;
      std::string stack = from.source.stack;
      if (dot < at_sign) {
        stack = text.substr(dot + 1, at_sign - dot - 1);
      } else if (!entry.by_stack.contains(stack)) {
        stack = entry.owner;
      }
      if (catalog_.is_for_proxy() && name.kind == "services" && stack != from.source.stack)
        stack = "";
      if (const auto target = entry.by_stack.find(stack); target != entry.by_stack.end()) {
        reference = final_name(name, stack);
        exists = !target->second.body.is_null();
      }
    }
    if (exists) return;
    if (catalog_.is_for_proxy()) {
      // Traefik would drop the router, and pass its requests to one that may lack the middleware.
      reference = name.kind == "services" ? kEmptyService : kDenyMiddleware;
      return catalog_.warn(
          from.source,
          fmt::format("{} refuses all requests, because it uses {}, which {}",
                      describe_definition(from.name), quoted_label(text),
                      name.kind == "services"
                          ? "no service of this stack with a domain defines"
                          : "no service with a domain defines, or several other stacks do"));
    }
    catalog_.warn(
        from.source,
        fmt::format("{} does not work, because it uses {}, which is undefined, invalid or "
                    "defined by several other stacks; define it, or write NAME.STACK",
                    describe_definition(from.name), quoted_label(text)));
  }

  /// Warns if a router of another stack matches exactly the same requests.
  void check_rule(const TraefikDefinition& router) {
    const ApiJson& body = router.body;
    const bool has_tls = body.value("tls", ApiJson()).is_object();
    const char* scope = catalog_.is_for_proxy() ? "parentRefs" : "entryPoints";
    const ApiJson listed = body.value(scope, ApiJson::array());
    auto& rivals = routers_by_rule_[{router.name.protocol, body.value("rule", ""),
                                     body.value("priority", std::int64_t{0}), has_tls,
                                     catalog_.is_for_proxy() ? router.source.stack : ""}];
    const auto competes = [&](const TraefikDefinition* rival) {
      if (rival->source.stack == router.source.stack && !catalog_.is_for_proxy()) return false;
      const ApiJson others = rival->body.value(scope, ApiJson::array());
      return listed.empty() || others.empty() ||
             std::find_first_of(listed.begin(), listed.end(), others.begin(), others.end()) !=
                 listed.end();
    };
    if (const auto rival = std::ranges::find_if(rivals, competes); rival != rivals.end()) {
      for (const auto& [one, other] : {std::pair(&router, *rival), std::pair(*rival, &router)}) {
        catalog_.warn(one->source,
                      fmt::format("{} matches the same requests as router {} of stack {}, and only "
                                  "one of them gets the traffic; change a rule or set a priority",
                                  describe_definition(one->name), quoted_label(other->name.name),
                                  other->source.stack));
      }
    }
    // The search is quadratic, and only a mistake gives so many routers the same rule.
    constexpr std::size_t kMaxRivals = 200;
    if (rivals.size() < kMaxRivals) rivals.push_back(&router);
  }

  using RuleKey = std::tuple<std::string, std::string, std::int64_t, bool, std::string>;

  Catalog& catalog_;
  std::map<TraefikName, Entry> entries_;
  std::map<std::string, std::size_t> stack_bytes_;
  std::map<RuleKey, std::vector<const TraefikDefinition*>> routers_by_rule_;
};

}  // namespace

ApiJson traefik_document(Catalog& catalog) {
  return TraefikDocument(catalog).build();
}

}  // namespace drivers::discovery
