// Wraps the parts that an application implements, so that their exceptions become the error `storage`.
//
// Internal to store/. Each function returns null for null.
#pragma once

#include <memory>

namespace syncline {

class FileStorage;
class Order;
class RecordStore;

// After an exception in commit(), the store takes no further record, because it may have a part of that one.
std::shared_ptr<RecordStore> guard_store(std::shared_ptr<RecordStore> store);
std::shared_ptr<FileStorage> guard_storage(std::shared_ptr<FileStorage> storage);
std::shared_ptr<Order> guard_order(std::shared_ptr<Order> order);

}  // namespace syncline
