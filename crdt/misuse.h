// Makes the compiler warn of calls that compile, but rarely do what their author means.
#pragma once

// A program that defines SYNCLINE_NO_MISUSE_WARNINGS gets no warning for an ignored Result, for a test of a
// temporary one, or for a pointer as a Value. Its behaviour stays the same.
#ifdef SYNCLINE_NO_MISUSE_WARNINGS
#define SYNCLINE_NODISCARD
#define SYNCLINE_MISUSE(advice)
#else
#define SYNCLINE_NODISCARD [[nodiscard]]
#define SYNCLINE_MISUSE(advice) [[deprecated(advice)]]
#endif
