#include "streams/adapters/s3/xml.h"

#include <fmt/format.h>

#include <charconv>
#include <pugixml.hpp>
#include <sstream>

#include "base/core/encoding/number.h"
#include "streams/adapters/s3/xml_reader.h"

namespace adapters::s3 {
namespace {

using core::Errc;
using core::fail;

core::Result<pugi::xml_node> parse(pugi::xml_document& document, std::string_view body,
                                   const char* root) {
  const bool parsed = read_xml(body, document);
  const pugi::xml_node node = document.child(root);
  if (parsed && node) return node;
  return fail(Errc::unavailable,
              fmt::format("the object store's response is not a valid {} document: {}...", root,
                          body.substr(0, 60)));
}

ErrorBody error_of(const pugi::xml_node& node) {
  return {node.child_value("Code"), node.child_value("Message"), node.child_value("Region")};
}

/// As encoding-type=url has keys: `%XX`, and `+` for a space.
std::string url_decoded(std::string_view text) {
  std::string decoded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    unsigned char byte = 0;
    const char* digits = text.data() + i + 1;
    if (text[i] == '%' && i + 2 < text.size() &&
        std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
      decoded += static_cast<char>(byte);
      i += 2;
    } else {
      decoded += text[i] == '+' ? ' ' : text[i];
    }
  }
  return decoded;
}

std::string printed(const pugi::xml_document& document) {
  std::ostringstream text;
  document.save(text, "", pugi::format_raw | pugi::format_no_declaration);
  return text.str();
}

constexpr const char* kNamespace = "http://s3.amazonaws.com/doc/2006-03-01/";

pugi::xml_node add_root(pugi::xml_document& document, const char* name) {
  pugi::xml_node root = document.append_child(name);
  root.append_attribute("xmlns").set_value(kNamespace);
  return root;
}

void add_text(pugi::xml_node& node, const char* name, const std::string& text) {
  node.append_child(name).text().set(text.c_str());
}

}  // namespace

core::Result<ListPage> parse_list_page(std::string_view body) {
  pugi::xml_document document;
  TRY(const pugi::xml_node root, parse(document, body, "ListBucketResult"));
  ListPage page;
  const bool is_encoded = std::string_view(root.child_value("EncodingType")) == "url";
  for (const pugi::xml_node& item : root.children("Contents")) {
    const std::string_view key = item.child_value("Key");
    const auto size = core::parse_number<std::uint64_t>(item.child_value("Size"));
    if (key.empty() || !size) {
      return fail(Errc::unavailable, "the object store listed an object without name or size");
    }
    page.keys.push_back({is_encoded ? url_decoded(key) : std::string(key), *size});
  }
  if (std::string_view(root.child_value("IsTruncated")) == "true") {
    page.next_token = root.child_value("NextContinuationToken");
    if (page.next_token.empty()) {
      return fail(Errc::unavailable,
                  "the object store returned a truncated listing without a continuation token");
    }
  }
  return page;
}

ErrorBody parse_error(std::string_view body) {
  pugi::xml_document document;
  const auto root = parse(document, body, "Error");
  return root ? error_of(*root) : ErrorBody{};
}

core::Result<std::string> parse_upload_id(std::string_view body) {
  pugi::xml_document document;
  TRY(const pugi::xml_node root, parse(document, body, "InitiateMultipartUploadResult"));
  std::string id = root.child_value("UploadId");
  if (id.empty()) {
    return fail(Errc::unavailable,
                "the object store started a multipart upload but returned no upload ID");
  }
  return id;
}

bool is_completion_result(std::string_view body) {
  pugi::xml_document document;
  return parse(document, body, "CompleteMultipartUploadResult").has_value();
}

core::Result<std::vector<StartedUpload>> parse_started_uploads(std::string_view body) {
  pugi::xml_document document;
  TRY(const pugi::xml_node root, parse(document, body, "ListMultipartUploadsResult"));
  std::vector<StartedUpload> uploads;
  for (const pugi::xml_node& item : root.children("Upload")) {
    uploads.push_back(
        {item.child_value("Key"), item.child_value("UploadId"), item.child_value("Initiated")});
  }
  return uploads;
}

core::Result<std::vector<KeyError>> parse_delete_errors(std::string_view body) {
  pugi::xml_document document;
  TRY(const pugi::xml_node root, parse(document, body, "DeleteResult"));
  std::vector<KeyError> errors;
  for (const pugi::xml_node& item : root.children("Error")) {
    errors.push_back({item.child_value("Key"), error_of(item)});
  }
  return errors;
}

core::Result<std::string> parse_versioning(std::string_view body) {
  pugi::xml_document document;
  TRY(const pugi::xml_node root, parse(document, body, "VersioningConfiguration"));
  return std::string(root.child_value("Status"));
}

core::Result<std::size_t> count_expiring_rules(std::string_view body) {
  pugi::xml_document document;
  TRY(const pugi::xml_node root, parse(document, body, "LifecycleConfiguration"));
  std::size_t count = 0;
  for (const pugi::xml_node& rule : root.children("Rule")) {
    const bool is_on = std::string_view(rule.child_value("Status")) == "Enabled";
    if (is_on && (rule.child("Expiration") || rule.child("Transition"))) count += 1;
  }
  return count;
}

std::string delete_body(const std::vector<std::string>& keys) {
  pugi::xml_document document;
  pugi::xml_node root = add_root(document, "Delete");
  for (const std::string& key : keys) {
    pugi::xml_node object = root.append_child("Object");
    add_text(object, "Key", key);
  }
  add_text(root, "Quiet", "true");
  return printed(document);
}

std::string complete_body(const std::vector<std::string>& etags) {
  pugi::xml_document document;
  pugi::xml_node root = add_root(document, "CompleteMultipartUpload");
  for (std::size_t i = 0; i < etags.size(); ++i) {
    pugi::xml_node part = root.append_child("Part");
    add_text(part, "PartNumber", std::to_string(i + 1));
    add_text(part, "ETag", etags[i]);
  }
  return printed(document);
}

}  // namespace adapters::s3
