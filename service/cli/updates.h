// The steps that the commands share which write data: read JSON, send it, and show the answer.
#pragma once

#include <string>

#include "service/cli/client.h"

namespace syncline::service {

// Returns the bytes of a file, or of standard input for "-". `what` is a word like "JSON". Throws a Refusal.
std::string read_input(const std::string& what, const std::string& file);
// Returns the JSON in a file, or on standard input if `file` is "-". Takes each encoding that
// decode_saved_json() takes, and keeps the digits of numbers. Throws a Refusal that names the file.
Json read_json_input(const std::string& file = "-");

// Sends an array of operations to the keyspace in the first argument. Waits while a quota is used up.
Json send_update(Client& client, const CommandLine& line, std::string operations,
                 milliseconds patience = Client::Ask().patience);
// Prints the answer to a write, with its warnings. Returns `done`.
int show_write(const CommandLine& line, const Json& answer);
// Writes the key in the second argument by one operation. `object` is the member that names the key.
int write_one(const CommandLine& line, const char* object, Json operation);

}  // namespace syncline::service
