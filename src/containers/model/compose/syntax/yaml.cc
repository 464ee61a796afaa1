#include "containers/model/compose/syntax/yaml.h"

#include <fmt/format.h>
#include <yaml-cpp/emitter.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/mark.h>
#include <yaml-cpp/parser.h>

#include <array>
#include <cctype>
#include <sstream>
#include <string>
#include <utility>

#include "base/core/encoding/ascii.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/syntax/plain_text.h"
#include "containers/model/compose/syntax/tree_builder.h"

namespace container::compose {
namespace {

struct Explanation {
  std::string_view said;  // By yaml-cpp.
  std::string_view meant;
};

constexpr std::array<Explanation, 9> kExplanations{{
    {"illegal map value",
     "unexpected colon: check the indentation, or quote the string that contains the colon"},
    {"illegal map key", "unexpected key: check the indentation"},
    {"end of map not found", "this line does not continue the map above it: check the indentation"},
    {"end of sequence not found",
     "this line does not continue the list above it: check the indentation"},
    {"end of sequence flow not found", "missing closing ], or a string inside [...] needs quotes"},
    {"end of map flow not found", "missing closing }, or a string inside {...} needs quotes"},
    {"illegal block entry", "a list cannot start here: put each item on its own line"},
    {"illegal tab when looking for indentation",
     "YAML does not allow tabs for indentation: use spaces"},
    {"unknown token", "unexpected character: put the string in quotes"},
}};

/// The line without its end; lines are counted from 1.
std::string_view source_line(std::string_view text, int line) {
  for (; line > 1; --line) {
    const auto end = text.find('\n');
    if (end == std::string_view::npos) return {};
    text.remove_prefix(end + 1);
  }
  return text.substr(0, text.find('\n'));
}

std::string explain(const std::string& said, std::string_view line) {
  const auto indentation = line.substr(0, line.find_first_not_of(" \t"));
  if (indentation.find('\t') != std::string_view::npos)
    return "YAML does not allow tabs for indentation: use spaces";
  for (const Explanation& known : kExplanations) {
    if (known.said == said) return std::string(known.meant);
  }
  return "invalid YAML: " + said;
}

Spot spot_of(const YAML::Mark& mark) {
  return {mark.line + 1, mark.column + 1};
}

/// Hands on what yaml-cpp finds. A refusal ends the parser by the only way there is out of it.
class Events final : public YAML::EventHandler {
 public:
  TreeBuilder& tree() { return tree_; }
  const TreeBuilder::Refusal& refusal() const { return refusal_; }

  /// yaml-cpp leaves what begins no value where it is, and finds another document there for ever.
  void OnDocumentStart(const YAML::Mark& mark) override {
    ++documents_;
    if (std::exchange(start_, mark.pos) == mark.pos) refuse_more(mark);
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    if (documents_ == 1) check(tree_.scalar("", true, spot_of(mark), anchor));
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    refuse_more(mark);
    check(tree_.alias(anchor, spot_of(mark)));
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& value) override {
    refuse_more(mark);
    const bool is_text = take_merge_tag(tag) || tag == "!" || tag == kStandard + "str";
    const bool is_plain = tag == "?" || tag == kStandard + "int" || tag == kStandard + "float" ||
                          tag == kStandard + "bool" || tag == kStandard + "null" ||
                          tag == kStandard + "merge";
    if (!is_text && !is_plain) refuse_tag(mark, tag);
    check(tree_.scalar(value, is_plain, spot_of(mark), anchor));
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    begin(Kind::list, "seq", mark, tag, anchor);
  }
  void OnSequenceEnd() override { check(tree_.end()); }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    begin(Kind::map, "map", mark, tag, anchor);
  }
  void OnMapEnd() override { check(tree_.end()); }

 private:
  inline static const std::string kStandard = "tag:yaml.org,2002:";

  void check(TreeBuilder::Refusal refusal) {
    if (!refusal) return;
    refusal_ = std::move(refusal);
    throw YAML::ParserException(YAML::Mark::null_mark(), "");
  }
  void refuse(const YAML::Mark& mark, std::string text) {
    const Spot at = spot_of(mark);
    check(Message{Severity::error, at.line, at.column, "", std::move(text)});
  }
  bool take_merge_tag(const std::string& tag) {
    if (tag != "!reset" && tag != "!override") return false;
    tree_.tag_next(tag == "!reset" ? MergeTag::reset : MergeTag::replace);
    return true;
  }
  void refuse_tag(const YAML::Mark& mark, const std::string& tag) {
    refuse(mark, fmt::format("YAML tag {} is not supported", tag));
  }
  /// yaml-cpp takes what does not fit for the next document.
  void refuse_more(const YAML::Mark& mark) {
    if (documents_ < 2) return;
    refuse(mark,
           "unexpected content after the end of the YAML document: check the indentation, and use "
           "only one document per file");
  }
  void begin(Kind kind, const char* tag_name, const YAML::Mark& mark, const std::string& tag,
             YAML::anchor_t anchor) {
    refuse_more(mark);
    const bool is_known = take_merge_tag(tag) || tag == "?" || tag == "!";
    if (!is_known && tag != kStandard + tag_name) refuse_tag(mark, tag);
    check(tree_.begin(kind, spot_of(mark), anchor));
  }

  TreeBuilder tree_;
  TreeBuilder::Refusal refusal_;
  int documents_ = 0;
  int start_ = -1;  // Of the last one.
};

/// Quotes every string that any YAML version could read as another type.
void emit_text(YAML::Emitter& out, const std::string& text) {
  const bool starts_as_word = !text.empty() && (std::isalpha(text.front() & 0x7F) != 0 ||
                                                text.front() == '/' || text.starts_with("./"));
  bool is_safe = starts_as_word;
  for (const char* word : {"y", "n", "yes", "no", "on", "off", "true", "false", "null"}) {
    is_safe = is_safe && !core::equal_without_case(text, word);
  }
  if (!is_safe) out << YAML::DoubleQuoted;
  out << text;
}

void emit_node(YAML::Emitter& out, const Node& node) {
  if (node.kind == Kind::text) {
    emit_text(out, node.text);
  } else if (node.kind == Kind::null) {
    out << YAML::Null;
  } else if (node.is_scalar()) {
    out << (node.written.empty() ? node.text : node.written);
  } else {
    const bool is_map = node.kind == Kind::map;
    if (node.items.empty()) out << YAML::Flow;
    out << (is_map ? YAML::BeginMap : YAML::BeginSeq);
    for (const Node& item : node.items) {
      if (is_map) emit_text(out, item.key);
      emit_node(out, item);
    }
    out << (is_map ? YAML::EndMap : YAML::EndSeq);
  }
}

}  // namespace

std::string write_yaml(const Node& root) {
  YAML::Emitter out;
  emit_node(out, root);
  return std::string(out.c_str()) + "\n";
}

std::expected<Node, Message> read_yaml(std::string_view text) {
  const auto plain = plain_text(text);
  if (!plain) return std::unexpected(plain.error());
  Events events;
  try {
    std::istringstream stream(*plain);
    YAML::Parser parser(stream);
    while (parser.HandleNextDocument(events)) {
    }
  } catch (const YAML::Exception& error) {
    if (events.refusal()) return std::unexpected(*events.refusal());
    const Spot at = spot_of(error.mark);
    return std::unexpected(Message{Severity::error, at.line, at.column, "",
                                   explain(error.msg, source_line(*plain, at.line))});
  }
  return events.tree().take();
}

}  // namespace container::compose
