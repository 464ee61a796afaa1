#include "streams/protocol/kafka/client/configs.h"

#include "streams/protocol/kafka/client/question.h"

namespace kafka {
namespace {

ConfigEntry read_entry(Reader& in) {
  ConfigEntry entry;
  entry.name = std::string(in.string("configuration name"));
  entry.value = text_or_nothing(in.nullable_string("configuration value"));
  entry.is_read_only = in.boolean("read only");
  entry.source = static_cast<ConfigSource>(in.i8("configuration source"));
  (void)in.boolean("is sensitive");
  const std::size_t synonyms = in.array("synonyms");
  for (std::size_t i = 0; i < synonyms && in.ok(); ++i) {
    ConfigEntry::Synonym synonym;
    synonym.name = std::string(in.string("synonym"));
    synonym.value = text_or_nothing(in.nullable_string("value of a synonym"));
    synonym.source = static_cast<ConfigSource>(in.i8("source of a synonym"));
    in.end_struct();
    entry.synonyms.push_back(std::move(synonym));
  }
  entry.type = static_cast<ConfigType>(in.i8("configuration type"));
  (void)in.nullable_string("documentation");
  in.end_struct();
  return entry;
}

}  // namespace

Question ask_topic_configs(const std::string& topic) {
  Writer out(true);
  out.array(1);
  out.i8(static_cast<std::int8_t>(ConfigKind::topic));
  out.string(topic);
  out.null_array();
  out.end_struct();
  out.boolean(false);
  out.boolean(false);
  out.end_struct();
  return {ApiKey::describe_configs, 4, out.take()};
}

core::Result<DescribeConfigsAnswer> hear_describe_configs(std::string_view body) {
  Reader in(body, true);
  DescribeConfigsAnswer answer;
  (void)in.i32("throttle time");
  const std::size_t resources = in.array("resources");
  for (std::size_t i = 0; i < resources && in.ok(); ++i) {
    auto& resource = answer.resources.emplace_back();
    resource.error = read_error(in);
    resource.message = text_or_nothing(in.nullable_string("error message"));
    resource.kind = in.i8("resource type");
    resource.name = std::string(in.string("resource name"));
    const std::size_t entries = in.array("configurations");
    for (std::size_t j = 0; j < entries && in.ok(); ++j) resource.entries.push_back(read_entry(in));
    in.end_struct();
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return answer;
}

Question ask_alter_configs(const AlterConfigsRequest& request) {
  Writer out(true);
  out.array(request.resources.size());
  for (const AlterConfigsRequest::Resource& resource : request.resources) {
    out.i8(resource.kind);
    out.string(resource.name);
    out.array(resource.configs.size());
    for (const AlterConfigsRequest::Config& config : resource.configs) {
      out.string(config.name);
      out.i8(static_cast<std::int8_t>(config.change));
      out.nullable_string(config.value);
      out.end_struct();
    }
    out.end_struct();
  }
  out.boolean(request.validate_only);
  out.end_struct();
  return {ApiKey::incremental_alter_configs, 1, out.take()};
}

core::Result<std::vector<AlteredResource>> hear_altered(std::string_view body) {
  Reader in(body, true);
  std::vector<AlteredResource> altered;
  (void)in.i32("throttle time");
  const std::size_t resources = in.array("resources");
  for (std::size_t i = 0; i < resources && in.ok(); ++i) {
    AlteredResource& resource = altered.emplace_back();
    resource.error = read_error(in);
    resource.message = text_or_nothing(in.nullable_string("error message"));
    resource.kind = in.i8("resource type");
    resource.name = std::string(in.string("resource name"));
    in.end_struct();
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return altered;
}

}  // namespace kafka
