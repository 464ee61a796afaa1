// Projects of several files, relative bind mounts and Swarm's defaults.

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "base/core/encoding/codec.h"
#include "containers/model/compose/compose.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/paths.h"
#include "containers/model/compose/project/project_paths.h"
#include "containers/model/compose/syntax/yaml.h"

namespace container::compose {
namespace {
namespace project_test {

using testing::HasSubstr;

ParsedStack parse(const std::string& text, const Texts& files = {}, const Texts& variables = {}) {
  const auto read = [&](const std::string& name) -> core::Result<NearbyFile> {
    if (!files.contains(name)) return core::fail(core::Errc::not_found, "no such file");
    return NearbyFile{files.at(name), false};
  };
  return parse_compose(text, variables, read, "shop");
}

std::string messages_of(const ParsedStack& parsed) {
  std::string text;
  for (const Message& message : parsed.messages) text += text_of(message) + "\n";
  return text;
}

std::string directory_with(const std::string& name, const std::string& content = "x") {
  Upload upload;
  upload.entries[""] = {.kind = UploadEntry::Kind::directory, .mode = 0755};
  upload.entries[name] = {.mode = 0644, .content = content};
  return core::encoded(upload);
}

TEST(ComposeProjectTest, UploadNamesAreSafePathsAndReversible) {
  EXPECT_EQ(project_path("sub", "../a/./b//c/.."), "a/b");
  EXPECT_EQ(project_path("sub", "../../x"), "../x");
  EXPECT_EQ(project_path("sub", "~/a/../../x"), "~/../x");
  for (const std::string path : {"a/b", "..", "../x y", "~", "~/x", "/etc/x"}) {
    for (const std::string& name : {file_upload_name(path), tree_upload_name(path)}) {
      EXPECT_EQ(normalised(name), name);
      EXPECT_EQ(read_upload_name(name).path, path);
    }
  }
}

TEST(ComposeProjectTest, FurtherFilesAreMergedAndStoredWithTheStack) {
  const ParsedStack parsed = parse(
      "services: {a: {image: one, command: [x, y], environment: [A=1, B=2], ports: ['80:80'],"
      " cap_add: [KILL], volumes: ['/a:/data', '/b:/b']}}",
      {{"more.yaml",
        "services: {a: {command: [z], environment: {B: '3'}, ports: !reset [],"
        " cap_add: !override [CHOWN], volumes: ['/c:/data']}}"}},
      {{"CLOUDULER_COMPOSE_OVERRIDES", "more.yaml\n"}});
  ASSERT_EQ(parsed.messages.size(), 1U);
  EXPECT_EQ(parsed.messages[0].applies_to, AppliesTo::unplaced_paths);  // About the host paths.
  const ServiceSpec& service = parsed.spec.services.at("a");
  EXPECT_EQ(service.command, Words{"z"});
  EXPECT_EQ(service.environment, (Texts{{"A", "1"}, {"B", "3"}}));
  EXPECT_TRUE(service.ports.empty());
  EXPECT_EQ(service.cap_add, Words{"CHOWN"});
  ASSERT_EQ(service.mounts.size(), 2u);
  EXPECT_EQ(service.mounts[0].source, "/c");
  EXPECT_EQ(decode_settings(parsed.variables).override_files, Words{"more.yaml"});
}

TEST(ComposeProjectTest, AnErrorNamesTheFileThatHasIt) {
  const ParsedStack parsed =
      parse("include: [sub/c.yaml]\n", {{"sub/c.yaml", "services:\n  a:\n    imgae: x\n"}});
  EXPECT_THAT(messages_of(parsed), HasSubstr("sub/c.yaml:3:5: error: services.a.imgae: unknown"));
}

TEST(ComposeProjectTest, CyclesAndMissingTargetsAreErrors) {
  EXPECT_THAT(messages_of(parse("include: [a.yaml]", {{"a.yaml", "include: [a.yaml]"}})),
              HasSubstr("include cycle: a.yaml -> a.yaml"));
  EXPECT_THAT(messages_of(parse("services: {a: {extends: b}, b: {extends: a}}")),
              HasSubstr("through a cycle"));
  EXPECT_THAT(
      messages_of(parse("services: {a: {extends: {file: b.yaml, service: b}}}",
                        {{"b.yaml", "services: {b: {extends: {file: b.yaml, service: b}}}"}})),
      HasSubstr("through a cycle"));
  EXPECT_THAT(messages_of(parse("services: {a: {extends: b}}")), HasSubstr("is not defined"));
  EXPECT_THAT(messages_of(parse("include: [a.yaml]")), HasSubstr("1:11: error: include: cannot"));
}

TEST(ComposeProjectTest, IncludesThatMultiplyAreLimited) {
  Texts files;
  for (int i = 0; i < 40; ++i) {
    const std::string next = std::to_string(i + 1) + ".yaml";
    files[std::to_string(i) + ".yaml"] = fmt::format("include: [{0}, {0}]", next);
  }
  files["40.yaml"] = "services: {a: {image: x}}";
  EXPECT_THAT(messages_of(parse("include: [0.yaml]", files)), HasSubstr("at most 100 further"));
}

TEST(ComposeProjectTest, AWrittenSourceIsOneVolumeForAllServices) {
  const std::string text =
      "services: {a: {image: x, volumes: ['./data:/d:ro']}, b: {image: x, volumes: "
      "['./data/:/e']}}";
  const Texts files{{tree_upload_name("data"), directory_with("f")}};
  const ParsedStack parsed = parse(text, files);
  ASSERT_FALSE(parsed.has_errors()) << messages_of(parsed);
  const Mount& reader = parsed.spec.services.at("a").mounts.at(0);
  const Mount& writer = parsed.spec.services.at("b").mounts.at(0);
  EXPECT_EQ(writer.kind, MountKind::volume);
  EXPECT_THAT(writer.source, testing::MatchesRegex("bind-[0-9a-f]{16}"));
  EXPECT_EQ(reader.source, writer.source);
  EXPECT_TRUE(reader.read_only && writer.upload && reader.upload == writer.upload);
  EXPECT_TRUE(parsed.spec.volumes.contains(writer.source));

  const ParsedStack on_drive = parse(text, files, {{kVolumesVariable, "shared/shop"}});
  EXPECT_EQ(on_drive.spec.services.at("b").mounts.at(0).path, "shop/" + writer.source);
  EXPECT_TRUE(on_drive.spec.volumes.empty());
}

TEST(ComposeProjectTest, AWrittenSourceThatDoesNotFitIsStreamedForAllItsMounts) {
  const std::string text =
      "services: {a: {image: x, volumes: ['./data:/d']}, b: {image: x, volumes: ['./data:/d', "
      "'./site:/s:ro']}}";
  const std::string third = directory_with("f", std::string(kMaxUploadBytes / 3 + 1, 'x'));
  Texts files{{tree_upload_name("data"), third}, {tree_upload_name("site"), third}};
  EXPECT_THAT(messages_of(parse(text, files)), HasSubstr("exceed 4 MiB"));

  files[streamed_upload_name("data")] = "1f";
  const ParsedStack at_client = parse(text, files);
  ASSERT_FALSE(at_client.has_errors()) << messages_of(at_client);
  for (const auto& [name, service] : at_client.spec.services) {
    EXPECT_EQ(service.mounts.at(0).streamed, "1f");
    EXPECT_FALSE(service.mounts.at(0).has_upload());
  }
  files.erase(tree_upload_name("data"));
  EXPECT_TRUE(parse(text, files).spec == at_client.spec);
  files[streamed_upload_name("data")] = "";
  EXPECT_THAT(messages_of(parse(text, files)), HasSubstr("hexadecimal digits"));
}

TEST(ComposeProjectTest, AnUploadCannotLeadOutOfItsDirectoryOrExceedTheLimit) {
  const auto messages = [](const std::string& upload) {
    return messages_of(parse("services: {a: {image: x, volumes: ['./d:/d:ro']}}",
                             {{tree_upload_name("d"), upload}}));
  };
  EXPECT_EQ(messages(directory_with("f")), "");
  for (const char* name : {"../f", "/f", "missing/f", "."}) {
    EXPECT_THAT(messages(directory_with(name)), HasSubstr("invalid entry")) << name;
  }
  Upload through_link = *core::decoded<Upload>(directory_with("link/f"));
  through_link.entries["link"] = {.kind = UploadEntry::Kind::symlink, .content = "/etc"};
  EXPECT_THAT(messages(core::encoded(through_link)), HasSubstr("invalid entry"));
  EXPECT_THAT(messages("text"), HasSubstr("malformed"));
  EXPECT_THAT(messages(directory_with("f", std::string(kMaxReadOnlyUploadBytes, 'x'))),
              HasSubstr("exceed 48 MiB"));
}

TEST(ComposeProjectTest, ALargeReadOnlyDirectoryDoesNotForceASmallWrittenSourceToBeStreamed) {
  const ParsedStack parsed =
      parse("services: {a: {image: x, volumes: ['./site:/s:ro', './conf:/c']}}",
            {{tree_upload_name("site"), directory_with("f", std::string(kMaxUploadBytes, 'x'))},
             {tree_upload_name("conf"), directory_with("f")},
             {streamed_upload_name("conf"), "1f"}});
  ASSERT_FALSE(parsed.has_errors()) << messages_of(parsed);
  for (const Mount& mount : parsed.spec.services.at("a").mounts) EXPECT_TRUE(mount.upload);
}

TEST(ComposeProjectTest, ABuildIsForThePlatformOfItsService) {
  const ParsedStack parsed = parse(
      "services: {a: {build: ., platform: linux/arm64}, b: {build: {platforms: [linux/386]}}}");
  EXPECT_EQ(messages_of(parsed), "");
  EXPECT_EQ(parsed.builds.at("a").platform, "linux/arm64");
  EXPECT_EQ(parsed.builds.at("b").platform, "linux/386");
}

TEST(ComposeProjectTest, SwarmDefaultsApplyOnlyWhenSelected) {
  const std::string text =
      "services: {a: {image: x, hostname: 'a{{.Task.Slot}}', deploy: {mode: replicated}},"
      " job: {image: x, network_mode: none, deploy: {mode: global-job}}}\n";
  const ParsedStack plain = parse(text);
  EXPECT_THAT(messages_of(plain), HasSubstr("--swarm"));
  EXPECT_EQ(plain.spec.services.at("a").restart.when, RestartWhen::never);
  EXPECT_TRUE(plain.spec.services.at("a").has_placeholders);

  const ParsedStack swarm = parse(text, {}, {{"CLOUDULER_SWARM", "true"}});
  EXPECT_EQ(messages_of(swarm), "");
  EXPECT_EQ(swarm.spec.services.at("a").restart.when, RestartWhen::always);
  EXPECT_TRUE(swarm.spec.services.at("a").replaces_unhealthy);
  const ServiceSpec& job = swarm.spec.services.at("job");
  EXPECT_TRUE(job.is_job && job.is_global && job.restart.when == RestartWhen::failed);
  EXPECT_EQ(parse(text + "x-clouduler: {swarm: true}").spec, swarm.spec);

  const ParsedStack compose = parse(text + "x-clouduler: {swarm: false}");
  EXPECT_EQ(messages_of(compose), "");
  EXPECT_FALSE(compose.spec.services.at("a").has_placeholders);
}

TEST(ComposeProjectTest, ABuildWithoutAnImageIsNamedAfterTheStack) {
  const ParsedStack parsed =
      parse("include: [sub/c.yaml]",
            {{"sub/c.yaml", "services: {Web: {build: {args: [V, W=2, UNSET]}}}"}}, {{"V", "1"}});
  EXPECT_EQ(parsed.spec.services.at("Web").image, "shop-web");
  EXPECT_EQ(parsed.builds.at("Web"),
            (BuildSpec{.context = "sub", .args = {{"V", "1"}, {"W", "2"}}}));
}

TEST(ComposeProjectTest, WrittenYamlKeepsTypesAndText) {
  const Node tree = *read_yaml(R"(["1", "no", "", "a: b", "x\ny", "~", 0440, true, null, [], {}])");
  const Node again = *read_yaml(write_yaml(tree));
  ASSERT_EQ(again.items.size(), tree.items.size());
  for (std::size_t i = 0; i < tree.items.size(); ++i) {
    EXPECT_EQ(again.items[i].kind, tree.items[i].kind) << i;
    EXPECT_EQ(again.items[i].text, tree.items[i].text) << i;
  }
}

}  // namespace project_test
}  // namespace
}  // namespace container::compose
