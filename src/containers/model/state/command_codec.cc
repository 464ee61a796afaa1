#include "base/core/encoding/codec.h"
#include "containers/model/state/command.h"

namespace core {

template void encode(CborWriter&, const container::Command&);
template bool decode(CborReader&, container::Command&);
template void encode(CborWriter&, const container::StackSpec&);
template bool decode(CborReader&, container::StackSpec&);

}  // namespace core
