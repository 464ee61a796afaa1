#include "streams/protocol/kafka/configs.h"

namespace kafka {
namespace {

std::optional<std::string_view> config_text(const std::string& message) {
  if (message.empty()) return std::nullopt;
  return message;
}

void write_entry(Writer& out, std::int16_t version, const ConfigEntry& entry) {
  write_config(out, entry);
  out.array(entry.synonyms.size());
  for (const ConfigEntry::Synonym& synonym : entry.synonyms) {
    out.string(synonym.name);
    out.nullable_string(synonym.value);
    out.i8(static_cast<std::int8_t>(synonym.source));
    out.end_struct();
  }
  if (version >= 3) {
    out.i8(static_cast<std::int8_t>(entry.type));
    out.nullable_string(std::nullopt);  // No documentation.
  }
  out.end_struct();
}

core::Result<AlterConfigsRequest> read_changes(std::string_view body, const RequestHeader& header,
                                               bool is_incremental) {
  Reader in = request_reader(body, header);
  AlterConfigsRequest request;
  request.replaces = !is_incremental;
  const std::size_t resources = in.array("resources");
  for (std::size_t i = 0; i < resources && in.ok(); ++i) {
    AlterConfigsRequest::Resource resource;
    resource.kind = in.i8("resource type");
    resource.name = std::string(in.string("resource name"));
    const std::size_t configs = in.array("configurations");
    for (std::size_t j = 0; j < configs && in.ok(); ++j) {
      AlterConfigsRequest::Config config;
      config.name = std::string(in.string("configuration name"));
      if (is_incremental) {
        config.change = static_cast<AlterConfigsRequest::Change>(in.i8("configuration operation"));
      }
      const auto value = in.nullable_string("configuration value");
      if (value) config.value = std::string(*value);
      in.end_struct();
      resource.configs.push_back(std::move(config));
    }
    in.end_struct();
    request.resources.push_back(std::move(resource));
  }
  request.validate_only = in.boolean("validate only");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

}  // namespace

void write_config(Writer& out, const ConfigEntry& entry) {
  out.string(entry.name);
  out.nullable_string(entry.value);
  out.boolean(entry.is_read_only);
  out.i8(static_cast<std::int8_t>(entry.source));
  out.boolean(false);  // Is sensitive.
}

core::Result<DescribeConfigsRequest> read_describe_configs(std::string_view body,
                                                           const RequestHeader& header) {
  Reader in = request_reader(body, header);
  DescribeConfigsRequest request;
  const std::size_t resources = in.array("resources");
  for (std::size_t i = 0; i < resources && in.ok(); ++i) {
    DescribeConfigsRequest::Resource resource;
    resource.kind = in.i8("resource type");
    resource.name = std::string(in.string("resource name"));
    if (const auto keys = in.nullable_array("configuration keys")) {
      resource.keys.emplace();
      for (std::size_t j = 0; j < *keys && in.ok(); ++j) {
        resource.keys->emplace_back(in.string("configuration key"));
      }
    }
    in.end_struct();
    request.resources.push_back(std::move(resource));
  }
  request.wants_synonyms = in.boolean("include synonyms");
  if (header.version >= 3) (void)in.boolean("include documentation");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_describe_configs(Writer& out, std::int16_t version,
                            const DescribeConfigsAnswer& answer) {
  out.i32(0);
  out.array(answer.resources.size());
  for (const DescribeConfigsAnswer::Resource& resource : answer.resources) {
    out.i16(static_cast<std::int16_t>(resource.error));
    out.nullable_string(config_text(resource.message));
    out.i8(resource.kind);
    out.string(resource.name);
    out.array(resource.entries.size());
    for (const ConfigEntry& entry : resource.entries) write_entry(out, version, entry);
    out.end_struct();
  }
  out.end_struct();
}

core::Result<AlterConfigsRequest> read_alter_configs(std::string_view body,
                                                     const RequestHeader& header) {
  return read_changes(body, header, false);
}

core::Result<AlterConfigsRequest> read_incremental_alter_configs(std::string_view body,
                                                                 const RequestHeader& header) {
  return read_changes(body, header, true);
}

void write_altered(Writer& out, const std::vector<AlteredResource>& resources) {
  out.i32(0);
  out.array(resources.size());
  for (const AlteredResource& resource : resources) {
    out.i16(static_cast<std::int16_t>(resource.error));
    out.nullable_string(config_text(resource.message));
    out.i8(resource.kind);
    out.string(resource.name);
    out.end_struct();
  }
  out.end_struct();
}

}  // namespace kafka
