// Prints the results of the document workload beside its targets.
#pragma once

#include <string>

namespace syncline::bench {

// Reads the lines that document_bench and document_peers.mjs printed. Ignores those of other workloads.
void print_document_report(const std::string& path);

}  // namespace syncline::bench
