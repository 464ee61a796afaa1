#include "containers/model/compose/variables.h"

#include <fmt/format.h>

#include <set>
#include <string>
#include <utility>

#include "containers/model/compose/limits.h"
#include "containers/model/compose/syntax/interpolate.h"

namespace container::compose {
namespace {

class VariableWalk {
 public:
  explicit VariableWalk(Reading& reading) : reading_(reading) {
    from_.find = [&reading](const std::string& name) { return reading.find_variable(name); };
  }

  void walk(Node& node) {
    if (node.kind == Kind::text && node.text.find('$') != std::string::npos) fill_in(node);
    const std::size_t size = path_.size();
    for (std::size_t i = 0; i < node.items.size(); ++i) {
      Node& item = node.items[i];
      const bool is_list = node.kind == Kind::list;
      if (size == 0 && item.key.starts_with("x-")) continue;
      path_ += is_list ? fmt::format("[{}]", i) : (size == 0 ? "" : ".") + item.key;
      walk(item);
      path_.resize(size);
    }
  }

 private:
  void say(Severity severity, const Node& node, std::string text) {
    reading_.say({severity, node.at.line, node.at.column, path_, std::move(text)});
  }

  void fill_in(Node& node) {
    auto text = interpolate(node.text, from_);
    for (const std::string& name : std::exchange(from_.missing, {})) {
      if (!missing_.insert(name).second) continue;
      say(Severity::warning, node,
          fmt::format("variable {} is not set, so an empty string is used", name));
    }
    if (!text) {
      say(Severity::error, node, text.error().context);
      return;
    }
    const bool was_fine = reading_.brought <= kMostExpanded;
    reading_.brought += text->size();
    if (reading_.brought > kMostExpanded) {
      if (was_fine) say(Severity::error, node, too_much());
      text->clear();
    }
    node.text = std::move(*text);
  }

  Reading& reading_;
  Interpolation from_;
  std::set<std::string> missing_;  // Each is named once.
  std::string path_;
};

}  // namespace

void fill_in_variables(Node& root, Reading& reading) {
  VariableWalk(reading).walk(root);
}

}  // namespace container::compose
