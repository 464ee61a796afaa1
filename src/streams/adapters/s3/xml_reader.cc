#include "streams/adapters/s3/xml_reader.h"

namespace adapters::s3 {
namespace {

class XmlDepthCheck final : public pugi::xml_tree_walker {
 public:
  bool for_each(pugi::xml_node& node) override {
    return node.type() != pugi::node_element || depth() < kMaxXmlDepth;
  }
};

}  // namespace

bool read_xml(std::string_view text, pugi::xml_document& document) {
  if (text.size() > kMaxXmlBytes || !document.load_buffer(text.data(), text.size())) return false;
  // pugixml parses and traverses without recursion, so the depth can be checked afterwards.
  XmlDepthCheck check;
  return document.traverse(check);
}

}  // namespace adapters::s3
