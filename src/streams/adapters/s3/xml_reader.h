#pragma once

#include <cstddef>
#include <pugixml.hpp>
#include <string_view>

namespace adapters::s3 {

constexpr std::size_t kMaxXmlBytes = 8 << 20;  // Enough for a listing of a thousand long keys.
constexpr int kMaxXmlDepth = 64;  // S3's and STS's documents have fewer than 10 levels.

/// Parses untrusted text into `document`. Returns false if the text is malformed, too long or
/// nested too deeply. Entities that the text declares are not expanded.
bool read_xml(std::string_view text, pugi::xml_document& document);

}  // namespace adapters::s3
