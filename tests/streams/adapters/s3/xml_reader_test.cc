#include "streams/adapters/s3/xml_reader.h"

#include <gtest/gtest.h>

#include <string>

namespace adapters::s3::xml_reader_test {

bool accepts(int depth, const std::string& content) {
  std::string text;
  for (int i = 0; i < depth; ++i) text += "<a>";
  text += content;
  for (int i = 0; i < depth; ++i) text += "</a>";
  pugi::xml_document document;
  return read_xml(text, document);
}

TEST(XmlReaderTest, DepthAndSizeAreLimited) {
  EXPECT_TRUE(accepts(kMaxXmlDepth, "x"));
  EXPECT_FALSE(accepts(kMaxXmlDepth + 1, "x"));
  EXPECT_FALSE(accepts(1'000'000, "x"));
  EXPECT_TRUE(accepts(1, std::string(kMaxXmlBytes - 7, 'x')));
  EXPECT_FALSE(accepts(1, std::string(kMaxXmlBytes - 6, 'x')));
}

}  // namespace adapters::s3::xml_reader_test
