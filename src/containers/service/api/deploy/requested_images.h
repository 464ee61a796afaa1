#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/api/deploys.h"
#include "containers/model/compose/compose.h"
#include "containers/model/state/state.h"

namespace drivers {

/// Gives the services the images that a deploy request determines without a registry. For each
/// service, the first of these applies:
///
/// 1. Its entry in the request's `image_ids`, or in `settings` if the request has none.
/// 2. Its digest in the request's `images`, with which a restore names the image that ran.
/// 3. The sent image of a service that builds an image of the same name.
/// 4. The image that was last sent for it under the same name, unless the request drops it.
///
/// The IDs are stored with the stack's settings, so that a restored stack uses the same images.
/// `before` is the deployed stack, or null.
core::Result<void> set_requested_images(const api::Deploy& asked,
                                        const container::compose::StackSettings& settings,
                                        const container::StackRow* before,
                                        container::compose::ParsedStack& parsed,
                                        std::vector<std::string>& warnings);

}  // namespace drivers
