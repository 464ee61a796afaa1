#include "base/permit/grant_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/core/encoding/ascii.h"

namespace permit {
namespace {

using ClaimValues = std::vector<std::string>;

/// A placeholder, and the text between it and the next one.
struct Placeholder {
  std::string claim;
  std::string suffix;
};

struct GrantTemplate {
  Grant head;  // Its prefix is the text before the first placeholder.
  std::vector<Placeholder> placeholders{};
};

core::Result<GrantTemplate> parse_template(const std::string& text) {
  auto grant = parse_grant(text);
  if (!grant || !is_over_names(grant->right)) {
    return core::fail(core::Errc::invalid,
                      "must be read, append or manage, followed by :PREFIX or =NAME");
  }
  const std::string names = grant->prefix;
  std::size_t open = names.find_first_of("{}");
  grant->prefix = names.substr(0, open);
  GrantTemplate parsed{std::move(*grant)};
  while (open != std::string::npos) {
    const std::size_t close = names.find_first_of("{}", open + 1);
    if (names[open] != '{' || close == std::string::npos || names[close] != '}' ||
        close == open + 1) {
      return core::fail(core::Errc::invalid, "has a malformed placeholder; write it as {CLAIM}");
    }
    const std::size_t next = names.find_first_of("{}", close + 1);
    parsed.placeholders.push_back(
        {names.substr(open + 1, close - open - 1),
         names.substr(close + 1, std::min(next, names.size()) - close - 1)});
    open = next;
  }
  return parsed;
}

/// The characters that end a value in any grant of the rules.
std::string separators_of(const std::vector<GrantRule>& rules) {
  std::string separators = "/";
  for (const GrantRule& rule : rules) {
    for (const std::string& text : rule.grants) {
      const GrantTemplate grant = parse_template(text).value();
      for (const Placeholder& one : grant.placeholders) {
        if (one.suffix.empty() || separators.find(one.suffix.front()) != std::string::npos)
          continue;
        separators += one.suffix.front();
      }
    }
  }
  return separators;
}

/// A name with dots is a path into nested objects, unless a claim has the whole name.
const nlohmann::json* find_claim(const nlohmann::json& object, std::string_view name) {
  if (const auto whole = object.find(name); whole != object.end()) return &*whole;
  const std::size_t dot = name.find('.');
  if (dot == std::string_view::npos) return nullptr;
  const auto outer = object.find(name.substr(0, dot));
  return outer == object.end() ? nullptr : find_claim(*outer, name.substr(dot + 1));
}

/// The strings, whole numbers and booleans of a claim or of its array. Only the claims for OAuth
/// scopes are split at spaces.
ClaimValues values_of(const nlohmann::json& payload, const std::string& name) {
  const nlohmann::json* claim = find_claim(payload, name);
  ClaimValues values;
  if (claim == nullptr || claim->is_object()) return values;
  if (claim->is_string() && is_scope_claim(name)) {
    const std::string& words = claim->get_ref<const std::string&>();
    for (std::size_t from = 0; from < words.size();) {
      const std::size_t end = std::min(words.find(' ', from), words.size());
      if (end > from) values.push_back(words.substr(from, end - from));
      from = end + 1;
    }
    return values;
  }
  for (const nlohmann::json& item : *claim) {
    if (item.is_string()) values.push_back(item.get<std::string>());
    if (item.is_number_integer() || item.is_boolean()) values.push_back(item.dump());
  }
  return values;
}

/// Collects the grants of one JWT, and the first reason why a grant was left out.
class GrantDeriver {
 public:
  GrantDeriver(const nlohmann::json& payload, std::string separators)
      : payload_(payload), separators_(std::move(separators)) {}

  core::Result<void> apply(const GrantRule& rule) {
    for (const auto& [claim, wanted] : rule.when) {
      if (std::ranges::count(values_of(payload_, claim), wanted) > 0) continue;
      note(fmt::format("its claim '{}' lacks the value '{}'", claim, wanted));
      return {};
    }
    for (const std::string& text : rule.grants) TRY_VOID(expand(parse_template(text).value()));
    return {};
  }

  core::Result<std::vector<Grant>> finish() {
    if (!grants_.empty()) return std::move(grants_);
    return core::fail(core::Errc::invalid,
                      "the issuer's grant_rules give the JWT no grant: " + reason_);
  }

 private:
  void note(std::string reason) {
    if (reason_.empty()) reason_ = std::move(reason);
  }

  ClaimValues usable_values(const std::string& claim) {
    ClaimValues values = values_of(payload_, claim);
    if (values.empty()) note(fmt::format("its claim '{}' is missing or has no text", claim));
    const auto is_unusable = [this](const std::string& value) {
      return value.empty() || value == "." || value == ".." || core::has_controls(value) ||
             value.find_first_of(separators_) != std::string::npos;
    };
    if (std::erase_if(values, is_unusable) > 0) {
      note(
          fmt::format("its claim '{}' is empty, '.' or '..', or contains a control character or "
                      "one of '{}'",
                      claim, separators_));
    }
    return values;
  }

  core::Result<void> expand(const GrantTemplate& grant) {
    std::vector<std::string> names{grant.head.prefix};
    for (const Placeholder& placeholder : grant.placeholders) {
      const ClaimValues values = usable_values(placeholder.claim);
      if (grants_.size() + names.size() * values.size() > kMaxDerivedGrants) {
        return core::fail(core::Errc::invalid,
                          fmt::format("the JWT's '{}' yields more than {} grants",
                                      placeholder.claim, kMaxDerivedGrants));
      }
      std::vector<std::string> longer;
      for (const std::string& name : names) {
        for (const std::string& value : values) longer.push_back(name + value + placeholder.suffix);
      }
      names = std::move(longer);
    }
    for (std::string& name : names) {
      grants_.push_back({grant.head.right, std::move(name), grant.head.is_exact});
    }
    return {};
  }

  const nlohmann::json& payload_;
  const std::string separators_;
  std::vector<Grant> grants_;
  std::string reason_;
};

}  // namespace

core::Result<void> check_grant_template(const std::string& text,
                                        const std::vector<std::string>& prefixes) {
  TRY(const GrantTemplate grant, parse_template(text));
  const auto covers = [&](const std::string& one) { return grant.head.prefix.starts_with(one); };
  if (std::ranges::none_of(prefixes, covers)) {
    return core::fail(
        core::Errc::invalid,
        fmt::format("must start with one of the issuer's prefixes: {}", fmt::join(prefixes, " ")));
  }
  if (text.ends_with('*') || text.find("${") != std::string::npos) {
    return core::fail(core::Errc::invalid,
                      "needs no '*' after a prefix, and no '$' before {CLAIM}");
  }
  constexpr std::string_view kSeparators = "/.-_:@+~";
  for (const Placeholder& one : grant.placeholders) {
    if (one.claim.starts_with(' ') || one.claim.ends_with(' ')) {
      return core::fail(core::Errc::invalid, "must have no space around the name in {CLAIM}");
    }
    const bool ends_name = grant.head.is_exact && &one == &grant.placeholders.back();
    const bool is_closed =
        one.suffix.empty() ? ends_name : kSeparators.find(one.suffix.front()) != std::string::npos;
    if (is_closed) continue;
    return core::fail(core::Errc::invalid,
                      fmt::format("needs one of '{}' after {{{}}}, or the value 'al' would also "
                                  "get the streams of 'alice'",
                                  kSeparators, one.claim));
  }
  return {};
}

core::Result<std::vector<Grant>> derive_grants(const std::vector<GrantRule>& rules,
                                               const nlohmann::json& payload) {
  GrantDeriver deriver(payload, separators_of(rules));
  for (const GrantRule& rule : rules) TRY_VOID(deriver.apply(rule));
  return deriver.finish();
}

}  // namespace permit
