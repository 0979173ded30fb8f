#include "sync/state/shared_read_mark.h"

namespace syncline {
namespace {

thread_local unsigned shared_read_marks = 0;

}  // namespace

SharedReadMark::SharedReadMark() { ++shared_read_marks; }
SharedReadMark::~SharedReadMark() { --shared_read_marks; }
bool SharedReadMark::is_set() { return shared_read_marks != 0; }

}  // namespace syncline
