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
  return need.right == grant.right || need.right == Right::see || grant.right == Right::manage;
}

}  // namespace

bool is_over_names(Right right) {
  return word_of(right).has_names;
}

core::Result<Grant> parse_grant(std::string_view text) {
  const std::size_t colon = text.find(':');
  const std::string_view name = text.substr(0, colon);
  const auto word = std::find_if(kWords.begin(), kWords.end(),
                                 [name](const Word& one) { return one.text == name; });
  const bool has_prefix = colon != std::string_view::npos;
  if (word == kWords.end() || word->right == Right::see || word->has_names != has_prefix) {
    return core::fail(core::Errc::invalid,
                      std::string(text) +
                          ": must be viewer, operator, admin, read:PREFIX, append:PREFIX or "
                          "manage:PREFIX");
  }
  return Grant{word->right, has_prefix ? std::string(text.substr(colon + 1)) : std::string()};
}

std::string text_of(const Grant& grant) {
  const Word& word = word_of(grant.right);
  return std::string(word.text) + (word.has_names ? ":" + grant.prefix : "");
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
    if (covers(grant, {right, grant.prefix})) prefixes.push_back(grant.prefix);
  }
  return prefixes;
}

std::string text_of(const Need& need) {
  const Word& word = word_of(need.right);
  return std::string(word.text) + (word.has_names ? " '" + need.name + "'" : "");
}

}  // namespace permit
