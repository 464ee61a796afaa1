#include "base/permit/grant.h"

#include <algorithm>
#include <array>
#include <utility>

namespace permit {
namespace {

struct Word {
  Right right;
  std::string_view text;
  bool has_names;
};

constexpr std::array kWords{
    Word{Right::view, "viewer", false},  Word{Right::operate, "operator", false},
    Word{Right::admin, "admin", false},  Word{Right::see, "see", true},
    Word{Right::read, "read", true},     Word{Right::append, "append", true},
    Word{Right::manage, "manage", true},
};

const Word& word_of(Right right) {
  return *std::find_if(kWords.begin(), kWords.end(),
                       [right](const Word& word) { return word.right == right; });
}

bool covers(const Grant& grant, const Need& need) {
  if (grant.right == Right::admin) return true;
  if (is_over_names(grant.right) != is_over_names(need.right)) return false;
  if (!is_over_names(grant.right)) return need.right == grant.right || need.right == Right::view;
  if (!need.name.starts_with(grant.prefix)) return false;
  if (grant.is_exact && (need.is_prefix || need.name != grant.prefix)) return false;
  return need.right == grant.right || need.right == Right::see || grant.right == Right::manage;
}

}  // namespace

bool is_over_names(Right right) {
  return word_of(right).has_names;
}

core::Result<Grant> parse_grant(std::string_view text) {
  const std::size_t separator = text.find_first_of(":=");
  const std::string_view name = text.substr(0, separator);
  const auto word = std::find_if(kWords.begin(), kWords.end(),
                                 [name](const Word& one) { return one.text == name; });
  const bool has_prefix = separator != std::string_view::npos;
  const bool is_exact = has_prefix && text[separator] == '=';
  const std::string_view prefix = has_prefix ? text.substr(separator + 1) : "";
  if (word == kWords.end() || word->right == Right::see || word->has_names != has_prefix ||
      (is_exact && prefix.empty())) {
    return core::fail(core::Errc::invalid,
                      std::string(text) +
                          ": must be viewer, operator, admin, read:PREFIX, append:PREFIX or "
                          "manage:PREFIX, or read=NAME, append=NAME or manage=NAME for one name");
  }
  return Grant{word->right, std::string(prefix), is_exact};
}

std::string text_of(const Grant& grant) {
  const Word& word = word_of(grant.right);
  if (!word.has_names) return std::string(word.text);
  return std::string(word.text) + (grant.is_exact ? "=" : ":") + grant.prefix;
}

std::string text_of(const std::vector<Grant>& grants) {
  std::string all;
  for (const Grant& grant : grants) all += (all.empty() ? "" : " ") + text_of(grant);
  return all;
}

bool is_granted(const std::vector<Grant>& grants, const Need& need) {
  return std::any_of(grants.begin(), grants.end(),
                     [&need](const Grant& grant) { return covers(grant, need); });
}

std::vector<std::string> prefixes_of(const std::vector<Grant>& grants, Right right) {
  std::vector<std::string> prefixes;
  for (const Grant& grant : grants) {
    if (!covers(grant, {right, grant.prefix})) continue;
    prefixes.push_back(grant.is_exact ? grant.prefix + "\n" : grant.prefix);
  }
  return prefixes;
}

std::string text_of(const Need& need) {
  const Word& word = word_of(need.right);
  std::string text(need.right == Right::see ? "any grant on" : word.text);
  if (word.has_names) text += " '" + need.name + "'";
  return need.is_prefix ? text + " as a prefix" : text;
}

}  // namespace permit
