#include <gmock/gmock.h>

#include "containers/model/images/image_cleanup.h"
#include "containers/model/images/sent_image.h"
#include "containers/model/registry/registry_name.h"
#include "containers/model/schedule/image_needs.h"
#include "containers/model/spec/parts.h"

namespace container {
namespace {

using testing::ElementsAre;

TEST(ImageCleanupTest, OnlyAnImageThatAPullAddedIsRecorded) {
  OwnedImages owned;
  record_pull(owned, "1", {{"1", {}}}, {{"1", {"web:1"}}}, 5);
  EXPECT_TRUE(owned.empty());
  record_pull(owned, "2", {}, {{"2", {"db:1"}}, {"3", {"other"}}}, 5);
  record_pull(owned, "2", {{"2", {"db:1", "mine"}}}, {{"2", {"db:1", "db:2", "mine"}}}, 7);
  EXPECT_EQ(owned, (OwnedImages{{"2", {{"db:1", "db:2"}, 7}}}));
}

TEST(ImageCleanupTest, AnImageThatWasBuiltHereIsRemovableOnceItHasOnlyItsSentName) {
  const std::string sent = sent_image_name("sha256:ab");
  OwnedImages owned;
  CleanupInputs inputs{
      .disk_percent = 100, .present = {{"1", {"shop-web", sent}}}, .needed = {}, .now_ms = 9};
  record_pull(owned, "1", {{"1", {"shop-web"}}}, inputs.present, 5);
  const CleanupPolicy policy{.min_age_ms = 1};
  EXPECT_EQ(plan_image_removal(policy, owned, inputs), std::nullopt);
  inputs.present["1"] = {sent};
  EXPECT_EQ(plan_image_removal(policy, owned, inputs), "1");
}

TEST(ImageCleanupTest, TheLeastRecentlyUsedRemovableImageGoesFirst) {
  CleanupPolicy policy{.threshold_percent = 80, .min_age_ms = 10};
  const OwnedImages owned{{"a", {{"a"}, 3}}, {"b", {{"b"}, 1}}, {"c", {{"c"}, 95}}};
  CleanupInputs inputs{.disk_percent = 80,
                       .present = {{"a", {"a"}}, {"b", {"b"}}, {"c", {"c"}}, {"foreign", {}}},
                       .needed = {},
                       .now_ms = 100};
  EXPECT_EQ(plan_image_removal(policy, owned, inputs), std::nullopt);
  inputs.disk_percent = 81;
  EXPECT_EQ(plan_image_removal(policy, owned, inputs), "b");
  inputs.present["b"].emplace_back("tagged-by-a-user");
  EXPECT_EQ(plan_image_removal(policy, owned, inputs), "a");
  inputs.needed.insert("a");
  EXPECT_EQ(plan_image_removal(policy, owned, inputs), std::nullopt);
  inputs.now_ms = 105;
  EXPECT_EQ(plan_image_removal(policy, owned, inputs), "c");
  policy.threshold_percent.reset();
  EXPECT_EQ(plan_image_removal(policy, owned, inputs), std::nullopt);
}

TEST(ImageCleanupTest, TheImagesOfEarlierVersionsAreNeeded) {
  State state;
  StackRow& stack = state.stacks["shop"];
  stack.spec.services["web"].image = "web:2";
  StackVersion earlier;
  earlier.spec.services["web"].image_id = "sha256:ab";
  stack.history.emplace_back(earlier);
  EXPECT_THAT(images_in_specs(state), ElementsAre("clouduler.invalid/image:ab", "web:2"));
}

TEST(ImageCleanupTest, TheStoredRecordKeepsItsFormatAndDetectsCorruption) {
  const OwnedImages owned{{"i", {{"t"}, 7}}};
  std::string bytes = encode_owned_images(owned);
  EXPECT_EQ(bytes.substr(0, 1) + bytes.substr(5), "\x01\xa1\x41i\x82\x81\x41t\x07");
  EXPECT_EQ(decode_owned_images(bytes).value(), owned);
  bytes.back() = 8;
  EXPECT_FALSE(decode_owned_images(bytes));
}

TEST(SentImageTest, NoPullPolicyAppliesToASentImage) {
  ServiceSpec service;
  service.image_id = "sha256:" + std::string(64, 'f');
  for (const char* policy : {"never", "always"}) {
    service.pull_policy = policy;
    EXPECT_EQ(image_request(service).mode, PullMode::missing);
  }
  EXPECT_EQ(sent_image_id(image_of(service)), service.image_id);
  EXPECT_TRUE(check_image_id(service.image_id));
  EXPECT_FALSE(check_image_id("sha256:" + std::string(64, 'g')));
}

TEST(RegistryNameTest, NamesAreNormalizedOrRejected) {
  EXPECT_EQ(registry_name("https://index.docker.io/v1/").value(), "docker.io");
  EXPECT_EQ(registry_name("Registry.Example:5000/team").value(), "registry.example:5000");
  EXPECT_EQ(registry_name("[::1]:5000").value(), "[::1]:5000");
  for (const char* name : {"", "a b", "host:", "host:70000"}) EXPECT_FALSE(registry_name(name));
  EXPECT_THAT(registry_name("https://ann:hunter2@host").error().context,
              testing::Not(testing::HasSubstr("hunter2")));
}

}  // namespace
}  // namespace container
