#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/service.h"

namespace container::compose {
namespace {

/// An argument without a value comes from the variable of that name, if it is set.
void read_build_args(const Place& place, BuildSpec& build) {
  if (place.kind() == Kind::null) return;
  Texts given = read_texts(place, [&](const std::string& name) {
    const auto found = place.reading().variables.find(name);
    if (found == place.reading().variables.end()) return;
    if (place.may_bring(found->second.size())) build.args[name] = found->second;
  });
  build.args.merge(given);
}

void read_build_platforms(const Place& place, BuildSpec& build) {
  Words platforms;
  read_leniently(place, [&] { platforms = read_words(place); });
  if (platforms.size() == 1) build.platform = platforms.front();
  if (platforms.size() <= 1) return;
  refuse_unsupported(place, Severity::warning,
                     "one image is built, for the service's `platform` or else the local Docker's");
}

constexpr std::string_view kBuildYourself =
    "if the build needs it, build the image yourself, set `image` and remove `build`";

constexpr Key<BuildSpec> kBuildKeys[] = {
    {"context", [](const Place& at, BuildSpec& to) { to.context = read_text(at); }},
    {"dockerfile", [](const Place& at, BuildSpec& to) { to.dockerfile = read_text(at); }},
    {"dockerfile_inline",
     [](const Place& at, BuildSpec& to) { to.dockerfile_inline = read_text(at); }},
    {"args", read_build_args},
    {"target", [](const Place& at, BuildSpec& to) { to.target = read_text(at); }},
    {"labels", [](const Place& at, BuildSpec& to) { to.labels = read_labels(at); }},
    {"network", [](const Place& at, BuildSpec& to) { to.network = read_text(at); }},
    {"platforms", read_build_platforms},
    {"no_cache", [](const Place& at, BuildSpec& to) { to.no_cache = read_truth(at); }},
    {"pull", [](const Place& at, BuildSpec& to) { to.pull = read_truth(at); }},
    {"additional_contexts", nullptr, Severity::warning, kBuildYourself},
    {"cache_from", nullptr, Severity::warning, ""},
    {"cache_to", nullptr, Severity::warning, ""},
    {"entitlements", nullptr, Severity::warning, kBuildYourself},
    {"extra_hosts", nullptr, Severity::warning, kBuildYourself},
    {"isolation", nullptr, Severity::warning, ""},
    {"no_cache_filter", nullptr, Severity::warning, ""},
    {"privileged", nullptr, Severity::warning, kBuildYourself},
    {"provenance", nullptr, Severity::warning, ""},
    {"sbom", nullptr, Severity::warning, ""},
    {"secrets", nullptr, Severity::warning, kBuildYourself},
    {"shm_size", nullptr, Severity::warning, kBuildYourself},
    {"ssh", nullptr, Severity::warning, kBuildYourself},
    {"tags", nullptr, Severity::warning, ""},
    {"ulimits", nullptr, Severity::warning, kBuildYourself},
};

}  // namespace

void read_build(const Place& place, ServiceDraft& service) {
  if (place.kind() == Kind::null) return;
  BuildSpec& build = service.build.emplace();
  if (place.kind() == Kind::text) {
    build.context = place.node().text;
  } else {
    read_map(place, kBuildKeys, build);
  }
  if (build.context.empty()) build.context = ".";
  if (!build.dockerfile.empty() && !build.dockerfile_inline.empty()) {
    place.say_of_key(Severity::error,
                     "`dockerfile` and `dockerfile_inline` cannot be used together: remove one");
  }
}

}  // namespace container::compose
