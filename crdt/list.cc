#include "crdt/list.h"

namespace syncline {

std::vector<Value> List::values() const { return view().values(); }

}  // namespace syncline
